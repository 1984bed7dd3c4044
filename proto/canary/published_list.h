/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Published list: which of the relays that serve us our card wants in DNS (SPEC 11.8).
 *
 * Friends send the canaries, and could make good relays look broken by withholding them. So the list always
 * has at least half of the relays: a dishonest minority cannot get all our mail. The places that trusted
 * relays don't fill go to those that are likely to do least harm. If no relay is trusted, the fault is more
 * likely ours, and all stay listed. One exception: a relay that two senders have found harmful is not listed
 * again merely because the other relays are down. Senders queue mail for a relay that is down, but the
 * harmful one would bounce or lose it.
 *
 * No state, no I/O.
 */
#pragma once

#include "proto/canary/trial.h"

/* How safe it is to publish a relay, from best to worst. */
enum standing {
	STANDING_TRUSTED, /* it has passed and not failed since; or nobody can test it; or it is our own */
	STANDING_NEW,     /* its first canary has not arrived yet */
	STANDING_CLOSED,  /* it fails, but senders notice, and try the next relay */
	STANDING_SUSPECT, /* it refuses or loses the canaries of one sender, who may be on a blocklist */
	STANDING_HARMFUL, /* it refuses or loses the canaries of two senders */
};

struct candidate {
	enum standing standing;
	bool is_listed; /* set by published_list_choose() */
};

/* Returns the standing of a friend's relay. */
enum standing standing_of(const struct trial *trial);

/* Sets `is_listed` in each of `count` candidates: all relays that we select and that serve us. */
void published_list_choose(struct candidate *candidates, unsigned count);
