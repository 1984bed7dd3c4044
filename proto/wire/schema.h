/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Records: the values of an object, of a message, or of an entry in one of their lists. One table says in
 * which order they come, what each may be, and where it stands in a struct. It is read and written by that
 * table. Pure.
 */
#pragma once

#include "proto/wire/reader.h"
#include "proto/wire/writer.h"

enum form {
	FIELD_UINT,   /* any unsigned integer or enum: `most` at most */
	FIELD_ENUM,   /* an enum of things that are numbered from 1, below `most`; 0: one that a later version
	                 has added */
	FIELD_FLAG,   /* bool: the lowest bit of a number, of which later versions may use more */
	FIELD_COPY,   /* uint8_t[]: just so many bytes */
	FIELD_FIXED,  /* const uint8_t *: a view of `most` bytes, no more and no less */
	FIELD_BIN,    /* struct bytes: a view of `most` bytes at most */
	FIELD_STR,    /* struct bytes: the same of text */
	FIELD_DOMAIN, /* struct bytes: a view of text that passes domain_check() */
	FIELD_STRING, /* char[]: text without NUL, and a NUL behind it */
	FIELD_ADDRESS,          /* struct address */
	FIELD_OPTIONAL_ADDRESS, /* struct address, or none: length 0 */
	FIELD_ARRAY, /* the same as an array in the struct; `size` is the place of its count there, an
	                unsigned */
};

struct value {
	enum form form;
	size_t offset, size; /* in the struct */
	uint64_t most;
	const struct record *of;
};
#define ARRAY_FIELD(type, array, count, most, of)                                                            \
	{                                                                                                    \
		FIELD_ARRAY, offsetof(type, array), offsetof(type, count), most, of                          \
	}
#define VALUE(form, type, member, most)                                                                      \
	{                                                                                                    \
		form, offsetof(type, member), sizeof((type *)0)->member, most, NULL                          \
	}

struct record {
	const struct value *values;
	unsigned count;
	size_t size;  /* of the struct */
	bool is_bare; /* no array around it */
	bool is_map; /* a map around it, whose keys are 0, 1, 2 and so on; what has higher keys is passed over
	              */
	/* What the table can't say: RESULT_OK, or why it is refused. NULL: nothing. */
	enum result (*check)(const void *record);
};
#define RECORD(type, table) .values = (table), .count = sizeof(table) / sizeof *(table), .size = sizeof(type)

/* Of uint8_t[KEY_SIZE]. */
extern const struct record schema_bytes;

/* False: it has a thing that this version doesn't know. */
bool schema_read(struct reader *r, const struct record *record, void *out);
void schema_write(struct writer *w, const struct record *record, const void *in);

/* Reads and checks a list; returns its bytes, to be walked later. And writes one. */
struct bytes list_read(struct reader *r, const struct record *record, unsigned most);
void list_write(struct writer *w, const struct record *record, const void *entries, unsigned count);

/* The next of a list that was checked. What a later version has added is passed over. */
bool list_next(struct cursor *cursor, const struct record *record, void *out);
