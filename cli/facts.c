/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/facts.h"

#include <stdlib.h>

#include "cli/i18n.h"
#include "cli/render/mta_sts.h"
#include "cli/render/text.h"
#include "cli/script.h"
#include "proto/health/finding.h"
#include "proto/util/assert.h"

/* Adds the fields that meshd gives its own findings. */
static void classify(json_t *fact)
{
	enum severity severity = finding_type(finding_code_named(field_text(fact, "code")))->severity;

	json_object_set_new(fact, "needs_action", json_boolean(severity >= SEVERITY_ACTION));
	json_object_set_new(fact, "age_s", json_integer(0));
}

bool fact_is_not_run(const json_t *fact)
{
	return field_equals(fact, "code", finding_type(FINDING_CHECK_NOT_RUN)->name);
}

static bool is_fixed_by_sts_step(const json_t *finding, const json_t *domain)
{
	return field_equals(finding, "domain", field_text(domain, "domain")) &&
	       finding_code_explains(FINDING_MTA_STS_STEP, finding_code_named(field_text(finding, "code")));
}

/* `status` shows an MTA-STS step only as the fix for a problem. */
static bool shows_sts_fact(
        const json_t *status, const json_t *domain, const json_t *fact, enum facts_depth depth)
{
	const json_t *warnings = json_object_get(status, "warnings");
	bool has_problem = is_fixed_by_sts_step(field_object(domain, "diagnosis"), domain);

	if (field_flag(field_object(domain, "mta_sts"), "is_offer"))
		return depth == FACTS_OFFER_MTA_STS;
	for (size_t i = 0; i < json_array_size(warnings); i++)
		has_problem |= is_fixed_by_sts_step(json_array_get(warnings, i), domain);
	return depth != FACTS_QUICK || (has_problem && !fact_is_not_run(fact));
}

static void add_sts_facts(json_t *facts, const json_t *status, enum facts_depth depth)
{
	json_t *domain;
	size_t i;

	json_array_foreach(json_object_get(status, "domains"), i, domain) {
		json_t *fact = mta_sts_fact_new(status, domain);

		if (fact != NULL && shows_sts_fact(status, domain, fact, depth))
			json_array_append(facts, fact);
		json_decref(fact);
	}
}

json_t *facts_gather(const struct cli *cli, const json_t *status, enum facts_depth depth, bool reports_errors)
{
	char *input = json_dumps(status != NULL ? status : json_null(), JSON_COMPACT | JSON_ENCODE_ANY);
	struct config config;
	struct config_error error;
	json_t *facts = NULL;

	MEMORY(input != NULL);
	if (config_load(cli->paths.etc, &config, &error) == RESULT_OK)
		facts = script_query(cli, &config, "doctor.sh", depth == FACTS_QUICK ? "quick" : "all", input,
		        reports_errors);
	else if (reports_errors)
		fail_config(cli, &error);
	if (facts == NULL && !reports_errors)
		facts = json_pack("[{s:s, s:s}]", "code", "check_not_run", "test",
		        _("The local checks did not run; \"meshctl doctor\" shows why."));
	if (facts != NULL)
		add_sts_facts(facts, status, depth);
	for (size_t i = 0; i < json_array_size(facts); i++)
		classify(json_array_get(facts, i));
	config_fini(&config);
	free(input);
	return facts;
}
