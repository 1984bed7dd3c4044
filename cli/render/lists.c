/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * List output for `route list`, `zone`, `queue` and `log`.
 */
#include "cli/common/i18n.h"
#include "cli/render/age.h"
#include "cli/render/failure_text.h"
#include "cli/render/render.h"
#include "cli/render/table.h"
#include "cli/render/text.h"

enum { QUEUED_SHOWN_MAX = 10 }; /* per domain and relay */

/* Prints the next hop in Postfix's notation, or "-" if the route has none. */
static void print_next_hop(FILE *out, const json_t *route)
{
	if (field_text(route, "next_hop")[0] == '\0')
		fputs("-", out);
	else
		fprintf(out, "[%s]:%lld", field_text(route, "next_hop"), field_integer(route, "port"));
}

void render_routes(FILE *out, const json_t *view)
{
	static const struct code_text states[] = {
	        {"active", N_("active")},
	        {"over_quota", N_("quota full")},
	        {"paused", N_("queue can't be listed")},
	        {"expired", N_("expired")},
	        {"on_hold", N_("on hold")},
	        {"deleted", N_("deleted")},
	        {NULL, NULL},
	};
	struct table table;

	if (json_array_size(view) == 0) {
		fprintf(out, "%s\n", _("This server is not relaying for any domain."));
		return;
	}
	table_init(&table);
	fprintf(table.rows, "%s\n", _("DOMAIN\tMEMBER\tSTATE\tNEXT HOP"));
	for (size_t i = 0; i < json_array_size(view); i++) {
		const json_t *route = json_array_get(view, i);
		const json_t *member = field_object(route, "member");

		fprintf(table.rows, "%s\t%s\t%s\t", field_text(route, "domain"),
		        member != NULL ? member_label(member).text : "?",
		        code_text_get(states, field_text(route, "state")));
		print_next_hop(table.rows, route);
		fputc('\n', table.rows);
	}
	table_print(&table, out);
}

void render_zone(FILE *out, const json_t *view)
{
	for (size_t i = 0; i < json_array_size(view); i++) {
		if (json_is_string(json_array_get(view, i)))
			fprintf(out, "%s\n", json_string_value(json_array_get(view, i)));
	}
}

/* Prints the newest messages of a queue entry. A reason that consecutive messages share is printed once. */
static void print_queued_messages(FILE *out, const json_t *entry)
{
	const json_t *messages = json_object_get(entry, "messages");
	size_t count = json_array_size(messages);
	size_t first = count > QUEUED_SHOWN_MAX ? count - QUEUED_SHOWN_MAX : 0;

	if (first > 0 && !field_equals(entry, "domain", ""))
		fprintf(out,
		        _("  Showing only the newest messages. For more, run:\n"
		          "    meshctl trace %s\n"),
		        field_word(entry, "domain"));
	for (size_t i = first; i < count; i++) {
		const json_t *message = json_array_get(messages, i);
		const char *reason = field_text(message, "reason");

		fprintf(out, "  %-8s <%s> -> <%s>%s%s\n", age_text(field_integer(message, "age_s")).text,
		        field_text(message, "sender"), field_text(message, "recipient"),
		        field_flag(message, "on_hold") ? ", " : "",
		        field_flag(message, "on_hold") ? _("on hold") : "");
		if (!field_equals(json_array_get(messages, i + 1), "reason", reason))
			print_quotation(out, 2, reason);
	}
}

/* Prints the heading for outbound mail queued at an exit. */
static void print_outbound_heading(FILE *out, const json_t *entry)
{
	const json_t *relay = field_object(entry, "relay");
	const char *domain = field_equals(entry, "domain", "") ? "<>" : field_text(entry, "domain");
	long long count = field_integer(entry, "count");
	struct age_text age = age_text(field_integer(entry, "oldest_age_s"));

	if (relay == NULL)
		fprintf(out,
		        ngettext("Outbound mail queued here from %s: %lld message, %s old\n",
		                "Outbound mail queued here from %s: %lld messages, oldest %s\n",
		                (unsigned long)count),
		        domain, count, age.text);
	else
		fprintf(out,
		        ngettext("Outbound mail queued at %s from %s: %lld message, %s old\n",
		                "Outbound mail queued at %s from %s: %lld messages, oldest %s\n",
		                (unsigned long)count),
		        member_label(relay).text, domain, count, age.text);
}

