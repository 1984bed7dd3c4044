/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Zone builder: computes the records of a pool zone from what this publisher knows (SPEC 10.2).
 *
 *   POOL                      NS       as in the parent zone; until it has any, this publisher
 *   POOL                      DNSKEY   our key, and those that a DS names (dnssec_monitor.h)
 *   _by.POOL                  TXT      this publisher's KEY
 *   KEY16.POOL                A, AAAA  the member's published relays (relay_filter.h), else as *.POOL
 *   KEY16.POOL                MX       its exits: the friends through whom its own mail can leave
 *   _25._tcp.KEY16.POOL       TLSA     the keys of all its relays, published or not, and of the publishers
 *   _spf.KEY16.POOL           TXT      the public addresses of these exits
 *   KEY16.out.POOL            A, AAAA  an exit's VPN address
 *   NAME-KEY8.POOL            A, AAAA  a relay's public addresses
 *   _25._tcp.NAME-KEY8.POOL   TLSA     its keys
 *   _relays._smtp._tcp.POOL   SRV      relays that are up and reached, for programs
 *   *.POOL                    A        the publishers, whose MTAs answer 4xx, so that no mail bounces
 *   *.POOL                    TLSA     their keys, so that no signed denial of a TLSA record exists, which
 *                                      could be replayed to turn DANE off for a member
 *
 * Every RRset has a bound (zone_record.h). What lies under a member's name depends only on that member and
 * its mutual friends. A record whose name would be too long is left out.
 *
 * No state, no I/O. Aborts when out of memory.
 */
#pragma once

#include "proto/pool/dnssec_monitor.h"
#include "proto/pool/reachability.h"
#include "proto/pool/relay_filter.h"
#include "proto/pool/zone_record.h"

/* All that a zone is made from. */
struct zone_view {
	const struct members *members;
	const struct delegation *delegation;
	const struct reachability *reachability;
	bool is_mta_known; /* our own MTA has been probed since the start */
	bool is_mta_up;
	const struct dnssec_monitor *dnssec;
};

/* Writes one verdict for each relay of `member` that qualifies by SPEC 10.3, and returns their number. */
unsigned zone_relays(const struct context *ctx, const struct zone_view *view, const struct member *member,
        struct relay_verdict verdicts[CARD_SELECTED_MAX]);

/* Returns a number that changes when a relay comes up or goes down, as filter 1 of SPEC 10.4 defines it. */
uint64_t zone_up_relays_digest(const struct context *ctx, const struct zone_view *view);

/*
 * Hashes all that zone_relays() and zone_build() read, at a small part of their cost. While the hash stays
 * the same, so do their results.
 */
void zone_hash_inputs(const struct context *ctx, const struct zone_view *view, uint8_t hash[HASH_SIZE]);

/* Returns the records of the zone `pool`, and their number in `*count`. The caller frees them. */
struct zone_record *zone_build(
        const struct context *ctx, const struct zone_view *view, const char *pool, unsigned *count);
