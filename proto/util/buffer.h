/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A growable byte buffer with a size limit. Pure.
 *
 * Initialize with `(struct buffer){.max = N}`. An append that would exceed the limit sets a sticky error and
 * later appends do nothing, so the caller only needs to check buffer_take().
 */
#pragma once

#include "proto/util/bytes.h"
#include "proto/util/error.h"

struct buffer {
	uint8_t *data; /* owned */
	size_t length;
	size_t capacity;
	size_t max;        /* upper limit for `length` */
	enum result error; /* RESULT_OK or RESULT_TOO_LARGE */
};

/* Frees the content and zeroes the struct, including `max`. */
void buffer_fini(struct buffer *buffer);

/* Appends `length` bytes. `data` may be NULL if `length` is 0. */
void buffer_append(struct buffer *buffer, const void *data, size_t length);

/* Appends each of the strings, without their NULs. Faster than buffer_printf(). */
#define buffer_append_texts(buffer, ...)                                                                     \
	buffer_append_text_list(buffer, (const char *const[]){__VA_ARGS__, NULL})
void buffer_append_text_list(struct buffer *buffer, const char *const *texts);

/* Appends formatted text, without a NUL. */
void buffer_printf(struct buffer *buffer, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Returns the content, which is valid until the buffer is next changed. */
struct bytes buffer_bytes(const struct buffer *buffer);

/*
 * Transfers the content, which must not be empty, to the caller to free, and resets the buffer for reuse. If
 * an append failed, returns that error, sets *data to NULL and *length to 0, and calls buffer_fini().
 */
enum result buffer_take(struct buffer *buffer, uint8_t **data, size_t *length);

/* Like buffer_take(), but returns a string, which may be empty. Aborts if the size limit is exceeded. */
char *buffer_take_text(struct buffer *buffer);