/* Prints the heading for outbound mail that the mail server has yet to hand to an exit. */
static void print_server_heading(FILE *out, const json_t *entry)
{
	long long count = field_integer(entry, "count");
	struct age_text age = age_text(field_integer(entry, "oldest_age_s"));

	if (field_equals(entry, "in_mail_server", "automatic"))
		fprintf(out,
		        ngettext("Queued on your mail server: %lld bounce, auto-reply or postmaster message, "
		                 "%s old\n",
		                "Queued on your mail server: %lld bounces, auto-replies or postmaster "
		                "messages, oldest %s\n",
		                (unsigned long)count),
		        count, age.text);
	else
		fprintf(out,
		        ngettext("Queued on your mail server: %lld outbound message, %s old\n",
		                "Queued on your mail server: %lld outbound messages, oldest %s\n",
		                (unsigned long)count),
		        count, age.text);
}

static void print_queue_entry(FILE *out, const json_t *entry)
{
	const json_t *relay = field_object(entry, "relay");
	const char *domain = field_text(entry, "domain");
	long long count = field_integer(entry, "count");
	struct age_text age = age_text(field_integer(entry, "oldest_age_s"));

	if (json_object_get(entry, "in_mail_server") != NULL)
		print_server_heading(out, entry);
	else if (field_flag(entry, "is_outbound"))
		print_outbound_heading(out, entry);
	else if (relay == NULL)
		fprintf(out,
		        ngettext("Queued here for %s: %lld message, %s old\n",
		                "Queued here for %s: %lld messages, oldest %s\n", (unsigned long)count),
		        domain, count, age.text);
	else
		fprintf(out,
		        ngettext("Queued at %s for %s: %lld message, %s old\n",
		                "Queued at %s for %s: %lld messages, oldest %s\n", (unsigned long)count),
		        member_label(relay).text, domain, count, age.text);
	if (field_flag(entry, "is_partial"))
		fprintf(out, "  %s\n",
		        _("There may be more: only the newest mail in this queue was counted."));
	if (field_integer(entry, "lifetime_s") > 0)
		fprintf(out, "  %s: %s\n", _("Queue lifetime"),
		        age_text(field_integer(entry, "lifetime_s")).text);
	if (json_object_get(entry, "messages") != NULL) {
		print_queued_messages(out, entry);
		return;
	}
	if (field_flag(entry, "on_hold"))
		fprintf(out, "  %s\n", _("on hold"));
	print_quotation(out, 2, reason_label(entry).text);
}

void render_queue_entries(FILE *out, const json_t *view)
{
	for (size_t i = 0; i < json_array_size(view); i++)
		print_queue_entry(out, json_array_get(view, i));
}

void render_queue(FILE *out, const json_t *view)
{
	bool has_local = false;

	render_queue_entries(out, view);
	for (size_t i = 0; i < json_array_size(view); i++)
		has_local |= field_object(json_array_get(view, i), "relay") == NULL &&
		             json_object_get(json_array_get(view, i), "in_mail_server") == NULL;
	if (!has_local)
		fprintf(out, "%s\n", _("No mail for friends is queued here."));
}

void render_log(FILE *out, const json_t *view)
{
	for (size_t i = 0; i < json_array_size(view); i++) {
		const json_t *entry = json_array_get(view, i);

		fprintf(out, "%s %-7s %s\n", time_label(field_integer(entry, "time"), true).text,
		        field_text(entry, "priority"), field_text(entry, "line"));
	}
	if (json_array_size(view) == 0)
		fprintf(out, "%s\n", _("No log entries found."));
}
