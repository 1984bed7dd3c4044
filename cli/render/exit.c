/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/render/exit.h"

#include "cli/i18n.h"
#include "cli/render/age.h"
#include "cli/render/failure_text.h"
#include "cli/render/text.h"

enum { INDENT = 2 };

static void print_note(FILE *out, const char *text)
{
	fprintf(out, "%*s", INDENT, "");
	print_wrapped(out, INDENT, text);
}

static void print_offer(FILE *out, const json_t *view)
{
	fprintf(out, _("You are an exit: your friends' own mail leaves from %s.\n"),
	        field_word(view, "address"));
	if (field_equals(view, "port", "open"))
		print_note(out, _("Outgoing port 25 is open."));
	else if (field_equals(view, "port", "untested"))
		print_note(
		        out, _("Outgoing port 25 is not tested yet. That happens before the first message is "
		               "accepted."));
	if (field_equals(view, "names", "untested"))
		print_note(out, _("The PTR record and the HELO name are not tested yet."));
	if (!field_flag(view, "carries_bounces"))
		fprintf(out, "%*s%s\n", INDENT, "",
		        _("Their bounces are not carried. To agree to that, type: meshctl setup exit"));
}

static void print_sender(FILE *out, const json_t *sender, long long limit)
{
	struct label name = member_label(field_object(sender, "member"));
	long long stuck = field_integer(sender, "stuck");

	fprintf(out, _("  %s has used %lld of %lld recipients a day.\n"), name.text,
	        field_integer(sender, "used"), limit);
	if (stuck <= 0)
		return;
	fprintf(out,
	        ngettext("  Stuck on its way out from %s: %lld message, %s old\n",
	                "  Stuck on their way out from %s: %lld messages, the oldest %s\n",
	                (unsigned long)stuck),
	        name.text, stuck, age_text(field_integer(sender, "stuck_oldest_age_s")).text);
	print_quotation(out, INDENT, reason_label(sender).text);
}

void print_exit(FILE *out, const json_t *view)
{
	const json_t *senders = json_object_get(view, "senders");
	long long limit = field_integer(view, "limit");

	if (view == NULL)
		return;
	print_offer(out, view);
	for (size_t i = 0; i < json_array_size(senders); i++)
		print_sender(out, json_array_get(senders, i), limit);
}
