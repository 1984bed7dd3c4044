/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Signs a pool zone with this publisher's own key (RFC 8901, model 2; SPEC 10.8).
 *
 * The DNSSEC key is derived from the member's Ed25519 secret key, so there is no second secret to store or
 * back up. Denial of existence is by NSEC3 without salt or iterations (RFC 9276), which keeps outsiders from
 * listing the members.
 *
 * No I/O. A thousand members take about a second, so the daemon leaves zone_sign() to a job.
 */
#pragma once

#include "agent/net/zone_rr.h"
#include "store/config/identity.h"

/* Derives the public DNSSEC key from a member's secret key. Returns false if OpenSSL lacks P-256. */
bool zone_signer_public_key(const uint8_t secret[IDENTITY_SECRET_SIZE], uint8_t key[DNSKEY_SIZE]);

/*
 * Adds an SOA with `out->serial`, NSEC3 records and signatures to `records` (RRs of `zone` in wire format,
 * which include its DNSKEY set). Sets the other fields of `out`, whose buffer the caller frees. `now_s` is
 * the wall clock. Returns NULL, or an English message in static storage.
 */
const char *zone_sign(const uint8_t secret[IDENTITY_SECRET_SIZE], const char *zone, struct bytes records,
        int64_t now_s, struct wire_zone *out);
