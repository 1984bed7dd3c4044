/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * ana dials luz, whose card lists a different address and port than ana's `friends` file.
 */
#include "tests/unit/support/unit.h"

#include "proto/peer/dialer.h"
#include "tests/unit/support/fixtures.h"

static struct person ana, luz;
static struct context ctx;
static struct members members;
static struct dialer dialer;
static struct dial_target *target;

static int setup(void **state)
{
	struct settings settings;

	(void)state;
	person_init(&ana, 'a', "ana");
	person_init(&luz, 'l', "luz");
	persons_befriend(&ana, &luz);
	settings = settings_of(&ana);
	node_init(&ctx, &members, &ana, &settings);
	luz.card.vpn = (struct endpoint){{ADDRESS_V4_BYTES, {10, 66, 7, 7}}, 777};
	assert_int_equal(person_send_card(&luz, 1, &members, &ctx), RESULT_OK);
	dialer_update(&dialer, &ctx, &members, &(struct friend_removals){.count = 0});
	target = dialer_find(&dialer, luz.key);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	dialer_fini(&dialer);
	node_fini(&ctx, &members);
	return 0;
}

static bool dials_port_of(const struct endpoint *expected)
{
	struct endpoint endpoint = dialer_endpoint(target, &ctx, &members);

	assert_int_equal(address_compare(&endpoint.address, &ctx.settings->friends[0].endpoint.address), 0);
	return endpoint.port == expected->port;
}

/* SPEC 5.1 */
static void backs_off_from_half_a_second_to_30_seconds(void **state)
{
	static const int64_t waits_ms[] = {500, 1000, 2000, 4000, 8000, 16000, 30000, 30000};

	(void)state;
	for (size_t i = 0; i < sizeof waits_ms / sizeof waits_ms[0]; i++) {
		dialer_on_failure(target, &ctx, DISCONNECT_TIMEOUT);
		assert_in_range(target->next_ms - ctx.now.mono_ms, waits_ms[i], waits_ms[i] * 5 / 4);
	}
	assert_false(dialer_is_new_error(target, DISCONNECT_TIMEOUT));
	dialer_on_success(target, &ctx);
	assert_true(dialer_is_new_error(target, DISCONNECT_TIMEOUT));
	dialer_on_session_end(target, &ctx, DISCONNECT_CLOSED);
	dialer_on_failure(target, &ctx, DISCONNECT_CLOSED);
	assert_in_range(target->next_ms - ctx.now.mono_ms, 500, 625);
}

/* SPEC 5.1 */
static void alternates_ports_but_never_uses_card_address(void **state)
{
	(void)state;
	assert_true(dials_port_of(&luz.card.vpn));
	dialer_on_failure(target, &ctx, DISCONNECT_TIMEOUT);
	assert_true(dials_port_of(&ctx.settings->friends[0].endpoint));
	dialer_on_failure(target, &ctx, DISCONNECT_TIMEOUT);
	assert_true(dials_port_of(&luz.card.vpn));
}

static void new_vpn_route_expedites_only_matching_target(void **state)
{
	(void)state;
	dialer_on_failure(target, &ctx, DISCONNECT_NO_ROUTE);
	dialer_expedite(&dialer, &ctx, &members, &ana.card.vpn.address);
	assert_true(target->next_ms > ctx.now.mono_ms);
	dialer_expedite(&dialer, &ctx, &members, &ctx.settings->friends[0].endpoint.address);
	assert_int_equal(target->next_ms, ctx.now.mono_ms);
}

static void every_cause_has_a_name(void **state)
{
	(void)state;
	for (enum disconnect cause = 0; cause < DISCONNECTS; cause++)
		assert_non_null(disconnect_name(cause));
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
UNIT_MAIN(CASE(backs_off_from_half_a_second_to_30_seconds),
        CASE(alternates_ports_but_never_uses_card_address),
        CASE(new_vpn_route_expedites_only_matching_target), T(every_cause_has_a_name))
