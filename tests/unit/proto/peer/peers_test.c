/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Sessions. The friendships: ana - bea - cas.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "tests/unit/support/network.h"

static struct host *const ana = &hosts[0];
static struct host *const bea = &hosts[1];
static struct host *const cas = &hosts[2];

static int setup(void **state)
{
	network_setup(state);
	hosts_befriend(ana, bea);
	hosts_befriend(bea, cas);
	host_start(ana);
	host_start(bea);
	host_start(cas);
	network_run(5000);
	return 0;
}

static const struct dial_target *target(const struct host *host, const struct host *other)
{
	return dialer_find(&host->core->peers.dialer, other->person.key);
}

static void friends_that_dial_each_other_keep_one_session(void **state)
{
	(void)state;
	network_run(600000);
	assert_int_equal(ana->core->peers.count, 1);
	assert_int_equal(bea->core->peers.count, 2);
	assert_int_equal(ana->events[EVENT_PEER_UP], 1);
	assert_int_equal(ana->events[EVENT_PEER_DOWN], 0);
	assert_int_equal(target(ana, bea)->error, DISCONNECT_NONE);
}

static void does_not_dial_non_friends(void **state)
{
	(void)state;
	network_run(60000);
	assert_true(host_entry(ana, cas)->is_member);
	assert_null(host_session(ana, cas));
	assert_int_equal(ana->dials, 1);
}

/* SPEC 5.5, 5.6 */
static void non_friend_is_refused_and_logged_once(void **state)
{
	(void)state;
	host_stop(cas);
	hosts_befriend(cas, ana); /* ana has not reloaded its settings */
	host_start(cas);
	network_run(600000);
	assert_null(host_session(ana, cas));
	assert_int_equal(target(cas, ana)->error, DISCONNECT_UNKNOWN_TO_PEER);
	assert_int_equal(ana->core->peers.unknown_peer_count, 1);
	assert_int_equal(ana->events[EVENT_PEER_REFUSED], 1);
	assert_int_equal(cas->events[EVENT_DIAL_FAILED], 1);
}

/* SPEC 5.6 */
static void blocking_a_friend_ends_its_session(void **state)
{
	struct blocked blocked = {.since_s = 0};

	(void)state;
	memcpy(blocked.key, bea->person.key, KEY_SIZE);
	ana->settings.blocked = &blocked;
	ana->settings.blocked_count = 1;
	host_reload(ana);
	network_run(60000);
	assert_null(host_session(ana, bea));
	assert_int_equal(ana->dials, 1);
	assert_int_equal(target(bea, ana)->error, DISCONNECT_BLOCKED_BY_PEER);
}

/* SPEC 5.5 */
static void a_keepalive_follows_20_seconds_of_idleness(void **state)
{
	(void)state;
	network_run(10000); /* until the start-up traffic has ended, and well before the next beacon */
	for (unsigned i = 0; i < 3; i++) {
		int64_t sent_ms = ana->sent_ms;

		network_run(sent_ms + 19999 - network_now.mono_ms);
		assert_int_equal(ana->sent_ms, sent_ms);
		network_run(1);
		assert_int_equal(ana->sent_ms, sent_ms + 20000);
	}
}

/* SPEC 5.5 */
static void a_session_ends_after_40_seconds_of_silence(void **state)
{
	int64_t received_ms = host_session(ana, bea)->received_ms;

	(void)state;
	bea->is_cut_off = true;
	network_run(received_ms + 39999 - network_now.mono_ms);
	assert_non_null(host_session(ana, bea));
	network_run(1);
	assert_int_equal(target(ana, bea)->error, DISCONNECT_SILENT);
	assert_int_equal(ana->events[EVENT_PEER_DOWN], 1);
	network_run(20000);
	assert_int_equal(target(ana, bea)->error, DISCONNECT_TIMEOUT);
	bea->is_cut_off = false;
	network_run(60000);
	assert_non_null(host_session(ana, bea));
}

/* SPEC 5.7 */
static void a_restarted_peer_replaces_its_dead_session(void **state)
{
	uint32_t old_id = host_session(ana, bea)->id;

	(void)state;
	bea->is_cut_off = true;
	host_stop(bea);
	bea->is_cut_off = false;
	host_start(bea);
	network_run(1000);
	assert_int_not_equal(host_session(ana, bea)->id, old_id);
	assert_non_null(host_session(bea, ana));
}

