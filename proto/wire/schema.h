/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Schemas: a single description of each record type. Pure.
 *
 * A schema lists the fields of a C struct with their name, type, limit and offset. The same table drives
 * every operation on a record, which keeps them consistent:
 *   MessagePack, for peers and the state DB   this file
 *   copying, comparing and freeing            record.h
 *   JSON, for workers, scripts and files      store/codec/record_json.h
 *
 * MessagePack stores fields in table order, and the reader skips any appended by a later version (SPEC 13.1).
 * JSON stores them by name.
 *
 * To add a field to a record that a release has stored or sent to peers, put it at the end of the table and
 * set `is_appended`. In older data it reads as zero (0, false or empty), so zero must mean the old behavior.
 * MessagePack omits trailing appended fields that are zero, so a record that uses nothing new encodes exactly
 * as before.
 */
#pragma once

#include "proto/util/alloc.h"
#include "proto/wire/msgpack.h"

/* Each comment gives the C type, then the value in MessagePack. */
enum field_type {
	FIELD_UINT,    /* any integer or enum: 0 to `max` */
	FIELD_ENUM,    /* an enum that starts at 1: below `max`. A higher value is read as 0 (SPEC 13.2) */
	FIELD_FLAG,    /* bool: the lowest bit of an integer (SPEC 4.2) */
	FIELD_COPY,    /* uint8_t[N]: a bin of N bytes */
	FIELD_KEY,     /* uint8_t[KEY_SIZE]: like FIELD_COPY */
	FIELD_STRING,  /* char[N], NUL-terminated: a str of fewer than N bytes, without NUL */
	FIELD_REASON,  /* struct reason: its text as a str; only JSON includes `failure` */
	FIELD_ADDRESS, /* struct address: a bin of 4 or 16 bytes */
	FIELD_OPTIONAL_ADDRESS, /* like FIELD_ADDRESS, or an empty bin */
	FIELD_RECORD,           /* a struct of schema `element` */
	FIELD_ARRAY,            /* an array with an unsigned count: up to `max` records of schema `element` */

	/* View types, which point into the input. They cannot be read from JSON. */
	FIELD_FIXED,  /* const uint8_t *: a bin of exactly `max` bytes */
	FIELD_BIN,    /* struct bytes: a bin of up to `max` bytes */
	FIELD_STR,    /* struct bytes: a str of up to `max` bytes */
	FIELD_DOMAIN, /* struct bytes: a str that passes domain_check() */

	/* Heap-allocated types, owned by the record. JSON only, so that peers cannot make us allocate. */
	FIELD_TEXT,   /* char *: a word of up to `max` bytes */
	FIELD_LINES,  /* char *: words, each followed by a line feed */
	FIELD_NAMES,  /* struct domain_list: words */
	FIELD_BUFFER, /* struct buffer: any bytes */
	FIELD_LIST,   /* as FIELD_ARRAY, but a pointer that is grown by array_add() */
};

struct field {
	const char *name; /* the struct member's name; NULL: the record is a single bare value */
	enum field_type type;
	size_t offset, size; /* position and size of the struct member */
	uint64_t max;
	const struct schema *element; /* schema of the nested record or list entries */
	size_t count_offset;          /* offset of the entry count, for FIELD_ARRAY and FIELD_LIST */
	/*
	 * Missing in older versions. For MessagePack the type needs a zero value; see is_zero() in schema.c.
	 */
	bool is_appended;

	/* The remaining members apply only to JSON. */
	const char *const *keywords; /* the name of each value of an enum; NULL: that value is invalid */
	unsigned keyword_count;
	/* Extra validator for each word, such as domain_check(). A word is printable ASCII without spaces. */
	enum result (*check)(const char *word, size_t length);
	bool is_free_text; /* FIELD_STRING, FIELD_TEXT: allow any UTF-8, including "" */
	bool is_optional;  /* may be absent, null or "", which reads as zero */
	bool skips_errors; /* skip invalid list entries instead of failing the whole list */
	size_t entry_size; /* FIELD_BIN: bytes per entry, if it is a sorted set (sorted_set.h); else 0 */
	bool is_domains;   /* FIELD_STR: it is a set of domains (sorted_set.h) */
};

/* After `max`, each of these macros takes further members of struct field, such as `.is_optional = true`. */
#define FIELD(field_type, record, member, /* max, */...)                                                     \
	{.name = #member,                                                                                    \
	        .type = field_type,                                                                          \
	        .offset = offsetof(record, member),                                                          \
	        .size = sizeof((record *)0)->member,                                                         \
	        .max = __VA_ARGS__}
