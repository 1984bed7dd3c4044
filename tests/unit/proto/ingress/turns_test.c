/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Who needs a turn, who gets the next one, and who must give one up.
 */
#include "tests/unit/support/unit.h"

#include "proto/ingress/turns.h"

enum { RELAYS = 8, CONNECTIONS = 48, ANA = 0, EVA = 1 };

static struct turns turns;
static struct turn places[RELAYS][CONNECTIONS];

static void start(bool is_per_relay)
{
	turns = (struct turns){.is_per_relay = is_per_relay};
	memset(places, 0, sizeof places);
}

static void join(uint8_t relay, unsigned count)
{
	for (unsigned i = 0; i < count; i++)
		turns_join(&turns, &places[relay][i], (uint8_t[KEY_SIZE]){relay}, &places[relay][i], 0);
}

static unsigned grant_all(void)
{
	unsigned count = 0;

	while (turns_grant(&turns, 0) != nullptr)
		count++;
	return count;
}

static struct pauses pause_of(int64_t length_ms)
{
	return (struct pauses){.total_ms = length_ms, .current_ms = length_ms};
}

/* SPEC 9.4 */
static void grants_seven_in_order_of_arrival(void **state)
{
	(void)state;
	start(false);
	join(ANA, CONNECTIONS);
	for (unsigned i = 0; i < 7; i++)
		assert_ptr_equal(turns_grant(&turns, 0), &places[ANA][i]);
	assert_null(turns_grant(&turns, 0));
	turns_leave(&turns, &places[ANA][7]); /* while it waits */
	assert_null(turns_grant(&turns, 0));
	turns_leave(&turns, &places[ANA][3]);
	turns_leave(&turns, &places[ANA][3]);
	assert_ptr_equal(turns_grant(&turns, 0), &places[ANA][8]);
	assert_null(turns_grant(&turns, 0));
}

static void connection_that_is_still_closing_counts(void **state)
{
	(void)state;
	start(false);
	join(ANA, CONNECTIONS);
	turns.closing_count = 2;
	assert_int_equal(grant_all(), 5);
	turns.closing_count = 0;
	assert_int_equal(grant_all(), 2);
}

static void late_relay_overtakes_until_it_has_its_share(void **state)
{
	(void)state;
	start(false);
	join(ANA, CONNECTIONS);
	assert_int_equal(grant_all(), 7);
	join(EVA, CONNECTIONS);
	for (unsigned i = 0; i < 3; i++) {
		turns_leave(&turns, &places[ANA][i]);
		assert_ptr_equal(turns_grant(&turns, 0), &places[EVA][i]);
		assert_null(turns_grant(&turns, 0));
	}
	turns_leave(&turns, &places[ANA][3]);
	assert_ptr_equal(turns_grant(&turns, 0), &places[ANA][7]);
}

static void serves_more_relays_than_turns_evenly(void **state)
{
	unsigned served[RELAYS] = {};

	(void)state;
	start(false);
	for (unsigned i = 0; i < RELAYS * CONNECTIONS; i++)
		turns_join(
		        &turns, &places[i % RELAYS][i / RELAYS], (uint8_t[KEY_SIZE]){i % RELAYS}, places, 0);
	assert_int_equal(grant_all(), 7);
	for (unsigned i = 0; i < 10 * RELAYS; i++) {
		served[turns.held->relay[0]]++;
		turns_leave(&turns, turns.held);
		assert_int_equal(grant_all(), 1);
	}
	for (unsigned i = 0; i < RELAYS; i++)
		assert_int_equal(served[i], 10);
}

static void each_relay_has_its_own_turns_for_uploads(void **state)
{
	(void)state;
	start(true);
	join(ANA, CONNECTIONS);
	assert_int_equal(grant_all(), 7);
	join(EVA, CONNECTIONS);
	assert_int_equal(grant_all(), 7);
	turns_leave(&turns, &places[EVA][0]);
	assert_ptr_equal(turns_grant(&turns, 0), &places[EVA][7]);
}

