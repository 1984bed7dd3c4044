/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/web/page_community.h"

#include <stdlib.h>

#include "cli/common/i18n.h"
#include "cli/render/dns.h"
#include "cli/render/member_text.h"
#include "cli/render/relay_lines.h"
#include "cli/render/text.h"
#include "cli/web/html.h"
#include "cli/web/tone.h"

/* --- Friends --- */

static bool has_member(const json_t *members, const json_t *member)
{
	return find_by_field(members, "key", field_text(member, "key")) != NULL;
}

/* Returns how many of our messages `friend` reports in its queue. */
static double count_queued_at(const json_t *queue, const json_t *friend)
{
	double messages = 0;

	for (size_t i = 0; i < json_array_size(queue); i++) {
		const json_t *entry = json_array_get(queue, i), *relay = field_object(entry, "relay");

		if (relay != NULL && field_equals(relay, "key", field_text(friend, "key")))
			messages += (double)field_integer(entry, "count");
	}
	return messages;
}

static void write_connection(FILE *out, const json_t *friend)
{
	bool is_connected = field_flag(friend, "connected");

	html(out, "<td><span class='state %s'>%s</span>", is_connected ? TONE_GOOD : TONE_BAD,
	        is_connected ? _("connected") : _("not connected"));
	if (!is_connected && json_object_get(friend, "heard_age_s") != NULL) {
		html(out, "<small>, ");
		html_text(out, _("seen %s"), ago_label(field_integer(friend, "heard_age_s")).text);
		html(out, "</small>");
	}
	if (relay_problem(friend) != NULL) {
		html(out, "<small>, ");
		html_text(out, _("reports: %s"), relay_problem(friend));
		html(out, "</small>");
	}
	html(out, "</td>");
}

/* Narrow screens hide the header row and show each cell's `data-label` instead. */
static void write_friend(FILE *out, const json_t *answers, const json_t *friend)
{
	const json_t *status = json_object_get(answers, "status");
	double waiting = count_queued_at(json_object_get(answers, "queue"), friend);

	html(out, "<tr><td><b>%s</b></td>", member_label(friend).text);
	write_connection(out, friend);
	html(out, "<td data-label='%s'>%s</td>", _("Relays for you"),
	        has_member(json_object_get(status, "relay_paths"), friend) ? _("yes") : _("no"));
	html(out, "<td data-label='%s'>%s</td>", _("You relay for them"),
	        has_member(json_object_get(status, "serves"), friend) ? _("yes") : _("no"));
	html(out, "<td class='number' data-label='%s'>", _("Queued for you"));
	if (waiting > 0 || field_flag(friend, "connected"))
		html(out, "%.0f", waiting);
	else
		html(out, "%s", _("unknown"));
	html(out, "</td></tr>\n");
}

/* Lists the parties that could intercept all mail, however many relays there are (SPEC 16.1). */
static void write_trusted_parties(FILE *out, const json_t *status)
{
	const json_t *publishers = json_object_get(status, "publishers");
	const json_t *only_link = field_object(status, "only_link");

	if (json_array_size(json_object_get(status, "relay_paths")) == 0 || json_array_size(publishers) == 0)
		return;
	html(out, "<div class='note' id='trusted'>%s<ul><li>",
	        _("You must trust the following, who could each intercept or block all your mail:"));
	html_text(out, _("  the registrars of your domains and of %s\n"), field_text(status, "pool"));
	html(out, "</li><li>%s ", _("  the publishers:"));
	for (size_t i = 0; i < json_array_size(publishers); i++)
		html(out, "%s%s", i > 0 ? ", " : "", member_label(json_array_get(publishers, i)).text);
	if (only_link != NULL) {
		html(out, "</li><li>");
		html_text(out, _("  %s, your only link to the publishers\n"), member_label(only_link).text);
	}
	html(out, "</li></ul></div>\n");
}

