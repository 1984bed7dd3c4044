/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/render/finding_text.h"

#include <stdlib.h>
#include <string.h>

#include "cli/i18n.h"
#include "cli/net_option.h"
#include "cli/render/age.h"
#include "cli/render/config_error.h"
#include "cli/render/dnssec.h"
#include "cli/render/failure_text.h"
#include "cli/render/messages.h"
#include "cli/render/outbound.h"
#include "cli/render/text.h"
#include "proto/health/finding.h"
#include "proto/util/alloc.h"
#include "proto/util/assert.h"

/* Texts for the "detail" codes of findings. A rare code that has no text here is printed as it is. */
static const struct code_text details[] = {
        /* Of relay_not_connected */
        {"", N_("meshd is still trying")},
        {"closed", N_("the other side closed it")},
        {"connection-refused", N_("connection refused")},
        {"timeout", N_("the connection timed out")},
        {"no-route", N_("no route to host")},
        {"silent", N_("it stopped answering")},
        {"stopped", N_("its meshd was stopped")},
        {"wrong-key", N_("another key answers at its address")},
        {"blocked-by-peer", N_("it has blocked you")},
        {"other-community", N_("its setting \"pool\" names another zone than yours")},
        {"no-common-version", N_("its meshd and yours have no protocol version in common")},

        /* Of relay_not_accepting */
        {"mx_unknown", N_("it has not looked up your MX yet")},
        {"mx_elsewhere", N_("at its last lookup your MX didn't name you")},
        {"mx_other_member", N_("at its last lookup your MX named another member")},
        {"on_hold", N_("mail for the previous owner of the domain is still on hold")},
        {"too_many_domains", N_("you have too many domains there")},

        /* Of the findings about canaries */
        {"unreachable", N_("port 25 doesn't answer in the VPN")},
        {"wrong_tls_key", N_("it doesn't show its MX key in TLS")},
        {"deferred", N_("they are deferred")},
        {"refused", N_("they are refused, so real mail bounces")},
        {"accepted", N_("they are accepted, but they don't arrive")},
        {"mta_down", N_("some arrive, but the relay itself reports a fault at its port 25")},
        {NULL, NULL},
};

static void set_text(json_t *values, const char *name, const char *text)
{
	json_object_set_new(values, name, json_string(text));
}

static void set_member_values(json_t *values, const json_t *member, const struct message_template *template)
{
	const char *unknown = template->unknown_member != NULL ? _(template->unknown_member) : _("a friend");

	set_text(values, "member", member != NULL ? member_label(member).text : unknown);
	set_text(values, "handle", field_word(member, "handle"));
	set_text(values, "key", field_word(member, "key"));
	if (strcmp(field_text(member, "handle"), field_text(member, "name")) != 0)
		set_text(values, "as", _(" as OTHER_NAME"));
	if (!field_flag(member, "is_self"))
		json_object_set_new(
		        values, "ask", json_sprintf(_("ask %s to type: "), field_text(values, "member")));
}

static const char *start_mta(const json_t *view)
{
	if (field_equals(view, "mta", "postfix"))
		return "systemctl restart postfix";
	return field_equals(view, "mta", "exim") ? "systemctl restart " EXIM_UNIT
	                                         : _("start your mail server");
}

/* Tests whether root's own checks have made `finding`. meshd can't add one: query_fetch() drops the list. */
static bool is_fact(const json_t *view, const json_t *finding)
{
	const json_t *facts = json_object_get(view, "facts");

	for (size_t i = 0; i < json_array_size(facts); i++) {
		if (json_array_get(facts, i) == finding)
			return true;
	}
	return false;
}

const json_t *finding_cause(const json_t *view, const json_t *finding)
{
	const json_t *facts = json_object_get(view, "facts");
	enum finding_code code = finding_code_named(field_text(finding, "code"));

	for (size_t i = 0; i < json_array_size(facts) && !is_fact(view, finding); i++) {
		const json_t *fact = json_array_get(facts, i);
		const char *domain = field_text(fact, "domain");

		if (finding_code_explains(finding_code_named(field_text(fact, "code")), code) &&
		        (domain[0] == '\0' || field_equals(finding, "domain", domain)))
			return fact;
	}
	return NULL;
}

