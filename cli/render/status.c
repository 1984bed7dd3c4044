/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl status`: a headline, the first failed stage of each own domain, what we do for others, warnings.
 */
#include <stdlib.h>
#include <string.h>

#include "cli/facts.h"
#include "cli/i18n.h"
#include "cli/output.h"
#include "cli/render/age.h"
#include "cli/render/exit.h"
#include "cli/render/finding_text.h"
#include "cli/render/outage.h"
#include "cli/render/outbound.h"
#include "cli/render/relay_lines.h"
#include "cli/render/render.h"
#include "cli/render/text.h"
#include "proto/health/finding.h"
#include "proto/util/alloc.h"

enum {
	NAMES_SHOWN = 6,   /* per list; further names are summed up as "and N more" */
	STAGE_COLUMN = 10, /* where the text begins after "  1 done  " */
};

/* Returns the headline for a state that is no problem, or NULL. An unknown state counts as a problem. */
static const char *calm_headline(const json_t *view)
{
	static const struct {
		const char *state, *headline;
	} headlines[] = {
	        {"mail_arrives", N_("MAIL ARRIVES")},
	        {"relaying", N_("YOU RELAY FOR FRIENDS")},
	        {"publishing", N_("YOU PUBLISH THE ZONE")},
	        {"unconfigured", N_("NOT SET UP YET")},
	};

	for (size_t i = 0; i < ARRAY_COUNT(headlines); i++) {
		if (strcmp(headlines[i].state, field_text(view, "state")) == 0)
			return _(headlines[i].headline);
	}
	return NULL;
}

json_t *status_headline_new(const json_t *view)
{
	const json_t *cause = field_object(view, "cause");
	const char *calm = calm_headline(view);
	struct finding_text text;
	json_t *headline;

	if (cause == NULL)
		return json_string(calm != NULL ? calm : _("THIS SERVER NEEDS YOU"));
	text = finding_text_new(view, cause);
	headline = json_string(text.headline[0] != '\0' ? text.headline : _("THIS SERVER NEEDS YOU"));
	finding_text_free(&text);
	return headline;
}

/* Prints the headline at the left and the server's name at the right, at least two blanks apart. */
static void print_headline(FILE *out, const json_t *view)
{
	json_t *headline = status_headline_new(view);
	const char *left = json_is_string(headline) ? json_string_value(headline) : "";
	const char *right = field_text(view, "name");
	int gap;

	gap = SCREEN_WIDTH - text_width(left, strlen(left)) - text_width(right, strlen(right));
	fprintf(out, "%s%s" STYLE_END "%*s%s\n", state_style(field_text(view, "state")), left,
	        gap > 2 ? gap : 2, "", right);
	json_decref(headline);
}

/* Prints `name` as item `index` of a comma-separated list. Prints nothing after NAMES_SHOWN items. */
static void print_list_item(FILE *out, size_t index, const char *name)
{
	if (index < NAMES_SHOWN)
		fprintf(out, "%s%s", index > 0 ? ", " : "", name);
}

static void print_list_rest(FILE *out, size_t count)
{
	if (count > NAMES_SHOWN)
		fprintf(out, _(", and %zu more"), count - NAMES_SHOWN);
}

static void print_members(FILE *out, const json_t *members)
{
	for (size_t i = 0; i < json_array_size(members); i++)
		print_list_item(out, i, member_label(json_array_get(members, i)).text);
	print_list_rest(out, json_array_size(members));
}

/*
 * Tests whether two domains share one paragraph: they have the same diagnosis, or none and the same preferred
 * MX.
 */
static bool is_same_condition(const json_t *a, const json_t *b)
{
	const char *code = field_text(field_object(a, "diagnosis"), "code");

	if (strcmp(code, field_text(field_object(b, "diagnosis"), "code")) != 0)
		return false;
	if (code[0] == '\0' && a != b &&
	        (field_object(a, "static_mx") != NULL || field_object(b, "static_mx") != NULL))
		return false; /* each has a host of its own */
	return code[0] != '\0' || strcmp(field_text(a, "preferred_mx"), field_text(b, "preferred_mx")) == 0;
}

static long long oldest_test_age_s(const json_t *domain)
{
	const json_t *stages = json_object_get(domain, "stages");
	long long oldest_s = 0;

	for (size_t i = 0; i < json_array_size(stages); i++) {
		long long age_s = field_integer(json_array_get(stages, i), "age_s");

		oldest_s = age_s > oldest_s ? age_s : oldest_s;
	}
	return oldest_s;
}

/* Says that the addresses of the MX are set by hand, and what the next step towards a pool is. */
static void print_static_mx(FILE *out, const json_t *view, const json_t *domain)
{
	const json_t *mx = field_object(domain, "static_mx");
	const char *pool = field_text(view, "pool");

	if (mx == NULL)
		return;
	if (pool[0] == '\0' && json_array_size(json_object_get(view, "relay_paths")) == 1) {
		/* A pool needs two publishers. */
		fprintf(out, "  %s\n", _("You have one relay, and set its address in your MX by hand."));
		return;
	}
	fprintf(out, "  %s\n",
	        _("You set the addresses of your MX by hand. A pool would keep them up to date."));
	if (pool[0] == '\0')
		fprintf(out, "  %s\n", _("To begin one, each of you types: meshctl config set pool NAME"));
	else if (!field_flag(mx, "is_pool_ready"))
		fprintf(out,
		        _("  %s is not ready yet. Two relays publish it, and type there:\n  meshctl setup "
		          "publisher\n"),
		        pool);
	else
		fprintf(out,
		        _("  %s is ready. Replace the MX %s by:\n    %s. MX %lld %s.\n  Keep the A records "
		          "of the old name for two more days.\n"),
		        pool, field_text(mx, "host"), field_text(domain, "domain"),
		        field_integer(mx, "preference"), field_text(view, "mx"));
}

static void print_working_path(FILE *out, const json_t *view, const json_t *domain)
{
	const json_t *relays = json_object_get(view, "relays");
	const char *preferred_mx = field_text(domain, "preferred_mx");

	fputs("  Internet -> ", out);
	if (json_array_size(relays) > 0)
		print_members(out, relays);
	else
		fputs(_("nobody"), out);
	fprintf(out, " -> %s\n", _("your mailboxes"));
	fprintf(out, _("  Each step is proven. The oldest test was %s.\n"),
	        ago_label(oldest_test_age_s(domain)).text);
	if (preferred_mx[0] != '\0')
		fprintf(out,
		        _("  Mail takes this path only while %s doesn't answer.\n  That MX has a lower "
		          "preference number. To see what it does for you, type:\n  meshctl why %s\n"),
		        preferred_mx, field_word(domain, "domain"));
}

/* Prints the stages before that of the diagnosis, then the diagnosis. */
static void print_failed_path(FILE *out, const json_t *view, const json_t *domain)
{
	const json_t *diagnosis = field_object(domain, "diagnosis");
	const json_t *stages = json_object_get(domain, "stages");
	size_t index = 0;

	for (; index < json_array_size(stages); index++) {
		const json_t *stage = json_array_get(stages, index);

		if (field_equals(stage, "stage", field_text(diagnosis, "stage")))
			break;
		if (field_equals(stage, "state", "proven"))
			fprintf(out, _("  %zu done  %s\n"), index + 1,
			        stage_description(field_text(stage, "stage")));
		else if (field_equals(stage, "state", "broken")) /* the MX: it is to be changed last */
			fprintf(out, _("  %zu later %s\n"), index + 1,
			        _("You change the MX in DNS last. This screen will say how."));
		else
			fprintf(out, _("  %zu open  not tested: %s\n"), index + 1,
			        stage_description(field_text(stage, "stage")));
	}
	fprintf(out, _("  %zu now   "), index + 1);
	finding_print(out, view, diagnosis, STAGE_COLUMN, STAGE_COLUMN);

	if (strcmp(field_text(diagnosis, "stage"), "mx") == 0 &&
	        json_array_size(json_object_get(view, "domains")) > 1)
		fprintf(out, "%*s%s\n", STAGE_COLUMN, "", _("Each of your domains has an MX of its own."));
	for (index++; index < json_array_size(stages); index++) {
		const json_t *stage = json_array_get(stages, index);

		if (field_equals(stage, "stage", "mx") && field_equals(stage, "state", "broken"))
			fprintf(out, "  %s\n",
			        _("After that you change the MX in DNS. This screen will say how."));
	}
}

/*
 * Prints one paragraph for the domain at `index` and all domains in the same condition. Prints nothing if the
 * paragraph of an earlier domain has covered them.
 */
static void print_domain_group(FILE *out, const json_t *view, size_t index)
{
	const json_t *domains = json_object_get(view, "domains");
	const json_t *first = json_array_get(domains, index);
	size_t count = 0;

	for (size_t i = 0; i < json_array_size(domains); i++) {
		const json_t *domain = json_array_get(domains, i);

		if (!is_same_condition(first, domain))
			continue;
		if (i < index)
			return;
		print_list_item(out, count++, field_text(domain, "domain"));
	}
	print_list_rest(out, count);
	fputc('\n', out);
	if (field_equals(first, "state", "proven"))
		print_working_path(out, view, first);
	else
		print_failed_path(out, view, first);
	/* Until a new pool is published, nobody reports on our own relay, so the domain may be untested. */
	if (!field_equals(first, "state", "broken"))
		print_static_mx(out, view, first);
}

/* Names those against whom several relays are no protection (SPEC 16.1). */
static void print_trusted(FILE *out, const json_t *view)
{
	const json_t *publishers = json_object_get(view, "publishers");
	const json_t *only_link = field_object(view, "only_link");

	if (json_array_size(json_object_get(view, "relay_paths")) == 0 || json_array_size(publishers) == 0)
		return;
	fprintf(out, "%s\n", _("You have to trust these. Each could take or stop all your mail:"));
	fprintf(out, _("  the registrars of your domains and of %s\n"), field_text(view, "pool"));
	fputs(_("  the publishers: "), out);
	print_members(out, publishers);
	fputc('\n', out);
	if (only_link != NULL)
		fprintf(out, _("  %s, your only link to the publishers\n"), member_label(only_link).text);
}

static void print_signed_pools(FILE *out, const json_t *view)
{
	const json_t *pools = json_object_get(view, "signed_pools");

	for (size_t i = 0; i < json_array_size(pools); i++) {
		const json_t *pool = json_array_get(pools, i);
		long long days = field_integer(pool, "days_left");

		fprintf(out,
		        ngettext("DNSSEC is on for %s. Its signatures last %lld more day.\n",
		                "DNSSEC is on for %s. Its signatures last %lld more days.\n",
		                (unsigned long)days),
		        field_text(pool, "pool"), days);
	}
}

/* Prints what this server does for others. */
static void print_services(FILE *out, const json_t *view)
{
	const json_t *serves = json_object_get(view, "serves");
	long long queued = field_integer(view, "queued_messages");

	if (json_array_size(serves) > 0) {
		fputs(_("You relay for "), out);
		print_members(out, serves);
		fputs(".\n", out);
	} else if (field_equals(view, "state", "relaying")) {
		fprintf(out, "%s\n",
		        _("This relay is ready. It takes a friend's mail once the MX names that friend."));
	} else if (field_flag(view, "offers_relay")) {
		fprintf(out, "%s\n", _("You offer to relay. Nobody needs it yet."));
	}
	if (queued > 0)
		fprintf(out,
		        ngettext("Queued for friends: %lld message, %s old\n",
		                "Queued for friends: %lld messages, the oldest %s\n", (unsigned long)queued),
		        queued, age_text(field_integer(view, "queued_oldest_age_s")).text);
	print_exit(out, field_object(view, "exit"));
	if (field_flag(view, "is_publishing"))
		fprintf(out, _("You publish %s, the zone of your community.\n"), field_text(view, "pool"));
}

static void print_quarantine(FILE *out, const json_t *view)
{
	enum { KIB = 1024 };
	long long count = field_integer(view, "quarantine_messages");

	if (count <= 0)
		return;
	fprintf(out,
	        ngettext("In quarantine: %lld message, %.1f MiB, %s old\n",
	                "In quarantine: %lld messages, %.1f MiB, the newest %s old\n", (unsigned long)count),
	        count, (double)field_integer(view, "quarantine_bytes") / KIB / KIB,
	        age_text(field_integer(view, "quarantine_newest_age_s")).text);
	fprintf(out, "  %s\n", _("To see the list, type as root: meshctl quarantine list"));
}

static void print_newest_in_quarantine(FILE *out, const json_t *newest)
{
	if (json_array_size(newest) > 0)
		fprintf(out, "%s\n\n", _("The newest, with the sender and Subject that they claim:"));
	for (size_t i = 0; i < json_array_size(newest); i++) {
		const json_t *message = json_array_get(newest, i);
		char claims[2048];

		snprintf(claims, sizeof claims, "<%s> -> <%s>\n%s", field_text(message, "sender"),
		        field_text(message, "recipient"), field_text(message, "subject"));
		fprintf(out, "%s\n", field_text(message, "id"));
		print_quotation(out, 2, claims);
		fputc('\n', out);
	}
}

void render_quarantine_notice(FILE *out, const json_t *view)
{
	fprintf(out, _("New mail in quarantine at %s\n\n"), field_text(view, "name"));
	print_wrapped(out, 0,
	        _("Your relays brought messages that your mail server did not accept. Their senders got no "
	          "bounce, because the sender's address may be forged. Most such messages are spam."));
	fputc('\n', out);
	print_newest_in_quarantine(out, json_object_get(view, "quarantine_newest"));
	print_quarantine(out, view);
	fprintf(out, "  %s\n\n", _("To deliver one, type as root: meshctl quarantine release ID"));
	fprintf(out, _("Days until a message is deleted: %lld. This notice comes at most once a day.\n"),
	        field_integer(view, "quarantine_days"));
}

/* Returns a new array of the diagnoses of the view's domains, then its warnings. */
static json_t *findings_of_meshd(const json_t *view)
{
	const json_t *domains = json_object_get(view, "domains");
	json_t *findings = json_array();

	for (size_t i = 0; i < json_array_size(domains); i++)
		json_array_append(findings, field_object(json_array_get(domains, i), "diagnosis"));
	json_array_extend(findings, json_object_get(view, "warnings"));
	return findings;
}

/* Prints the facts that are not shown as the cause of another finding. */
static void print_other_facts(FILE *out, const json_t *view)
{
	const json_t *facts = json_object_get(view, "facts");
	json_t *findings = findings_of_meshd(view);

	for (size_t i = 0; i < json_array_size(facts); i++) {
		const json_t *fact = json_array_get(facts, i);
		bool is_shown = false;

		for (size_t k = 0; k < json_array_size(findings); k++)
			is_shown |= finding_cause(view, json_array_get(findings, k)) == fact;
		if (!is_shown)
			finding_print(out, view, fact, 0, 2);
	}
	json_decref(findings);
}

/* Appends either the checks that did not run, or the other facts. */
static void append_facts(json_t *list, const json_t *view, bool is_not_run)
{
	const json_t *facts = json_object_get(view, "facts");

	for (size_t i = 0; i < json_array_size(facts); i++) {
		if (fact_is_not_run(json_array_get(facts, i)) == is_not_run)
			json_array_append(list, json_array_get(facts, i));
	}
}

json_t *doctor_findings_new(const json_t *view)
{
	json_t *list = json_array(), *findings = findings_of_meshd(view);

	append_facts(list, view, false);
	for (size_t i = 0; i < json_array_size(findings); i++) {
		json_t *finding = json_array_get(findings, i);

		if (field_flag(finding, "needs_action") && finding_cause(view, finding) == NULL)
			json_array_append(list, finding);
	}
	append_facts(list, view, true); /* last: a finding above is often the cause */
	json_decref(findings);
	return list;
}

void render_doctor(FILE *out, const json_t *view)
{
	json_t *findings = doctor_findings_new(view);

	if (json_array_size(json_object_get(view, "facts")) == 0)
		fprintf(out, "%s\n",
		        _("Nothing is wrong that only root can see. For the rest, type: meshctl status"));
	for (size_t i = 0; i < json_array_size(findings); i++)
		finding_print(out, view, json_array_get(findings, i), 0, 2);
	json_decref(findings);
}

/* Tests whether all warnings are notes, which have no remedy. */
static bool are_notes(const json_t *warnings)
{
	for (size_t i = 0; i < json_array_size(warnings); i++) {
		enum finding_code code = finding_code_named(field_text(json_array_get(warnings, i), "code"));

		if (code == FINDING_NONE || finding_type(code)->severity != SEVERITY_INFO)
			return false;
	}
	return true;
}

void render_status(FILE *out, const json_t *view)
{
	const json_t *warnings = json_object_get(view, "warnings");

	print_headline(out, view);
	if (field_equals(field_object(view, "cause"), "code", "offline")) { /* the rest would be symptoms */
		finding_print(out, view, field_object(view, "cause"), 0, 0);
		return;
	}
	print_outage(out, view);
	for (size_t i = 0; i < json_array_size(json_object_get(view, "domains")); i++)
		print_domain_group(out, view, i);
	print_relay_lines(out, view);
	print_outbound(out, view);
	print_trusted(out, view);
	print_quarantine(out, view);
	print_services(out, view);
	print_listing_lines(out, view, NAMES_SHOWN);
	print_signed_pools(out, view);
	print_other_facts(out, view);
	for (size_t i = 0; i < json_array_size(warnings); i++)
		finding_print(out, view, json_array_get(warnings, i), 0, 2);
	if (are_notes(warnings) && json_array_size(json_object_get(view, "facts")) == 0 &&
	        calm_headline(view) != NULL)
		print_remedy(out, 0, _("nothing"));
}

void annotate_status(json_t *view)
{
	json_t *findings = findings_of_meshd(view);

	json_object_set_new(view, "headline", status_headline_new(view));
	json_array_append(findings, field_object(view, "cause"));
	json_array_extend(findings, json_object_get(view, "facts"));
	for (size_t i = 0; i < json_array_size(findings); i++)
		finding_annotate(view, json_array_get(findings, i));
	json_decref(findings);
}
