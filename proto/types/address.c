/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/types/address.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "proto/util/assert.h"
#include "proto/util/lines.h"

#define COUNT(array) (sizeof(array) / sizeof(array)[0])

/* Whether the first bits are those of pattern, which is a whole number of bytes or more. */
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

/* The one reader of literals: fills out, or says what is wrong. */
static const char *address_read(const char *text, size_t length, struct address *out)
{
	char copy[ADDRESS_TEXT_BYTES];
	bool v6 = length > 0 && memchr(text, ':', length) != NULL;

	if (length == 0)
		return "it is empty. Write an IP address, such as 10.66.0.21";
	if (length >= sizeof copy || memchr(text, '\0', length) != NULL)
		return "it isn't an IP address. Write one such as 10.66.0.21 or fd66::21";
	memcpy(copy, text, length);
	copy[length] = '\0';
	memset(out, 0, sizeof *out);
	out->length = v6 ? ADDRESS_V6_BYTES : ADDRESS_V4_BYTES;
	if (inet_pton(v6 ? AF_INET6 : AF_INET, copy, out->bytes) != 1)
		return "it isn't an IP address. Write one such as 10.66.0.21 or fd66::21, no host name";
	if (is_mapped(out))
		return "it is an IPv4 address written as IPv6. Write it as IPv4";
	return NULL;
}

enum result address_parse(const char *text, size_t length, struct address *out)
{
	struct address read;

	if (address_read(text, length, &read) != NULL)
		return RESULT_MALFORMED;
	*out = read;
	return RESULT_OK;
}

const char *address_fault(const char *text, size_t length)
{
	struct address read;

	return address_read(text, length, &read);
}

enum result address_decode(const uint8_t *bytes, size_t length, struct address *out)
{
	struct address read = {0};

	if (length != ADDRESS_V4_BYTES && length != ADDRESS_V6_BYTES)
		return RESULT_MALFORMED;
	read.length = (uint8_t)length;
	memcpy(read.bytes, bytes, length);
	if (is_mapped(&read))
		return RESULT_MALFORMED;
	*out = read;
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

static const struct prefix loopback[] = {
        {{ADDRESS_V4_BYTES, {127}}, 8},
        {{ADDRESS_V6_BYTES, {[15] = 1}}, 128},
};

static const struct prefix unusable[] = {
        {{ADDRESS_V4_BYTES, {0}}, 8},           /* RFC 1122 §3.2.1.3: this network, unspecified */
        {{ADDRESS_V4_BYTES, {224}}, 4},         /* multicast */
        {{ADDRESS_V4_BYTES, {240}}, 4},         /* RFC 1112 §4: reserved; broadcast */
        {{ADDRESS_V6_BYTES, {0}}, 96},          /* unspecified, IPv4-compatible; ::1 is asked before */
        {{ADDRESS_V6_BYTES, {0xfe, 0x80}}, 10}, /* RFC 4291 §2.5.6: link-local */
        {{ADDRESS_V6_BYTES, {0xff}}, 8},        /* multicast */
};

/* RFC 6890 and what was added to its registries, besides those above. */
static const struct prefix special[] = {
        {{ADDRESS_V4_BYTES, {10}}, 8},         /* private */
        {{ADDRESS_V4_BYTES, {100, 64}}, 10},   /* shared behind providers' translators */
        {{ADDRESS_V4_BYTES, {169, 254}}, 16},  /* link-local */
        {{ADDRESS_V4_BYTES, {172, 16}}, 12},   /* private */
        {{ADDRESS_V4_BYTES, {192, 0, 0}}, 24}, /* of protocols */
        {{ADDRESS_V4_BYTES, {192, 0, 2}}, 24}, /* documentation */
        {{ADDRESS_V4_BYTES, {192, 88, 99}}, 24}, {{ADDRESS_V4_BYTES, {192, 168}}, 16}, /* private */
        {{ADDRESS_V4_BYTES, {198, 18}}, 15},                                           /* benchmarks */
        {{ADDRESS_V4_BYTES, {198, 51, 100}}, 24},                                      /* documentation */
        {{ADDRESS_V4_BYTES, {203, 0, 113}}, 24},                                       /* documentation */
        {{ADDRESS_V6_BYTES, {0x20, 0x01}}, 23},             /* of protocols, and tunnels */
        {{ADDRESS_V6_BYTES, {0x20, 0x01, 0x0d, 0xb8}}, 32}, /* documentation */
        {{ADDRESS_V6_BYTES, {0x20, 0x02}}, 16},             /* tunnels */
        {{ADDRESS_V6_BYTES, {0x3f, 0xff}}, 20},             /* documentation */
};

/* RFC 4291 §2.4: all IPv6 addresses of the Internet are in it today. */
static const struct prefix global_v6 = {{ADDRESS_V6_BYTES, {0x20}}, 3};

bool address_is_global(const struct address *address)
{
	return address_is_usable_host(address) &&
	       (address->length == ADDRESS_V4_BYTES || prefix_contains(&global_v6, address)) &&
	       !prefixes_contain(special, COUNT(special), address);
}

bool address_is_loopback(const struct address *address)
{
	return prefixes_contain(loopback, COUNT(loopback), address);
}

bool address_is_usable_host(const struct address *address)
{
	return !address_is_loopback(address) && !prefixes_contain(unusable, COUNT(unusable), address);
}

static bool host_bits_are_zero(const struct prefix *prefix)
{
	for (unsigned i = prefix->bits; i < prefix->address.length * 8U; i++) {
		if (prefix->address.bytes[i / 8] & (0x80 >> i % 8))
			return false;
	}
	return true;
}

enum result prefix_parse(const char *text, size_t length, struct prefix *out)
{
	const char *slash = length > 0 ? memchr(text, '/', length) : NULL;
	uint64_t bits;

	if (slash == NULL || address_parse(text, (size_t)(slash - text), &out->address) != RESULT_OK ||
	        !field_number(bytes_of(slash + 1, length - (size_t)(slash + 1 - text)),
	                out->address.length * 8U, &bits))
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