void page_write_friends(FILE *out, const json_t *answers)
{
	const json_t *members = json_object_get(answers, "members");
	unsigned count = 0;

	html(out, "<section id='friends'><h2>%s</h2>\n<div class='wide'><table>\n", _("Friends"));
	for (size_t i = 0; i < json_array_size(members); i++) {
		const json_t *member = json_array_get(members, i);

		if (!field_flag(member, "is_friend") || field_flag(member, "is_self"))
			continue;
		if (count++ == 0)
			html(out,
			        "<tr><th>%s</th><th>%s</th><th>%s</th><th>%s</th><th "
			        "class='number'>%s</th></tr>\n",
			        _("Friend"), _("Connection"), _("Relays for you"), _("You relay for them"),
			        _("Queued for you"));
		write_friend(out, answers, member);
	}
	html(out, "</table></div>\n");
	if (count == 0)
		html(out, "<small>%s</small>", _("No friends yet. To add one, run: meshctl friend add"));
	write_trusted_parties(out, json_object_get(answers, "status"));
	html(out, "</section>\n");
}

/* --- DNS --- */

static void write_record(FILE *out, const json_t *record)
{
	char *name = dns_name_new(record), *value = dns_value_new(record);
	const char *tone = dns_needs_action(record) ? TONE_UNSURE : TONE_PLAIN;

	html(out, "<tr><td><span class='state %s'>%s</span></td>",
	        field_equals(record, "state", "ok") ? TONE_GOOD : tone, dns_state_text(record));
	html(out, "<td><code>%s</code></td><td>%s</td><td><code>%s</code></td></tr>\n", name,
	        field_word(record, "type"), value);
	free(name);
	free(value);
}

static void write_records(FILE *out, const json_t *table)
{
	const json_t *each;
	size_t i;

	html(out, "<div class='records'><p>%s</p><table>\n", field_text(table, "heading"));
	html(out, "<tr><th>%s</th><th>%s</th><th>%s</th><th>%s</th></tr>\n", _("State"), _("Name"), _("Type"),
	        _("Value"));
	json_array_foreach(json_object_get(table, "rows"), i, each)
		write_record(out, each);
	html(out, "</table>");
	json_array_foreach(json_object_get(table, "notes"), i, each)
		html(out, "<p>%s</p>", json_string_value(each));
	html(out, "</div>\n");
}

static void write_listings(FILE *out, const json_t *status)
{
	const json_t *entries = json_object_get(status, "listings");

	html(out, "<div class='note' id='listings'>");
	html_text(out, _("You publish the pool %s.\n"), field_text(status, "pool"));
	for (size_t i = 0; i < json_array_size(entries); i++) {
		const json_t *entry = json_array_get(entries, i), *member = field_object(entry, "member");
		const json_t *previous =
		        i > 0 ? field_object(json_array_get(entries, i - 1), "member") : NULL;

		if (!json_equal(member, previous)) {
			html(out, "<p>");
			html_text(out, _("Relays for %s in your copy of the zone:\n"),
			        member_label(member).text);
			html(out, "</p>");
		}
		html(out, "<ul><li><b>%s</b> %s</li></ul>\n", member_label(field_object(entry, "relay")).text,
		        listing_text(field_text(entry, "listing")));
	}
	html(out, "</div>\n");
}

void page_write_dns(FILE *out, const json_t *status)
{
	bool is_publishing = field_flag(status, "is_publishing");
	json_t *tables;

	if (json_array_size(json_object_get(status, "dns_records")) == 0 && !is_publishing)
		return;
	tables = dns_tables_new(status);
	html(out, "<section id='dns'><h2>%s</h2>\n", _("DNS records"));
	for (size_t i = 0; i < json_array_size(tables); i++)
		write_records(out, json_array_get(tables, i));
	if (is_publishing)
		write_listings(out, status);
	html(out, "</section>\n");
	json_decref(tables);
}
