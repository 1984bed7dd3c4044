/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The screen of `meshctl dnssec`: for each pool its name servers, its DS records, and the next step.
 */
#include "cli/render/dnssec.h"

#include <string.h>

#include "cli/i18n.h"
#include "cli/render/age.h"
#include "cli/render/failure_text.h"
#include "cli/render/render.h"

const struct code_text copy_verdict_texts[] = {
        {"no-answer", N_("it doesn't answer")},
        {"unsigned", N_("it serves no signatures, or not all")},
        {"invalid", N_("its signatures are wrong")},
        {"expired", N_("its signatures have expired")},
        {"not-yet-valid", N_("its signatures are dated in the future")},
        {"foreign-key", N_("it doesn't sign with the key of this server")},
        {"stale", N_("the meshd of its publisher has stopped signing")},
        {"no-ds", N_("no DS record names its key")},
        {"lacks-key", N_("it lacks the key of another publisher")},
        {NULL, NULL},
};

static const struct code_text role_texts[] = {
        {"in-use", N_("in use")},
        {"joining", N_("its name server has no NS record yet")},
        {"unused", N_("no name server uses it")},
        {"no-key", N_("no publisher has this key")},
        {NULL, NULL},
};

/* The operator's next step. In each text, %s is the parent zone; in the "wait-" steps, the time to wait. */
static const struct code_text step_texts[] = {
        {"pending", N_("The name servers of %s have not answered yet. If this lasts, type: meshctl doctor")},
        {"lookup-failed", N_("The DS records in %s cannot be validated here. Change nothing there until they "
                             "can. Check the clock, the resolver, and the package dns-root-data.")},
        {"parent-unsigned", N_("%s is not signed, so senders cannot check DANE for mail to the relays. To "
                               "change that, its holder turns DNSSEC on at the registrar.")},
        {"repair-servers", N_("Add no record to %s now. First every name server has to serve a good copy. "
                              "On each that doesn't, type: meshctl doctor")},
        {"turn-on", N_("Every name server serves a good copy. To turn DNSSEC and DANE on for all members, "
                       "each publisher types this command, and sends its own record to whoever manages %s. "
                       "That person adds the records of ALL publishers in one change. With one missing, mail "
                       "is deferred.")},
        {"ask-for-ds", N_("Ask the publisher whose key no DS record names to type this command, and to send "
                          "the record to whoever manages %s.")},
        {"add-ds", N_("Ask whoever manages %s to add this, and then type this command again:")},
        {"wait-to-add-ns", N_("Don't add the NS record of this server yet. The other name servers and the "
                              "resolvers first have to learn its key. Type this command again in %s.")},
        {"add-ns", N_("A name server can now be added to %s. For its records, type on the publisher: meshctl "
                      "setup publisher")},
        {"wait-to-remove-ds",
                N_("Resolvers may still ask a former name server. Keep it running, keep its DS "
                   "record, and type this command again in %s. Was it stolen? Then delete its DS "
                   "record now.")},
        {"remove-ds",
                N_("Ask whoever manages %s to delete this. After that the former name server can stop.")},
        {"none", N_("Nothing has to change in %s.")},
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
		        ngettext("good; its signatures last %lld more day\n",
		                "good; its signatures last %lld more days\n", (unsigned long)days),
		        days);
	else
		fprintf(out, "%s\n", code_text_get(copy_verdict_texts, field_text(server, "verdict")));
}

static void print_step(FILE *out, const json_t *pool)
{
	const json_t *records = json_object_get(pool, "records");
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

		fprintf(out, "  %s. DS %s ; %s\n", name, field_text(record, "ds"),
		        publisher_label(record).text);
	}
}

static void print_pool(FILE *out, const json_t *pool)
{
	const json_t *servers = json_object_get(pool, "servers");
	const json_t *ds_set = json_object_get(pool, "ds");

	if (json_array_size(ds_set) > 0)
		fprintf(out, _("%s has DS records: DNSSEC is on.\n"), field_text(pool, "pool"));
	else if (field_equals(pool, "step", "pending") || field_equals(pool, "step", "lookup-failed"))
		fprintf(out, _("Whether %s has DS records is not known.\n"), field_text(pool, "pool"));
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
	print_step(out, pool);
}

void render_dnssec(FILE *out, const json_t *view)
{
	const json_t *pools = json_object_get(view, "pools");

	if (json_array_size(pools) == 0)
		fprintf(out, "%s\n", _("No pool is configured."));
	for (size_t i = 0; i < json_array_size(pools); i++) {
		fputs(i > 0 ? "\n" : "", out);
		print_pool(out, json_array_get(pools, i));
	}
}