/* SPEC 5.2 */
static void wrong_key_at_friend_address_gets_no_session(void **state)
{
	(void)state;
	host_stop(bea);
	cas->person.card.vpn = bea->person.card.vpn;
	network_run(5000);
	assert_int_equal(target(ana, bea)->error, DISCONNECT_WRONG_KEY);
	assert_int_equal(cas->core->peers.unknown_peer_count, 0); /* cas never learned who dialed */
}

static void send_raw(struct host *from, const struct host *to, struct bytes bytes)
{
	assert_int_equal(session_send(&host_session(from, to)->session, bytes), RESULT_OK);
	host_send(from, to, &(struct message){.type = MESSAGE_PING});
}

/* SPEC 5.8 */
static void an_unknown_message_is_ignored_and_a_malformed_one_ends_the_session(void **state)
{
	(void)state;
	send_raw(bea, ana, text_bytes("\x91\x7f"));
	assert_non_null(host_session(ana, bea));
	send_raw(bea, ana, text_bytes("\x91\x04"));
	assert_int_equal(target(ana, bea)->error, DISCONNECT_PROTOCOL_ERROR);
	assert_int_equal(ana->events[EVENT_MESSAGE_REJECTED], 1);
}

/* SPEC 5.8 */
static void reports_decryption_failure_to_sender(void **state)
{
	(void)state;
	host_session(bea, ana)->session.send.nonce++;
	host_send(bea, ana, &(struct message){.type = MESSAGE_PING});
	assert_int_equal(ana->events[EVENT_MESSAGE_REJECTED], 1);
	assert_int_equal(bea->events[EVENT_ERROR_REPORTED], 1);
	assert_int_equal(target(bea, ana)->error, DISCONNECT_ERROR_AT_PEER);
}

/* SPEC 5.2, 5.8 */
static void a_bad_proof_is_logged_and_a_port_scan_is_not(void **state)
{
	static const uint8_t scan[] = {0, 1, 'x'};
	const uint32_t scanner = 0x90000000U;

	(void)state;
	core_opened(ana->core, network_now, scanner, &cas->person.card.vpn);
	core_recv(ana->core, network_now, scanner, bytes_of(scan, sizeof scan));
	network_run(0);
	assert_int_equal(ana->events[EVENT_MESSAGE_REJECTED], 0);

	bea->core->peers.identity.proof[KEY_SIZE] ^= 1;
	host_send(bea, ana, &(struct message){.type = MESSAGE_REFUSE, .refusal = REFUSAL_STOPPING});
	dialer_find(&ana->core->peers.dialer, bea->person.key)->next_ms = NEVER_MS;
	network_run(2000);
	assert_null(host_session(ana, bea));
	assert_int_not_equal(ana->events[EVENT_MESSAGE_REJECTED], 0);
}

/* SPEC 5.6 */
static void reports_version_mismatch_to_peer(void **state)
{
	struct hello *hello = &host_session(ana, bea)->session.hello;

	(void)state;
	hello->version_min = hello->version_max = PROTOCOL_VERSION + 1;
	host_reload(ana);
	network_run(0);
	assert_int_equal(target(bea, ana)->error, DISCONNECT_VERSION);
}

/* SPEC 5.7 */
static void lower_key_wins_simultaneous_dial(void **state)
{
	static const struct address any_address;
	bool is_ana_lower = memcmp(ana->person.key, bea->person.key, KEY_SIZE) < 0;
	unsigned dials_before = ana->dials + bea->dials;

	(void)state;
	host_send(bea, ana, &(struct message){.type = MESSAGE_REFUSE, .refusal = REFUSAL_STOPPING});
	core_route_hint(ana->core, network_now, &any_address);
	core_route_hint(bea->core, network_now, &any_address);
	network_run(60000);
	assert_int_equal(ana->dials + bea->dials, dials_before + 2);
	assert_int_equal(host_session(ana, bea)->is_outgoing, is_ana_lower);
	assert_int_equal(host_session(bea, ana)->is_outgoing, !is_ana_lower);
}

