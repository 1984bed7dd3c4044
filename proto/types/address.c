/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/types/address.h"

#include <arpa/inet.h>
#include <limits.h>
#include <string.h>

#include "proto/util/alloc.h"
#include "proto/util/assert.h"

/* Returns true if the first `bits` bits of both are equal. */
static bool bits_equal(const uint8_t *bytes, const uint8_t *pattern, unsigned bits)
{
	unsigned rest = bits % 8;

	if (memcmp(bytes, pattern, bits / 8) != 0)
		return false;
	if (rest == 0)
		return true;
	return ((bytes[bits / 8] ^ pattern[bits / 8]) & (0xff << (8 - rest)) & 0xff) == 0;
}

static bool is_mapped(const struct address *address)
{
	static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};

	return address->length == ADDRESS_V6_BYTES && bits_equal(address->bytes, mapped, 96);
}

enum result address_parse(const char *text, size_t length, struct address *out)
{
	char literal[ADDRESS_TEXT_BYTES];
	uint8_t bytes[ADDRESS_V6_BYTES];

	if (length == 0 || length >= sizeof literal || memchr(text, '\0', length) != NULL)
		return RESULT_MALFORMED;
	memcpy(literal, text, length);
	literal[length] = '\0';
	bool is_v6 = strchr(literal, ':') != NULL;

	if (inet_pton(is_v6 ? AF_INET6 : AF_INET, literal, bytes) != 1)
		return RESULT_MALFORMED;
	return address_decode(bytes, is_v6 ? ADDRESS_V6_BYTES : ADDRESS_V4_BYTES, out);
}

enum result address_decode(const uint8_t *bytes, size_t length, struct address *out)
{
	struct address address = {0};

	if (length != ADDRESS_V4_BYTES && length != ADDRESS_V6_BYTES)
		return RESULT_MALFORMED;
	address.length = (uint8_t)length;
	memcpy(address.bytes, bytes, length);
	if (is_mapped(&address))
		return RESULT_MALFORMED;
	*out = address;
	return RESULT_OK;
}

struct address_text address_text(const struct address *address)
{
	int family = address->length == ADDRESS_V4_BYTES ? AF_INET : AF_INET6;
	struct address_text out;

	INVARIANT(address->length == ADDRESS_V4_BYTES || address->length == ADDRESS_V6_BYTES);
	INVARIANT(inet_ntop(family, address->bytes, out.text, sizeof out.text) != NULL);
	return out;
}

int address_compare(const struct address *a, const struct address *b)
{
	if (a->length != b->length)
		return a->length < b->length ? -1 : 1;
	return memcmp(a->bytes, b->bytes, a->length);
}

bool addresses_contain(const struct address *list, unsigned count, const struct address *address)
{
	for (unsigned i = 0; i < count; i++) {
		if (address_compare(&list[i], address) == 0)
			return true;
	}
	return false;
}

#define V4(bits, ...) {{ADDRESS_V4_BYTES, {__VA_ARGS__}}, bits}
#define V6(bits, ...) {{ADDRESS_V6_BYTES, {__VA_ARGS__}}, bits}

static const struct prefix loopback[] = {V4(8, 127), V6(128, [15] = 1)};

static const struct prefix unusable[] = {
        V4(8, 0),           /* "this network", unspecified (RFC 1122 3.2.1.3) */
        V4(4, 224),         /* multicast */
        V4(4, 240),         /* reserved, broadcast (RFC 1112 4) */
        V6(96, 0),          /* unspecified, IPv4-compatible */
        V6(10, 0xfe, 0x80), /* link-local (RFC 4291 2.5.6) */
        V6(8, 0xff),        /* multicast */
};

/* RFC 5737, RFC 3849, RFC 9637 */
static const struct prefix documentation[] = {V4(24, 192, 0, 2), V4(24, 198, 51, 100), V4(24, 203, 0, 113),
        V6(32, 0x20, 0x01, 0x0d, 0xb8), V6(20, 0x3f, 0xff)};

