/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/pool/relay_filter.h"

#include "proto/membership/fail_open.h"

void relay_filter(struct relay_verdict *relays, unsigned count)
{
	unsigned wanted = 0;  /* relays that the card does not exclude */
	unsigned reached = 0; /* wanted relays that are reachable */

	for (unsigned i = 0; i < count; i++) {
		wanted += !relays[i].is_excluded;
		reached += !relays[i].is_excluded && relays[i].reach == REACH_REACHED;
	}
	for (struct relay_verdict *relay = relays; relay < relays + count; relay++) {
		if (relay->reach == REACH_UNPROBED)
			relay->listing = LISTING_UNPROBED;
		else if (relay->reach == REACH_WRONG_HOST)
			relay->listing = LISTING_WRONG_HOST;
		else if (relay->is_excluded && relay->reach == REACH_REACHED && reached == 0)
			relay->listing = LISTING_LAST_RESORT;
		else if (relay->is_excluded)
			relay->listing = LISTING_EXCLUDED;
		else if (relay->reach == REACH_REACHED)
			relay->listing = LISTING_REACHED;
		else if (relay->has_dynamic_address || can_exclude_failing(wanted, wanted - reached))
			relay->listing = LISTING_SILENT;
		else
			relay->listing = LISTING_FAIL_OPEN;
	}
}

const char *listing_name(enum listing listing)
{
	static const char *const names[LISTINGS] = {
	        [LISTING_REACHED] = "reached",
	        [LISTING_FAIL_OPEN] = "kept",
	        [LISTING_LAST_RESORT] = "last_resort",
	        [LISTING_EXCLUDED] = "left_out",
	        [LISTING_SILENT] = "silent",
	        [LISTING_UNPROBED] = "unprobed",
	        [LISTING_WRONG_HOST] = "wrong_host",
	};

	return names[listing];
}
