/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/json_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "proto/util/alloc.h"
#include "store/file.h"
#include "store/paths.h"

json_t *json_file_read(const char *directory, const char *name)
{
	char *text = file_read_at(AT_FDCWD, path_join(directory, name).text);
	json_t *value = text != NULL ? json_loads(text, 0, NULL) : NULL;

	free(text);
	return value;
}

bool json_file_read_record(const char *directory, const char *name, const struct schema *schema, void *out)
{
	json_t *value = json_file_read(directory, name);
	bool is_valid = record_from_json(schema, value, memset(out, 0, schema->size), NULL);

	json_decref(value);
	return is_valid;
}

/* Takes `text`; NULL is an error. */
static bool write_text(const char *directory, const char *name, char *text, mode_t mode)
{
	int fd = text != NULL ? open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
	bool is_written = fd >= 0 && file_replace(fd, name, text, FILE_ACCESS(mode));
	int error = errno;

	if (fd >= 0 && !is_written && error == ENOSPC)
		is_written = file_overwrite(fd, name, text);
	if (fd >= 0)
		close(fd);
	free(text);
	errno = error;
	return is_written;
}

bool json_file_write(const char *directory, const char *name, json_t *value, mode_t mode)
{
	char *text = value != NULL ? json_dumps(value, JSON_COMPACT) : NULL;

	json_decref(value);
	return write_text(directory, name, text, mode);
}

bool json_file_write_record(
        const char *directory, const char *name, const struct schema *schema, const void *record, mode_t mode)
{
	return write_text(directory, name, record_to_json(schema, record), mode);
}

json_t *json_of_address(const struct address *address)
{
	return address->length > 0 ? json_string(address_text(address).text) : json_null();
}

bool json_to_address(const json_t *value, struct address *out)
{
	*out = (struct address){.length = 0};
	if (!json_is_string(value))
		return json_is_null(value);
	return address_parse(json_string_value(value), json_string_length(value), out) == RESULT_OK;
}

json_t *json_of_foreign_text(const char *text)
{
	json_t *value = json_string(text);
	char *ascii;

	if (value != NULL)
		return value;
	ascii = array_copy(text, strlen(text), 1);
	for (char *c = ascii; *c != '\0'; c++) {
		if ((unsigned char)*c > '~')
			*c = '?';
	}
	value = json_string(ascii);
	free(ascii);
	return value;
}
