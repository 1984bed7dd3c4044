/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/ingress/admission.h"

#include <stdio.h>

const struct admitted_relay *admission_find(const struct admitted_relay *relays, unsigned count,
        const struct settings *settings, const uint8_t pin[PIN_SIZE], const struct address *source,
        int64_t now_s)
{
	const struct admitted_relay *found = NULL;

	for (const struct admitted_relay *relay = relays; relay < relays + count; relay++) {
		const struct friend *friend = settings_friend(settings, relay->key);
		bool has_expired = relay->until_s != 0 && relay->until_s < now_s;

		if (memcmp(relay->pin, pin, PIN_SIZE) != 0 || friend == NULL || has_expired ||
		        settings_blocked(settings, relay->key) != NULL)
			continue;
		if (found == NULL || address_compare(&friend->endpoint.address, source) == 0)
			found = relay;
	}
	return found;
}

/* Returns true if `address` is public, and is not one of this machine's own addresses. */
static bool is_foreign_public(
        const struct settings *settings, struct local_networks networks, const struct address *address)
{
	if (!settings_is_public(settings, address) || address_compare(address, &settings->public4) == 0 ||
	        address_compare(address, &settings->public6) == 0)
		return false;
	for (unsigned i = 0; i < networks.count; i++) {
		if (address_compare(address, &networks.prefixes[i].address) == 0)
			return false;
	}
	return true;
}

/*
 * Returns true if `address` is in the subnet of one of our interfaces. Addresses in the setting
 * `test_networks` never are: they stand for Internet hosts, even if a test puts them on our subnet.
 */
static bool is_on_link(
        const struct settings *settings, struct local_networks networks, const struct address *address)
{
	return prefixes_contain(networks.prefixes, networks.count, address) &&
	       !prefixes_contain(settings->test_networks, settings->test_network_count, address);
}

static struct client client_of(const struct address *address, const char *helo)
{
	struct client client = {.address = *address};

	snprintf(client.helo, sizeof client.helo, "%s", helo[0] != '\0' ? helo : "unknown");
	return client;
}

struct client admission_choose_client(const struct settings *settings, struct local_networks networks,
        const struct admitted_relay *relay, const struct envelope *envelope, bool server_has_ipv6)
{
	const struct origin *origin = &envelope->origin;
	bool has_usable_family = origin->address.length == ADDRESS_V4_BYTES || server_has_ipv6;

	if (has_usable_family && is_foreign_public(settings, networks, &origin->address) &&
	        !is_on_link(settings, networks, &origin->address))
		return client_of(&origin->address, origin->helo);
	if (is_foreign_public(settings, networks, &relay->public4))
		return client_of(&relay->public4, envelope->relay_helo);
	return (struct client){.address.length = 0};
}
