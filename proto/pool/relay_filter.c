/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/pool/relay_filter.h"

enum { LONG_SILENCE_HOURS = 2 }; /* in whole hours of the clock, so at least one hour has passed */

/*
 * Returns why the relay's address is unsafe to publish, or EXCLUSION_NONE. This needs no majority
 * (SPEC 10.7).
 */
static enum exclusion check_address(const struct relay_verdict *relay, bool is_any_reached)
{
	if (relay->is_wrong_host)
		return EXCLUSION_WRONG_HOST;
	if (relay->meets[CRITERION_REACHED])
		return EXCLUSION_NONE;
	if (relay->in_grace_period || relay->has_dynamic_address || (relay->lacks_banner && is_any_reached))
		return EXCLUSION_UNVERIFIED;
	return EXCLUSION_NONE;
}

/*
 * Excludes the relays that report themselves down or draining, if another is up. This needs no majority,
 * because such a report cannot take any other relay out of DNS.
 */
static void exclude_stepped_back(struct relay_verdict *relays, unsigned count)
{
	bool is_any_up = false;

	for (unsigned i = 0; i < count; i++)
		is_any_up |= relay_is_published(&relays[i]) && relays[i].meets[CRITERION_ALIVE];
	for (unsigned i = 0; i < count && is_any_up; i++) {
		if (relay_is_published(&relays[i]) && relays[i].has_stepped_back)
			relays[i].exclusion = EXCLUSION_STEPPED_BACK;
	}
}

/*
 * Excludes the relays that fell silent hours before the majority did. Otherwise a second failure would end
 * the majority of the living, and bring back an address that may be a stranger's by now.
 */
static void exclude_long_silent(struct relay_verdict *relays, unsigned count, unsigned electorate)
{
	for (unsigned i = 0; i < count; i++) {
		unsigned heard_later = 0;

		if (!relay_is_published(&relays[i]) || relays[i].meets[CRITERION_REACHED])
			continue;
		for (unsigned k = 0; k < count; k++)
			heard_later += relay_is_published(&relays[k]) &&
			               relays[k].heard_hour >= relays[i].heard_hour + LONG_SILENCE_HOURS;
		if (2 * heard_later > electorate)
			relays[i].exclusion = EXCLUSION_NOT_ALIVE;
	}
}

void relay_filter(struct relay_verdict *relays, unsigned count)
{
	static const enum exclusion exclusions[CRITERIA] = {
	        [CRITERION_ALIVE] = EXCLUSION_NOT_ALIVE,
	        [CRITERION_REACHED] = EXCLUSION_NOT_REACHED,
	        [CRITERION_REACHES_HOME] = EXCLUSION_HOME_UNREACHABLE,
	};
	bool is_any_reached = false;
	unsigned electorate = 0;

	for (unsigned i = 0; i < count; i++)
		is_any_reached |= relays[i].meets[CRITERION_REACHED] && !relays[i].is_wrong_host;
	for (unsigned i = 0; i < count; i++) {
		relays[i].exclusion = check_address(&relays[i], is_any_reached);
		electorate += relay_is_published(&relays[i]);
		if (relay_is_published(&relays[i]) && relays[i].is_unlisted)
			relays[i].exclusion = EXCLUSION_NOT_LISTED;
	}
	exclude_stepped_back(relays, count);
	exclude_long_silent(relays, count, electorate);
	for (unsigned criterion = 0; criterion < CRITERIA; criterion++) {
		unsigned remaining = 0;

		for (unsigned i = 0; i < count; i++)
			remaining += relay_is_published(&relays[i]) && relays[i].meets[criterion];
		if (2 * remaining <= electorate)
			continue;
		for (unsigned i = 0; i < count; i++) {
			if (relay_is_published(&relays[i]) && !relays[i].meets[criterion])
				relays[i].exclusion = exclusions[criterion];
		}
	}
}

const char *exclusion_name(enum exclusion exclusion)
{
	static const char *const names[EXCLUSIONS] = {
	        [EXCLUSION_NONE] = "none",
	        [EXCLUSION_NOT_LISTED] = "not-listed",
	        [EXCLUSION_STEPPED_BACK] = "stepped-back",
	        [EXCLUSION_NOT_ALIVE] = "not-alive",
	        [EXCLUSION_NOT_REACHED] = "not-reached",
	        [EXCLUSION_HOME_UNREACHABLE] = "home-unreachable",
	        [EXCLUSION_WRONG_HOST] = "wrong-host",
	        [EXCLUSION_UNVERIFIED] = "unverified",
	};

	return names[exclusion];
}