static void handshake_flood_does_not_evict_sessions(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < 4 * HANDSHAKES_MAX; i++)
		core_opened(ana->core, network_now, 0x90000000U + i, &cas->person.card.vpn);
	assert_int_equal(ana->core->peers.count, 1 + HANDSHAKES_MAX);
	network_run(HANDSHAKE_TIMEOUT_MS);
	assert_int_equal(ana->core->peers.count, 1);
	assert_non_null(host_session(ana, bea));
}

/* Completes ana's pending MX lookup, sends REFRESH from bea, and returns the lookup's ID. */
static uint64_t finish_lookup_and_request_refresh(void)
{
	struct mx_answer answer = {.domain = "bea.test"};
	uint64_t id = ana->mx_job_id;

	core_job_done(ana->core, network_now,
	        &(struct job_result){.type = JOB_MX_LOOKUP, .id = id, .mx = {&answer, 1}});
	host_send(bea, ana, &(struct message){.type = MESSAGE_REFRESH});
	return id;
}

static void early_refresh_is_delayed_not_dropped(void **state)
{
	static const struct domain_name domain = {"bea.test"};
	static const struct mta_probe_result mta = {.is_up = true};
	uint64_t finished;

	(void)state;
	ana->mta = &mta;
	bea->mta = &mta;
	host_stop(ana);
	host_stop(bea);
	host_start(ana);
	host_start(bea);
	bea->settings.domains = &domain;
	bea->settings.domain_count = 1;
	host_reload(bea);
	network_run(20000);

	finished = finish_lookup_and_request_refresh();
	network_run(500);
	assert_int_not_equal(ana->mx_job_id, finished);
	finished = finish_lookup_and_request_refresh();
	network_run(500);
	assert_int_equal(ana->mx_job_id, finished);
	network_run(2000);
	assert_int_not_equal(ana->mx_job_id, finished);
}

static void set_pool(struct host *host, const char *pool)
{
	snprintf(host->settings.pools[0].text, sizeof host->settings.pools[0].text, "%s", pool);
	host->settings.pool_count = 1;
	host_reload(host);
}

/* SPEC 5.6 */
static void reports_pool_mismatch_and_reconnects_once_fixed(void **state)
{
	(void)state;
	set_pool(bea, "typo.test");
	network_run(60000);
	assert_null(host_session(ana, bea));
	assert_int_equal(target(ana, bea)->error, DISCONNECT_OTHER_COMMUNITY);
	assert_int_equal(target(bea, ana)->error, DISCONNECT_OTHER_COMMUNITY);
	set_pool(bea, ana->settings.pools[0].text);
	network_run(60000);
	assert_non_null(host_session(ana, bea));
}

/* SPEC 5.1 */
static void backs_off_from_peer_that_accepts_then_refuses(void **state)
{
	const struct message refusal = {.type = MESSAGE_REFUSE, .refusal = REFUSAL_PROTOCOL_ERROR};
	unsigned dials_before = ana->dials;

	(void)state;
	for (unsigned step = 0; step < 1200; step++) { /* two minutes */
		if (host_session(bea, ana) != NULL)
			host_send(bea, ana, &refusal);
		dialer_find(&bea->core->peers.dialer, ana->person.key)->next_ms = NEVER_MS;
		network_run(100);
	}
	assert_in_range(ana->dials - dials_before, 5, 15);
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, network_teardown)
UNIT_MAIN(CASE(a_bad_proof_is_logged_and_a_port_scan_is_not),
        CASE(reports_pool_mismatch_and_reconnects_once_fixed),
        CASE(backs_off_from_peer_that_accepts_then_refuses), CASE(early_refresh_is_delayed_not_dropped),
        CASE(friends_that_dial_each_other_keep_one_session), CASE(does_not_dial_non_friends),
        CASE(non_friend_is_refused_and_logged_once), CASE(blocking_a_friend_ends_its_session),
        CASE(a_keepalive_follows_20_seconds_of_idleness), CASE(a_session_ends_after_40_seconds_of_silence),
        CASE(a_restarted_peer_replaces_its_dead_session), CASE(wrong_key_at_friend_address_gets_no_session),
        CASE(an_unknown_message_is_ignored_and_a_malformed_one_ends_the_session),
        CASE(reports_decryption_failure_to_sender), CASE(reports_version_mismatch_to_peer),
        CASE(lower_key_wins_simultaneous_dial), CASE(handshake_flood_does_not_evict_sessions))
