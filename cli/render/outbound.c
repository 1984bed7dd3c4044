/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/render/outbound.h"

#include <stdlib.h>
#include <string.h>

#include "cli/common/i18n.h"
#include "cli/render/age.h"
#include "cli/render/failure_text.h"
#include "cli/render/text.h"

enum {
	TITLE_INDENT = 2,
	LINE_INDENT = 4,
};

/* Appends a paragraph and returns a new reference to its lines. Steals the reference to `title`. */
static json_t *add_paragraph(json_t *paragraphs, json_t *title, const char *state)
{
	json_t *lines = json_array();

	json_array_append_new(
	        paragraphs, json_pack("{s:o?, s:s, s:O}", "title", title, "state", state, "lines", lines));
	return lines;
}

/* Appends a line, quoting the failure reason in `quoted` (may be NULL). Steals the reference to `text`. */
static void add_line(json_t *lines, json_t *text, const json_t *quoted)
{
	json_array_append_new(
	        lines, json_pack("{s:o?, s:s}", "text", text, "quotation", reason_label(quoted).text));
}

static void add_sentence(json_t *lines, const char *text)
{
	add_line(lines, json_string(text), NULL);
}

static struct label ago(const json_t *object, const char *name)
{
	return ago_label(field_integer(object, name));
}

/* --- Mail that waits --- */

/* Only a local Postfix's queue can be counted. For other servers, the last deferral is all that we know. */
static void add_automatic_mail(json_t *lines, const json_t *outbound)
{
	const json_t *waiting = field_object(outbound, "waiting_automatic");
	const json_t *deferral = field_object(outbound, "automatic_deferral");
	long long count = field_integer(waiting, "count");

	if (waiting != NULL)
		add_line(lines,
		        json_sprintf(ngettext("%lld bounce, auto-reply or postmaster message is waiting on "
		                              "your mail server:",
		                             "%lld bounces, auto-replies or postmaster messages are waiting "
		                             "on your mail server:",
		                             (unsigned long)count),
		                count),
		        waiting);
	else if (deferral != NULL)
		add_line(lines,
		        json_sprintf(_("The last bounce, auto-reply or postmaster message was deferred %s:"),
		                ago(deferral, "age_s").text),
		        deferral);
}

static bool is_used_up(const json_t *report, const char *used, const char *limit)
{
	return field_integer(report, limit) > 0 &&
	       field_integer(report, used) >= field_integer(report, limit);
}

static void add_reached_limit(json_t *lines, const json_t *exit)
{
	const json_t *report = field_object(exit, "report");
	const char *name = field_word(exit, "name");

	if (is_used_up(report, "used", "limit"))
		add_line(lines,
		        json_sprintf(_("Daily limit reached at %s for all mail (%lld)."), name,
		                field_integer(report, "limit")),
		        NULL);
	else if (is_used_up(report, "forward_used", "forward_limit"))
		add_line(lines,
		        json_sprintf(_("Daily limit reached at %s for forwards, bounces and auto-replies "
		                       "(%lld of %lld). Other mail is still being sent."),
		                name, field_integer(report, "forward_limit"), field_integer(report, "limit")),
		        NULL);
}

static void add_stuck_count(json_t *lines, const json_t *exit)
{
	long long count = field_integer(field_object(field_object(exit, "report"), "stuck"), "count");

	if (count > 0)
		add_line(lines,
		        json_sprintf(
		                ngettext("Mail to %lld recipient is waiting at %s.",
		                        "Mail to %lld recipients is waiting at %s.", (unsigned long)count),
		                count, field_word(exit, "name")),
		        NULL);
}

static void print_lines(FILE *out, int column, const json_t *lines)
{
	for (size_t i = 0; i < json_array_size(lines); i++) {
		fprintf(out, "%*s", column, "");
		print_wrapped(out, column, field_text(json_array_get(lines, i), "text"));
		print_quotation(out, column + 2, field_text(json_array_get(lines, i), "quotation"));
	}
}

static json_t *delays_new(const json_t *outbound)
{
	const json_t *exits = json_object_get(outbound, "exits");
	json_t *lines = json_array();

	for (size_t i = 0; i < json_array_size(exits); i++) {
		add_reached_limit(lines, json_array_get(exits, i));
		add_stuck_count(lines, json_array_get(exits, i));
	}
	add_automatic_mail(lines, outbound);
	return lines;
}

void print_outbound_delays(FILE *out, const json_t *view)
{
	json_t *lines = delays_new(field_object(view, "outbound"));

	if (json_array_size(lines) > 0)
		fputc('\n', out);
	print_lines(out, 0, lines);
	json_decref(lines);
}

