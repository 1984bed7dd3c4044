/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/dns/resolver_state.h"

#include <pthread.h>

enum { ENTRIES_MAX = 6 }; /* three resolvers each from meshd.conf and /etc/resolv.conf */

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct {
	struct address resolver; /* length 0 if the entry is free */
	enum resolver_state state;
} entries[ENTRIES_MAX];

/* Returns the index of the resolver's entry, or else of a free one, or else ENTRIES_MAX. */
static unsigned find_entry(const struct address *resolver)
{
	unsigned index = 0;

	while (index < ENTRIES_MAX && entries[index].resolver.length != 0 &&
	        address_compare(&entries[index].resolver, resolver) != 0)
		index++;
	return index;
}

enum resolver_state resolver_state_get(const struct address *resolver)
{
	pthread_mutex_lock(&lock);
	unsigned index = find_entry(resolver);
	enum resolver_state state = index < ENTRIES_MAX ? entries[index].state : RESOLVER_PROMPT;

	pthread_mutex_unlock(&lock);
	return state;
}

void resolver_state_raise(const struct address *resolver, enum resolver_state state)
{
	pthread_mutex_lock(&lock);
	unsigned index = find_entry(resolver);

	if (index < ENTRIES_MAX && entries[index].state < state) {
		entries[index].resolver = *resolver;
		entries[index].state = state;
	}
	pthread_mutex_unlock(&lock);
}
