/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * DS records (RFC 4034 5) for a pool's keys. Pure.
 *
 * Each publisher signs all RRsets with a single ECDSA P-256 key (RFC 6605) that has the KSK flags. The public
 * key therefore determines the DNSKEY record and, together with the pool name, the DS record.
 */
#pragma once

#include "proto/wire/card.h"

enum {
	DNSKEY_FLAGS = 257, /* zone key, secure entry point */
	DNSKEY_PROTOCOL = 3,
	DNSKEY_ALGORITHM = 13,
	DS_DIGEST_SHA256 = 2,
	DS_DIGEST_MAX = 64, /* bytes; SHA-384, the longest in use, has 48 */
};

/* A DS record of any algorithm. Unused bytes are zero. */
struct ds_record {
	uint16_t key_tag;
	uint8_t algorithm;
	uint8_t digest_type;
	uint8_t digest_length; /* 1 to DS_DIGEST_MAX */
	uint8_t digest[DS_DIGEST_MAX];
};

struct ds_text {
	char text[sizeof "65535 255 255 " + 2 * DS_DIGEST_MAX];
};

/* Returns the SHA-256 DS record for `key` in `zone`, which must pass domain_check(). */
struct ds_record ds_record_of(const char *zone, const uint8_t key[DNSKEY_SIZE]);

/* Returns true if the records have the same RDATA. */
bool ds_record_equal(const struct ds_record *a, const struct ds_record *b);

/* Formats the RDATA for a zone file: KEY_TAG ALGORITHM DIGEST_TYPE DIGEST. */
struct ds_text ds_record_text(const struct ds_record *record);
