/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Zone builder: computes the records of a pool zone from what this publisher knows (SPEC 10.2, 10.5).
 *
 *   POOL                      NS       as in the parent zone; until it has any, this publisher
 *   POOL                      DNSKEY   our key, and those with a DS record (dnssec_monitor.h)
 *   KEY16.POOL                A, AAAA  the member's listed relays (relay_filter.h), else as *.POOL
 *   _25._tcp.KEY16.POOL       TLSA     the keys of all its relays, listed or not, and ours
 *   _spf.KEY16.POOL           TXT      the public addresses of its exits
 *   NAME-KEY8.POOL            A, AAAA  a relay's public addresses
 *   _25._tcp.NAME-KEY8.POOL   TLSA     its keys
 *   _relays._smtp._tcp.POOL   SRV, A   working relays, for service discovery
 *   *.POOL                    A        our own address, where the relay answers 4xx, so that no mail bounces
 *   *.POOL                    TLSA     our keys, so that no signed denial of a TLSA record exists, which
 *                                      could be replayed to turn DANE off for a member
 *
 * RRset sizes are limited (zone_record.h). Records under a member's name depend only on that member, its
 * relays and its exits. A record whose name would be too long is omitted.
 *
 * No state, no I/O. Aborts when out of memory.
 */
#pragma once

#include "proto/pool/dnssec_monitor.h"
#include "proto/pool/reachability.h"
#include "proto/pool/relay_filter.h"
#include "proto/pool/zone_record.h"

/* Inputs for building a zone. */
struct zone_view {
	const struct members *members;
	const struct delegation *delegation;
	const struct reachability *reachability;
	const struct dnssec_monitor *dnssec;
};

/* Writes one verdict for each relay of `member` (SPEC 10.3) and returns the count. */
unsigned zone_relays(const struct zone_view *view, const struct member *member,
        struct relay_verdict verdicts[CARD_SELECTED_MAX]);

/* Returns a digest that changes with our probe results and with any member's relay list. */
uint64_t zone_relays_digest(const struct zone_view *view);

/*
 * Hashes the inputs of zone_relays() and zone_build(), as a cheap way to detect that their results are
 * unchanged.
 */
void zone_hash_inputs(const struct context *ctx, const struct zone_view *view, uint8_t hash[HASH_SIZE]);

/* Returns the records of the zone `pool`, and their number in `*count`. The caller frees them. */
struct zone_record *zone_build(
        const struct context *ctx, const struct zone_view *view, const char *pool, unsigned *count);
