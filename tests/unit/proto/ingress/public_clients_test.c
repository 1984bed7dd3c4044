/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include "proto/ingress/public_clients.h"

static const struct settings settings;
static struct public_clients clients;

static struct address public_address(uint8_t number)
{
	return (struct address){ADDRESS_V4_BYTES, {9, 9, 9, number}};
}

static void record(uint8_t relay_number, struct address client, bool is_live, int64_t now_s)
{
	const struct admitted_relay relay = {.key = {relay_number}, .public4 = public_address(relay_number)};
	const struct origin origin = {.address = client, .is_live = is_live};

	public_clients_record(&clients, &settings, &relay, &origin, now_s);
}

static void assert_entry(unsigned index, uint8_t relay_number, uint8_t client_number, int64_t time_s)
{
	assert_int_equal(clients.entries[index].relay[0], relay_number);
	assert_int_equal(clients.entries[index].relay_address.bytes[3], relay_number);
	assert_int_equal(clients.entries[index].address.bytes[3], client_number);
	assert_int_equal(clients.entries[index].time_s, time_s);
}

static void records_only_live_public_ipv4_clients(void **state)
{
	(void)state;
	clients.count = 0;
	record(1, public_address(100), false, 10);
	record(1, (struct address){ADDRESS_V4_BYTES, {192, 168, 1, 2}}, true, 10);
	record(1, (struct address){ADDRESS_V6_BYTES, {0x2a, 0x01, 4, 0xf8, 1}}, true, 10);
	record(1, (struct address){.length = 0}, true, 10);
	assert_int_equal(clients.count, 0);
	record(1, public_address(100), true, 10);
	assert_int_equal(clients.count, 1);
	assert_entry(0, 1, 100, 10);
}

static void repeat_client_evicts_nothing(void **state)
{
	(void)state;
	clients.count = 0;
	record(1, public_address(100), true, 10);
	record(1, public_address(101), true, 11);
	record(2, public_address(100), true, 12);
	record(1, public_address(100), true, 13);
	assert_int_equal(clients.count, 3);
	assert_entry(0, 1, 101, 11);
	assert_entry(1, 2, 100, 12);
	assert_entry(2, 1, 100, 13);
}

static void busy_relay_evicts_only_its_own_entries(void **state)
{
	(void)state;
	clients.count = 0;
	record(1, public_address(100), true, 10);
	for (uint8_t i = 0; i <= PUBLIC_CLIENTS_PER_RELAY; i++)
		record(2, public_address(100 + i), true, 20 + i);
	assert_int_equal(clients.count, 1 + PUBLIC_CLIENTS_PER_RELAY);
	assert_entry(0, 1, 100, 10);
	assert_entry(1, 2, 101, 21);
}

static void full_list_evicts_oldest_entry(void **state)
{
	(void)state;
	clients.count = 0;
	for (uint8_t i = 0; i <= PUBLIC_CLIENTS_MAX; i++)
		record(i, public_address(100), true, i);
	assert_int_equal(clients.count, PUBLIC_CLIENTS_MAX);
	assert_entry(0, 1, 100, 1);
	assert_entry(PUBLIC_CLIENTS_MAX - 1, PUBLIC_CLIENTS_MAX, 100, PUBLIC_CLIENTS_MAX);
}

UNIT_MAIN(cmocka_unit_test(records_only_live_public_ipv4_clients),
        cmocka_unit_test(repeat_client_evicts_nothing),
        cmocka_unit_test(busy_relay_evicts_only_its_own_entries),
        cmocka_unit_test(full_list_evicts_oldest_entry))
