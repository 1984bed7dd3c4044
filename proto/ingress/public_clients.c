/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/ingress/public_clients.h"

/* Returns the index of the entry that `client` replaces, or `clients->count` if there is room. */
static unsigned find_slot(const struct public_clients *clients, const struct public_client *client)
{
	unsigned oldest_of_relay = 0, count_of_relay = 0;

	for (unsigned i = 0; i < clients->count; i++) {
		const struct public_client *entry = &clients->entries[i];

		if (memcmp(entry->relay, client->relay, KEY_SIZE) != 0)
			continue;
		if (address_compare(&entry->address, &client->address) == 0)
			return i;
		if (count_of_relay++ == 0)
			oldest_of_relay = i;
	}
	if (count_of_relay >= PUBLIC_CLIENTS_PER_RELAY)
		return oldest_of_relay;
	return clients->count == PUBLIC_CLIENTS_MAX ? 0 : clients->count;
}

void public_clients_record(struct public_clients *clients, const struct settings *settings,
        const struct admitted_relay *relay, const struct origin *origin, int64_t now_s)
{
	struct public_client client = {
	        .relay_address = relay->public4, .address = origin->address, .time_s = now_s};
	unsigned replaced;

	/* Queued mail may have reached the relay many days ago. */
	if (!origin->is_live || origin->address.length != ADDRESS_V4_BYTES ||
	        !settings_is_public(settings, &origin->address))
		return;
	memcpy(client.relay, relay->key, KEY_SIZE);
	replaced = find_slot(clients, &client);
	if (replaced < clients->count) {
		clients->count--;
		memmove(&clients->entries[replaced], &clients->entries[replaced + 1],
		        (clients->count - replaced) * sizeof client);
	}
	clients->entries[clients->count++] = client;
}
