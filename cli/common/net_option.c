/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/common/net_option.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/util/alloc.h"
#include "proto/util/buffer.h"
#include "store/os/paths.h"

#define PROGRAM "meshctl"
#define REMOTE_MARKER "{remote}"

/* Process-wide, like the locale. */
static struct {
	char command[sizeof PROGRAM " --net " + NET_NAME_MAX]; /* "" if there is only one network */
	char **texts;                                          /* interned results of net_option_add() */
	unsigned text_count;
	is_command_fn *is_command;
} option;

void net_option_set(const char *net, is_command_fn *is_command)
{
	option.is_command = is_command;
	snprintf(option.command, sizeof option.command, PROGRAM " --net %s", net);
}

const char *net_option_command(void)
{
	return option.command[0] != '\0' ? option.command : PROGRAM;
}

/* Tests whether `text` begins with "meshctl" followed by a command name. */
static bool begins_command(const char *text)
{
	if (strncmp(text, PROGRAM " ", strlen(PROGRAM " ")) != 0)
		return false;
	const char *word = text + strlen(PROGRAM " ");

	return option.is_command(word, strspn(word, "abcdefghijklmnopqrstuvwxyz-"));
}

/* Takes ownership of `text` and returns its canonical copy, which keeps `status --watch` from leaking. */
static const char *intern(char *text)
{
	for (unsigned i = 0; i < option.text_count; i++) {
		if (strcmp(option.texts[i], text) == 0) {
			free(text);
			return option.texts[i];
		}
	}
	*(char **)array_add(&option.texts, &option.text_count, sizeof text) = text;
	return text;
}

const char *net_option_add(const char *text)
{
	struct buffer out = {.max = SIZE_MAX};

	if (strstr(text, PROGRAM) == NULL)
		return text;
	while (*text != '\0') {
		if (strncmp(text, REMOTE_MARKER PROGRAM, strlen(REMOTE_MARKER PROGRAM)) == 0) {
			text += strlen(REMOTE_MARKER);
		} else if (option.command[0] != '\0' && begins_command(text)) {
			buffer_append_texts(&out, option.command);
			text += strlen(PROGRAM);
		}
		buffer_append(&out, text++, 1);
	}
	return intern(buffer_take_text(&out));
}
