/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Only events that matter to the operator have a translated description. Other errors appear as raw log
 * lines, and the rest are left to `meshctl log`.
 */
#include "cli/web/page_events.h"

#include <stdlib.h>
#include <string.h>

#include "cli/common/i18n.h"
#include "cli/render/failure_text.h"
#include "cli/render/messages.h"
#include "cli/render/text.h"
#include "cli/web/html.h"
#include "cli/web/tone.h"
#include "proto/util/alloc.h"

enum { EVENTS_SHOWN = 10 };

/* Each {placeholder} is replaced with the event field of that name. */
static const struct event_text {
	const char *event;
	const char *tone;
	const char *text;
	bool shows_cause; /* append the title of the finding in the event's "cause" */
} event_texts[] = {
        {"started", TONE_PLAIN, N_("meshd started."), false},
        {"stopped", TONE_PLAIN, N_("meshd stopped."), false},
        {"configuration_rejected", TONE_BAD, N_("Invalid configuration; still using the previous one."),
                false},
        {"vpn_address_missing", TONE_BAD, N_("The VPN went down."), false},
        {"vpn_address_back", TONE_GOOD, N_("The VPN is back up."), false},
        {"new_public_address", TONE_PLAIN, N_("Your public address is now {address}."), false},

        {"peer_up", TONE_GOOD, N_("Connected to {member}."), false},
        {"peer_down", TONE_UNSURE, N_("Disconnected from {member}."), false},

        {"health_ok", TONE_GOOD, N_("Mail for {domain} is arriving."), false},
        {"health_failed", TONE_UNSURE, N_("Problem with {domain}:"), true},
        {"warning_raised", TONE_UNSURE, N_("Warning:"), true},
        {"warning_cleared", TONE_GOOD, N_("Resolved:"), true},
        {"mx_changed", TONE_PLAIN, N_("The MX record for {domain} changed."), false},
        {"dns_updated", TONE_PLAIN, N_("Updated the A records for {domain}."), false},
        {"canaries_arrive_through_relay", TONE_GOOD, N_("Test messages via {member} are arriving."), false},
        {"canaries_fail_at_relay", TONE_BAD, N_("Test messages via {member} are failing."), false},
        {"alert_raised", TONE_UNSURE, N_("Alert raised."), false},
        {"alert_cleared", TONE_GOOD, N_("Alert cleared."), false},
        {"alert_not_sent", TONE_BAD, N_("An alert could not be sent."), false},

        {"mta_up", TONE_GOOD, N_("Your relay is up."), false},
        {"mta_down", TONE_BAD, N_("Your relay is down."), false},
        {"queue_not_listed", TONE_BAD, N_("Cannot read your relay's queue."), false},
        {"route_added", TONE_PLAIN, N_("Started relaying for {domain}."), false},
        {"route_held", TONE_UNSURE, N_("Mail for {domain} is on hold here."), false},
        {"route_resumed", TONE_GOOD, N_("Resumed relaying for {domain}."), false},
        {"route_expired", TONE_PLAIN, N_("Stopped relaying for {domain}."), false},
        {"home_down", TONE_UNSURE, N_("{member}'s mail server is down; queuing its mail."), false},
        {"home_up", TONE_GOOD, N_("{member}'s mail server is up."), false},
        {"queue_flushed", TONE_GOOD, N_("Delivering queued mail to {member}."), false},
        {"queue_quota_used_up", TONE_BAD, N_("{member} reached the queue quota."), false},
        {"absence_notice_mailed", TONE_PLAIN, N_("Sent an outage notice to {member}."), false},
};

/* Returns NULL if the event has no description or refers to an unnamed member. */
static const struct event_text *find_event_text(const json_t *event)
{
	for (size_t i = 0; i < ARRAY_COUNT(event_texts); i++) {
		if (!field_equals(event, "event", event_texts[i].event))
			continue;
		if (strstr(event_texts[i].text, "{member}") != NULL && field_equals(event, "member", ""))
			return NULL;
		return &event_texts[i];
	}
	return NULL;
}

static const char *text_or(const json_t *object, const char *field, const char *fallback)
{
	return field_equals(object, field, "") ? fallback : field_text(object, field);
}

/* Writes the title of the event's finding, or its code if this version has no such finding. */
static void write_cause(FILE *out, const json_t *event, const json_t *status)
{
	struct message_template template = message_template_find(
	        field_text(event, "cause"), field_text(event, "detail"), field_text(event, "failure"));
	json_t *values = json_pack("{ss ss ss}", "member", text_or(event, "member", _("another member")),
	        "domain", field_text(event, "domain"), "pool", text_or(status, "pool", _("your pool")));
	char *title = fill_template(template.headline, values);

	if (template.code != NULL)
		html(out, " %s", title);
	else
		html(out, " <code>%s %s</code>", field_text(event, "cause"), field_text(event, "domain"));
	free(title);
	json_decref(values);
}

static void write_event(
        FILE *out, const json_t *event, const struct event_text *event_text, const json_t *status)
{
	char *text = fill_template(event_text->text, event);

	html(out, "<p class='%s' title='%s'>%s", event_text->tone, field_text(event, "line"), text);
	if (event_text->shows_cause)
		write_cause(out, event, status);
	if (field_equals(event, "priority", "error") || field_equals(event, "priority", "warning"))
		html_quotation(out, reason_label(event).text);
	html(out, "</p>");
	free(text);
}

void page_write_events(FILE *out, const json_t *log, const json_t *status)
{
	unsigned shown = 0;

	html(out, "<section id='events'><h2>%s</h2>\n<ol class='events'>\n", _("Recent events"));
	for (size_t i = json_array_size(log); i > 0 && shown < EVENTS_SHOWN; i--) {
		const json_t *event = json_array_get(log, i - 1);
		const struct event_text *event_text = find_event_text(event);

		if (event_text == NULL && !field_equals(event, "priority", "error"))
			continue;
		html(out, "<li><time>%s</time>", time_label(field_integer(event, "time"), true).text);
		if (event_text != NULL)
			write_event(out, event, event_text, status);
		else
			html(out, "<p class='%s' lang='en'><code>%s</code></p>", TONE_BAD,
			        field_text(event, "line"));
		html(out, "</li>\n");
		shown++;
	}
	html(out, "</ol><small>%s</small></section>\n", _("For the full log, run: meshctl log"));
}