static const struct prefix tunneled[] = {
        V6(32, 0x20, 0x01), /* Teredo */
        V6(16, 0x20, 0x02), /* 6to4 */
};

/* The rest of IANA's special-purpose registries (RFC 6890). */
static const struct prefix special_purpose[] = {
        V4(8, 10),           /* private */
        V4(10, 100, 64),     /* carrier-grade NAT */
        V4(16, 169, 254),    /* link-local */
        V4(12, 172, 16),     /* private */
        V4(24, 192, 0, 0),   /* IETF protocol assignments */
        V4(24, 192, 88, 99), /* 6to4 relays */
        V4(16, 192, 168),    /* private */
        V4(15, 198, 18),     /* benchmarking */
        V6(23, 0x20, 0x01),  /* IETF protocol assignments */
};

/* 2000::/3, the only IPv6 range that is allocated for global unicast (RFC 4291 2.4). */
static const struct prefix global_v6 = V6(3, 0x20);

const struct address loopback_address = {ADDRESS_V4_BYTES, {127, 0, 0, 1}};
const struct address dummy_address = {ADDRESS_V4_BYTES, {192, 0, 0, 8}};

static bool is_documentation(const struct address *address)
{
	return prefixes_contain(documentation, ARRAY_COUNT(documentation), address);
}

bool address_is_global(const struct address *address)
{
	return address_is_usable_host(address) &&
	       (address->length == ADDRESS_V4_BYTES || prefix_contains(&global_v6, address)) &&
	       !prefixes_contain(special_purpose, ARRAY_COUNT(special_purpose), address) &&
	       !is_documentation(address) && !address_is_tunneled(address);
}

bool address_is_tunneled(const struct address *address)
{
	return prefixes_contain(tunneled, ARRAY_COUNT(tunneled), address);
}

bool address_is_private(const struct address *address)
{
	return address_is_usable_host(address) && !address_is_global(address) && !is_documentation(address) &&
	       !address_is_tunneled(address);
}

bool address_is_loopback(const struct address *address)
{
	return prefixes_contain(loopback, ARRAY_COUNT(loopback), address);
}

bool address_is_usable_host(const struct address *address)
{
	return !address_is_loopback(address) && !prefixes_contain(unusable, ARRAY_COUNT(unusable), address);
}

static bool host_bits_are_zero(const struct prefix *prefix)
{
	for (unsigned i = prefix->bits; i < prefix->address.length * 8U; i++) {
		if (prefix->address.bytes[i / 8] & (0x80 >> i % 8))
			return false;
	}
	return true;
}

/* Parses 1 to 3 decimal digits without a leading zero. Returns UINT_MAX for anything else. */
static unsigned parse_prefix_length(const char *at, const char *end)
{
	unsigned bits = 0;

	if (at == end || end - at > 3 || (at[0] == '0' && end - at > 1))
		return UINT_MAX;
	for (; at < end; at++) {
		if (*at < '0' || *at > '9')
			return UINT_MAX;
		bits = 10 * bits + (unsigned)(*at - '0');
	}
	return bits;
}

enum result prefix_parse(const char *text, size_t length, struct prefix *out)
{
	const char *slash = length > 0 ? memchr(text, '/', length) : NULL;

	if (slash == NULL)
		return RESULT_MALFORMED;
	TRY(address_parse(text, (size_t)(slash - text), &out->address));
	unsigned bits = parse_prefix_length(slash + 1, text + length);

	if (bits > out->address.length * 8U)
		return RESULT_MALFORMED;
	out->bits = (uint8_t)bits;
	return host_bits_are_zero(out) ? RESULT_OK : RESULT_MALFORMED;
}

bool prefix_contains(const struct prefix *prefix, const struct address *address)
{
	return prefix->address.length == address->length &&
	       bits_equal(address->bytes, prefix->address.bytes, prefix->bits);
}

bool prefixes_contain(const struct prefix *prefixes, unsigned count, const struct address *address)
{
	for (unsigned i = 0; i < count; i++) {
		if (prefix_contains(&prefixes[i], address))
			return true;
	}
	return false;
}
