/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The roster of relays that luz's ingress admits, in a working mesh (cluster.h).
 */
#include "tests/unit/support/unit.h"

#include "tests/unit/support/cluster.h"

/* Returns the entry for `relay` in luz's roster file, or NULL. */
static const struct admitted_relay *entry_of(enum node_index relay)
{
	const struct node *luz = &cluster.nodes[LUZ];

	for (unsigned i = 0; i < luz->roster_count; i++) {
		if (memcmp(luz->roster[i].key, cluster.nodes[relay].person.key, KEY_SIZE) == 0)
			return &luz->roster[i];
	}
	return NULL;
}

static int64_t until_s_of(enum node_index relay)
{
	const struct admitted_relay *entry = entry_of(relay);

	return entry != NULL ? entry->until_s : -1;
}

static void set_relay(enum node_index node, bool relays)
{
	cluster.nodes[node].settings.relay = relays;
	cluster_configure(node);
	cluster_run(20);
}

static void only_our_relays_are_listed(void **state)
{
	(void)state;
	cluster_add_friend(LUZ, PAZ);
	cluster_add_friend(PAZ, LUZ);
	cluster_start();
	assert_int_equal(until_s_of(ANA), 0);
	assert_int_equal(until_s_of(EVA), 0);
	assert_int_equal(cluster.nodes[LUZ].roster_count, 2);
}

/* SPEC 9.1 */
static void keeps_former_relay_for_queue_lifetime(void **state)
{
	int64_t until_s = cluster.now.wall_ms / 1000 + ROSTER_GRACE_S;

	(void)state;
	set_relay(EVA, false);
	set_relay(ANA, false);
	assert_in_range(until_s_of(EVA), until_s, until_s + 19);
	set_relay(EVA, true);
	assert_int_equal(until_s_of(EVA), 0);
}

/* SPEC 9.1 */
static void denied_former_relay_expires_in_16_days(void **state)
{
	struct node *luz = &cluster.nodes[LUZ];
	int64_t now_s = cluster.now.wall_ms / 1000;

	(void)state;
	set_relay(EVA, false);
	assert_int_equal((until_s_of(EVA) - now_s) / 86400, 102);
	for (unsigned i = 0; i < luz->settings.friend_count; i++)
		luz->friends[i].is_allowed = false;
	cluster_configure(LUZ);
	cluster_run(20);
	assert_int_equal((until_s_of(EVA) - now_s) / 86400, 16);
	assert_int_equal((until_s_of(ANA) - now_s) / 86400, 16);
}

static void entry_tracks_card_changes(void **state)
{
	struct settings *eva = &cluster.nodes[EVA].settings;
	const struct admitted_relay *entry;

	(void)state;
	set_relay(EVA, false);
	eva->ingress.pins[0][0]++;
	eva->public4.bytes[3]++;
	set_relay(EVA, false);
	entry = entry_of(EVA);
	assert_true(entry != NULL && memcmp(entry->pin, eva->ingress.pins[0], PIN_SIZE) == 0 &&
	            address_compare(&entry->public4, &eva->public4) == 0);
}

static void restored_entry_is_kept_until_it_expires(void **state)
{
	struct admitted_relay former = {.until_s = cluster.now.wall_ms / 1000 + 3600};

	(void)state;
	memcpy(former.key, cluster.nodes[PAZ].person.key, KEY_SIZE);
	core_restore_relay(cluster.nodes[LUZ].core, &former);
	cluster_start();
	assert_int_equal(until_s_of(PAZ), former.until_s);
	cluster.now.wall_ms += 3600 * 1000;
	cluster_configure(LUZ);
	cluster_run(1);
	assert_null(entry_of(PAZ));
}

static void failed_write_is_reported_and_retried(void **state)
{
	(void)state;
	cluster.nodes[LUZ].roster_job_fails = true;
	set_relay(EVA, false);
	assert_non_null(cluster_warning(LUZ, FINDING_STATE_NOT_WRITABLE));
	cluster.nodes[LUZ].roster_job_fails = false;
	cluster_wait(61);
	assert_null(cluster_warning(LUZ, FINDING_STATE_NOT_WRITABLE));
	assert_true(until_s_of(EVA) > 0);
}

/* SPEC 9.11 */
static void lists_pins_for_configured_exits(void **state)
{
	struct node *luz = &cluster.nodes[LUZ], *eva = &cluster.nodes[EVA];

	(void)state;
	assert_int_equal(luz->exit_count, 0);
	luz->settings.exits[0] = (struct exit_name){"nobody"};
	luz->settings.exits[1] = (struct exit_name){"eva"};
	luz->settings.exit_count = 2;
	cluster_configure(LUZ);
	cluster_run(20);
	assert_int_equal(luz->exit_count, 1);
	assert_memory_equal(luz->exits[0].key, eva->person.key, KEY_SIZE);
	assert_memory_equal(luz->exits[0].pin, eva->settings.ingress.pins[0], PIN_SIZE);

	luz->settings.exit_count = 1;
	cluster_configure(LUZ);
	cluster_run(20);
	assert_int_equal(luz->exit_count, 0);
}

UNIT_MAIN(STOPPED_CLUSTER_TEST(only_our_relays_are_listed),
        CLUSTER_TEST(keeps_former_relay_for_queue_lifetime),
        CLUSTER_TEST(denied_former_relay_expires_in_16_days), CLUSTER_TEST(entry_tracks_card_changes),
        CLUSTER_TEST(lists_pins_for_configured_exits),
        STOPPED_CLUSTER_TEST(restored_entry_is_kept_until_it_expires),
        CLUSTER_TEST(failed_write_is_reported_and_retried))