static void wait_for_an_upload_shortens_the_wait_for_the_server(void **state)
{
	struct turn upload = {};

	(void)state;
	start(true);
	turns_join(&turns, &upload, (uint8_t[KEY_SIZE]){ANA}, &upload, 1000);
	turns_grant(&turns, 31000);
	assert_int_equal(turns_wait_left_ms(&upload), TURN_WAIT_MS - 30000);
	upload.granted_ms += TURN_WAIT_MS;
	assert_int_equal(turns_wait_left_ms(&upload), 1);
	turns_leave(&turns, &upload);
	assert_int_equal(turns_wait_left_ms(&upload), TURN_WAIT_MS);
}

static void idle_transaction_yields_only_if_mail_waits(void **state)
{
	const struct turn live = {};
	const struct pauses round_trips = {.total_ms = 20000, .current_ms = 200};

	(void)state;
	start(false);
	join(ANA, 7);
	grant_all();
	assert_false(turns_must_yield(&turns, &places[ANA][0], pause_of(3600000), 3600000));
	assert_false(turns_must_yield(&turns, &live, pause_of(3600000), 3600000));
	join(EVA, 1);
	assert_false(turns_must_yield(&turns, &places[ANA][0], pause_of(TURN_PAUSE_MS - 1), TURN_PAUSE_MS));
	assert_true(turns_must_yield(&turns, &places[ANA][0], pause_of(TURN_PAUSE_MS), TURN_PAUSE_MS));
	assert_false(turns_must_yield(&turns, &live, pause_of(TURN_PAUSE_MS - 1), 3600000));
	assert_true(turns_must_yield(&turns, &live, pause_of(TURN_PAUSE_MS), 3600000));
	assert_true(turns_must_yield(&turns, &places[ANA][0], round_trips, 20000));
	assert_false(turns_must_yield(&turns, &live, round_trips, 20000));
}

static void busy_transaction_yields_only_to_a_relay_with_a_smaller_share(void **state)
{
	(void)state;
	start(false);
	join(ANA, CONNECTIONS);
	grant_all();
	assert_false(turns_must_yield(&turns, &places[ANA][0], pause_of(0), TURN_SLICE_MS));
	join(EVA, CONNECTIONS);
	assert_false(turns_must_yield(&turns, &places[ANA][0], pause_of(0), TURN_SLICE_MS - 1));
	for (unsigned i = 0; i < 3; i++) {
		assert_true(turns_must_yield(&turns, &places[ANA][i], pause_of(0), TURN_SLICE_MS));
		turns_leave(&turns, &places[ANA][i]);
		grant_all();
	}
	assert_false(turns_must_yield(&turns, &places[ANA][3], pause_of(0), TURN_SLICE_MS));
	assert_false(turns_must_yield(&turns, &places[EVA][0], pause_of(0), TURN_SLICE_MS));
}

static void live_mail_canaries_and_small_uploads_need_no_turn(void **state)
{
	struct relay_session queued = {.smtp.state = SMTP_IN_DATA}, live = queued, canary = queued;

	(void)state;
	live.smtp.envelope.origin.is_live = canary.is_canary = true;
	assert_true(turns_apply_to(&queued));
	assert_false(turns_apply_to(&live) || turns_apply_to(&canary));
	assert_false(turns_apply_to_upload(&queued, LARGE_MESSAGE_SIZE));
	assert_true(turns_apply_to_upload(&queued, LARGE_MESSAGE_SIZE + 1));
	assert_false(turns_apply_to_upload(&live, LARGE_MESSAGE_SIZE + 1));
}

UNIT_MAIN(T(grants_seven_in_order_of_arrival), T(connection_that_is_still_closing_counts),
        T(late_relay_overtakes_until_it_has_its_share), T(serves_more_relays_than_turns_evenly),
        T(each_relay_has_its_own_turns_for_uploads), T(wait_for_an_upload_shortens_the_wait_for_the_server),
        T(idle_transaction_yields_only_if_mail_waits),
        T(busy_transaction_yields_only_to_a_relay_with_a_smaller_share),
        T(live_mail_canaries_and_small_uploads_need_no_turn))
