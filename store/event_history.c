/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/event_history.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "proto/util/assert.h"
#include "store/file.h"

enum { FILE_MODE = 0600 };

#define NUMBER_MAX (INT64_MAX / 2) /* in the file, so that counting on cannot overflow */

static json_int_t number_of(const json_t *event)
{
	return json_integer_value(json_object_get(event, "number"));
}

/* Returns 0 if there is no event. */
static json_int_t newest_number(const struct event_history *history)
{
	size_t count = json_array_size(history->events);

	return count > 0 ? number_of(json_array_get(history->events, count - 1)) : 0;
}

static void remember(struct event_history *history, json_t *event)
{
	if (history->events == NULL)
		history->events = json_array();
	MEMORY(json_array_append(history->events, event) == 0);
	if (json_array_size(history->events) > EVENT_HISTORY_MAX)
		json_array_remove(history->events, 0);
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

		if (is_whole && number_of(event) > newest_number(history) && number_of(event) < NUMBER_MAX)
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
	json_decref(history->events);
	*history = (struct event_history){.events = NULL};
}

static bool append_line(int directory, const json_t *event)
{
	int fd = openat(directory, EVENT_HISTORY_FILE,
	        O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, FILE_MODE);
	char *line;
	bool is_written;

	if (fd < 0)
		return false;
	line = json_dumps(event, JSON_COMPACT);
	is_written = line != NULL && dprintf(fd, "%s\n", line) > 0;
	free(line);
	close(fd);
	return is_written;
}

/* Replaces the file by the events in memory. */
static bool rewrite(struct event_history *history, int directory)
{
	char *text = NULL;
	size_t length = 0;
	FILE *out = open_memstream(&text, &length);
	bool is_written;

	MEMORY(out != NULL);
	for (size_t i = 0; i < json_array_size(history->events); i++) {
		json_dumpf(json_array_get(history->events, i), out, JSON_COMPACT);
		fputc('\n', out);
	}
	MEMORY(fclose(out) == 0);
	is_written = file_replace(directory, EVENT_HISTORY_FILE, text, FILE_ACCESS(FILE_MODE));
	free(text);
	if (is_written)
		history->file_lines = (unsigned)json_array_size(history->events);
	return is_written;
}

void event_history_add(struct event_history *history, json_t *event)
{
	int directory = open(history->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	MEMORY(json_object_set_new(event, "number", json_integer(newest_number(history) + 1)) == 0);
	remember(history, event);
	/* Append first, even to a damaged file: while that fails, so would the costlier rewrite. */
	if (directory < 0 || !append_line(directory, event))
		history->is_file_damaged = true;
	else if (++history->file_lines > 2 * EVENT_HISTORY_MAX || history->is_file_damaged)
		history->is_file_damaged = !rewrite(history, directory);
	if (directory >= 0)
		close(directory);
	json_decref(event);
}

json_t *event_history_after(const struct event_history *history, uint64_t number)
{
	json_int_t after = number <= (uint64_t)newest_number(history) ? (json_int_t)number : 0;
	json_t *list = json_array();

	for (size_t i = 0; i < json_array_size(history->events); i++) {
		json_t *event = json_array_get(history->events, i);

		if (number_of(event) > after)
			MEMORY(json_array_append(list, event) == 0);
	}
	return list;
}
