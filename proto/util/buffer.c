/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/util/buffer.h"

#include <stdarg.h>
#include <stdckdint.h>
#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/assert.h"

void buffer_fini(struct buffer *buffer)
{
	free(buffer->data);
	*buffer = (struct buffer){0};
}

/* Reserves `length` more bytes plus a NUL. Returns false on a new or earlier error. */
static bool extend(struct buffer *buffer, size_t length)
{
	size_t total;

	if (ckd_add(&total, buffer->length, length) || total > buffer->max)
		buffer->error = RESULT_TOO_LARGE;
	if (buffer->error != RESULT_OK)
		return false;
	array_reserve(&buffer->data, &buffer->capacity, total + 1);
	return true;
}

void buffer_append(struct buffer *buffer, const void *data, size_t length)
{
	if (length == 0 || !extend(buffer, length))
		return;
	memcpy(buffer->data + buffer->length, data, length);
	buffer->length += length;
}

void buffer_append_text_list(struct buffer *buffer, const char *const *texts)
{
	for (; *texts != NULL; texts++)
		buffer_append(buffer, *texts, strlen(*texts));
}

void buffer_printf(struct buffer *buffer, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	int length = vsnprintf(NULL, 0, format, arguments);

	va_end(arguments);
	INVARIANT(length >= 0);
	if (!extend(buffer, (size_t)length))
		return;
	va_start(arguments, format);
	vsnprintf((char *)buffer->data + buffer->length, (size_t)length + 1, format, arguments);
	va_end(arguments);
	buffer->length += (size_t)length;
}

struct bytes buffer_bytes(const struct buffer *buffer)
{
	return bytes_of(buffer->data, buffer->length);
}

enum result buffer_take(struct buffer *buffer, uint8_t **data, size_t *length)
{
	enum result error = buffer->error;

	if (error != RESULT_OK) {
		*data = NULL;
		*length = 0;
		buffer_fini(buffer);
		return error;
	}
	INVARIANT(buffer->length > 0);
	*data = buffer->data;
	*length = buffer->length;
	*buffer = (struct buffer){.max = buffer->max};
	return RESULT_OK;
}

char *buffer_take_text(struct buffer *buffer)
{
	uint8_t *text;
	size_t length;

	buffer_append(buffer, "", 1);
	enum result result = buffer_take(buffer, &text, &length);

	INVARIANT(result == RESULT_OK);
	return (char *)text;
}
