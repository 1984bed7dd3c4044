/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/render/relay_lines.h"

#include <string.h>

#include "cli/i18n.h"
#include "cli/render/age.h"
#include "cli/render/text.h"

enum { NAME_COLUMNS = 16, DNS_COLUMNS = 17, STATE_COLUMNS = 12, CANARY_COLUMNS = 16 };

/* Why we count a relay as failing, by its status (proto/membership/relay_decision.h). */
static const struct code_text faults[] = {
        {"not_serving", N_("it has not agreed to relay for you yet")},
        {"draining", N_("it is draining")},
        {"no_session", N_("it is not connected")},
        {"mta_down", N_("it says that its Postfix is down")},
        {"canaries_fail", N_("test messages through it fail")},
        {"untested", N_("no test message has come through it yet")},
        {NULL, NULL},
};

const char *relay_state(const json_t *relay)
{
	if (field_equals(relay, "standing", "no_session"))
		return "broken";
	return field_equals(relay, "standing", "mta_down") && field_equals(relay, "state", "proven")
	               ? "broken"
	               : field_text(relay, "state");
}

/* Prints our own decision on a relay that fails. */
static void print_decision(FILE *out, const json_t *view, const json_t *relay)
{
	const char *standing = field_text(relay, "standing");

	if (standing[0] == '\0' || strcmp(standing, "good") == 0)
		return;
	if (strcmp(standing, "untested") == 0 && !field_flag(relay, "is_left_out"))
		return; /* its row says so already */
	fputs("    ", out);
	if (field_equals(view, "pool", "")) /* nobody acts on the decision */
		fprintf(out, _("At present %s.\n"), code_text_get(faults, standing));
	else if (field_flag(relay, "is_left_out"))
		fprintf(out, _("Left out: %s.\n"), code_text_get(faults, standing));
	else
		fprintf(out, _("Kept, since most of your relays fail: %s.\n"),
		        code_text_get(faults, standing));
}

/* Prints `text`, padded to `columns` with at least one blank. printf() would pad by bytes, not characters. */
static void print_cell(FILE *out, const char *text, int columns)
{
	int gap = columns - text_width(text, strlen(text));

	fprintf(out, "%s%*s", text, gap > 1 ? gap : 1, "");
}

static void print_in_dns(FILE *out, const json_t *view, const json_t *relay)
{
	long long giving = field_integer(relay, "name_servers"),
	          all = field_integer(view, "name_server_count");
	char text[64];

	if (giving > 0 && giving < all)
		snprintf(text, sizeof text, _("at %lld of %lld"), giving, all);
	else
		snprintf(text, sizeof text, "%s", field_flag(relay, "in_dns") ? _("yes") : _("no"));
	print_cell(out, text, DNS_COLUMNS);
}

static void print_relay(FILE *out, const json_t *view, const json_t *relay, double total)
{
	long long messages = field_integer(relay, "messages");
	bool has_canary = json_object_get(relay, "canary_age_s") != NULL;

	fputs("  ", out);
	print_cell(out, member_label(relay).text, NAME_COLUMNS - 2);
	print_in_dns(out, view, relay);
	print_cell(out, evidence_word(relay_state(relay)), STATE_COLUMNS);
	print_cell(out, has_canary ? ago_label(field_integer(relay, "canary_age_s")).text : _("none yet"),
	        CANARY_COLUMNS);
	if (messages > 0 && total > 0)
		fprintf(out, "%.0f %% (%lld)\n", 100 * (double)messages / total, messages);
	else
		fprintf(out, "%s\n", _("none"));
	print_decision(out, view, relay);
	if (json_object_get(relay, "outside_mail_age_s") != NULL)
		fprintf(out, _("    No member reaches its port 25, but mail from outside did, %s.\n"),
		        ago_label(field_integer(relay, "outside_mail_age_s")).text);
}

/* Prints "Queue lifetime: ana 30 d, rosa 14 d" for the relays that have reported one. */
static void print_lifetimes(FILE *out, const json_t *relays)
{
	bool has_any = false;

	for (size_t i = 0; i < json_array_size(relays); i++) {
		const json_t *relay = json_array_get(relays, i);
		long long lifetime_s = field_integer(relay, "queue_lifetime_s");

		if (lifetime_s == 0)
			continue;
		if (has_any)
			fputs(", ", out);
		else
			fprintf(out, "%s: ", _("Queue lifetime"));
		fprintf(out, "%s %s", member_label(relay).text, age_text(lifetime_s).text);
		has_any = true;
	}
	if (has_any)
		fputc('\n', out);
}

void print_relay_lines(FILE *out, const json_t *view)
{
	const json_t *relays = json_object_get(view, "relay_paths");
	double total = 0;

	if (json_array_size(relays) == 0)
		return;
	for (size_t i = 0; i < json_array_size(relays); i++)
		total += (double)field_integer(json_array_get(relays, i), "messages");
	print_cell(out, _("Your relays"), NAME_COLUMNS);
	print_cell(out, _("in DNS"), DNS_COLUMNS);
	print_cell(out, _("state"), STATE_COLUMNS);
	print_cell(out, _("last canary"), CANARY_COLUMNS);
	fprintf(out, "%s\n", _("mail in 30 days"));
	for (size_t i = 0; i < json_array_size(relays); i++)
		print_relay(out, view, json_array_get(relays, i), total);
	print_lifetimes(out, relays);
	if (json_array_size(relays) == 1 && field_flag(json_array_get(relays, 0), "is_self"))
		print_wrapped(out, 0,
		        _("You have no backup MX yet: while this machine is down, senders keep your mail for "
		          "some days. That changes when a friend relays, and you allow it."));
}

/* A publisher's decision on a relay, by its status (proto/pool/relay_filter.h). */
static const struct code_text listings[] = {
        {"reached", N_("listed: it answers")},
        {"kept", N_("listed: it doesn't answer, but neither do most of the others")},
        {"last_resort", N_("listed: the member leaves it out, but no other answers")},
        {"left_out", N_("not listed: the member leaves it out")},
        {"silent", N_("not listed: it doesn't answer")},
        {"unprobed", N_("not listed: its address is not tested yet")},
        {"wrong_host", N_("not listed: another server answers at its address")},
        {NULL, NULL},
};

const char *listing_text(const char *listing)
{
	return code_text_get(listings, listing);
}

void print_listing_lines(FILE *out, const json_t *view, size_t max)
{
	const json_t *entries = json_object_get(view, "listings");
	const char *previous = "";

	for (size_t i = 0; i < json_array_size(entries) && i < max; i++) {
		const json_t *entry = json_array_get(entries, i), *member = field_object(entry, "member");

		if (!field_equals(member, "key", previous))
			fprintf(out, _("In your copy of the zone, under the name of %s:\n"),
			        member_label(member).text);
		previous = field_text(member, "key");
		fputs("  ", out);
		print_cell(out, member_label(field_object(entry, "relay")).text, NAME_COLUMNS - 2);
		fprintf(out, "%s\n", listing_text(field_text(entry, "listing")));
	}
	if (json_array_size(entries) > max)
		fprintf(out, "%s\n", _("There are more. For one domain, type: meshctl why DOMAIN"));
}
