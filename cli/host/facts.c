/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/host/facts.h"

#include <stdlib.h>

#include "cli/common/i18n.h"
#include "cli/host/script.h"
#include "cli/render/finding_text.h"
#include "cli/render/mta_sts.h"
#include "cli/render/text.h"
#include "proto/health/finding.h"
#include "proto/util/assert.h"

/* Adds the fields that meshd gives its own findings. */
static void classify(json_t *fact)
{
	enum severity severity = finding_type(finding_code_named(field_text(fact, "code")))->severity;

	json_object_set_new(fact, "needs_action", json_boolean(severity >= SEVERITY_ACTION));
	json_object_set_new(fact, "age_s", json_integer(0));
}

json_t *facts_gather(const struct cli *cli, const json_t *status, bool is_doctor)
{
	char *input = json_dumps(status != NULL ? status : json_null(), JSON_COMPACT | JSON_ENCODE_ANY);
	struct config config;
	struct config_error error;
	json_t *facts = NULL;

	MEMORY(input != NULL);
	if (config_load(cli->paths.etc, &config, &error) == RESULT_OK)
		facts = script_query(
		        cli, &config, "doctor.sh", is_doctor ? "all" : "quick", input, is_doctor);
	else if (is_doctor)
		fail_config(cli, &error);
	if (facts == NULL && !is_doctor)
		facts = json_pack("[{s:s, s:s}]", "code", "check_not_run", "test",
		        _("The local checks did not run; \"meshctl doctor\" shows why."));
	if (facts != NULL && is_doctor)
		mta_sts_add_facts(facts, status, cli_option(cli, "--mta-sts") != NULL);
	for (size_t i = 0; i < json_array_size(facts); i++)
		classify(json_array_get(facts, i));
	config_fini(&config);
	free(input);
	return facts;
}
