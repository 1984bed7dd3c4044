/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * List output for `members`, `route list`, `queue` and `log`.
 */
#include <string.h>

#include "cli/i18n.h"
#include "cli/output.h"
#include "cli/render/age.h"
#include "cli/render/failure_text.h"
#include "cli/render/render.h"
#include "cli/render/text.h"

enum {
	QUEUED_SHOWN_MAX = 10, /* per domain and relay */
	NAME_COLUMNS = 24,
	SHARE_COLUMNS = 17, /* width of a message count and its percentage: "123456789  100%  " */
};

static const char *relation_text(const json_t *member)
{
	if (field_flag(member, "is_self"))
		return _("you");
	if (!field_flag(member, "is_friend"))
		return _("not a friend");
	return field_flag(member, "connected") ? _("connected") : _("not connected");
}

/* Prints the state of a relay's queue from its beacon. Prints nothing if the queue is empty and not full. */
static void print_queue_level(FILE *out, const json_t *queue)
{
	long long messages = field_integer(queue, "messages_min");
	long long age_s = field_integer(queue, "oldest_age_min_s");

	if (messages > 0 && age_s > 0)
		fprintf(out, _("  Queued for friends: at least %lld, oldest over %s\n"), messages,
		        age_text(age_s).text);
	else if (messages > 0)
		fprintf(out, _("  Queued for friends: at least %lld, none older than 1h\n"), messages);
	if (field_flag(queue, "is_full"))
		fprintf(out, "  %s\n", _("Its disk or a friend's queue quota is full."));
}

/* Prints the member's VPN address, last contact time and version, where known. */
static void print_contact(FILE *out, const json_t *member)
{
	const char *address = field_text(member, "listed_address"),
	           *software = field_text(member, "software");

	if (address[0] == '\0')
		address = field_text(member, "vpn_address");
	fprintf(out, "  %s", address[0] != '\0' ? address : "?");
	if (json_object_get(member, "heard_age_s") != NULL)
		fprintf(out, _(", seen %s"), ago_label(field_integer(member, "heard_age_s")).text);
	else if (!field_flag(member, "is_self"))
		fputs(_(", not seen yet"), out);
	if (software[0] != '\0') /* untrusted: cut it at a quote or newline */
		fprintf(out, ", \"%.*s\"", (int)strcspn(software, "\"\n"), software);
	fputc('\n', out);
}

static const char *relation_style(const json_t *member)
{
	if (field_flag(member, "is_self") || !field_flag(member, "is_friend"))
		return "";
	return field_flag(member, "connected") ? STYLE_GOOD : STYLE_BAD;
}

/* Prints one member. `total` is the number of messages that all members delivered; 0 omits that column. */
static void print_member(FILE *out, const json_t *member, double total)
{
	long long delivered = field_integer(member, "delivered_messages");
	bool is_friend = field_flag(member, "is_friend");

	fprintf(out, STYLE_STRONG "%-*s" STYLE_END " ", NAME_COLUMNS, member_label(member).text);
	if (delivered > 0)
		fprintf(out, "%9lld %4.0f%%  ", delivered, 100 * (double)delivered / total);
	else if (total > 0)
		fprintf(out, "%*s", SHARE_COLUMNS, "");
	fprintf(out, "%s%s" STYLE_END, relation_style(member), relation_text(member));
	if (field_flag(member, "offers_relay"))
		fputs(", relay", out);
	if (field_flag(member, "delivers_no_mail"))
		fprintf(out, ", %s", _("not delivering any mail"));
	if (field_flag(member, "is_publisher"))
		fprintf(out, ", %s", _("publisher"));
	if (field_flag(member, "requests_friendship"))
		fprintf(out, ", %s", _("sent a friend request"));
	if (field_flag(member, "in_grace_period"))
		fprintf(out, ", %s", _("disconnected; its MX name is kept for up to 14 days"));
	if (!is_friend && !field_flag(member, "is_self"))
		fprintf(out, _(", key %.16s"), field_text(member, "key"));
	fputc('\n', out);
	print_contact(out, member);
	print_queue_level(out, field_object(member, "queue"));
	if (field_flag(member, "is_behind_nat"))
		fprintf(out, "  %s\n",
		        _("You are both behind NAT. For the fix, run:\n"
		          "    meshctl status"));
	else if (is_friend && !field_flag(member, "connected") && field_flag(member, "names_us"))
		fprintf(out, "  %s\n",
		        _("They have added your key line. If their server is up, run on both servers:\n"
		          "    meshctl doctor"));
	else if (is_friend && !field_flag(member, "connected"))
		fprintf(out, "  %s\n",
		        _("They may not have added your key line. If they have, run on both servers:\n"
		          "    meshctl doctor"));
}

/* Prints the publishers. The operator has to trust them, since they could redirect all mail through DNS. */
static void print_publishers(FILE *out, const json_t *members)
{
	const char *separator = ": ";

	fputs(_("\nAnyone with access to your registrar account could redirect all your mail,\n"
	        "and so could a pool's publishers"),
	        out);
	for (size_t i = 0; i < json_array_size(members); i++) {
		const json_t *member = json_array_get(members, i);

		if (field_flag(member, "is_publisher")) {
			fprintf(out, "%s%s", separator, member_label(member).text);
			separator = ", ";
		}
	}
	fputs(".\n", out);
}

void render_members(FILE *out, const json_t *view)
{
	bool has_local_domains = false;
	double total = 0;

	for (size_t i = 0; i < json_array_size(view); i++) {
		const json_t *member = json_array_get(view, i);

		total += (double)field_integer(member, "delivered_messages");
		if (field_flag(member, "is_self"))
			has_local_domains = json_array_size(json_object_get(member, "domains")) > 0;
	}
	if (total > 0)
		fprintf(out, "%*s %s\n", NAME_COLUMNS, "", _("relayed to you"));
	for (size_t i = 0; i < json_array_size(view); i++)
		print_member(out, json_array_get(view, i), total);
	if (has_local_domains)
		print_publishers(out, view);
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

	for (size_t i = 0; i < json_array_size(view); i++) {
		const json_t *route = json_array_get(view, i);
		const json_t *member = field_object(route, "member");

		fprintf(out, "%-32s %-16s %s\n", field_text(route, "domain"),
		        member != NULL ? member_label(member).text : "?",
		        code_text_get(states, field_text(route, "state")));
	}
	if (json_array_size(view) == 0)
		fprintf(out, "%s\n", _("This server is not relaying for any domain."));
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

static void print_queue_entry(FILE *out, const json_t *entry)
{
	const json_t *relay = field_object(entry, "relay");
	const char *domain = field_text(entry, "domain");
	long long count = field_integer(entry, "count");
	struct age_text age = age_text(field_integer(entry, "oldest_age_s"));

	if (field_flag(entry, "is_outbound"))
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
		has_local |= field_object(json_array_get(view, i), "relay") == NULL;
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