#define ARRAY_FIELD(record, member, count, max, /* element, */...)                                           \
	FIELD(FIELD_ARRAY, record, member, max, .count_offset = offsetof(record, count),                     \
	        .element = __VA_ARGS__)
#define LIST_FIELD(record, member, count, limit, /* element, */...)                                          \
	{.name = #member,                                                                                    \
	        .type = FIELD_LIST,                                                                          \
	        .offset = offsetof(record, member),                                                          \
	        .max = limit,                                                                                \
	        .count_offset = offsetof(record, count),                                                     \
	        .element = __VA_ARGS__}

#define RECORD_FIELD(record, member, schema) FIELD(FIELD_RECORD, record, member, 0, .element = (schema))
#define FLAG_FIELD(record, member) FIELD(FIELD_FLAG, record, member, 0)
#define REASON_FIELD(record, member) FIELD(FIELD_REASON, record, member, 0, .is_optional = true)
#define FREE_TEXT_FIELD(record, member) FIELD(FIELD_STRING, record, member, 0, .is_free_text = true)
#define DOMAIN_FIELD(record, member) FIELD(FIELD_STRING, record, member, 0, .check = domain_check)
#define OPTIONAL_DOMAIN_FIELD(record, member)                                                                \
	FIELD(FIELD_STRING, record, member, 0, .check = domain_check, .is_optional = true)
#define KEYWORDS(table) .keywords = (table), .keyword_count = ARRAY_COUNT(table)
#define KEYWORD_FIELD(record, member, table)                                                                 \
	FIELD(FIELD_UINT, record, member, ARRAY_COUNT(table) - 1, KEYWORDS(table))

/* The container that holds the fields on the wire. */
enum framing {
	FRAMING_ARRAY,
	FRAMING_MAP,  /* with the keys 0, 1, 2, ... in order (SPEC 4.2) */
	FRAMING_NONE, /* inlined in an outer array; only messages support appended fields */
};

struct schema {
	const struct field *fields;
	unsigned count;
	size_t size; /* size of the struct */
	enum framing framing;
	bool (*is_valid)(const void *record); /* optional; returning false causes RESULT_MALFORMED */
};

/* Initializes the first three members of a struct schema. */
#define SCHEMA(record, table) .fields = (table), .count = ARRAY_COUNT(table), .size = sizeof(record)

/* Getter and setter for a FIELD_UINT or FIELD_ENUM in `record`. */
uint64_t field_get_number(const struct field *field, const void *record);
void field_set_number(const struct field *field, void *record, uint64_t number);

/* Accessors for a FIELD_ARRAY or FIELD_LIST in `record`: its length, and an entry by index. */
unsigned field_get_count(const struct field *field, const void *record);
void *field_get_entry(const struct field *field, const void *record, unsigned index);

/*
 * Reads one record into `out`; an error is recorded in the reader. Returns false if a FIELD_ENUM has a value
 * that only a later version knows.
 */
bool schema_read(struct reader *reader, const struct schema *schema, void *out);

/* Appends one record. Its values are not checked against the schema. */
void schema_write(struct buffer *out, const struct schema *schema, const void *record);

/*
 * The next functions are for messages, which use FRAMING_NONE. A message's appended fields come after its
 * list, so schema_read() and schema_write() skip them.
 */

/* Returns the number of fields that every version has. */
unsigned schema_count_required(const struct schema *schema);

/* Returns the number of values that schema_write_appended() writes. */
unsigned schema_count_appended(const struct schema *schema, const void *record);
void schema_write_appended(struct buffer *out, const struct schema *schema, const void *record);

/* Reads `count` appended values, skipping any from later versions. Zeroes the absent fields. */
void schema_read_appended(struct reader *reader, const struct schema *schema, uint64_t count, void *out);

/* Validates an array of up to `max` records. Returns a view of it for cursor_of(), empty on error. */
struct bytes list_read(struct reader *reader, const struct schema *schema, unsigned max);

/* Appends an array of `count` records. */
void list_write(struct buffer *out, const struct schema *schema, const void *records, unsigned count);

/* Reads the next record of a validated list, skipping those with an unknown enum. Returns false at the end.
 */
bool list_next(struct cursor *cursor, const struct schema *schema, void *out);
