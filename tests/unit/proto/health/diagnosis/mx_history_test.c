/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Alerts about changes to the MX records for luz.test, across restarts (cluster.h).
 */
#include "tests/unit/support/unit.h"

#include "tests/unit/support/cluster.h"

static struct node *const luz = &cluster.nodes[LUZ];

static void set_other_mx(uint16_t preference, const char *name, enum mx_host_status status)
{
	cluster.world.mx_host = (struct audited_host){.preference = preference, .status = status};
	finding_set_name(cluster.world.mx_host.name, name);
}

/* Returns the number of alerts that luz sends in the next 25 minutes. */
static unsigned count_alerts(void)
{
	unsigned before = luz->events[EVENT_ALERT_RAISED];

	strcpy(luz->settings.alert_command, "/bin/true");
	cluster_configure(LUZ);
	cluster_wait(1500);
	return luz->events[EVENT_ALERT_RAISED] - before;
}

static void each_added_host_alerts_once_despite_restarts(void **state)
{
	(void)state;
	set_other_mx(1, "first.test", MX_HOST_ACCEPTS);
	cluster_reboot(LUZ);
	assert_warnings(LUZ, "mx_host_added luz.test first.test 1");
	cluster_reboot(LUZ);
	assert_int_equal(count_alerts(), 1);
	cluster_reboot(LUZ);
	assert_int_equal(count_alerts(), 0);
	set_other_mx(1, "second.test", MX_HOST_UNREACHABLE);
	assert_int_equal(count_alerts(), 1);
}

static void a_host_is_new_for_a_week(void **state)
{
	(void)state;
	set_other_mx(1, "first.test", MX_HOST_ACCEPTS);
	assert_int_equal(count_alerts(), 1);
	cluster.now.wall_ms += MX_HOST_NEW_S * 1000L;
	assert_int_equal(count_alerts(), 0);
	assert_warnings(LUZ, "");
}

static void the_first_set_is_only_recorded(void **state)
{
	(void)state;
	set_other_mx(1, "filter.test", MX_HOST_ACCEPTS);
	cluster_restart(LUZ);
	assert_int_equal(count_alerts(), 0);
	cluster_reboot(LUZ);
	assert_int_equal(count_alerts(), 0);
	set_other_mx(1, "other.test", MX_HOST_ACCEPTS);
	assert_int_equal(count_alerts(), 1);
}

static void our_server_is_harmless_and_so_is_a_backup_until_it_is_promoted(void **state)
{
	(void)state;
	set_other_mx(1, "mail.luz.test", MX_HOST_OURS);
	assert_warnings(LUZ, "");
	set_other_mx(90, "backup.test", MX_HOST_ACCEPTS);
	assert_warnings(LUZ, "");
	set_other_mx(1, "backup.test", MX_HOST_ACCEPTS);
	assert_warnings(LUZ, "mx_host_added luz.test backup.test 1");
}

static void add_our_server(enum node_index node, struct job_result *result)
{
	struct domain_audit *audit = &result->domain_audit;

	if (node == LUZ && result->type == JOB_DOMAIN_AUDIT)
		*(struct audited_host *)array_add(&audit->hosts, &audit->host_count, sizeof *audit->hosts) =
		        (struct audited_host){"mail.luz.test", 3, .status = MX_HOST_OURS};
}

static void a_backup_between_our_server_and_the_relays_is_harmless(void **state)
{
	(void)state;
	cluster.tamper = add_our_server;
	set_other_mx(5, "backup.test", MX_HOST_ACCEPTS);
	assert_warnings(LUZ, "");
	set_other_mx(1, "backup.test", MX_HOST_ACCEPTS);
	assert_warnings(LUZ, "mx_host_added luz.test backup.test 1");
}

static void a_known_host_that_stops_being_ours_alerts(void **state)
{
	(void)state;
	set_other_mx(1, "mail.luz.test", MX_HOST_OURS);
	cluster_restart(LUZ);
	cluster_wait(60);
	set_other_mx(1, "mail.luz.test", MX_HOST_ACCEPTS);
	assert_int_equal(count_alerts(), 1);
}

static void a_dead_server_does_not_hide_an_mx_replaced_during_a_restart(void **state)
{
	(void)state;
	luz->ingress.report.server = SERVER_STATE_DOWN;
	cluster.world.mx[0] = (struct mx_record){10, "other.test"};
	cluster_reboot(LUZ);
	cluster_wait(60);
	assert_non_null(cluster_warning(LUZ, FINDING_MX_ELSEWHERE));
}

UNIT_MAIN(CLUSTER_TEST(each_added_host_alerts_once_despite_restarts), CLUSTER_TEST(a_host_is_new_for_a_week),
        CLUSTER_TEST(the_first_set_is_only_recorded),
        CLUSTER_TEST(our_server_is_harmless_and_so_is_a_backup_until_it_is_promoted),
        CLUSTER_TEST(a_backup_between_our_server_and_the_relays_is_harmless),
        CLUSTER_TEST(a_known_host_that_stops_being_ours_alerts),
        CLUSTER_TEST(a_dead_server_does_not_hide_an_mx_replaced_during_a_restart))
