/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The parsers of single values, and the state that they share with config_parse(). Private to config_*.c.
 *
 * A function that finds an error stores it in `p->error` and returns false. The first error ends the parse.
 */
#pragma once

#include "store/config/config.h"
#include "store/config/config_error.h"
#include "store/lines.h"

enum { FIELD_SIZE = 512 }; /* longer than any valid field, so a field that is cut to this stays invalid */

/* A line `queue_quota MESSAGES MIB NAME`, kept until the file `friends` is read and NAME can be resolved. */
struct named_quota {
	char name[MEMBER_NAME_BYTES];
	struct queue_quota quota;
	unsigned line;
};

struct parser {
	struct config *config;
	struct settings *settings;                /* of `config` */
	struct config_error *error;               /* its file and line are always the current ones */
	char fields[LINE_FIELDS_MAX][FIELD_SIZE]; /* of the current line; "" beyond field_count */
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

/* Store an error with the arguments that enum config_error_code names. They return false. */
bool reject(struct parser *p, enum config_error_code code, const char *subject);
bool reject_pair(struct parser *p, enum config_error_code code, const char *subject, const char *other);
bool reject_detail(struct parser *p, enum config_error_code code, const char *subject, int detail);

/* Returns true, and sets `*out`, if `text` is a decimal number from `min` to `max`. Stores no error. */
bool is_number(const char *text, uint64_t min, uint64_t max, uint64_t *out);

/* Parses a port from 1 to 65535. */
bool parse_port(struct parser *p, const char *text, uint16_t *out);

/* Parses an IP address that passes address_is_usable_host(). */
bool parse_host_address(struct parser *p, const char *text, struct address *out);

/* Parse a domain, a member's name, or a KEY. The error says what is wrong with it. */
bool parse_domain(struct parser *p, const char *text, struct domain_name *out);
bool parse_name(struct parser *p, const char *text, char out[MEMBER_NAME_BYTES]);
bool parse_key(struct parser *p, const char *text, uint8_t out[KEY_SIZE]);
