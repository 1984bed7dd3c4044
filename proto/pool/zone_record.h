/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * One record of a pool zone, as passed to the agent in EFFECT_ZONE (SPEC 10.2). The agent adds the SOA record
 * and signs the zone.
 */
#pragma once

#include "proto/effect.h"
#include "proto/wire/card.h"

enum {
	ZONE_TTL_S = 60, /* TTL of every record */

	/*
	 * A name server serves its copy for ZONE_EXPIRE_S after its last refresh from meshd. The signatures
	 * must last longer: resolvers skip a dead server, but not all of them skip one with expired
	 * signatures. The lifetime below leaves one day to spare.
	 */
	ZONE_DAY_S = 24 * 3600,
	ZONE_EXPIRE_S = 28 * ZONE_DAY_S,
	ZONE_RENEWAL_S = ZONE_DAY_S,
	ZONE_SIGNATURE_LIFETIME_S = ZONE_EXPIRE_S + ZONE_RENEWAL_S + ZONE_DAY_S,
	ZONE_SIGNATURE_BACKDATE_S = 30 * ZONE_DAY_S, /* our clock may be ahead of a resolver's */

	/* RRset size limits. BIND rejects a zone with more than 100 records in an RRset. */
	ZONE_NS_MAX = 16,
	ZONE_SRV_MAX = 32,
	ZONE_DISCOVERY_ADDRESSES_MAX = 8,   /* 16 bytes each, so a signed answer fits in 512 bytes */
	ZONE_EXITS_MAX = CARD_SELECTED_MAX, /* in a member's SPF record */
	ZONE_SPF_ADDRESSES_MAX = 2 * ZONE_EXITS_MAX,
};

enum zone_type {
	ZONE_ADDRESS, /* A or AAAA: `address` */
	ZONE_NS,      /* `target` */
	ZONE_SRV,     /* `target`, priority 0, weight 1, port 25 */
	ZONE_SPF,     /* TXT: "v=spf1", the addresses of `spf`, "-all" (RFC 7208) */
	ZONE_TLSA,    /* `pin`, as DANE-EE, SPKI, SHA-256: 3 1 1 (RFC 7672 3.1) */
	ZONE_DNSKEY,  /* `dnskey`, as in ds_record.h */
};

/* Names are fully qualified, without the final dot. Unused bytes are zero, so records can be hashed. */
struct zone_record {
	char owner[DOMAIN_LENGTH_MAX + 1];
	enum zone_type type;
	union {
		struct address address;
		char target[DOMAIN_LENGTH_MAX + 1];
		uint8_t pin[PIN_SIZE];
		uint8_t dnskey[DNSKEY_SIZE];
		struct {
			struct address addresses[ZONE_SPF_ADDRESSES_MAX];
			unsigned count;
		} spf;
	};
};

/* Returns the records of an EFFECT_ZONE and sets `*count`. The effect retains ownership. */
static inline const struct zone_record *zone_records_of(const struct effect *effect, size_t *count)
{
	*count = effect->length / sizeof(struct zone_record);
	return (const void *)effect->data;
}
