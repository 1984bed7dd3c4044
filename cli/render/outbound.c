/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The answer to `outbound-pins`, for the scripts of `meshctl setup out`.
 */
#include "cli/render/render.h"

void render_outbound_pins(FILE *out, const json_t *view)
{
	for (size_t i = 0; i < json_array_size(view); i++) {
		const char *pin = json_string_value(json_array_get(view, i));

		if (pin != NULL)
			fprintf(out, "%s\n", pin);
	}
}
