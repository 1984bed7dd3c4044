/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/render/exit.h"

#include "cli/common/i18n.h"
#include "cli/render/age.h"
#include "cli/render/failure_text.h"
#include "cli/render/text.h"

enum { INDENT = 2 };

static void print_offer(FILE *out, const json_t *view)
{
	fprintf(out, _("This server is an exit. It sends your friends' mail from %s.\n"),
	        field_word(view, "address"));
	if (field_equals(view, "port", "open"))
		print_indented(out, INDENT, _("Outgoing port 25 is open."));
	else if (field_equals(view, "port", "untested"))
		print_indented(out, INDENT,
		        _("Outgoing port 25 will be tested before the first message is accepted."));
	if (field_equals(view, "names", "untested"))
		print_indented(out, INDENT, _("The PTR record and HELO name have not been tested yet."));
	if (!field_flag(view, "carries_bounces"))
		print_indented(out, INDENT,
		        _("To relay your friends' bounces too, run:\n"
		          "  meshctl setup exit"));
}

static void print_sender(FILE *out, const json_t *sender, long long limit)
{
	struct label name = member_label(field_object(sender, "member"));
	long long stuck = field_integer(sender, "stuck");

	fprintf(out, _("  %s has used %lld of %lld recipients per day.\n"), name.text,
	        field_integer(sender, "used"), limit);
	if (stuck <= 0)
		return;
	fprintf(out,
	        ngettext("  %s has %lld message stuck here (%s old):\n",
	                "  %s has %lld messages stuck here (oldest %s):\n", (unsigned long)stuck),
	        name.text, stuck, age_text(field_integer(sender, "stuck_oldest_age_s")).text);
	print_quotation(out, 2 * INDENT, reason_label(sender).text);
}

void print_exit_note(FILE *out, const json_t *view)
{
	if (field_equals(view, "dane", "off"))
		fprintf(out, "\n%s\n",
		        _("Note: DANE is off, because this exit's resolver does not validate DNSSEC.\n"
		          "To turn it on, run:\n"
		          "  meshctl setup exit"));
}

void print_exit(FILE *out, const json_t *view)
{
	const json_t *senders = json_object_get(view, "senders");
	long long limit = field_integer(view, "limit");

	if (view == NULL)
		return;
	fputc('\n', out);
	print_offer(out, view);
	for (size_t i = 0; i < json_array_size(senders); i++)
		print_sender(out, json_array_get(senders, i), limit);
}
