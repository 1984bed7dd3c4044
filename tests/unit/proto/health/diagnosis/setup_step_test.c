/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What counts as unfinished setup, and what must not (cluster.h).
 */
#include "tests/unit/support/unit.h"

#include "proto/util/alloc.h"
#include "tests/unit/support/cluster.h"

static const struct mx_record old_mx = {10, "mail.luz.test"};

#define assert_summary(node, wanted_state, wanted_step)                                                      \
	do {                                                                                                 \
		cluster_run(60);                                                                             \
		assert_int_equal(cluster_view(node).health.state, wanted_state);                             \
		assert_int_equal(cluster_view(node).health.step, wanted_step);                               \
	} while (0)

static void add_new_domain(void)
{
	cluster.world.mx[0] = old_mx;
	cluster.nodes[LUZ].settings.domain_count = 0;
	cluster_start();
	assert_summary(LUZ, HEALTH_UNCONFIGURED, SETUP_DOMAIN);
	cluster.nodes[LUZ].settings.domain_count = 1;
	cluster_configure(LUZ);
	cluster_run(120);
	assert_summary(LUZ, HEALTH_UNCONFIGURED, SETUP_DNS);
}

static void a_domain_is_in_setup_only_until_it_first_works(void **state)
{
	(void)state;
	add_new_domain();
	cluster.world.mx[0] = cluster_mx(10, LUZ, "");
	assert_summary(LUZ, HEALTH_MAIL_ARRIVES, SETUP_NONE);
	cluster.world.mx[0] = old_mx;
	assert_summary(LUZ, HEALTH_FAILING, SETUP_NONE);
}

static void a_missing_mx_is_a_failure_after_lost_state(void **state)
{
	(void)state;
	add_new_domain();
	cluster_restart(LUZ);
	assert_summary(LUZ, HEALTH_FAILING, SETUP_NONE);
}

static void an_mx_that_names_a_lost_key_is_a_failure(void **state)
{
	(void)state;
	add_new_domain();
	cluster.world.mx[0] = (struct mx_record){5, "aaaaaaaaaaaaaaaa.luz.test"};
	cluster.world.mx[1] = old_mx;
	assert_summary(LUZ, HEALTH_FAILING, SETUP_NONE);
}

static void a_step_does_not_hide_an_mx_that_rejects_mail(void **state)
{
	(void)state;
	add_new_domain();
	for (unsigned i = 0; i < NODES; i++)
		cluster.nodes[LUZ].friends[i].is_allowed = false;
	cluster_configure(LUZ);
	assert_summary(LUZ, HEALTH_UNCONFIGURED, SETUP_RELAY);
	cluster.world.mx[0] = (struct mx_record){0, "."};
	assert_summary(LUZ, HEALTH_FAILING, SETUP_NONE);
}

static void losing_the_relays_during_setup_is_a_failure(void **state)
{
	(void)state;
	add_new_domain();
	cluster.nodes[ANA].is_offline = cluster.nodes[EVA].is_offline = true;
	cluster_run(600);
	assert_summary(LUZ, HEALTH_FAILING, SETUP_NONE);
}

static void a_restored_relay_without_contact_is_not_in_setup(void **state)
{
	(void)state;
	cluster.nodes[ANA].is_offline = cluster.nodes[LUZ].is_offline = true;
	cluster_restart(EVA);
	assert_summary(EVA, HEALTH_UNCONFIGURED, SETUP_NONE);
}

static void answer_for_new_domain(enum node_index node, struct job_result *result)
{
	struct mx_answer *answer;

	(void)node;
	if (result->type != JOB_MX_LOOKUP)
		return;
	answer = array_add(&result->mx.answers, &result->mx.count, sizeof *answer);
	*answer = (struct mx_answer){.domain = "new.test", .status = MX_LOOKUP_OK, .sts = cluster.world.sts};
}

static void a_new_domain_does_not_hide_the_problems_of_another(void **state)
{
	static const struct domain_name domains[] = {{"luz.test"}, {"new.test"}};
	struct queue_stats *queued = &cluster.nodes[EVA].queued;

	(void)state;
	cluster.tamper = answer_for_new_domain;
	cluster.nodes[LUZ].settings.domains = domains;
	cluster.nodes[LUZ].settings.domain_count = 2;
	cluster_configure(LUZ);
	cluster_run(120);
	assert_summary(LUZ, HEALTH_UNCONFIGURED, SETUP_DNS);
	assert_warnings(LUZ, "");
	queued->count = 1;
	queued->deferral = DEFERRAL_HELD;
	cluster_run(120);
	assert_non_null(cluster_warning(LUZ, FINDING_MESSAGES_ON_HOLD));
}

static void host_the_zone_here(enum node_index node, struct job_result *result)
{
	(void)node;
	for (unsigned i = 0; result->type == JOB_DOMAIN_AUDIT && i < result->domain_audit.server_count; i++)
		result->domain_audit.servers[i].is_local = true;
}

static void a_home_that_is_its_only_name_server_lacks_a_secondary(void **state)
{
	(void)state;
	cluster.world.inside_mx = cluster.world.mx[0]; /* one of the two servers is local */
	cluster_restart(LUZ);
	cluster_run(120);
	assert_false(cluster_view(LUZ).lacks_secondary_dns);
	cluster.tamper = host_the_zone_here;
	cluster_restart(LUZ);
	cluster_run(120);
	assert_summary(LUZ, HEALTH_MAIL_ARRIVES, SETUP_NONE);
	assert_true(cluster_view(LUZ).lacks_secondary_dns);
}

UNIT_MAIN(STOPPED_CLUSTER_TEST(a_domain_is_in_setup_only_until_it_first_works),
        STOPPED_CLUSTER_TEST(a_missing_mx_is_a_failure_after_lost_state),
        STOPPED_CLUSTER_TEST(an_mx_that_names_a_lost_key_is_a_failure),
        STOPPED_CLUSTER_TEST(a_step_does_not_hide_an_mx_that_rejects_mail),
        STOPPED_CLUSTER_TEST(losing_the_relays_during_setup_is_a_failure),
        CLUSTER_TEST(a_home_that_is_its_only_name_server_lacks_a_secondary),
        CLUSTER_TEST(a_restored_relay_without_contact_is_not_in_setup),
        CLUSTER_TEST(a_new_domain_does_not_hide_the_problems_of_another))