/* Returns a line with an A record of `host` for each address that a static MX should have. */
static json_t *address_records_new(const json_t *view, const char *host)
{
	const json_t *addresses = json_object_get(view, "mx_addresses");
	json_t *lines = json_string("");

	for (size_t i = 0; i < json_array_size(addresses); i++) {
		const char *address = json_string_value(json_array_get(addresses, i));
		json_t *longer = json_sprintf("%s%s. A %s\n", json_string_value(lines), host,
		        command_word(address != NULL ? address : ""));

		json_decref(lines);
		lines = longer;
	}
	return lines;
}

/* Sets {mx} and {records}. Without a pool, our name is in the domain itself. */
static void set_mx_values(json_t *values, const json_t *view, const json_t *finding)
{
	bool has_pool = json_object_get(view, "mx") != NULL;

	if (has_pool)
		set_text(values, "mx", field_word(view, "mx"));
	else
		json_object_set_new(values, "mx",
		        json_sprintf("%s.%s", field_word(view, "mx_label"), field_word(finding, "domain")));
	if (field_equals(finding, "code", "mx_addresses_wrong"))
		json_object_set_new(
		        values, "records", address_records_new(view, field_word(finding, "host")));
	else if (!has_pool)
		json_object_set_new(values, "records", address_records_new(view, field_text(values, "mx")));
}

enum { BACKUP_PREFERENCE = 50, PREFERENCE_STEP = 10 };

/* Returns the TTL of the MX records of an own domain, from the answer to `status` or to `why`. */
static long long mx_ttl_s(const json_t *view, const char *domain)
{
	const json_t *domains = json_object_get(view, "domains");

	for (size_t i = 0; i < json_array_size(domains); i++) {
		if (field_equals(json_array_get(domains, i), "domain", domain))
			return field_integer(json_array_get(domains, i), "mx_ttl_s");
	}
	return field_integer(field_object(view, "own"), "mx_ttl_s");
}

/* Sets {own_mx}, {backup} and {ttl}. */
static void set_old_mx_values(json_t *values, const json_t *view, const json_t *finding)
{
	const char *domain = field_word(finding, "domain");
	long long preference = field_integer(finding, "preference"), backup = BACKUP_PREFERENCE;

	if (field_equals(finding, "host", domain))
		json_object_set_new(
		        values, "own_mx", json_sprintf("%s. MX %lld %s.\n", domain, preference, domain));
	if (preference >= backup)
		backup =
		        preference < UINT16_MAX - PREFERENCE_STEP ? preference + PREFERENCE_STEP : UINT16_MAX;
	json_object_set_new(values, "backup", json_sprintf("%lld", backup));
	set_text(values, "ttl", age_text(mx_ttl_s(view, domain)).text);
}

/* Sets {home}, which has several words: "HOST PORT", and perhaps "container". */
static void set_home_value(json_t *values, const json_t *view)
{
	const char *home = field_text(view, "home");
	char host[DOMAIN_LENGTH_MAX + 1];

	snprintf(host, sizeof host, "%.*s", (int)strcspn(home, " "), home);
	json_object_set_new(values, "home",
	        json_sprintf("%s %lld%s", command_word(host), field_integer(view, "home_port"),
	                strstr(home, " container") != NULL ? " container" : ""));
}

static void set_conditions(json_t *values, const json_t *view)
{
	bool has_foreign_vpn = field_flag(view, "has_foreign_vpn");
	bool has_managed_vpn = json_object_get(view, "vpn") != NULL;

	json_object_set_new(values, "if known_vpn", json_boolean(!has_foreign_vpn));
	json_object_set_new(values, "if foreign_vpn", json_boolean(has_foreign_vpn));
	json_object_set_new(values, "if no_address", json_boolean(field_equals(view, "public_address", "")));
	json_object_set_new(values, "if no_relay", json_boolean(!field_flag(view, "offers_relay")));
	json_object_set_new(values, "if auto_address",
	        json_boolean(has_managed_vpn && !field_flag(view, "is_publishing")));
}

