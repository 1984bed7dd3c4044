/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/state/message_log.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

static bool read_file(const char *path, message_log_visit_fn *visit, void *context)
{
	FILE *file = fopen(path, "re");
	char *line = NULL;
	size_t size = 0;
	bool is_read;

	if (file == NULL)
		return errno == ENOENT;
	while (getline(&line, &size, file) > 0) {
		json_t *object = json_loads(line, 0, NULL);
		struct message_record record = {.size = 0};

		if (record_from_json(&message_record_schema, object, &record, NULL))
			visit(context, &record);
		json_decref(object);
	}
	is_read = !ferror(file);
	free(line);
	fclose(file);
	return is_read;
}

bool message_log_read(const struct paths *paths, message_log_visit_fn *visit, void *context)
{
	return read_file(path_join(paths->ingress, MESSAGE_LOG_OLD_FILE).text, visit, context) &&
	       read_file(path_join(paths->ingress, MESSAGE_LOG_FILE).text, visit, context);
}
