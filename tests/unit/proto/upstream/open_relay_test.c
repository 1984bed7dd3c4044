/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The open relay test: target addresses, reply classification and rejection history.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/upstream/open_relay.h"

static enum open_relay_result answer_to(const char *reply, bool is_relay_denied)
{
	struct exchange_result result = {.step = STEP_RCPT,
	        .code = (unsigned)strtoul(reply, NULL, 10),
	        .is_relay_denied = is_relay_denied};

	snprintf(result.text, sizeof result.text, "%s", reply);
	return open_relay_classify(&result);
}

static void only_250_proves_an_open_relay(void **state)
{
	(void)state;
	assert_int_equal(answer_to("250 2.1.5 Ok", false), OPEN_RELAY_CONFIRMED);
	assert_int_equal(answer_to("451 4.3.0 Relay access denied", true), OPEN_RELAY_DENIED);
	assert_int_equal(answer_to("550 5.1.1 Unknown", false), OPEN_RELAY_DENIED);
	assert_int_equal(answer_to("550 5.7.2 No", false), OPEN_RELAY_DENIED);
	assert_int_equal(answer_to("450 4.1.2 Domain not found", false), OPEN_RELAY_UNKNOWN_DOMAIN);
	assert_int_equal(answer_to("451 Later", false), OPEN_RELAY_INCONCLUSIVE);
	assert_int_equal(answer_to("421 Busy", false), OPEN_RELAY_INCONCLUSIVE);
	assert_int_equal(answer_to("", false), OPEN_RELAY_INCONCLUSIVE);
}

static void loopback_and_our_targets_are_not_exposed(void **state)
{
	(void)state;
	assert_true(open_relay_is_exposed(&(struct address){ADDRESS_V4_BYTES, {10, 0, 0, 1}}));
	assert_false(open_relay_is_exposed(&(struct address){ADDRESS_V4_BYTES, {127, 0, 0, 1}}));
	assert_false(open_relay_is_exposed(&upstream_targets[UPSTREAM_IPV4]));
	assert_false(open_relay_is_exposed(&upstream_targets[UPSTREAM_IPV6]));
}

static void counts_proxy_rejections_for_a_week(void **state)
{
	const struct proxy_refusal proxy = {7, true, 100};
	struct proxy_refusals refusals = {{proxy, {7, false, 100}, {8, true, 100}, {7, true, 101}}, 4};

	(void)state;
	proxy_refusals_prune(&refusals, 101);
	assert_int_equal(proxy_refusals_count(&refusals, 0, &proxy), 2);
	assert_int_equal(proxy_refusals_count(&refusals, 1, &proxy), 1);
	proxy_refusals_prune(&refusals, 100 + 7 * 86400);
	assert_int_equal(refusals.count, 1);
	assert_int_equal(refusals.entries[0].time_s, 101);
	proxy_refusals_prune(&refusals, 100); /* the clock was set back */
	assert_int_equal(refusals.count, 0);
}

static void a_full_table_makes_room_for_the_next_test(void **state)
{
	struct proxy_refusals refusals = {.count = 0};

	(void)state;
	for (uint32_t listener = 0; listener <= PROXY_REFUSALS_MAX; listener++)
		proxy_refusals_add(&refusals, &(struct proxy_refusal){listener, false, 100});
	assert_int_equal(refusals.count, PROXY_REFUSALS_MAX);
	proxy_refusals_prune(&refusals, 100);
	assert_int_equal(refusals.count, PROXY_REFUSALS_MAX / 2);
	assert_int_equal(refusals.entries[0].listener, PROXY_REFUSALS_MAX / 2);
}

UNIT_MAIN(T(only_250_proves_an_open_relay), T(loopback_and_our_targets_are_not_exposed),
        T(counts_proxy_rejections_for_a_week), T(a_full_table_makes_room_for_the_next_test))
