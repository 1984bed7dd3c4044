/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl dnssec`: each pool's name servers and DS records, and the next step.
 */
#include "cli/render/dnssec.h"

#include <stdlib.h>
#include <string.h>

#include "cli/common/i18n.h"
#include "cli/render/age.h"
#include "cli/render/dns.h"
#include "cli/render/failure_text.h"
#include "cli/render/render.h"

const struct code_text copy_verdict_texts[] = {
        {"no-answer", N_("it is not responding")},
        {"unsigned", N_("some or all of its signatures are missing")},
        {"invalid", N_("its signatures are invalid")},
        {"expired", N_("its signatures have expired")},
        {"not-yet-valid", N_("its signatures are dated in the future")},
        {"foreign-key", N_("its zone is not signed with this server's key")},
        {"stale", N_("its publisher has stopped signing the zone")},
        {"no-ds", N_("no DS record matches its key")},
        {"lacks-key", N_("it is missing another publisher's key")},
        {NULL, NULL},
};

static const struct code_text role_texts[] = {
        {"in-use", N_("in use")},
        {"joining", N_("its name server has no NS record yet")},
        {"unused", N_("no name server uses it")},
        {"no-key", N_("no publisher has this key")},
        {NULL, NULL},
};

/* The operator's next step. %s is the time to wait in "wait-" steps, and the parent zone otherwise. */
static const struct code_text step_texts[] = {
        {"pending", N_("The name servers for %s have not responded yet. If this persists, run:\n"
                       "  meshctl doctor")},
        {"lookup-failed", N_("This server cannot validate the DS records in %s. Don't change them until it "
                             "can. Check the clock, the resolver and the dns-root-data package.")},
        {"parent-unsigned", N_("%s is not signed, so senders cannot verify the relays with DANE. Ask its "
                               "owner to enable DNSSEC at the registrar.")},
        {"repair-servers",
                N_("Don't add any records to %s until every name server is OK. On each failing server, run:\n"
                   "  {remote}meshctl doctor")},
        {"turn-on",
                N_("All name servers are OK. To enable DNSSEC and DANE for all members, each publisher runs "
                   "this command and sends their DS record to whoever manages %s. All of the records must be "
                   "added in a single change: if one is missing, mail will be deferred.")},
        {"ask-for-ds", N_("Ask the publisher whose DS record is missing to run this command and send the "
                          "record to whoever manages %s.")},
        {"add-ds", N_("Ask whoever manages %s to add the following, then run this command again:")},
        {"wait-to-add-ns", N_("Don't add this server's NS record yet. The other name servers and resolvers "
                              "need time to pick up its key. Run this command again in %s.")},
        {"add-ns", N_("The new name server can now be added to %s. To see its records, run this on its "
                      "publisher:\n"
                      "  {remote}meshctl setup publisher")},
        {"wait-to-remove-ds",
                N_("Resolvers may still query a former name server. Keep it running, keep its DS record, and "
                   "run this command again in %s. If the server was stolen, delete its DS record now.")},
        {"remove-ds", N_("Ask whoever manages %s to delete the following. The former name server can then be "
                         "shut down.")},
        {"none", N_("No changes are needed in %s.")},
        {NULL, NULL},
};

static struct label publisher_label(const json_t *entry)
{
	const json_t *member = field_object(entry, "member");

	return member != NULL ? member_label(member) : (struct label){"-"};
}

static void print_server(FILE *out, const json_t *server)
{
	const char *host = field_text(server, "host");
	long long days = field_integer(server, "days_left");

	fprintf(out, "  %s, %s, %s\n    ", host[0] != '\0' ? host : _("(no NS record)"),
	        field_text(server, "address"), publisher_label(server).text);
	if (field_equals(server, "verdict", "good"))
		fprintf(out,
		        ngettext("OK, signatures valid for %lld more day\n",
		                "OK, signatures valid for %lld more days\n", (unsigned long)days),
		        days);
	else
		fprintf(out, "%s\n", code_text_get(copy_verdict_texts, field_text(server, "verdict")));
}

static void print_step(FILE *out, const json_t *pool, const json_t *records)
{
	const char *name = field_text(pool, "pool"), *dot = strchr(name, '.');
	long long wait_s = field_integer(pool, "wait_s");
	const char *text = code_text_get(step_texts, field_text(pool, "step"));

	if (strncmp(field_text(pool, "step"), "wait-", strlen("wait-")) == 0)
		print_wrapped_with(out, 0, text, age_text(wait_s).text);
	else
		print_wrapped_with(out, 0, text, dot != NULL ? dot + 1 : name);
	if (reason_label(pool).text[0] != '\0')
		print_quotation(out, 2, reason_label(pool).text);
	for (size_t i = 0; i < json_array_size(records); i++) {
		const json_t *record = json_array_get(records, i);

		if (field_equals(record, "name", name) && field_equals(record, "type", "DS") &&
		        (dns_needs_action(record) || field_equals(record, "note", dns_note(NOTE_ALL_DS)))) {
			char *line = dns_line_new(record);

			fprintf(out, "  %s ; %s\n", line, publisher_label(record).text);
			free(line);
		}
	}
}

static void print_pool(FILE *out, const json_t *pool)
{
	const json_t *servers = json_object_get(pool, "servers");
	const json_t *ds_set = json_object_get(pool, "ds");

	if (json_array_size(ds_set) > 0)
		fprintf(out, _("%s has DS records: DNSSEC is on.\n"), field_text(pool, "pool"));
	else if (field_equals(pool, "step", "pending") || field_equals(pool, "step", "lookup-failed"))
		fprintf(out, _("Cannot tell whether %s has DS records.\n"), field_text(pool, "pool"));
	else
		fprintf(out, _("%s has no DS record: DNSSEC is off.\n"), field_text(pool, "pool"));
	for (size_t i = 0; i < json_array_size(ds_set); i++) {
		const json_t *ds = json_array_get(ds_set, i);

		fprintf(out, _("  key tag %lld, %s: %s\n"), field_integer(ds, "key_tag"),
		        publisher_label(ds).text, code_text_get(role_texts, field_text(ds, "role")));
	}
	if (json_array_size(servers) > 0)
		fprintf(out, "%s\n", _("Name servers:"));
	for (size_t i = 0; i < json_array_size(servers); i++)
		print_server(out, json_array_get(servers, i));
	fputc('\n', out);
}

void render_dnssec(FILE *out, const json_t *view)
{
	const json_t *pools = json_object_get(view, "pools");

	if (json_array_size(pools) == 0)
		fprintf(out, "%s\n", _("No pool is configured."));
	for (size_t i = 0; i < json_array_size(pools); i++) {
		fputs(i > 0 ? "\n" : "", out);
		print_pool(out, json_array_get(pools, i));
		print_step(out, json_array_get(pools, i), json_object_get(view, "dns_records"));
	}
}
