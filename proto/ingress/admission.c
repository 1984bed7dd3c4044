/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/ingress/admission.h"

#include <stdio.h>

#include "proto/util/sorted.h"

const struct admitted_relay *admission_find(const struct admitted_relay *relays, unsigned count,
        const struct settings *settings, const uint8_t pin[PIN_SIZE], const struct address *source,
        int64_t now_s)
{
	const struct admitted_relay *found = NULL;

	for (const struct admitted_relay *relay = relays; relay < relays + count; relay++) {
		const struct friend *friend = settings_friend_or_former(settings, relay->key);
		const struct former_friend *former = settings_former(settings, relay->key);
		bool has_expired = (relay->until_s != 0 && relay->until_s < now_s) ||
		                   (former != NULL && !former_friend_is_recent(former, now_s));

		if (memcmp(relay->pin, pin, PIN_SIZE) != 0 || friend == NULL || has_expired ||
		        settings_blocked(settings, relay->key) != NULL)
			continue;
		if (found == NULL || address_compare(&friend->endpoint.address, source) == 0)
			found = relay;
	}
	return found;
}

const struct admitted_relay *admission_find_local(
        const uint8_t own_pin[PIN_SIZE], const uint8_t pin[PIN_SIZE], const struct address *source)
{
	/* the all-zero key is local_relay_key */
	static const struct admitted_relay local_relay = {.key = {0}};

	return memcmp(pin, own_pin, PIN_SIZE) == 0 && address_is_loopback(source) ? &local_relay : NULL;
}

bool admission_is_denied(const struct settings *settings, const struct admitted_relay *relay)
{
	const struct friend *friend = settings_friend(settings, relay->key);

	if (settings_former(settings, relay->key) != NULL)
		return true;
	return friend != NULL && !friend->is_allowed; /* `friend` is NULL for the local relay */
}

bool admission_domain_has_moved(
        const struct roster_request *roster, const uint8_t key[KEY_SIZE], const char *domain)
{
	const struct moved_domain *moved =
	        sorted_find(roster->moved, roster->moved_count, sizeof *moved, domain, by_name_at);

	if (moved == NULL || memcmp(key, local_relay_key, KEY_SIZE) == 0)
		return false;
	for (unsigned i = 0; i < moved->exempt_count; i++) {
		if (memcmp(moved->exempt[i], key, KEY_SIZE) == 0)
			return false;
	}
	return true;
}

static bool is_internet_host(const struct settings *settings, const struct address *address)
{
	return settings_is_public(settings, address) || address_is_tunneled(address);
}

/* Returns true if `address` belongs to an Internet host other than this machine. */
static bool is_external(
        const struct settings *settings, struct local_networks networks, const struct address *address)
{
	if (!is_internet_host(settings, address) || address_compare(address, &settings->public4) == 0 ||
	        address_compare(address, &settings->public6) == 0)
		return false;
	for (unsigned i = 0; i < networks.count; i++) {
		if (address_compare(address, &networks.prefixes[i].address) == 0)
			return false;
	}
	return true;
}

/*
 * Returns true if `address` is on a directly connected subnet. Addresses in `test_networks` are excluded:
 * they represent Internet hosts even if a test puts them on our subnet.
 */
static bool is_on_link(
        const struct settings *settings, struct local_networks networks, const struct address *address)
{
	return prefixes_contain(networks.prefixes, networks.count, address) &&
	       !prefixes_contain(settings->test_networks, settings->test_network_count, address);
}

/*
 * Source address of hairpin connections. Behind NAT, a rule in cli/scripts/instance/configure.sh lets this
 * machine reach its public address, for example when an exit sends a friend's mail to a local domain.
 */
static const struct address hairpin_address = {ADDRESS_V4_BYTES, {127, 0, 0, 27}};

static struct client client_of(const struct address *address, const char *helo, bool is_original)
{
	struct client client = {.address = *address, .is_original = is_original};

	snprintf(client.helo, sizeof client.helo, "%s", helo[0] != '\0' ? helo : "unknown");
	return client;
}

/*
 * Returns the client as reported by the relay. An on-link client also gets a fallback address: if the link is
 * the bridge to the server's container, the server's replies go straight to the real client and bypass us.
 */
static struct client reported_client(
        const struct settings *settings, struct local_networks networks, const struct origin *origin)
{
	struct client client = client_of(&origin->address, origin->helo, true);

	if (!address_is_loopback(&origin->address) && is_on_link(settings, networks, &origin->address))
		client.fallback = dummy_address;
	return client;
}

/*
 * Returns true if the mail originated on a friend's relay: on the host, in a container, or with no client at
 * all (bounces). Relays report other private clients, except this home, as the dummy address (SPEC 9.3).
 */
static bool is_local_to_relay(const struct settings *settings, const struct address *address)
{
	if (address->length == 0 || address_is_loopback(address))
		return true;
	return address_is_private(address) && address_compare(address, &dummy_address) != 0 &&
	       address_compare(address, &settings->vpn.address) != 0;
}

struct client admission_choose_client(const struct settings *settings, struct local_networks networks,
        const struct admitted_relay *relay, const struct envelope *envelope, bool server_has_ipv6)
{
	static const struct client none = {.address.length = 0};
	const struct origin *origin = &envelope->origin;
	const struct address *address = &origin->address;
	const struct client dummy = client_of(&dummy_address, origin->helo, false);
	bool is_local_relay = memcmp(relay->key, local_relay_key, KEY_SIZE) == 0;
	bool is_remote = is_local_relay ? !address_is_loopback(address) : is_internet_host(settings, address);

	if (is_remote && address->length == ADDRESS_V6_BYTES && !server_has_ipv6)
		return origin->is_live ? none : dummy;

	if (is_local_relay && address_compare(address, &hairpin_address) == 0 && settings->public4.length > 0)
		return client_of(&settings->public4, origin->helo, true);
	/* Never use our public address for other clients: the server may trust it, and it passes SPF. */
	if (is_local_relay) {
		bool is_usable = address_is_loopback(address) ||
		                 (address->length > 0 && address_is_usable_host(address));

		return is_usable ? reported_client(settings, networks, origin) : dummy;
	}
	if (is_external(settings, networks, address))
		return reported_client(settings, networks, origin);
	if (is_remote || !is_local_to_relay(settings, address))
		return dummy;
	if (!is_external(settings, networks, &relay->public4))
		return none;
	return client_of(&relay->public4, envelope->relay_helo, address->length > 0);
}
