/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The way out: friends' own mail leaves by this mail server, which asks about each recipient (`policy KEY
 * SENDER`). A friend is known by a TLS key that his card names. He writes as one of his own domains, to so
 * many recipients in a day.
 */
#include "agent/control/policy.h"

#include <ctype.h>
#include <sodium.h>
#include <string.h>

#include "proto/core_state.h"
#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

#define DAY_MS INT64_C(86400000)

struct tally {
	uint8_t key[KEY_SIZE];
	int64_t day_ms; /* when his day began */
	unsigned count;
};

static bool shows(const struct member *friend, const uint8_t tls_key[PIN_SIZE])
{
	for (unsigned k = 0; friend->distance == 1 && friend->is_member && k < friend->card.home.pin_count;
	        k++) {
		if (memcmp(friend->card.home.pins[k], tls_key, PIN_SIZE) == 0)
			return true;
	}
	return false;
}

/* A card may claim any domain. His own is one whose MX names him: its mail is taken here. A bounce has no
 * sender. */
static bool is_his(const struct core *core, const struct member *friend, const char *sender)
{
	const char *at = strrchr(sender, '@');
	char domain[DOMAIN_LENGTH_MAX + 1] = "";
	const struct route *route;

	for (size_t i = 0; at != NULL && at[i + 1] != '\0' && i < DOMAIN_LENGTH_MAX; i++)
		domain[i] = (char)tolower((unsigned char)at[i + 1]);
	route = routes_find(&core->routes, domain);
	return sender[0] == '\0' || (route != NULL && memcmp(route->member, friend->key, KEY_SIZE) == 0 &&
	                                    route->state <= ROUTE_OVER_QUOTA);
}

static bool count_one(const struct core *core, const struct member *friend)
{
	static struct tally *tallies;
	static unsigned tally_count;
	struct tally *tally = sorted_get_or_insert(&tallies, &tally_count, sizeof *tally, friend->key);

	if (core->ctx.now.mono_ms > tally->day_ms + DAY_MS || tally->day_ms == 0) {
		tally->day_ms = max_ms(core->ctx.now.mono_ms, 1);
		tally->count = 0;
	}
	return tally->count++ < core->ctx.settings->outbound_limit;
}

/* NULL: he may write. Cards can name others' TLS keys, so one friend who may is enough. */
const char *policy_refusal(const struct core *core, const char *tls_key, const char *sender)
{
	const struct settings *settings = core->ctx.settings;
	const char *why = "unknown_key";
	uint8_t key[PIN_SIZE];

	if (settings->outbound_limit == 0 || settings->observe || settings->drain)
		return "disabled";
	for (unsigned i = 0; i < core->members.count && pin_parse(text_bytes(tls_key), key); i++) {
		const struct member *friend = core->members.list[i];

		if (!shows(friend, key))
			continue;
		if (!is_his(core, friend, sender))
			why = "foreign_sender";
		else if (count_one(core, friend))
			return NULL;
		else
			why = "limit_reached";
	}
	return why;
}
