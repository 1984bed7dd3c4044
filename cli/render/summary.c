/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/render/summary.h"

#include <string.h>

#include "cli/common/i18n.h"
#include "cli/common/net_option.h"
#include "cli/render/age.h"
#include "cli/render/outbound.h"
#include "cli/render/text.h"

enum { NAMES_SHOWN = 6, LABEL_WIDTH = 15 };

struct summary {
	FILE *out;
	bool has_rows;
};

/* Adds item `index` of a list of `count` names. */
static void add_item(struct short_list *list, size_t index, size_t count, const char *name)
{
	size_t length = strlen(list->text);

	if (index < NAMES_SHOWN) {
		snprintf(
		        list->text + length, sizeof list->text - length, "%s%s", index > 0 ? ", " : "", name);
	} else if (index == NAMES_SHOWN) {
		struct short_list shown = *list;

		snprintf(
		        list->text, sizeof list->text, _("%s and %zu more"), shown.text, count - NAMES_SHOWN);
	}
}

struct short_list list_names(const json_t *list, const char *field)
{
	struct short_list names = {""};

	for (size_t i = 0; i < json_array_size(list); i++)
		add_item(&names, i, json_array_size(list), field_word(json_array_get(list, i), field));
	return names;
}

struct short_list list_members(const json_t *members)
{
	struct short_list names = {""};

	for (size_t i = 0; i < json_array_size(members); i++)
		add_item(&names, i, json_array_size(members), member_label(json_array_get(members, i)).text);
	return names;
}

/* Starts a row on a new line. Before the first row, the newline leaves a blank line. */
static void begin_row(struct summary *summary, const char *label)
{
	fputc('\n', summary->out);
	print_cell(summary->out, label, LABEL_WIDTH);
	summary->has_rows = true;
}

/* Returns a new array of the objects in `list` that are in the given state. */
static json_t *filter_by_state(const json_t *list, const char *state)
{
	json_t *matches = json_array();

	for (size_t i = 0; i < json_array_size(list); i++) {
		if (field_equals(json_array_get(list, i), "state", state))
			json_array_append(matches, json_array_get(list, i));
	}
	return matches;
}

/* Lists only the working domains. The others appear with their diagnoses. */
static void print_domains_row(struct summary *summary, const json_t *domains)
{
	json_t *working = filter_by_state(domains, "verified"), *as_backup = json_array();

	for (size_t i = 0; i < json_array_size(working); i++) {
		if (!field_equals(json_array_get(working, i), "preferred_mx", ""))
			json_array_append(as_backup, json_array_get(working, i));
	}
	if (json_array_size(working) > 0) {
		begin_row(summary, json_array_size(working) == json_array_size(domains) ? _("Domains:")
		                                                                        : _("Domains OK:"));
		fputs(list_names(working, "domain").text, summary->out);
	}
	if (json_array_size(as_backup) > 0) {
		begin_row(summary, "");
		fprintf(summary->out, _("(relays are only the backup MX for %s)"),
		        list_names(as_backup, "domain").text);
	}
	json_decref(as_backup);
	json_decref(working);
}

static void print_outbound_row(struct summary *summary, const json_t *outbound)
{
	json_t *exits = filter_by_state(json_object_get(outbound, "exits"), "verified");
	const char *state = evidence_word(field_text(outbound, "state"));
	long long queued = field_integer(outbound, "queued");

	for (size_t i = json_array_size(exits); i-- > 0;) {
		if (field_flag(json_array_get(exits, i), "is_skipped"))
			json_array_remove(exits, i);
	}
	begin_row(summary, _("Outbound:"));
	if (json_array_size(exits) > 0 && !field_equals(outbound, "state", "broken"))
		/* TRANSLATORS: for example, "OK, via ana, paz". */
		fprintf(summary->out, _("%s, via %s"), state, list_names(exits, "name").text);
	else
		fputs(state, summary->out);
	if (queued > 0)
		fprintf(summary->out,
		        ngettext(" (%lld message queued)", " (%lld messages queued)", (unsigned long)queued),
		        queued);
	else if (json_object_get(outbound, "sent_age_s") == NULL)
		fputs(_(" (no mail sent yet)"), summary->out);
	else /* an old date may be the only sign that the smarthost setting was lost */
		fprintf(summary->out, _(" (last used %s)"),
		        ago_label(field_integer(outbound, "sent_age_s")).text);
	json_decref(exits);
}