/* --- The mail server --- */

static void add_last_message(json_t *lines, const json_t *outbound)
{
	if (json_object_get(outbound, "sent_age_s") != NULL)
		add_line(lines,
		        json_sprintf(
		                _("Last handed a message to an exit %s."), ago(outbound, "sent_age_s").text),
		        NULL);
	else if (json_object_get(outbound, "login_age_s") != NULL)
		add_line(lines,
		        json_sprintf(_("Logged in %s, but has not sent any mail yet."),
		                ago(outbound, "login_age_s").text),
		        NULL);
	else
		add_sentence(lines, _("No mail sent yet. To see the settings it needs, run:\n"
		                      "  meshctl setup outbound"));
}

static void add_recent_mail(json_t *lines, const json_t *outbound)
{
	const json_t *bounces = field_object(outbound, "recent_bounces");
	long long messages = field_integer(outbound, "recent_messages");
	long long bounced = field_integer(bounces, "count");

	if (messages > 0 || bounced > 0)
		add_line(lines,
		        json_sprintf(
		                ngettext("Last 7 days: %lld message, %lld bounced.",
		                        "Last 7 days: %lld messages, %lld bounced.", (unsigned long)messages),
		                messages, bounced),
		        NULL);
	if (bounced > 0)
		add_line(lines, json_sprintf(_("The last bounce arrived %s:"), ago(bounces, "age_s").text),
		        bounces);
}

static void add_server(json_t *paragraphs, const json_t *outbound)
{
	const json_t *deferrals = field_object(outbound, "deferrals");
	const json_t *failed = field_object(outbound, "failed_logins");
	json_t *lines = add_paragraph(paragraphs, json_string(_("Your mail server")), "");

	if (!field_flag(outbound, "is_listening"))
		add_sentence(lines, _("Cannot submit mail because port 925 is closed."));
	add_last_message(lines, outbound);
	if (field_integer(deferrals, "count") > 0)
		add_line(lines,
		        json_sprintf(ngettext("Deferred %lld time since then, %s:",
		                             "Deferred %lld times since then, most recently %s:",
		                             (unsigned long)field_integer(deferrals, "count")),
		                field_integer(deferrals, "count"), ago(deferrals, "age_s").text),
		        deferrals);
	add_automatic_mail(lines, outbound);
	add_recent_mail(lines, outbound);
	if (field_integer(failed, "count") > 0)
		add_line(lines,
		        json_sprintf(ngettext("%lld failed login, %s from %s.",
		                             "%lld failed logins, most recently %s from %s.",
		                             (unsigned long)field_integer(failed, "count")),
		                field_integer(failed, "count"), ago(failed, "age_s").text,
		                field_word(failed, "address")),
		        NULL);
	json_decref(lines);
}

/* --- An exit --- */

static void add_exit_replies(json_t *lines, const json_t *exit)
{
	const json_t *probe = field_object(exit, "probe"), *message = field_object(exit, "last_message");

	if (probe == NULL)
		add_sentence(lines, _("Not tested yet."));
	else if (field_flag(probe, "is_accepted"))
		add_line(lines, json_sprintf(_("Accepted a test %s."), ago(probe, "age_s").text), NULL);
	else
		add_line(lines, json_sprintf(_("Failed a test %s:"), ago(probe, "age_s").text), probe);
	if (message != NULL)
		add_line(lines, json_sprintf(_("Last reply to your mail, %s:"), ago(message, "age_s").text),
		        message);
}

static void add_ptr_and_helo(json_t *lines, const json_t *report)
{
	const char *address = field_word(report, "address"), *ptr = field_word(report, "ptr");
	json_t *text;

	if (field_equals(report, "names", "ok"))
		text = json_sprintf(
		        _("Sends from %s. The PTR name and HELO name resolve to that address."), address);
	else if (field_equals(report, "names", "no_ptr"))
		text = json_sprintf(
		        _("%s has no PTR record, so many servers will reject its mail."), address);
	else if (field_equals(report, "names", "ptr_elsewhere"))
		text = json_sprintf(_("The PTR name %s does not resolve back to %s, so many servers will "
		                      "reject its mail."),
		        ptr, address);
	else if (field_equals(report, "names", "helo_elsewhere"))
		text = json_sprintf(
		        _("The HELO name does not resolve to %s, so many servers will reject its mail."),
		        address);
	else
		text = json_string(_("The PTR record and HELO name have not been tested yet."));
	add_line(lines, text, NULL);
}

