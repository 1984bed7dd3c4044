/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * One record of a pool zone, as EFFECT_ZONE hands it to the agent (SPEC 10.2). The agent adds the SOA.
 */
#pragma once

#include "proto/effect.h"

enum {
	ZONE_TTL_S = 60, /* of all records */

	/* Bounds of the RRsets. BIND refuses a zone that has one of more than 100 records. */
	ZONE_NS_MAX = 16,
	ZONE_PUBLISHERS_MAX = 16, /* A records of the wildcard, and of a member without relays */
	ZONE_SRV_MAX = 32,
	ZONE_EXITS_MAX = 10, /* MX records of a member; MTAs try no more for one message */
	ZONE_SPF_ADDRESSES_MAX = 2 * ZONE_EXITS_MAX,
};

enum zone_type {
	ZONE_ADDRESS,   /* A or AAAA: `address` */
	ZONE_NS,        /* `target` */
	ZONE_MX,        /* `target`, preference 10 */
	ZONE_SRV,       /* `target`, priority 0, weight 1, port 25 */
	ZONE_PUBLISHER, /* TXT: `publisher` as KEY */
	ZONE_SPF,       /* TXT: "v=spf1", the addresses of `spf`, "-all" (RFC 7208) */
};

/* Names are fully qualified, without the final dot. Unused bytes are zero, so records can be hashed. */
struct zone_record {
	char owner[DOMAIN_LENGTH_MAX + 1];
	enum zone_type type;
	union {
		struct address address;
		char target[DOMAIN_LENGTH_MAX + 1];
		uint8_t publisher[KEY_SIZE];
		struct {
			struct address addresses[ZONE_SPF_ADDRESSES_MAX];
			unsigned count;
		} spf;
	};
};

/* Returns the records of an EFFECT_ZONE, which keeps owning them, and their number in `*count`. */
static inline const struct zone_record *zone_records_of(const struct effect *effect, size_t *count)
{
	*count = effect->length / sizeof(struct zone_record);
	return (const void *)effect->data;
}
