/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Parsers for individual values, and the shared parser state. Private to config_*.c.
 *
 * On error, functions set `p->error` and return false. Parsing stops at the first error.
 */
#pragma once

#include "store/codec/lines.h"
#include "store/config/config.h"
#include "store/config/config_error.h"

enum { FIELD_SIZE = 512 }; /* longer than any valid field, so truncated fields stay invalid */

/* A `queue_quota MESSAGES MIB NAME` line, kept until NAME can be resolved from the `friends` file. */
struct named_quota {
	char name[MEMBER_NAME_BYTES];
	struct queue_quota quota;
	unsigned line;
};

struct parser {
	struct config *config;
	struct settings *settings;                /* points into `config` */
	struct config_error *error;               /* also tracks the current file and line */
	char fields[LINE_FIELDS_MAX][FIELD_SIZE]; /* the current line; "" beyond field_count */
	unsigned field_count;
	uint32_t seen_settings; /* one bit for each entry of known_settings[] */
	struct named_quota *quotas;
	unsigned quota_count;
};

/* Returns true if the strings are equal. */
static inline bool is(const char *a, const char *b)
{
	return strcmp(a, b) == 0;
}

/* Record an error with the arguments documented in enum config_error_code. Always return false. */
bool reject(struct parser *p, enum config_error_code code, const char *subject);
bool reject_pair(struct parser *p, enum config_error_code code, const char *subject, const char *other);
bool reject_detail(struct parser *p, enum config_error_code code, const char *subject, int detail);

/* Parses a decimal number from `min` to `max` into `*out`. Returns false without recording an error. */
bool is_number(const char *text, uint64_t min, uint64_t max, uint64_t *out);

/* Parses a port from 1 to 65535. */
bool parse_port(struct parser *p, const char *text, uint16_t *out);

/* Parses an IP address that passes address_is_usable_host(). */
bool parse_host_address(struct parser *p, const char *text, struct address *out);

/* Parse a domain, a member name or a KEY. On failure, the error's `detail` gives the exact cause. */
bool parse_domain(struct parser *p, const char *text, struct domain_name *out);
bool parse_name(struct parser *p, const char *text, char out[MEMBER_NAME_BYTES]);
bool parse_key(struct parser *p, const char *text, uint8_t out[KEY_SIZE]);
