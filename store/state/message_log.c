/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/state/message_log.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "store/os/file.h"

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

int64_t message_log_append(const struct paths *paths, const struct message_record *record)
{
	struct path path = path_join(paths->ingress, MESSAGE_LOG_FILE);
	int fd = open(path.text, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
	char *line = record_to_json(&message_record_schema, record);
	/* One write keeps the line whole when the ingress and meshctl append at once. */
	int64_t size = fd >= 0 && write(fd, line, strlen(line)) > 0 ? lseek(fd, 0, SEEK_END) : -1;

	free(line);
	close_if_open(fd);
	return size;
}

void message_log_removal(const struct paths *paths, const struct message_record *record, const char *outcome)
{
	struct message_record removal = *record;

	removal.time_s = time(NULL);
	snprintf(removal.outcome, sizeof removal.outcome, "%s", outcome);
	(void)message_log_append(paths, &removal); /* a full disk must not prevent a removal */
}
