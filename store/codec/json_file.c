/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/codec/json_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>

#include "store/os/file.h"
#include "store/os/paths.h"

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

bool json_file_write_record(
        const char *directory, const char *name, const struct schema *schema, const void *record, mode_t mode)
{
	char *text = record_to_json(schema, record);
	bool is_written = file_replace_in(directory, name, text, mode);
	int error = errno;

	if (!is_written && error == ENOSPC)
		is_written = file_overwrite(AT_FDCWD, path_join(directory, name).text, text);
	free(text);
	errno = error;
	return is_written;
}
