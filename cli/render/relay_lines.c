/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/render/relay_lines.h"

#include <string.h>

#include "cli/i18n.h"
#include "cli/render/text.h"

enum { NAME_COLUMNS = 16, DNS_COLUMNS = 17, STATE_COLUMNS = 12, CANARY_COLUMNS = 16 };

/* Texts for the column "in DNS" of a relay that is left out of DNS, by the code of the reason. */
static const struct code_text exclusions[] = {
        {"not-listed", N_("no")},
        {"stepped-back", N_("no: stepped back")},
        {"not-alive", N_("no: silent")},
        {"not-reached", N_("no: unreached")},
        {"unverified", N_("no: unreached")},
        {"home-unreachable", N_("no: cut off")},
        {"wrong-host", N_("no: wrong host")},
        {NULL, NULL},
};

/* Prints `text`, padded to `columns` with at least one blank. printf() would pad by bytes, not characters. */
static void print_cell(FILE *out, const char *text, int columns)
{
	int gap = columns - text_width(text, strlen(text));

	fprintf(out, "%s%*s", text, gap > 1 ? gap : 1, "");
}

static void print_relay(FILE *out, const json_t *relay, double total)
{
	long long messages = field_integer(relay, "messages");
	bool has_canary = json_object_get(relay, "canary_age_s") != NULL;

	fputs("  ", out);
	print_cell(out, member_label(relay).text, NAME_COLUMNS - 2);
	print_cell(out,
	        field_flag(relay, "in_dns") ? _("yes")
	                                    : code_text_get(exclusions, field_text(relay, "exclusion")),
	        DNS_COLUMNS);
	print_cell(out, evidence_word(field_text(relay, "state")), STATE_COLUMNS);
	if (field_flag(relay, "is_self")) {
		fprintf(out, "%s\n", _("this server"));
		return;
	}
	print_cell(out, has_canary ? ago_label(field_integer(relay, "canary_age_s")).text : _("none yet"),
	        CANARY_COLUMNS);
	if (messages > 0 && total > 0)
		fprintf(out, "%.0f %% (%lld)\n", 100 * (double)messages / total, messages);
	else
		fprintf(out, "%s\n", _("none"));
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
		print_relay(out, json_array_get(relays, i), total);
}
