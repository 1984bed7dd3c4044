/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/web/page_outbound.h"

#include "cli/common/i18n.h"
#include "cli/render/outbound.h"
#include "cli/render/text.h"
#include "cli/web/html.h"
#include "cli/web/tone.h"

static void write_state(FILE *out, const char *state)
{
	if (state[0] != '\0')
		html(out, " <span class='state %s'>%s</span>", state_tone(state), evidence_word(state));
}

static void write_paragraph(FILE *out, const json_t *paragraph)
{
	const json_t *lines = json_object_get(paragraph, "lines");

	html(out, "<div><p><b>%s</b>", field_text(paragraph, "title"));
	write_state(out, field_text(paragraph, "state"));
	html(out, "</p><ul>\n");
	for (size_t i = 0; i < json_array_size(lines); i++) {
		html(out, "<li>%s", field_text(json_array_get(lines, i), "text"));
		html_quotation(out, field_text(json_array_get(lines, i), "quotation"));
		html(out, "</li>\n");
	}
	html(out, "</ul></div>\n");
}

void page_write_outbound(FILE *out, const json_t *status)
{
	json_t *paragraphs = outbound_paragraphs_new(status);

	if (json_array_size(paragraphs) > 0) {
		html(out, "<section id='outbound'><h2>%s</h2><div class='columns'>\n", _("Outbound mail"));
		for (size_t i = 0; i < json_array_size(paragraphs); i++)
			write_paragraph(out, json_array_get(paragraphs, i));
		html(out, "</div></section>\n");
	}
	json_decref(paragraphs);
}

void page_write_outbound_summary(FILE *out, const json_t *status)
{
	const json_t *outbound = field_object(status, "outbound");

	if (outbound == NULL)
		return;
	html(out, "<section id='sending'><h2>%s</h2><p>", _("Outbound mail"));
	write_state(out, field_text(outbound, "state"));
	html(out, "<small>");
	if (json_object_get(outbound, "sent_age_s") == NULL)
		html(out, "%s", _(" (no mail sent yet)"));
	else
		html_text(out, _(" (last used %s)"), ago_label(field_integer(outbound, "sent_age_s")).text);
	html(out, "</small></p></section>\n");
}
