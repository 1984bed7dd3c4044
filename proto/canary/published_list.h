/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Published list: which of the relays that serve us our card wants in DNS (SPEC 11.8).
 *
 * Friends send the canaries, and can withhold them. So the list always has at least half of the relays, and
 * no minority can become the whole list. The places that trusted relays don't fill go to those that are
 * likely to do least harm. If no relay is trusted, the fault is more likely ours, and all stay.
 * One exception: a relay that two senders have found harmful does not return because the others are down.
 * Mail waits for those, and would bounce here.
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
	STANDING_HARMFUL, /* it does so for two senders: mail bounces or is lost */
};

struct candidate {
	enum standing standing;
	bool is_listed; /* the result */
};

/* Returns the standing of a friend's relay. */
enum standing standing_of(const struct trial *trial);

/* Sets `is_listed` in each of `count` candidates: all relays that we select and that serve us. */
void published_list_choose(struct candidate *candidates, unsigned count);
