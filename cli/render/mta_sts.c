/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/render/mta_sts.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cli/common/i18n.h"
#include "cli/render/outage.h"
#include "cli/render/text.h"
#include "proto/util/alloc.h"

static const char get_certificate[] =
        N_("Point a host name in your own domain at a relay, and get a certificate for it, for example with "
           "certbot. Then, on that relay, run:\n"
           "  {remote}meshctl config set certificate KEY_FILE CHAIN_FILE\n"
           "To see the next step, run this here:\n"
           "  meshctl doctor");

static const char get_pool_certificates[] = N_("On each of your relays, run:\n"
                                               "  {remote}meshctl setup certificate");

static const struct step {
	const char *name;
	const char *text;
	bool is_not_run; /* `text` explains why there is no result */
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
        {"no_certificate", .text = N_("Keep your old MX record, because none of your relays has a valid "
                                      "certificate for a host name of yours.\n{get_certificate}")},
        {"too_few_certificates", .text = N_("MTA-STS for {domain} needs two relays with a valid "
                                            "certificate.\n{get_certificate}")},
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
        {"withdraw",
                .text = N_(
                        "The TXT record is gone, but senders still enforce their cached policy. Set \"mode: "
                        "none\" in the policy, and publish this record until its max_age has passed:\n"
                        "  {record}")},
        {"mx", .text = N_("The policy is correct. To see the MX records that it needs, run:\n"
                          "  meshctl dns")},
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

json_t *mta_sts_first_relays_new(const json_t *advice)
{
	const json_t *relays = json_object_get(advice, "first_relays");

	if (json_array_size(relays) == 0)
		return NULL;
	return json_sprintf(
	        _("All your relayed mail will go through %s, because senders try the relays in your MTA-STS "
	          "policy first. To spread it, get certificates for your other relays and list them too."),
	        relay_names(relays).text);
}

/* Returns NULL if there is nothing to do for `domain`. */
static const struct step *step_of(const json_t *domain)
{
	for (size_t i = 0; i < ARRAY_COUNT(steps); i++) {
		if (field_equals(field_object(domain, "mta_sts"), "step", steps[i].name))
			return &steps[i];
	}
	return NULL;
}

static json_t *step_text_new(const struct step *step, const json_t *status, const json_t *domain)
{
	const json_t *plan = field_object(domain, "mta_sts");
	const char *name = field_word(domain, "domain");
	json_t *values = json_pack("{s:s, s:s, s:o, s:o, s:s}", "domain", name, "host",
	        field_word(plan, "host"), "policy", policy_text_new(field_object(plan, "policy")), "record",
	        txt_record_new(name), "get_certificate",
	        _(field_equals(status, "pool", "") ? get_certificate : get_pool_certificates));
	char *text = fill_template(step->text, values);
	json_t *warning = mta_sts_first_relays_new(plan);
	json_t *string = warning != NULL ? json_sprintf("%s\n%s", json_string_value(warning), text)
	                                 : json_string(text);

	json_decref(warning);
	free(text);
	json_decref(values);
	return string;
}

json_t *mta_sts_remedy_new(const json_t *status, const char *domain)
{
	const json_t *entry = find_by_field(json_object_get(status, "domains"), "domain", domain);
	const struct step *step = step_of(entry);

	if (step != NULL && !step->is_not_run)
		return step_text_new(step, status, entry);
	return json_string(_("To check the policy and see what to change, run:\n"
	                     "  meshctl doctor"));
}

bool mta_sts_is_used(const json_t *status)
{
	const json_t *domains = json_object_get(status, "domains");

	for (size_t i = 0; i < json_array_size(domains); i++) {
		if (field_object(json_array_get(domains, i), "mta_sts") != NULL)
			return true;
	}
	return false;
}

/* Returns true if `status` has a problem whose remedy is the step for `domain`. */
static bool has_problem(const json_t *status, const json_t *domain)
{
	const json_t *warning;
	size_t i;

	json_array_foreach(json_object_get(status, "warnings"), i, warning) {
		if (field_equals(warning, "domain", field_text(domain, "domain")) &&
		        (field_equals(warning, "code", "mx_sts_uncovered") ||
		                field_equals(warning, "code", "mx_sts_former_relay")))
			return true;
	}
	return field_equals(field_object(domain, "diagnosis"), "code", "mx_sts_policy");
}

void mta_sts_add_facts(json_t *facts, const json_t *status, bool wants_offer)
{
	const json_t *domain;
	size_t i;

	json_array_foreach(json_object_get(status, "domains"), i, domain) {
		const json_t *plan = field_object(domain, "mta_sts");
		const struct step *step = step_of(domain);

		if (step == NULL || (field_flag(plan, "is_offer") && !wants_offer))
			continue;
		if (step->is_not_run)
			json_array_append_new(facts, json_pack("{s:s, s:o}", "code", "check_not_run", "test",
			                                     step_text_new(step, status, domain)));
		else if (!has_problem(status, domain))
			json_array_append_new(
			        facts, json_pack("{s:s, s:s, s:s, s:O*}", "code", "mx_sts_policy", "detail",
			                       "unfinished", "domain", field_word(domain, "domain"), "reason",
			                       json_object_get(plan, "reason")));
	}
}
