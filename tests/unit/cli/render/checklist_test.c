/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include "cli/render/checklist.h"

static json_t *finding_new(const char *code, const char *domain)
{
	return json_pack("{s:s, s:s, s:b}", "code", code, "domain", domain, "needs_action", true);
}

/* Adds a domain with this diagnosis, and the fact that says how to change its MTA-STS policy. */
static void add_domain(json_t *view, const char *domain, const char *state, const char *code)
{
	json_array_append_new(json_object_get(view, "domains"),
	        json_pack("{s:s, s:o}", "state", state, "diagnosis", finding_new(code, domain)));
	json_array_append_new(json_object_get(view, "facts"), finding_new("mta_sts_step", domain));
}

static void mta_sts_steps_are_part_of_setup_for_every_new_domain(void **state)
{
	json_t *view = json_pack("{s:s, s:o, s:[], s:[]}", "setup_step", "dns", "cause",
	        finding_new("mx_sts_policy", "luz.test"), "domains", "facts");

	(void)state;
	add_domain(view, "luz.test", "broken", "mx_sts_policy");
	add_domain(view, "tienda.test", "broken", "mx_sts_policy");
	assert_true(checklist_is_only_concern(view));

	add_domain(view, "old.test", "untested", "mx_host_untested");
	assert_false(checklist_is_only_concern(view));
	json_decref(view);
}

UNIT_MAIN(T(mta_sts_steps_are_part_of_setup_for_every_new_domain))
