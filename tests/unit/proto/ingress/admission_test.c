/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Relay admission, and the client address that the ingress presents to the mail server.
 */
#include "tests/unit/support/unit.h"

#include "proto/ingress/admission.h"

#define IPV4(...)                                                                                            \
	{                                                                                                    \
		ADDRESS_V4_BYTES,                                                                            \
		{                                                                                            \
			__VA_ARGS__                                                                          \
		}                                                                                            \
	}

static const struct friend friends[] = {
        {.key = {1}, .endpoint.address = IPV4(10, 66, 0, 1)},
        {.key = {2}, .endpoint.address = IPV4(10, 66, 0, 2)},
};
static const struct settings settings = {.friends = friends,
        .friend_count = 2,
        .public4 = IPV4(9, 9, 9, 9),
        .vpn.address = IPV4(10, 66, 0, 9)};
static const struct admitted_relay relays[] = {
        {.key = {1}, .pin = {7}, .public4 = IPV4(8, 8, 8, 8)},
        {.key = {2}, .pin = {7}, .until_s = 100},
        {.key = {3}, .pin = {8}},
};

static const struct admitted_relay *find(uint8_t pin, unsigned source, int64_t now_s)
{
	return admission_find(
	        relays, 3, &settings, (uint8_t[PIN_SIZE]){pin}, &friends[source].endpoint.address, now_s);
}

static void source_address_breaks_pin_ties(void **state)
{
	(void)state;
	assert_ptr_equal(find(7, 0, 0), &relays[0]);
	assert_ptr_equal(find(7, 1, 0), &relays[1]);
	assert_ptr_equal(find(7, 1, 101), &relays[0]);
	assert_null(find(8, 0, 0)); /* no longer a friend */
	assert_null(find(9, 0, 0));
}

/* SPEC 7.6 */
static void former_friend_may_deliver_queued_mail_for_16_days(void **state)
{
	const struct former_friend former = {.friend.key = {3}, .removed_s = 100};
	const struct settings parted = {.former = &former, .former_count = 1};
	const struct address *source = &former.friend.endpoint.address;
	int64_t end_s = 100 + 16 * 86400;

	(void)state;
	assert_ptr_equal(admission_find(relays, 3, &parted, relays[2].pin, source, end_s - 1), &relays[2]);
	assert_null(admission_find(relays, 3, &parted, relays[2].pin, source, end_s));
	assert_true(admission_is_denied(&parted, &relays[2]));
}

static struct client choose(
        const struct admitted_relay *relay, const char *named, bool has_ipv6, bool is_live)
{
	static const struct prefix link = {IPV4(5, 5, 5, 5), 24};
	struct envelope envelope = {.origin.is_live = is_live};

	assert_int_equal(address_parse(named, strlen(named), &envelope.origin.address), RESULT_OK);
	return admission_choose_client(
	        &settings, (struct local_networks){&link, 1}, relay, &envelope, has_ipv6);
}

/* Returns the address that the server sees for a queued message. */
static struct address_text client_for(const struct admitted_relay *relay, const char *named, bool has_ipv6)
{
	struct client client = choose(relay, named, has_ipv6, false);

	return client.address.length > 0 ? address_text(&client.address) : (struct address_text){"none"};
}

/* SPEC 9.4 */
static void live_ipv6_client_gets_no_substitute_address(void **state)
{
	(void)state;
	assert_int_equal(choose(relays, "2a00::1", false, true).address.length, 0);
	assert_int_equal(choose(relays, "2a00::1", true, true).address.length, ADDRESS_V6_BYTES);
}

/* SPEC 9.6 */
static void substitute_address_is_original_only_for_relay_local_clients(void **state)
{
	(void)state;
	assert_true(choose(relays, "5.5.6.1", false, true).is_original);
	assert_true(choose(relays, "192.168.1.9", false, true).is_original);
	assert_false(choose(relays, "192.0.0.8", false, true).is_original);
	assert_false(choose(relays, "9.9.9.9", false, true).is_original);
	assert_false(choose(relays, "2a00::1", false, false).is_original);
}

/* SPEC 9.4 */
static void friend_may_report_any_internet_client(void **state)
{
	static const char *const clients[] = {
	        "5.5.6.1", "5.5.5.1", "2a00::1", "2002:808:808::1", "2001:0:808:808::1"};

	(void)state;
	for (size_t i = 0; i < sizeof clients / sizeof *clients; i++) {
		assert_string_equal(client_for(relays, clients[i], true).text, clients[i]);
		assert_true(choose(relays, clients[i], true, true).is_original);
	}
	assert_int_equal(choose(relays, "5.5.5.1", true, true).fallback.length, ADDRESS_V4_BYTES);
	assert_int_equal(choose(relays, "5.5.6.1", true, true).fallback.length, 0);
	assert_int_equal(choose(relays, "2002:808:808::1", false, true).address.length, 0);
}

/* SPEC 9.4 */
static void uses_relay_address_only_for_its_host_and_containers(void **state)
{
	static const char *const own[] = {"127.0.0.1", "::1", "172.17.0.2", "fd4d::2"};
	static const char *const others[] = {
	        "192.0.0.8", "9.9.9.9", "5.5.5.5", "10.66.0.9", "fe80::1", "0.0.0.0", "192.0.2.1"};

	(void)state;
	for (size_t i = 0; i < sizeof own / sizeof *own; i++)
		assert_string_equal(client_for(relays, own[i], false).text, "8.8.8.8");
	for (size_t i = 0; i < sizeof others / sizeof *others; i++)
		assert_string_equal(client_for(relays, others[i], true).text, "192.0.0.8");
	assert_string_equal(client_for(relays, "2a00::1", false).text, "192.0.0.8");
	assert_string_equal(client_for(&relays[1], "172.17.0.1", false).text, "none");
}

/* SPEC 9.4 */
static void local_relay_may_report_any_client(void **state)
{
	static const struct address loopback = IPV4(127, 0, 0, 1);
	const struct admitted_relay *own = admission_find_local(relays[0].pin, relays[0].pin, &loopback);

	(void)state;
	assert_null(admission_find_local(relays[0].pin, relays[2].pin, &loopback));
	assert_null(admission_find_local(relays[0].pin, relays[0].pin, &friends[0].endpoint.address));
	assert_string_equal(client_for(own, "5.5.5.1", false).text, "5.5.5.1");
	assert_string_equal(client_for(own, "9.9.9.9", false).text, "9.9.9.9");
	assert_string_equal(client_for(own, "::1", false).text, "::1");
	assert_string_equal(client_for(own, "127.0.0.1", false).text, "127.0.0.1");
	assert_string_equal(client_for(own, "127.0.0.27", false).text, "9.9.9.9"); /* behind NAT */
	assert_string_equal(client_for(own, "2a00::1", true).text, "2a00::1");
	assert_string_equal(client_for(own, "2a00::1", false).text, "192.0.0.8");
	assert_string_equal(client_for(own, "fe80::1", true).text, "192.0.0.8");
}

UNIT_MAIN(T(former_friend_may_deliver_queued_mail_for_16_days),
        T(live_ipv6_client_gets_no_substitute_address),
        T(substitute_address_is_original_only_for_relay_local_clients), T(local_relay_may_report_any_client),
        T(source_address_breaks_pin_ties), T(friend_may_report_any_internet_client),
        T(uses_relay_address_only_for_its_host_and_containers))
