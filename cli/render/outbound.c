/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The answers to `policy` and `outbound-pins`, for the MTA's scripts. Never translated: the text of a
 * deferral goes into an SMTP reply.
 */
#include <string.h>

#include "cli/render/render.h"
#include "cli/render/text.h"
#include "proto/util/alloc.h"

static const struct code_text deferrals[] = {
        {"disabled", "this server relays no outgoing mail"},
        {"unknown_key", "no friend has this TLS key"},
        {"null_sender", "the null sender is not relayed"},
        {"foreign_sender", "the MX of the sender's domain doesn't name this friend"},
        {"limit_reached", "this friend's daily limit of recipients is reached"},
};

void render_policy(FILE *out, const json_t *view)
{
	const char *verdict = field_text(view, "verdict");
	const char *reason = "the answer of meshd is not understood";

	if (strcmp(verdict, "permit") == 0) {
		fputs("OK\n", out);
		return;
	}
	for (size_t i = 0; i < ARRAY_COUNT(deferrals); i++) {
		if (strcmp(deferrals[i].code, verdict) == 0)
			reason = deferrals[i].text;
	}
	fprintf(out, "DEFER %s\n", reason);
}

void render_outbound_pins(FILE *out, const json_t *view)
{
	for (size_t i = 0; i < json_array_size(view); i++) {
		const char *pin = json_string_value(json_array_get(view, i));

		if (pin != NULL)
			fprintf(out, "%s\n", pin);
	}
}
