/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/state/event_history.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "proto/util/assert.h"
#include "proto/util/buffer.h"
#include "store/os/file.h"

enum { FILE_MODE = 0600 };

#define NUMBER_MAX (INT64_MAX / 2) /* largest number accepted from the file, to prevent overflow */

static json_int_t number_of(const json_t *event)
{
	return json_integer_value(json_object_get(event, "number"));
}

/* Returns the event at `index`; 0 is the oldest. */
static const char *line_at(const struct event_history *history, size_t index)
{
	return json_string_value(json_array_get(history->lines, index));
}

/* Adds the event to memory and returns its serialized line, borrowed. */
static const char *remember(struct event_history *history, const json_t *event)
{
	char *line = json_dumps(event, JSON_COMPACT);

	if (history->lines == NULL)
		history->lines = json_array();
	if (json_array_size(history->lines) == EVENT_HISTORY_MAX)
		json_array_remove(history->lines, 0);
	MEMORY(json_array_append_new(history->lines, json_string(line)) == 0);
	free(line);
	history->newest = number_of(event);
	return line_at(history, json_array_size(history->lines) - 1);
}

void event_history_open(struct event_history *history, const char *directory)
{
	char *text = file_read(path_join(directory, EVENT_HISTORY_FILE).text);

	*history = (struct event_history){.is_file_damaged = text == NULL};
	snprintf(history->directory, sizeof history->directory, "%s", directory);
	for (const char *line = text; line != NULL && *line != '\0'; history->file_lines++) {
		size_t length = strcspn(line, "\n");
		bool is_whole = line[length] == '\n';
		json_t *event = json_loadb(line, length, 0, NULL);

		if (is_whole && number_of(event) > history->newest && number_of(event) < NUMBER_MAX)
			remember(history, event);
		else
			history->is_file_damaged = true;
		json_decref(event);
		line += length + is_whole;
	}
	free(text);
}

void event_history_close(struct event_history *history)
{
	json_decref(history->lines);
	*history = (struct event_history){.lines = NULL};
}

static bool append_line(int directory, const char *line)
{
	int fd = openat(directory, EVENT_HISTORY_FILE,
	        O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, FILE_MODE);
	bool is_written;

	if (fd < 0)
		return false;
	is_written = dprintf(fd, "%s\n", line) > 0;
	close(fd);
	return is_written;
}

/* Rewrites the file from the events in memory. */
static bool rewrite(struct event_history *history, int directory)
{
	struct buffer lines = {.max = SIZE_MAX};

	for (size_t i = 0; i < json_array_size(history->lines); i++)
		buffer_append_texts(&lines, line_at(history, i), "\n");
	char *text = buffer_take_text(&lines);
	bool is_written = file_replace(directory, EVENT_HISTORY_FILE, text, FILE_ACCESS(FILE_MODE));

	free(text);
	if (is_written)
		history->file_lines = (unsigned)json_array_size(history->lines);
	return is_written;
}

void event_history_add(struct event_history *history, json_t *event)
{
	int directory = open(history->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	MEMORY(json_object_set_new(event, "number", json_integer(history->newest + 1)) == 0);
	const char *line = remember(history, event);

	/* Try appending even to a damaged file, to skip the costly rewrite while writes are failing. */
	if (directory < 0 || !append_line(directory, line))
		history->is_file_damaged = true;
	else if (++history->file_lines > 2 * EVENT_HISTORY_MAX || history->is_file_damaged)
		history->is_file_damaged = !rewrite(history, directory);
	close_if_open(directory);
	json_decref(event);
}

json_t *event_history_after(const struct event_history *history, uint64_t number)
{
	json_int_t after = number <= (uint64_t)history->newest ? (json_int_t)number : 0;
	json_t *list = json_array();

	for (size_t i = json_array_size(history->lines); i > 0; i--) {
		json_t *event = json_loads(line_at(history, i - 1), JSON_ALLOW_NUL, NULL);

		if (number_of(event) <= after) {
			json_decref(event);
			break;
		}
		MEMORY(json_array_insert_new(list, 0, event) == 0);
	}
	return list;
}
