/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/wire/writer.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <msgpack/pack.h>

#include "proto/util/alloc.h"
#include "proto/util/assert.h"

void writer_fini(struct writer *w)
{
	free(w->data);
	*w = (struct writer){.max = 0};
}

static bool writer_reserve(struct writer *w, size_t more)
{
	if (more > w->max - w->length)
		w->error = RESULT_TOO_LARGE;
	else
		buffer_reserve(&w->data, &w->capacity, w->length + more);
	return w->error == RESULT_OK;
}

void writer_raw(struct writer *w, const void *data, size_t length)
{
	if (w->error != RESULT_OK || length == 0 || !writer_reserve(w, length))
		return;
	memcpy(w->data + w->length, data, length);
	w->length += length;
}

/* msgpack-c's write callback. Its result isn't needed: errors stick in the writer. */
static int writer_sink(void *context, const char *data, size_t length)
{
	writer_raw(context, data, length);
	return 0;
}

static msgpack_packer packer_of(struct writer *w)
{
	msgpack_packer packer;

	msgpack_packer_init(&packer, w, writer_sink);
	return packer;
}

void writer_array(struct writer *w, size_t count)
{
	msgpack_packer packer = packer_of(w);

	msgpack_pack_array(&packer, count);
}

void writer_map(struct writer *w, size_t count)
{
	msgpack_packer packer = packer_of(w);

	msgpack_pack_map(&packer, count);
}

void writer_uint(struct writer *w, uint64_t value)
{
	msgpack_packer packer = packer_of(w);

	msgpack_pack_uint64(&packer, value);
}

void writer_bin(struct writer *w, const void *data, size_t length)
{
	msgpack_packer packer = packer_of(w);

	msgpack_pack_bin(&packer, length);
	writer_raw(w, data, length);
}

void writer_str(struct writer *w, const char *text, size_t length)
{
	msgpack_packer packer = packer_of(w);

	msgpack_pack_str(&packer, length);
	writer_raw(w, text, length);
}

void writer_texts_of(struct writer *w, const char *const *texts)
{
	for (; *texts != NULL; texts++)
		writer_raw(w, *texts, strlen(*texts));
}

void writer_format(struct writer *w, const char *format, ...)
{
	char text[1024];
	va_list arguments;
	int length;

	va_start(arguments, format);
	length = vsnprintf(text, sizeof text, format, arguments);
	va_end(arguments);
	INVARIANT(length >= 0 && (size_t)length < sizeof text);
	writer_raw(w, text, (size_t)length);
}

struct bytes writer_bytes(const struct writer *w)
{
	return bytes_of(w->data, w->length);
}

enum result writer_take(struct writer *w, uint8_t **data, size_t *length)
{
	enum result error = w->error;

	INVARIANT(error != RESULT_OK || w->length > 0);
	*data = NULL;
	*length = 0;
	if (error != RESULT_OK) {
		writer_fini(w);
		return error;
	}
	*data = w->data;
	*length = w->length;
	*w = (struct writer){.max = w->max};
	return RESULT_OK;
}

uint8_t *writer_take_text(struct writer *w, size_t *length)
{
	enum result result;
	uint8_t *data;

	writer_raw(w, "", 1);
	result = writer_take(w, &data, length);
	INVARIANT(result == RESULT_OK);
	--*length;
	return data;
}