static void add_report(json_t *lines, const json_t *report)
{
	const json_t *stuck = field_object(report, "stuck");

	if (field_equals(report, "port", "blocked"))
		add_sentence(lines, _("Outgoing port 25 is blocked."));
	else if (!field_equals(report, "port", "open"))
		add_sentence(lines, _("Outgoing port 25 will be tested when you send your first message."));
	add_ptr_and_helo(lines, report);
	add_line(lines,
	        json_sprintf(_("You have used %lld of %lld recipients per day."),
	                field_integer(report, "used"), field_integer(report, "limit")),
	        NULL);
	if (field_integer(report, "forward_used") > 0)
		add_line(lines,
		        json_sprintf(_("Forwards, bounces and auto-replies have used %lld of their %lld."),
		                field_integer(report, "forward_used"),
		                field_integer(report, "forward_limit")),
		        NULL);
	if (!field_flag(report, "carries_bounces"))
		add_sentence(lines, _("Does not relay bounces from your mail server."));
	if (field_integer(stuck, "count") > 0)
		add_line(lines,
		        json_sprintf(ngettext("Mail to %lld recipient has been stuck there for %s:",
		                             "Mail to %lld recipients has been stuck there for up to %s:",
		                             (unsigned long)field_integer(stuck, "count")),
		                field_integer(stuck, "count"), age_text(field_integer(stuck, "age_s")).text),
		        stuck);
}

static void add_exit(json_t *paragraphs, const json_t *exit)
{
	const json_t *report = field_object(exit, "report");
	/* A probe shows that the exit accepts mail, not that it delivers it, so only failure is labeled. */
	json_t *lines = add_paragraph(paragraphs, json_sprintf(_("Exit %s"), field_word(exit, "name")),
	        field_equals(exit, "state", "broken") ? "broken" : "");

	if (field_flag(exit, "is_skipped"))
		add_sentence(lines, _("Skipped until an SPF check shows that your records allow it."));
	add_exit_replies(lines, exit);
	if (report != NULL)
		add_report(lines, report);
	json_decref(lines);
}

/* --- SPF --- */

static void add_spf(json_t *paragraphs, const json_t *records)
{
	json_t *problems = json_array(), *lines;
	const char *state = "verified";

	for (size_t i = 0; i < json_array_size(records); i++) {
		const json_t *record = json_array_get(records, i);
		const char *domain = field_word(record, "domain");

		if (field_equals(record, "state", "broken")) {
			state = "broken";
			add_line(problems, json_sprintf(_("The record for %s is missing an exit."), domain),
			        NULL);
		} else if (!field_equals(record, "state", "verified")) {
			state = strcmp(state, "broken") == 0 ? state : "untested";
			add_line(problems, json_sprintf(_("The record for %s has not been checked."), domain),
			        record);
		}
	}
	lines = add_paragraph(paragraphs, json_string("SPF"), state);
	json_array_extend(lines, problems);
	if (json_array_size(problems) == 0)
		add_sentence(lines, _("All of your domains list all of your exits."));
	json_decref(problems);
	json_decref(lines);
}

/* --- The whole section --- */

json_t *outbound_paragraphs_new(const json_t *view)
{
	const json_t *outbound = field_object(view, "outbound");
	const json_t *exits = json_object_get(outbound, "exits");
	json_t *paragraphs = json_array();

	if (outbound == NULL)
		return paragraphs;
	add_server(paragraphs, outbound);
	for (size_t i = 0; i < json_array_size(exits); i++)
		add_exit(paragraphs, json_array_get(exits, i));
	add_spf(paragraphs, json_object_get(outbound, "spf"));
	return paragraphs;
}

static void print_paragraph(FILE *out, const json_t *paragraph)
{
	const char *state = field_text(paragraph, "state");

	fprintf(out, "%*s%s%s%s\n", TITLE_INDENT, "", field_text(paragraph, "title"),
	        state[0] != '\0' ? ": " : "", evidence_word(state));
	print_lines(out, LINE_INDENT, json_object_get(paragraph, "lines"));
}

void print_outbound(FILE *out, const json_t *view)
{
	json_t *paragraphs = outbound_paragraphs_new(view);

	if (json_array_size(paragraphs) > 0)
		fprintf(out, "\n%s\n", _("Outbound mail"));
	for (size_t i = 0; i < json_array_size(paragraphs); i++)
		print_paragraph(out, json_array_get(paragraphs, i));
	json_decref(paragraphs);
}
