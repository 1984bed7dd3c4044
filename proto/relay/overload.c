/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/overload.h"

#include <string.h>

enum {
	NETWORK_V4_BYTES = 3,
	NETWORK_V6_BYTES = 6,
	LARGE_BYTES = 1 << 20, /* 100 smaller messages together fit into one of the maximum size */
};

struct usage {
	unsigned sessions;
	uint64_t bytes;
};

/* Adds up the remaining sessions from the network of `client`. */
static struct usage network_usage(
        const struct client_session *sessions, unsigned count, const struct address *client)
{
	size_t prefix_bytes = client->length == ADDRESS_V4_BYTES ? NETWORK_V4_BYTES : NETWORK_V6_BYTES;
	struct usage usage = {0, 0};

	for (unsigned i = 0; i < count; i++) {
		const struct address *other = &sessions[i].client.address;

		if (!sessions[i].is_evicted && other->length == client->length &&
		        memcmp(other->bytes, client->bytes, prefix_bytes) == 0) {
			usage.sessions++;
			usage.bytes += sessions[i].received_bytes;
		}
	}
	return usage;
}

void overload_free_sessions(struct client_session *sessions, unsigned count, unsigned waiting)
{
	for (; waiting > 0; waiting--) {
		struct client_session *victim = NULL;
		unsigned most = 1;

		for (unsigned i = 0; i < count; i++) {
			unsigned held = network_usage(sessions, count, &sessions[i].client.address).sessions;

			if (!sessions[i].is_evicted && held > most) {
				victim = &sessions[i];
				most = held;
			}
		}
		if (victim == NULL)
			return;
		victim->is_evicted = true;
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
