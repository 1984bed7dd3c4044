/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/render/config_error.h"

#include <string.h>

#include "cli/common/net_option.h"
#include "cli/render/text.h"

struct rendered_config_error render_config_error(const json_t *object, const char *net)
{
	struct rendered_config_error rendered = {.remedy = {""}};
	struct config_error error = {
	        .code = config_error_from_name(field_text(object, "code")),
	        .line = (unsigned)field_integer(object, "line"),
	        .detail = (int)field_integer(object, "detail"),
	};
	struct paths paths = {0};

	if (error.code == CONFIG_ERROR_COUNT) {
		snprintf(rendered.message.text, sizeof rendered.message.text, "%s: %s",
		        field_text(object, "file"), field_text(object, "code"));
		return rendered;
	}
	for (enum config_file file = FILE_CONF; file < CONFIG_FILE_COUNT; file++) {
		if (strcmp(config_file_names[file], field_text(object, "file")) == 0)
			error.file = file;
	}
	snprintf(error.subject, sizeof error.subject, "%s", field_text(object, "subject"));
	snprintf(error.other, sizeof error.other, "%s", field_text(object, "other"));
	snprintf(paths.etc, sizeof paths.etc, "%s", field_text(object, "directory"));
	rendered.message = config_error_text(&paths, &error);
	paths_init(&paths, "", command_word(net)); /* the remedy may include this directory */
	snprintf(rendered.remedy.text, sizeof rendered.remedy.text, "%s",
	        net_option_add(config_error_remedy(&paths, &error).text));
	return rendered;
}
