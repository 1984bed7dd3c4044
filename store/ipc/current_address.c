/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/ipc/current_address.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>

#include "store/codec/lines.h"
#include "store/os/file.h"

static const char file_name[] = "public-address"; /* one line: IPV4 IPV6, each "-" if there is none */

static struct address_text text_of(const struct address *address)
{
	return address->length > 0 ? address_text(address) : (struct address_text){"-"};
}

void current_address_save(const struct paths *paths, const struct settings *settings)
{
	char text[2 * ADDRESS_TEXT_BYTES + 1];

	if (settings->public_source == ADDRESS_FIXED)
		return;
	char *old = file_read_at(AT_FDCWD, path_join(paths->run, file_name).text);

	snprintf(text, sizeof text, "%s %s\n", text_of(&settings->public4).text,
	        text_of(&settings->public6).text);
	if (old == NULL || strcmp(old, text) != 0)
		(void)file_replace_in(paths->run, file_name, text, 0644); /* the next call tries again */
	free(old);
}

void current_address_load(const struct paths *paths, struct settings *settings)
{
	struct line line = {.count = 0};

	if (settings->public_source == ADDRESS_FIXED)
		return;
	char *text = file_read(path_join(paths->run, file_name).text);

	if (text != NULL)
		line_split(text, text + strcspn(text, "\n"), &line);
	if (line.count == 2) {
		(void)address_parse(
		        (const char *)line.fields[0].data, line.fields[0].length, &settings->public4);
		(void)address_parse(
		        (const char *)line.fields[1].data, line.fields[1].length, &settings->public6);
	}
	free(text);
}
