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

const struct admitted_relay *admission_find_own(
        const uint8_t own_pin[PIN_SIZE], const uint8_t pin[PIN_SIZE], const struct address *source)
{
	static const struct admitted_relay own_relay = {.key = {0}}; /* own_relay_key */

	return memcmp(pin, own_pin, PIN_SIZE) == 0 && address_is_loopback(source) ? &own_relay : NULL;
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

static struct client client_of(const struct address *address, const char *helo, bool is_true)
{
	struct client client = {.address = *address, .is_true = is_true};

	snprintf(client.helo, sizeof client.helo, "%s", helo[0] != '\0' ? helo : "unknown");
	return client;
}

/* The IPv4 dummy address (RFC 7600) is neither private nor anybody's. */
static const struct address dummy = {ADDRESS_V4_BYTES, {192, 0, 0, 8}};

/*
 * The own relay's public address cannot stand in for a client: the server may trust it, and it passes SPF for
 * the member's domains.
 *
 * A client on one of our links gets a fallback. If that link is the bridge of the server's container, the
 * server's replies go straight to the real client, and never reach us.
 */
static struct client choose_own_relays_client(
        const struct settings *settings, struct local_networks networks, const struct origin *origin)
{
	const struct address *address = &origin->address;
	struct client client = client_of(address, origin->helo, true);

	if (address_is_loopback(address))
		return client;
	if (address->length == 0 || !address_is_usable_host(address))
		return client_of(&dummy, origin->helo, false);
	if (is_on_link(settings, networks, address))
		client.fallback = dummy;
	return client;
}

struct client admission_choose_client(const struct settings *settings, struct local_networks networks,
        const struct admitted_relay *relay, const struct envelope *envelope, bool server_has_ipv6)
{
	static const struct client none = {.address.length = 0};
	const struct origin *origin = &envelope->origin;
	bool is_public = settings_is_public(settings, &origin->address);
	bool is_own_relay = memcmp(relay->key, own_relay_key, KEY_SIZE) == 0;
	bool is_named = is_own_relay ? !address_is_loopback(&origin->address) : is_public;

	if (is_named && origin->address.length == ADDRESS_V6_BYTES && !server_has_ipv6)
		return origin->is_live ? none : client_of(&dummy, origin->helo, false);
	if (is_own_relay)
		return choose_own_relays_client(settings, networks, origin);
	if (is_foreign_public(settings, networks, &origin->address) &&
	        !is_on_link(settings, networks, &origin->address))
		return client_of(&origin->address, origin->helo, true);
	if (!is_foreign_public(settings, networks, &relay->public4))
		return none;
	/* A client on the relay's machine or in its LAN would have come from the relay's public address. */
	return client_of(&relay->public4, envelope->relay_helo, !is_public && origin->address.length > 0);
}