/* meshd also reports zero queued messages when it cannot list the queue. */
static bool is_queue_known(const json_t *view)
{
	const json_t *warnings = json_object_get(view, "warnings");

	return json_object_get(view, "queue_listed_age_s") != NULL &&
	       find_by_field(warnings, "code", "queue_listing_failed") == NULL &&
	       find_by_field(warnings, "code", "relay_mta_down") == NULL;
}

static void print_relaying_row(struct summary *summary, const json_t *view)
{
	const json_t *serves = json_object_get(view, "serves");
	long long queued = field_integer(view, "queued_messages");
	FILE *out = summary->out;

	if (json_array_size(serves) == 0 && queued <= 0 && !field_flag(view, "offers_relay"))
		return;
	begin_row(summary, _("Relaying for:"));
	fputs(list_members(serves).text, out);
	if (json_array_size(serves) == 0)
		fputs(_("no one"), out);
	if (queued > 0)
		fprintf(out,
		        ngettext(" (%lld message queued, %s old)", " (%lld messages queued, oldest %s)",
		                (unsigned long)queued),
		        queued, age_text(field_integer(view, "queued_oldest_age_s")).text);
	else if (field_integer(view, "queued_outbound") > 0)
		fputs(_(" (only outbound mail is queued)"), out);
	else if (json_array_size(serves) == 0 && field_equals(view, "state", "relaying"))
		fputs(_(" (waiting for a friend's MX record)"), out);
	else if (json_array_size(serves) > 0 && is_queue_known(view))
		fprintf(out, _(" (queue was empty %s)"),
		        ago_label(field_integer(view, "queue_listed_age_s")).text);
}

static void print_exit_row(struct summary *summary, const json_t *exit)
{
	const json_t *senders = json_object_get(exit, "senders");
	unsigned long stuck = 0;

	for (size_t i = 0; i < json_array_size(senders); i++)
		stuck += (unsigned long)field_integer(json_array_get(senders, i), "stuck");
	begin_row(summary, _("Exit:"));
	if (field_equals(exit, "port", "blocked"))
		fputs(_("outgoing port 25 is blocked"), summary->out);
	else
		fprintf(summary->out, _("sends friends' mail from %s"), field_word(exit, "address"));
	if (stuck > 0)
		fprintf(summary->out, ngettext(" (%lu message stuck)", " (%lu messages stuck)", stuck),
		        stuck);
	else if (field_equals(exit, "port", "untested"))
		fprintf(summary->out, " (%s)", evidence_word("untested"));
}

/* Lists the parties that could redirect all mail despite several relays (SPEC 16.1). `why` explains. */
static void print_trust_row(struct summary *summary, const json_t *view)
{
	const json_t *publishers = json_object_get(view, "publishers");

	if (json_array_size(json_object_get(view, "relay_paths")) == 0 || json_array_size(publishers) == 0)
		return;
	begin_row(summary, _("DNS control:"));
	fprintf(summary->out, _("%s and the domain registrars"), list_members(publishers).text);
}

static void print_quarantine_row(struct summary *summary, const json_t *view)
{
	enum { KIB = 1024 };
	long long count = field_integer(view, "quarantine_messages");

	if (count <= 0)
		return;
	begin_row(summary, _("Quarantine:"));
	fprintf(summary->out,
	        ngettext("%lld message (%.1f MiB, received %s). To list it, run:\n",
	                "%lld messages (%.1f MiB, newest %s). To list them, run:\n", (unsigned long)count),
	        count, (double)field_integer(view, "quarantine_bytes") / KIB / KIB,
	        ago_label(field_integer(view, "quarantine_newest_age_s")).text);
	fprintf(summary->out, "%*s%s quarantine list", LABEL_WIDTH + 2, "", net_option_command());
}

void print_summary(FILE *out, const json_t *view)
{
	struct summary summary = {.out = out};

	print_domains_row(&summary, json_object_get(view, "domains"));
	if (field_object(view, "outbound") != NULL)
		print_outbound_row(&summary, field_object(view, "outbound"));
	print_relaying_row(&summary, view);
	if (field_object(view, "exit") != NULL)
		print_exit_row(&summary, field_object(view, "exit"));
	if (field_flag(view, "is_publishing")) {
		begin_row(&summary, _("Publishing:"));
		fputs(field_word(view, "pool"), out);
	}
	print_trust_row(&summary, view);
	print_quarantine_row(&summary, view);
	if (summary.has_rows)
		fputc('\n', out);
	print_outbound_delays(out, view);
}
