/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/overload.h"

enum { LARGE_BYTES = 1 << 20 }; /* smaller messages are not worth evicting to free disk space */

struct usage {
	unsigned sessions;
	uint64_t bytes;
};

/* Adds up the remaining sessions from the network of `client`. */
static struct usage network_usage(
        const struct client_session *sessions, unsigned count, const struct address *client)
{
	const struct address network = address_network(client);
	struct usage usage = {0, 0};

	for (unsigned i = 0; i < count; i++) {
		const struct address other = address_network(&sessions[i].client.address);

		if (!sessions[i].is_evicted && address_compare(&other, &network) == 0) {
			usage.sessions++;
			usage.bytes += sessions[i].received_bytes;
		}
	}
	return usage;
}

void overload_free_sessions(struct client_session *sessions, unsigned count, unsigned waiting)
{
	unsigned most = 0, freed = 0;

	for (unsigned i = 0; i < count; i++) {
		unsigned held = network_usage(sessions, count, &sessions[i].client.address).sessions;

		if (held > most)
			most = held;
		if (sessions[i].is_recent)
			freed++; /* this slot is turning over without eviction */
	}
	unsigned allowance = (most + 1) / 2;

	for (unsigned i = 0; i < count && freed < waiting; i++) {
		unsigned held = network_usage(sessions, count, &sessions[i].client.address).sessions;

		if (!sessions[i].is_recent && held > allowance) {
			sessions[i].is_evicted = true;
			freed++;
		}
	}
}

void overload_free_disk(struct client_session *sessions, unsigned count, uint64_t missing_bytes)
{
	for (uint64_t freed_bytes = 0; freed_bytes < missing_bytes;) {
		struct client_session *victim = NULL;
		uint64_t most = 0;
		unsigned candidates = 0;

		for (unsigned i = 0; i < count; i++) {
			if (sessions[i].is_evicted || sessions[i].received_bytes < LARGE_BYTES)
				continue;
			uint64_t held = network_usage(sessions, count, &sessions[i].client.address).bytes;

			candidates++;
			if (victim == NULL || held > most) {
				victim = &sessions[i];
				most = held;
			}
		}
		if (candidates < 2)
			return;
		victim->is_evicted = true;
		freed_bytes += victim->received_bytes;
	}
}