/* Returns a new object that maps each placeholder of messages.h to its text. */
static json_t *placeholder_values(
        const json_t *view, const json_t *finding, const struct message_template *template)
{
	static const char *const from_view[] = {"vpn_address", "public_address"};
	static const char *const from_finding[] = {"domain", "host", "address"};
	const char *pool = field_word(json_object_get(finding, "pool") != NULL ? finding : view, "pool");
	const char *domain = field_text(finding, "domain");
	const char *dot = strchr(pool, '.');
	const json_t *config_error = field_object(view, "config_error");
	json_t *values = json_object();

	for (size_t i = 0; i < ARRAY_COUNT(from_view); i++)
		set_text(values, from_view[i], field_word(view, from_view[i]));
	for (size_t i = 0; i < ARRAY_COUNT(from_finding); i++)
		set_text(values, from_finding[i], field_word(finding, from_finding[i]));
	set_member_values(values, field_object(finding, "member"), template);
	set_mx_values(values, view, finding);
	set_old_mx_values(values, view, finding);
	set_home_value(values, view);
	set_conditions(values, view);
	json_object_set_new(values, "if no_detail", json_boolean(field_equals(finding, "detail", "")));
	set_text(values, "detail",
	        code_text_get(field_equals(finding, "code", "ns_faulty") ? copy_verdict_texts : details,
	                field_text(finding, "detail")));
	json_object_set_new(values, "spf", spf_zone_line_new(domain, outbound_wanted_spf(view, domain)));
	set_text(values, "pool", pool);
	set_text(values, "parent", command_word(dot != NULL ? dot + 1 : ""));
	set_text(values, "since", ago_label(field_integer(finding, "age_s")).text);
	json_object_set_new(values, "port", json_sprintf("%lld", field_integer(view, "ingress_port")));
	json_object_set_new(values, "home_port", json_sprintf("%lld", field_integer(view, "home_port")));
	json_object_set_new(values, "preference", json_sprintf("%lld", field_integer(finding, "preference")));
	json_object_set_new(values, "count", json_sprintf("%lld", field_integer(finding, "count")));
	set_text(values, "expired", time_label(field_integer(finding, "expired"), false).text);
	set_text(values, "time", time_label(field_integer(view, "time"), false).text);
	set_text(values, "start_mta", start_mta(view));
	set_text(values, "path", "/var/lib/meshd-ingress");
	if (is_fact(view, finding))
		json_object_update_new(values, json_deep_copy(finding));
	if (config_error != NULL) {
		struct rendered_config_error error =
		        render_config_error(config_error, field_text(view, "net"));

		set_text(values, "config_error", error.message.text);
		set_text(values, "config_remedy", error.remedy.text);
	}
	return values;
}

char *fill_template(const char *template, const json_t *values)
{
	const char *rest = template != NULL ? _(template) : "";
	char *text = NULL;
	size_t length = 0;
	bool has_left_out = false;
	FILE *out = open_memstream(&text, &length);

	MEMORY(out != NULL);
	while (*rest != '\0') {
		const char *end = *rest == '{' ? strchr(rest, '}') : NULL;
		char name[32];

		if (end == NULL) {
			fputc(*rest++, out);
			continue;
		}
		snprintf(name, sizeof name, "%.*s", (int)(end - rest - 1), rest + 1);
		fputs(field_text(values, name), out);
		rest = end + 1;
		if (json_is_false(json_object_get(values, name))) {
			has_left_out = true;
			rest += strcspn(rest, "\n");
			rest += *rest == '\n';
		}
	}
	fclose(out);
	if (length > 0 && text[length - 1] == '\n' && has_left_out) /* the last line was left out */
		text[length - 1] = '\0';
	return text;
}

/*
 * Returns the filled-in text of `template`, plus its caveat if the finding has a "detail". The caller frees
 * it.
 */
