/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The part of a domain audit that says whether the domain gets its records from a wildcard (SPEC 9.13). Any
 * record at or below such a name turns the wildcard off for it (RFC 4592 3.3.1).
 */
#pragma once

#include "proto/types/domain.h"
#include "proto/wire/schema.h"

enum wildcard_status {
	WILDCARD_NONE,
	WILDCARD_UNKNOWN,  /* a query has failed */
	WILDCARD_POSSIBLE, /* the name servers deviate from RFC 4592, so the records may be its own */
	WILDCARD_FOUND,
	WILDCARD_COPIED, /* the domain exists, but has nothing except copies of the wildcard's records */
	WILDCARD_STATUSES
};

enum wildcard_type { WILDCARD_MX, WILDCARD_A, WILDCARD_AAAA, WILDCARD_TXT, WILDCARD_TYPES };

enum { WILDCARD_LEVELS_MAX = 16 }; /* two bits for each in wildcard_record.copies */

struct wildcard_record {
	enum wildcard_type type;
	char *value;     /* as in a zone file, but TXT is one unquoted string; owned */
	uint32_t copies; /* bit N is set if wildcard_owner() N has a copy */
};

struct wildcard {
	enum wildcard_status status;
	/* If FOUND or COPIED: how many labels of the domain the wildcard stands for. At least 1. */
	uint8_t levels;
	struct wildcard_record *records; /* sorted by type, and MX by preference; owned */
	unsigned record_count;
};

struct wildcard_owner {
	char text[sizeof "*." + DOMAIN_LENGTH_MAX];
};

/*
 * Returns one of the names that need copies. Number 0 is `domain`, 1 is the wildcard below it, 2 is its
 * parent, 3 is the wildcard below the parent, and so on. There are two for each level.
 */
struct wildcard_owner wildcard_owner(const char *domain, unsigned number);

bool wildcard_record_is_spf(const struct wildcard_record *record);

/*
 * Returns the record's value, but an SPF record is rewritten to end in "?all". The
 * caller frees the result.
 */
char *wildcard_lenient_value_new(const struct wildcard_record *record);

/* Such as "MX". */
extern const char *const wildcard_type_names[WILDCARD_TYPES];

extern const struct schema wildcard_schema;
