/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/render/mta_sts.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cli/i18n.h"
#include "cli/render/messages.h"
#include "cli/render/text.h"
#include "proto/util/alloc.h"
#include "proto/util/assert.h"

static const char get_certificate[] =
        N_("Get a certificate for a host name that points to one of your relays, for example with certbot. "
           "Then, on that relay, run:\n"
           "  {remote}meshctl config set certificate KEY_FILE CHAIN_FILE\n"
           "To see the next step, run this here:\n"
           "  meshctl doctor");

static const char get_pool_certificates[] = N_("On each of your relays, run:\n"
                                               "  {remote}meshctl setup certificate");

static const struct step {
	const char *name;
	const char *text;
	const char *pool_text; /* replaces `text` if there is a pool; or NULL */
	bool is_not_run;       /* `text` explains why there is no result */
} steps[] = {
        {"no_lookup", N_("MTA-STS for {domain} was not checked because a DNS lookup failed."),
                .is_not_run = true},
        {"blocked",
                N_("MTA-STS for {domain} was not checked because another problem must be fixed first. To "
                   "see it, run:\n"
                   "  meshctl status"),
                .is_not_run = true},
        {"untested", N_("MTA-STS for {domain} was not checked because no relay completed a TLS handshake."),
                .is_not_run = true},
        {"no_curl", N_("MTA-STS for {domain} cannot be checked until you install curl on this machine."),
                .is_not_run = true},
        {"unreadable", .text = N_("Serve the policy at https://mta-sts.{domain}/.well-known/mta-sts.txt. If "
                                  "it has been gone for longer than its max_age, you can delete the TXT "
                                  "record _mta-sts.{domain} instead.")},
        {"certificate",
                .text = N_("Get or renew a certificate that includes {host}. If a relay answers for that "
                           "name, it needs one certificate with all of its names. On that relay, run:\n"
                           "  {remote}meshctl config set certificate KEY_FILE CHAIN_FILE")},
        {"no_certificate", get_certificate, .pool_text = get_pool_certificates},
        {"too_few_certificates", get_certificate, .pool_text = get_pool_certificates},
        {"offer", .text = N_("Serve this policy, without the indentation, at "
                             "https://mta-sts.{domain}/.well-known/mta-sts.txt:\n"
                             "  {policy}\n"
                             "Then add this record:\n"
                             "  {record}\n"
                             "To see the MX records that the policy needs, run:\n"
                             "  meshctl dns\n"
                             "Once they have been in DNS for one TTL, set the mode to \"enforce\" and change "
                             "the id.")},
        {"policy", .text = N_("Serve this policy, without the indentation, at "
                              "https://mta-sts.{domain}/.well-known/mta-sts.txt:\n"
                              "  {policy}\n"
                              "Then replace the TXT record with:\n"
                              "  {record}\n"
                              "To see the next step, run:\n"
                              "  meshctl doctor")},
        {"withdraw", .text = N_("Set \"mode: none\" in the policy, and publish this record until its max_age "
                                "has passed:\n"
                                "  {record}")},
        {"mx", .text = dns_remedy},
};

/* Returns the text of a policy, with every line but the first indented. */
static json_t *policy_text_new(const json_t *policy)
{
	json_t *text = json_sprintf("version: STSv1\n  mode: %s\n  max_age: %lld", field_word(policy, "mode"),
	        field_integer(policy, "max_age_s"));
	json_t *item;
	size_t i;

	json_array_foreach(json_object_get(policy, "mx"), i, item) {
		const char *pattern = json_is_string(item) ? json_string_value(item) : "?";
		const char *wildcard = strncmp(pattern, "*.", 2) == 0 ? "*." : "";
		json_t *longer = json_sprintf("%s\n  mx: %s%s", json_string_value(text), wildcard,
		        command_word(pattern + strlen(wildcard)));

		json_decref(text);
		text = longer;
	}
	return text;
}

static json_t *txt_record_new(const char *domain)
{
	char id[sizeof "YYYYMMDDhhmmss"] = "";
	time_t now = time(NULL);
	struct tm utc;

	strftime(id, sizeof id, "%Y%m%d%H%M%S", gmtime_r(&now, &utc));
	return json_sprintf("_mta-sts.%s. TXT \"v=STSv1; id=%s\"", domain, id);
}

static json_t *fact_new(const struct step *step, const json_t *plan, const char *domain, bool has_pool)
{
	json_t *values = json_pack("{s:s, s:s, s:o, s:o}", "domain", domain, "host", field_word(plan, "host"),
	        "policy", policy_text_new(field_object(plan, "policy")), "record", txt_record_new(domain));
	char *text =
	        fill_template(has_pool && step->pool_text != NULL ? step->pool_text : step->text, values);
	json_t *fact;

	if (step->is_not_run)
		fact = json_pack("{s:s, s:s}", "code", "check_not_run", "test", text);
	else
		fact = json_pack("{s:s, s:s, s:s, s:s, s:s*}", "code", "mta_sts_step", "detail", step->name,
		        "domain", domain, "steps", text, "reason",
		        json_string_value(json_object_get(plan, "reason")));
	MEMORY(fact != NULL);
	free(text);
	json_decref(values);
	return fact;
}

json_t *mta_sts_fact_new(const json_t *status, const json_t *domain)
{
	const json_t *plan = field_object(domain, "mta_sts");

	for (size_t i = 0; i < ARRAY_COUNT(steps); i++) {
		if (field_equals(plan, "step", steps[i].name))
			return fact_new(&steps[i], plan, field_word(domain, "domain"),
			        !field_equals(status, "pool", ""));
	}
	return NULL;
}