static char *fill_text(const struct message_template *template, const json_t *finding, const json_t *values)
{
	json_t *joined;
	char *text;

	if (template->caveat == NULL || field_text(finding, "detail")[0] == '\0')
		return fill_template(template->text, values);
	joined = json_sprintf("%s %s", _(template->text), _(template->caveat));
	text = fill_template(json_string_value(joined), values);
	json_decref(joined);
	return text;
}

static const char *remedy_of(const struct message_template *template, const json_t *finding)
{
	if (template->own_remedy != NULL && field_flag(field_object(finding, "member"), "is_self"))
		return template->own_remedy;
	return template->removal != NULL && field_flag(finding, "is_removable") ? template->removal
	                                                                        : template->remedy;
}

struct finding_text finding_text_new(const json_t *view, const json_t *finding)
{
	static const struct message_template unknown = {
	        .text = N_("meshd reports {code}, which this meshctl doesn't know."),
	        .remedy = "meshctl service restart meshd",
	};
	struct message_template known = message_template_find(
	        field_text(finding, "code"), field_text(finding, "detail"), field_text(finding, "failure"));
	const struct message_template *template = known.code != NULL ? &known : &unknown;
	bool has_reason = reason_label(finding).text[0] != '\0';
	struct finding_text text;
	json_t *values;

	values = placeholder_values(view, finding, template);
	set_text(values, "code", field_word(finding, "code"));
	text.headline = fill_template(template->headline, values);
	text.text = fill_text(template, finding, values);
	text.quote = fill_template(has_reason ? template->quote : NULL, values);
	text.remedy = fill_template(remedy_of(template, finding), values);
	if (field_flag(field_object(finding, "member"), "is_self") &&
	        strncmp(text.remedy, "meshctl ", strlen("meshctl ")) == 0) {
		/* After an empty {ask}, the command is for this machine. */
		char *for_us = strdup(net_option_add(text.remedy));

		MEMORY(for_us != NULL);
		free(text.remedy);
		text.remedy = for_us;
	}
	json_decref(values);
	return text;
}

void finding_text_free(struct finding_text *text)
{
	free(text->headline);
	free(text->text);
	free(text->quote);
	free(text->remedy);
}

void finding_print(FILE *out, const json_t *view, const json_t *finding, int column, int indent)
{
	const json_t *cause = finding_cause(view, finding);
	struct finding_text text = finding_text_new(view, finding);

	print_wrapped(out, column, text.text);
	if (text.quote[0] != '\0') {
		fprintf(out, "%*s", indent, "");
		print_wrapped(out, indent, text.quote);
		print_quotation(out, indent, reason_label(finding).text);
	}
	if (cause == NULL) {
		print_remedy(out, indent, text.remedy);
	} else {
		fprintf(out, "%*s", indent, "");
		finding_print(out, view, cause, indent, indent);
	}
	finding_text_free(&text);
}

/* Returns the finding's text followed by its quotation, in double quotes that nothing inside can close. */
static json_t *text_with_quotation(const struct finding_text *text, const char *reason)
{
	char quoted[sizeof(struct reason_label)];

	snprintf(quoted, sizeof quoted, "%s", reason);
	for (char *quote = strchr(quoted, '"'); quote != NULL; quote = strchr(quote, '"'))
		*quote = '\'';
	return json_sprintf("%s %s \"%s\"", text->text, text->quote, quoted);
}

void finding_annotate(const json_t *view, json_t *finding)
{
	const json_t *cause = finding_cause(view, finding);
	struct finding_text text;

	if (!json_is_object(finding))
		return;
	text = finding_text_new(view, finding);
	if (text.quote[0] != '\0')
		json_object_set_new(finding, "text", text_with_quotation(&text, reason_label(finding).text));
	else
		set_text(finding, "text", text.text);
	if (cause != NULL) {
		finding_text_free(&text);
		text = finding_text_new(view, cause);
		set_text(finding, "explained_by", field_text(cause, "code"));
	}
	set_text(finding, "remedy", text.remedy);
	finding_text_free(&text);
}
