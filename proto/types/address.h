/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * IP addresses and prefixes, their literal form, and their classification. Pure: nothing is resolved.
 *
 * An IPv4 address has one representation, its 4 bytes. Both parsers reject IPv4-mapped IPv6 addresses
 * (::ffff:a.b.c.d), so equal addresses have equal bytes.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "proto/util/error.h"

#define ADDRESS_V4_BYTES 4
#define ADDRESS_V6_BYTES 16
#define ADDRESS_TEXT_BYTES 46 /* INET6_ADDRSTRLEN */

struct address {
	uint8_t length;                  /* ADDRESS_V4_BYTES or ADDRESS_V6_BYTES; 0: no address */
	uint8_t bytes[ADDRESS_V6_BYTES]; /* network byte order; zero beyond `length` */
};

/* An address and a TCP port. */
struct endpoint {
	struct address address;
	uint16_t port; /* host byte order */
};

struct prefix {
	struct address address; /* the host bits are zero */
	uint8_t bits;           /* 0 to 8 x address.length */
};

/* A string returned by value. `address_text(a).text` lives until the end of the full expression. */
struct address_text {
	char text[ADDRESS_TEXT_BYTES];
};

/*
 * Parses a literal such as "10.66.0.21" or "fd66::21": no zone, brackets, octal or spaces. The text needs
 * no terminator. Returns RESULT_OK, or RESULT_MALFORMED and leaves `out` unchanged.
 */
enum result address_parse(const char *text, size_t length, struct address *out);

/* Decodes a 4- or 16-byte address. Returns RESULT_OK, or RESULT_MALFORMED with `out` unchanged. */
enum result address_decode(const uint8_t *bytes, size_t length, struct address *out);

/* Returns the canonical literal (RFC 5952). The address must not be empty. */
struct address_text address_text(const struct address *address);

/* Compares like memcmp(); the empty address sorts first, then IPv4, then IPv6. */
int address_compare(const struct address *a, const struct address *b);

/* Returns true if `address` is one of the `count` addresses in `list`. */
bool addresses_contain(const struct address *list, unsigned count, const struct address *address);

/* Returns true for 127.0.0.0/8 and ::1. */
bool address_is_loopback(const struct address *address);

/*
 * Returns true if this can be another host's unicast address. Excludes unspecified, 0.0.0.0/8, multicast,
 * reserved, broadcast, IPv6 link-local and IPv4-compatible addresses. Also excludes loopback, which a peer
 * could use to point us at local services.
 */
bool address_is_usable_host(const struct address *address);

/* Returns true if the address is usable and in none of IANA's special-purpose ranges (RFC 6890). */
bool address_is_global(const struct address *address);

/* Returns true for 6to4 and Teredo addresses, which belong to Internet hosts but are not global. */
bool address_is_tunneled(const struct address *address);

/* Returns true if the address is usable, but only within a private network such as a LAN or VPN. */
bool address_is_private(const struct address *address);

extern const struct address loopback_address; /* 127.0.0.1 */

/* The IPv4 dummy address, 192.0.0.8 (RFC 7600). It is never assigned to a host, so no server trusts it. */
extern const struct address dummy_address;

/* Parses "10.66.0.0/16". Returns RESULT_OK, or RESULT_MALFORMED if it is invalid or has host bits set. */
enum result prefix_parse(const char *text, size_t length, struct prefix *out);

/* Return true if the address is in the prefix, or in one of `count` prefixes. The families must match. */
bool prefix_contains(const struct prefix *prefix, const struct address *address);
bool prefixes_contain(const struct prefix *prefixes, unsigned count, const struct address *address);
