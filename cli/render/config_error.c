/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/render/config_error.h"

#include <string.h>

#include "cli/render/text.h"

struct rendered_config_error render_config_error(const json_t *object, const char *net)
{
	struct rendered_config_error rendered = {.remedy = {""}};

	(void)net;
	snprintf(rendered.message.text, sizeof rendered.message.text, "%s", field_text(object, "text"));
	snprintf(rendered.remedy.text, sizeof rendered.remedy.text, "%s", field_text(object, "remedy"));
	return rendered;
}
