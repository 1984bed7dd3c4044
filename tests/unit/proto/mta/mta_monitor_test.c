/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tests for the state that the MTA monitor keeps across failed probes.
 */
#include "tests/unit/support/unit.h"

#include "tests/unit/support/relay_rig.h"

static void the_default_key_stays_while_the_mta_is_down(void **state)
{
	(void)state;
	rig.world.mta.default_key = (struct mx_pins){{{7}}, 1};
	rig_pass(MINUTE_MS);
	rig.world.mta = (struct mta_probe_result){.reason = {.text = "connection refused"}};
	rig_pass(5 * MINUTE_MS);
	assert_false(rig.core->mta.is_up);
	assert_string_equal(rig.core->mta.reason.text, "connection refused");
	assert_int_equal(rig.core->mta.default_key.pins[0][0], 7);
	assert_int_equal(rig.record.events[EVENT_MTA_DOWN], 1);
}

static void uses_key_from_last_card_until_first_probe(void **state)
{
	(void)state;
	ana.card.mx_pins = (struct mx_pins){{{7}}, 1};
	mta_monitor_restore(&rig.core->mta, &ana.card);
	rig.world.fails[JOB_MTA_PROBE] = true;
	rig_pass(MINUTE_MS);
	assert_false(rig.core->mta.is_known);
	assert_string_equal(rig.core->mta.reason.text, "it failed");
	assert_int_equal(rig.core->mta.default_key.pins[0][0], 7);
}

static void announces_the_mx_keys_and_then_the_default_key(void **state)
{
	const struct settings settings = {.relay = true, .mx_pins = {{{1}, {2}}, 2}};
	const struct card last = {.mx_pins = {{{9}, {3}}, 2}};
	struct mta_monitor mta = {.is_known = false};

	(void)state;
	mta_monitor_restore(&mta, &last);
	struct mx_pins pins = mta_announced_pins(&mta, &settings);

	assert_int_equal(pins.count, 3);
	for (unsigned i = 0; i < pins.count; i++)
		assert_int_equal(pins.pins[i][0], i + 1);
}

static void reports_only_changes_and_retries_while_mta_is_down(void **state)
{
	struct job_result result = {.mta_probe = {.is_up = true, .default_key = {{{7}}, 1}}};
	struct mta_monitor mta = {.is_known = false};
	struct context *ctx = &rig.core->ctx;

	(void)state;
	assert_false(mta_monitor_on_result(&mta, ctx, &(struct job_result){.mta_probe.is_deferring = true}));
	assert_true(mta.is_deferring && mta.since_ms == ctx->now.mono_ms && mta.generation == 1);
	assert_true(mta_monitor_on_result(&mta, ctx, &result));
	assert_true(mta_monitor_on_result(&mta, ctx, &result));
	result.mta_probe.default_key = (struct mx_pins){.count = 0};
	assert_true(mta_monitor_on_result(&mta, ctx, &result));
	assert_false(mta_monitor_on_result(&mta, ctx, &(struct job_result){.error = JOB_ERROR_TIMEOUT}));
	assert_true(mta.is_up && mta.generation == 3);
	assert_int_equal(mta_announced_pins(&mta, &(struct settings){.relay = false}).count, 0);
	mta_monitor_apply_settings(&mta, &(struct settings){.relay = false});
	assert_true(mta.is_known && !mta.is_up && mta.generation == 4);
	assert_int_equal(mta_announced_pins(&mta, &(struct settings){.relay = true}).count, 0);
}

UNIT_MAIN(T(announces_the_mx_keys_and_then_the_default_key),
        RIG_TEST(the_default_key_stays_while_the_mta_is_down),
        RIG_TEST(uses_key_from_last_card_until_first_probe),
        RIG_TEST(reports_only_changes_and_retries_while_mta_is_down))
