/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The pool zone as this publisher gives it to its name server. Under each member's name, KEY16.POOL, stand
 *the addresses of its relays. `*` has the publishers' own: whoever isn't known here yet, or not any more,
 *gets 4xx or silence there, and no bounce. A name that would be empty has these, too. Pure.
 *
 *	POOL			NS, as the zone above has them; until there are any, this publisher alone
 *	_by.POOL		TXT: the KEY of the publisher from whom this name server copies
 *	NAME-KEY8.POOL		A, AAAA: each relay's host
 *	NAME-KEY8.out.POOL	A, AAAA: who lets friends' mail out, in the VPN
 *	KEY16.POOL, *.POOL	A, AAAA
 *	KEY16.POOL		MX: friends by whom this member's own mail leaves
 *	_relays._smtp._tcp.POOL	SRV: relays that are up, for programs
 *	_spf.POOL		TXT: from which addresses members' own mail comes
 */
#pragma once

#include "proto/pool/reachability.h"
#include "proto/pool/relay_filter.h"
#include "proto/relay/home_monitor.h"

struct zone {
	uint64_t asked[POOLS_MAX];
	uint8_t given[POOLS_MAX][HASH_SIZE],
	        giving[POOLS_MAX][HASH_SIZE]; /* of the text that was taken, or is being */
	int64_t retry_ms;
	bool is_ready;            /* enough was heard since the start */
	char reason[REASON_SIZE]; /* why no zone is given; "": it is */
	int64_t look_ms;
};

/* All that a zone is made from. */
struct zone_view {
	const struct members *members;
	const struct peers *peers;
	const struct mta_monitor *mta;
	const struct home_monitor *home_monitor;
	const struct routes *routes;
	const struct delegation *delegation;
	const struct reachability *reachability;
};

/* Which relays stand under a member's name, and why not the others; candidates and relays in the same order.
 * Returns how many relays it has. */
unsigned zone_relays(const struct context *ctx, const struct zone_view *view, const struct member *member,
        struct candidate candidates[CARD_SELECTED_MAX], const struct member *relays[CARD_SELECTED_MAX]);

void zone_run(struct zone *zone, struct context *ctx, const struct zone_view *view);
bool zone_on_result(struct zone *zone, struct context *ctx, uint64_t id, bool ok, struct bytes data);
