/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The part of a domain audit that says whether the domain gets its records from a wildcard (SPEC 9.13). Any
 * record at or below such a name turns the wildcard off for it (RFC 4592 3.3.1).
 */
#pragma once

#include "proto/wire/schema.h"

enum wildcard_status {
	WILDCARD_NONE,
	WILDCARD_UNKNOWN,  /* a query has failed */
	WILDCARD_POSSIBLE, /* the name servers do not follow RFC 4592, so the records may be the domain's own
	                    */
	WILDCARD_FOUND,
	WILDCARD_STATUSES
};

/* In the order of publishing: mail follows the MX records, or else the addresses. */
enum wildcard_type { WILDCARD_MX, WILDCARD_A, WILDCARD_AAAA, WILDCARD_TXT, WILDCARD_TYPES };

struct wildcard_record {
	enum wildcard_type type;
	char *value; /* as in a zone file, but TXT is one unquoted string; owned */
};

struct wildcard {
	enum wildcard_status status;
	/* If WILDCARD_FOUND: how many names are absent from the zone, from the domain upward. At least 1. */
	uint8_t absent_names;
	struct wildcard_record *records; /* sorted by type; owned */
	unsigned record_count;
};

/* Such as "MX". */
extern const char *const wildcard_type_names[WILDCARD_TYPES];

extern const struct schema wildcard_schema;
