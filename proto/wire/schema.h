/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Table-driven encoding of records: documents, messages, and the entries of their lists. Pure.
 *
 * A schema lists the fields in wire order, each with its type, its bound and its position in a C struct. The
 * same table drives reading and writing, so the two cannot disagree. Reading skips the fields that a later
 * version has appended (SPEC 13.1).
 */
#pragma once

#include "proto/util/alloc.h"
#include "proto/wire/msgpack.h"

/* Each comment gives the C type, then the value on the wire. Views point into the input. */
enum field_type {
	FIELD_UINT,    /* any unsigned integer: 0 to `max` */
	FIELD_ENUM,    /* an enum that starts at 1: below `max`. A higher value is read as 0 (SPEC 13.2) */
	FIELD_FLAG,    /* bool: the lowest bit of an integer (SPEC 13.3) */
	FIELD_COPY,    /* uint8_t[N]: a bin of N bytes */
	FIELD_FIXED,   /* const uint8_t *, a view: a bin of exactly `max` bytes */
	FIELD_BIN,     /* struct bytes, a view: a bin of up to `max` bytes */
	FIELD_STR,     /* struct bytes, a view: a str of up to `max` bytes */
	FIELD_DOMAIN,  /* struct bytes, a view: a str that passes domain_check() */
	FIELD_STRING,  /* char[N], NUL-terminated: a str of fewer than N bytes, without NUL */
	FIELD_ADDRESS, /* struct address: a bin of 4 or 16 bytes */
	FIELD_OPTIONAL_ADDRESS, /* struct address: the same, or an empty bin */
	FIELD_ARRAY,            /* an array with an unsigned count: up to `max` records of schema `element` */
};

struct field {
	enum field_type type;
	size_t offset, size; /* of the member in the struct */
	uint64_t max;
	const struct schema *element; /* FIELD_ARRAY only */
	size_t count_offset;          /* FIELD_ARRAY only */
};

#define FIELD(type, record, member, max)                                                                     \
	{type, offsetof(record, member), sizeof((record *)0)->member, max, NULL, 0}
#define ARRAY_FIELD(record, member, count, max, element)                                                     \
	{FIELD_ARRAY, offsetof(record, member), sizeof((record *)0)->member, max, element,                   \
	        offsetof(record, count)}

/* What encloses the fields on the wire. */
enum framing {
	FRAMING_ARRAY,
	FRAMING_MAP,  /* with the keys 0, 1, 2, ... in order (SPEC 4.2) */
	FRAMING_NONE, /* the fields are part of an outer array, and cannot be extended by themselves */
};

struct schema {
	const struct field *fields;
	unsigned count;
	size_t size; /* of the struct */
	enum framing framing;
	bool (*is_valid)(const void *record); /* may be NULL; false is RESULT_MALFORMED */
};

/* Initialises the first three members of a struct schema. */
#define SCHEMA(record, table) .fields = (table), .count = ARRAY_COUNT(table), .size = sizeof(record)

/*
 * Reads one record into `out`; an error is recorded in the reader. Returns false if a FIELD_ENUM has a value
 * that only a later version knows.
 */
bool schema_read(struct reader *reader, const struct schema *schema, void *out);

/* Appends one record. Its values are not checked against the schema. */
void schema_write(struct buffer *out, const struct schema *schema, const void *record);

/* Validates an array of up to `max` records. Returns a view of it for cursor_of(), empty on error. */
struct bytes list_read(struct reader *reader, const struct schema *schema, unsigned max);

/* Appends an array of `count` records. */
void list_write(struct buffer *out, const struct schema *schema, const void *records, unsigned count);

/* Reads the next record of a validated list, skipping those with an unknown enum. Returns false at the end.
 */
bool list_next(struct cursor *cursor, const struct schema *schema, void *out);
