/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The two signed documents. A card is what a member says of itself; a beacon how it is just now. Each
 * replaces the one before whole: the one with the higher seq, of two with the same seq the one with the
 * higher hash. Pure.
 *
 * On the wire a document is `body ‖ signature`. The body is a map with small numbers as keys, in order. What
 * a later version has added comes last; it is kept, passed on and ignored. The signature (Ed25519) is over
 * "correomesh card" or "correomesh beacon", a NUL, and the body.
 */
#pragma once

#include "proto/types/address.h"
#include "proto/types/domain.h"
#include "proto/util/bytes.h"
#include "proto/util/lines.h"
#include "proto/wire/writer.h"

enum {
	CARD_SIZE_MAX = 256 * 1024,
	BEACON_BYTES_MAX = 16 * 1024,
	CARD_FRIENDS_MAX = 256,
	CARD_SELECTED_MAX = 8, /* a minority of eight never fills a name in DNS alone */
	CARD_SERVES_MAX = 1024,
	PINS_MAX = 3, /* now, next, and of before */
	PIN_SIZE = 32,
	ATTESTATION_SIZE = KEY16_SIZE + 4, /* whom a publisher has met, and the start of his address' hash */
};

/* An RSA public key of 2048 bits as tinc has it: PKCS #1 in DER. */
enum { TINC_KEY_SIZE = 270 };
struct tinc_key {
	bool is_set;
	uint8_t der[TINC_KEY_SIZE];
};

/* A domain as a C string, by value. */
struct domain_name {
	char text[DOMAIN_LENGTH_MAX + 1];
};

struct endpoint {
	struct address address; /* length 0: nowhere */
	uint16_t port;
};

/* Where, at its VPN address, a member accepts mail from its relays. A card names no host (SPEC 8.10). */
struct home {
	uint16_t port;                    /* 0: the member has no home */
	uint8_t pins[PINS_MAX][PIN_SIZE]; /* SPKI pins (SHA-256) of the TLS keys that the home may show */
	unsigned pin_count;
};

/* Where a relay delivers a friend's mail (SPEC 8.10). */
struct next_hop {
	struct address address; /* from the operator's `friends` file, never from a card */
	struct home home;       /* from the friend's card */
};

/* Lists are strings of bytes, sorted, each entry once. So looking something up needs no other form. They are
 * views into the document. */
struct card {
	const uint8_t *key; /* KEY_SIZE */
	uint64_t seq;
	char name[MEMBER_NAME_BYTES];
	struct endpoint vpn;                /* where its meshd listens */
	struct address public4, public6;    /* where strangers find its mail server; length 0: nowhere */
	bool relays, offers_outbound;       /* what it offers */
	char banner[DOMAIN_LENGTH_MAX + 1]; /* with which name its mail server greets; "": unknown */
	struct bytes friends;               /* of KEY_SIZE bytes each */
	struct bytes selected;              /* its relays, KEY16_SIZE each: CARD_SELECTED_MAX at most */
	struct bytes serves;                /* members for whom it relays, KEY16_SIZE each */
	struct bytes domains;               /* text: a name a line */
	struct home home;
	struct bytes tinc_key; /* TINC_KEY_SIZE bytes, or none: for the managed VPN (SPEC 3.9) */
};

/* A beacon says nothing bad of anybody else. `met` counts only from publishers, whom the zone above names. */
struct beacon {
	const uint8_t *key;
	uint64_t seq;
	bool mail_up;  /* its mail server answers */
	bool draining; /* it is about to stop relaying */
	struct bytes
	        unreachable; /* members whose homes it can't reach, though it serves them: KEY16_SIZE each */
	struct bytes attested; /* ATTESTATION_SIZE each: relays that it has just met as a stranger would, and
	                          where */
};

/* Reads one. The signature is checked first, by the key that the body begins with, unless it was `checked`
 * before. RESULT_OK, or whose fault it is. */
enum result card_decode(struct bytes document, bool checked, struct card *out);
enum result beacon_decode(struct bytes document, bool checked, struct beacon *out);

/* Encodes and signs; *document is the caller's. RESULT_TOO_LARGE. */
enum result card_sign(const struct card *card, const uint8_t secret[64], uint8_t **document, size_t *length);
enum result beacon_sign(
        const struct beacon *beacon, const uint8_t secret[64], uint8_t **document, size_t *length);

/* The fields of the two documents, for generators of test input. See schema.h. */
struct record;
extern const struct record card_schema, beacon_schema;

/* Does it say something else than the last one? */
bool beacon_differs(const struct beacon *last, const struct beacon *now);

/* Is the entry in a sorted list of entries of so many bytes? By its first `size` bytes. */
bool sorted_set_contains(struct bytes list, size_t entry, const void *wanted, size_t size);

/* The next name of `domains`, which loses it; false at the end. Not NUL-terminated. */
bool domains_next(struct bytes *domains, struct bytes *name);
/* Does the same, but copies the name. */
bool domains_next_name(struct bytes *domains, struct domain_name *name);
/* Returns a copy of `name`, which has at most DOMAIN_LENGTH_MAX bytes. */
struct domain_name domain_name_of(struct bytes name);
bool domains_contain(struct bytes domains, const char *name);

/* What stands in `met` for a relay at that address. */
void attestation_entry(
        const uint8_t key[KEY16_SIZE], const struct address *address, uint8_t out[ATTESTATION_SIZE]);

/* Returns true if both have the same port and the same pins in the same order. */
static inline bool home_equal(const struct home *a, const struct home *b)
{
	return a->port == b->port && a->pin_count == b->pin_count &&
	       memcmp(a->pins, b->pins, a->pin_count * sizeof *a->pins) == 0;
}

/* Returns true if `pin` is one of the home's. */
bool home_has_pin(const struct home *home, const uint8_t pin[PIN_SIZE]);

/* Returns true if both have the same address, port and pins. */
static inline bool next_hop_equal(const struct next_hop *a, const struct next_hop *b)
{
	return address_compare(&a->address, &b->address) == 0 && home_equal(&a->home, &b->home);
}

/* Reads "ADDRESS PORT PIN,PIN" ("-": none) from that field on. */
bool next_hop_parse(const struct line *line, unsigned field, struct next_hop *next_hop);

/* 64 hexadecimal digits. */
bool pin_parse(struct bytes hex, uint8_t key[PIN_SIZE]);
