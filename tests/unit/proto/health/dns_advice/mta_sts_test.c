/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * luz's MTA-STS policy (cluster.h). Her MX records are one host and, behind it, her name in the pool.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "tests/unit/support/cluster.h"

enum { SERVER, RELAY, OTHER, HOSTS, MAX_AGE_S = 7200 };

static struct tls_host hosts[HOSTS];
static enum sts_mode mode;
static struct mx_record backup; /* a third MX record, if it has a host */

static void complete_audit(enum node_index node, struct job_result *result)
{
	struct domain_audit *audit = &result->domain_audit;

	(void)node;
	if (result->type != JOB_DOMAIN_AUDIT || cluster.request->tls.sts_scope == STS_SCOPE_NONE)
		return;
	audit->tls = (struct tls_audit){.sts_mode = mode,
	        .sts_scope = cluster.request->tls.sts_scope,
	        .has_tested_relay = true,
	        .hosts = array_copy(hosts, HOSTS, sizeof *hosts),
	        .host_count = HOSTS,
	        .max_age_s = MAX_AGE_S};
	for (unsigned i = 0; i < HOSTS; i++)
		audit->tls.hosts[i].is_in_policy &= mode != STS_MODE_UNKNOWN;
	for (unsigned i = 0; i < audit->server_count && backup.host[0] != '\0'; i++) {
		const struct mx_record records[] = {cluster.world.mx[0], cluster.world.mx[1], backup};

		free(audit->servers[i].records);
		audit->servers[i].records = array_copy(records, ARRAY_COUNT(records), sizeof *records);
		audit->servers[i].record_count = ARRAY_COUNT(records);
	}
}

static struct tls_host relay_host(enum node_index node)
{
	struct tls_host host = {.relay = cluster.nodes[node].settings.public4,
	        .certificate = CERTIFICATE_VALID,
	        .is_in_policy = true};

	snprintf(host.name, sizeof host.name, "%s-%s.mx.libre.test", cluster.nodes[node].settings.name,
	        key_short_text(cluster.nodes[node].person.key).text);
	return host;
}

static void set_mx(const char *primary, const char *second)
{
	cluster.world.mx[0].preference = 10;
	finding_set_name(cluster.world.mx[0].host, primary);
	cluster.world.mx[1] = cluster_mx(50, LUZ, "");
	backup.preference = 60;
	finding_set_name(backup.host, second);
}

static int setup(void **state)
{
	cluster_setup(state);
	hosts[SERVER] =
	        (struct tls_host){"mail.luz.test", .is_in_policy = true, .certificate = CERTIFICATE_VALID};
	hosts[RELAY] = relay_host(ANA);
	hosts[OTHER] = (struct tls_host){.name = "other.test"};
	mode = STS_MODE_ENFORCE;
	set_mx(hosts[RELAY].name, "");
	cluster.world.sts = STS_RECORD_PRESENT;
	cluster.tamper = complete_audit;
	return 0;
}

static struct sts_plan plan(void)
{
	return core_view_mta_sts(cluster.nodes[LUZ].core, &cluster_view(LUZ).domains[0]);
}

/* Returns the only MTA-STS warning that needs action, or FINDING_NONE. */
static enum finding_code problem(void)
{
	cluster_run(20);
	if (cluster_warning(LUZ, FINDING_MX_STS_FORMER_RELAY) != NULL) {
		assert_null(cluster_warning(LUZ, FINDING_MX_STS_UNCOVERED));
		return FINDING_MX_STS_FORMER_RELAY;
	}
	return cluster_warning(LUZ, FINDING_MX_STS_UNCOVERED) != NULL ? FINDING_MX_STS_UNCOVERED
	                                                              : FINDING_NONE;
}

#define expect(code, next)                                                                                   \
	do {                                                                                                 \
		assert_int_equal(problem(), code);                                                           \
		assert_int_equal(plan().step, next);                                                         \
	} while (0)

static void stale_policy_alerts_only_if_enforced(void **state)
{
	(void)state;
	expect(FINDING_NONE, STS_STEP_DONE);
	hosts[RELAY].is_in_policy = false;
	expect(FINDING_MX_STS_UNCOVERED, STS_STEP_POLICY);
	assert_int_equal(plan().policy.count, 2);
	assert_string_equal(plan().policy.patterns[0].text, hosts[RELAY].name);
	assert_int_equal(plan().max_age_s, MAX_AGE_S);
	cluster_raise_alert(LUZ, FINDING_MX_STS_UNCOVERED);
	mode = STS_MODE_TESTING;
	assert_true(cluster_resolves(LUZ, FINDING_MX_STS_UNCOVERED));
	expect(FINDING_NONE, STS_STEP_POLICY);
}

static void omitted_backup_is_harmless_while_the_primary_works(void **state)
{
	(void)state;
	hosts[RELAY].is_in_policy = false;
	set_mx(hosts[SERVER].name, hosts[RELAY].name);
	expect(FINDING_NONE, STS_STEP_POLICY);
	hosts[SERVER].certificate = CERTIFICATE_UNTESTED;
	expect(FINDING_NONE, STS_STEP_POLICY);
	hosts[SERVER].certificate = CERTIFICATE_INVALID;
	expect(FINDING_MX_STS_UNCOVERED, STS_STEP_CERTIFICATE);
	assert_string_equal(plan().host, hosts[SERVER].name);
	hosts[RELAY].is_in_policy = true;
	assert_int_equal(problem(), FINDING_NONE);
}

static void old_backup_does_not_excuse_an_omitted_primary(void **state)
{
	(void)state;
	hosts[RELAY].is_in_policy = false;
	set_mx(hosts[RELAY].name, hosts[SERVER].name);
	expect(FINDING_MX_STS_UNCOVERED, STS_STEP_POLICY);
}

static void wildcard_permits_a_host(void **state)
{
	(void)state;
	set_mx(hosts[SERVER].name, "");
	hosts[SERVER].is_in_policy = false;
	expect(FINDING_MX_STS_UNCOVERED, STS_STEP_POLICY);
	hosts[OTHER] = (struct tls_host){"*.luz.test", .is_in_policy = true};
	expect(FINDING_NONE, STS_STEP_MX);
}

static void unreachable_relay_keeps_its_last_result(void **state)
{
	(void)state;
	hosts[RELAY].certificate = CERTIFICATE_UNTESTED;
	expect(FINDING_NONE, STS_STEP_DONE);
	hosts[RELAY].certificate = CERTIFICATE_INVALID;
	expect(FINDING_MX_STS_UNCOVERED, STS_STEP_NO_CERTIFICATE);
	hosts[RELAY].certificate = CERTIFICATE_UNTESTED;
	assert_int_equal(problem(), FINDING_MX_STS_UNCOVERED);
	hosts[RELAY].certificate = CERTIFICATE_VALID;
	expect(FINDING_NONE, STS_STEP_DONE);
}

static void unreadable_policy_applies_until_it_expires(void **state)
{
	(void)state;
	expect(FINDING_NONE, STS_STEP_DONE);
	mode = STS_MODE_UNKNOWN;
	expect(FINDING_NONE, STS_STEP_UNREADABLE);
	assert_non_null(cluster_warning(LUZ, FINDING_MX_STS_UNREADABLE));
	hosts[RELAY].certificate = CERTIFICATE_INVALID;
	assert_int_equal(problem(), FINDING_MX_STS_UNCOVERED);
	cluster_wait(MAX_AGE_S);
	assert_int_equal(problem(), FINDING_NONE);
}

static void former_relay_alerts_even_without_an_mx_record(void **state)
{
	(void)state;
	hosts[OTHER] = relay_host(EVA);
	expect(FINDING_NONE, STS_STEP_MX);
	cluster.nodes[EVA].settings.relay = false;
	cluster_configure(EVA);
	cluster_raise_alert(LUZ, FINDING_MX_STS_FORMER_RELAY);
	hosts[OTHER] = relay_host(PAZ);
	expect(FINDING_MX_STS_FORMER_RELAY, STS_STEP_POLICY);
	hosts[OTHER] = (struct tls_host){"*.mx.libre.test", .is_in_policy = true};
	expect(FINDING_MX_STS_FORMER_RELAY, STS_STEP_POLICY);
	assert_int_equal(plan().policy.count, 2);
	mode = STS_MODE_TESTING;
	expect(FINDING_NONE, STS_STEP_POLICY);
}

static void offers_a_policy_on_request_with_two_certified_relays(void **state)
{
	(void)state;
	cluster.world.sts = STS_RECORD_ABSENT;
	mode = STS_MODE_UNKNOWN;
	expect(FINDING_NONE, STS_STEP_UNUSED);
	core_check_mta_sts(cluster.nodes[LUZ].core, cluster.now);
	expect(FINDING_NONE, STS_STEP_TOO_FEW_CERTIFICATES);
	hosts[OTHER] = relay_host(EVA);
	expect(FINDING_NONE, STS_STEP_OFFER);
	assert_int_equal(plan().policy.count, 3);
	assert_int_equal(plan().policy.mode, STS_MODE_TESTING);
	cluster_wait(180);
	expect(FINDING_NONE, STS_STEP_UNUSED);
}

static void check_waits_for_a_newly_announced_policy(void **state)
{
	(void)state;
	core_check(cluster.nodes[LUZ].core, cluster.now);
	for (unsigned i = 0; i < 60 && cluster_view(LUZ).check_round->is_pending[TEST_DNS]; i++)
		cluster_wait(1);
	assert_false(cluster_view(LUZ).check_round->is_pending[TEST_DNS]);
	assert_int_equal(plan().step, STS_STEP_DONE);
}

static void dead_old_server_does_not_satisfy_the_policy(void **state)
{
	(void)state;
	hosts[RELAY].is_in_policy = false;
	hosts[SERVER].certificate = CERTIFICATE_UNTESTED;
	cluster.world.mx[0] = cluster_mx(10, LUZ, "");
	cluster.world.mx[1] = (struct mx_record){20, "mail.luz.test"};
	cluster.world.mx_host = (struct audited_host){"mail.luz.test", 20, .status = MX_HOST_ACCEPTS};
	expect(FINDING_NONE, STS_STEP_POLICY);
	cluster.world.mx_host.status = MX_HOST_UNREACHABLE;
	expect(FINDING_MX_STS_UNCOVERED, STS_STEP_POLICY);
	assert_string_equal(cluster_warning(LUZ, FINDING_MX_STS_UNCOVERED)->detail, "only_mx");
}

static void cached_policy_outlasts_its_record_and_a_restart(void **state)
{
	(void)state;
	expect(FINDING_NONE, STS_STEP_DONE);
	cluster.world.sts = STS_RECORD_ABSENT;
	mode = STS_MODE_UNKNOWN;
	expect(FINDING_NONE, STS_STEP_UNUSED);
	hosts[RELAY].certificate = CERTIFICATE_INVALID;
	expect(FINDING_MX_STS_UNCOVERED, STS_STEP_WITHDRAW);
	cluster_wait(MAX_AGE_S / 2);
	cluster_reboot(LUZ);
	cluster_run(60);
	expect(FINDING_MX_STS_UNCOVERED, STS_STEP_WITHDRAW);
	cluster_wait(MAX_AGE_S / 2);
	expect(FINDING_NONE, STS_STEP_UNUSED);
}

static void name_that_a_relay_chose_is_neither_added_nor_dropped(void **state)
{
	(void)state;
	finding_set_name(hosts[RELAY].name, "mail.ana.test");
	set_mx(hosts[RELAY].name, "");
	cluster.world.mx_host = (struct audited_host){"mail.ana.test", 10, .status = MX_HOST_ACCEPTS};
	expect(FINDING_NONE, STS_STEP_DONE);
	hosts[RELAY].is_in_policy = false;
	expect(FINDING_MX_STS_UNCOVERED, STS_STEP_NO_CERTIFICATE);
	hosts[RELAY].relay.length = 0; /* ana is blocked, or has pointed her name elsewhere */
	expect(FINDING_MX_STS_UNCOVERED, STS_STEP_NO_CERTIFICATE);
	assert_string_equal(cluster_warning(LUZ, FINDING_MX_STS_UNCOVERED)->detail, "other_name");
}

/* Returns the state of the third MX record in a move. */
static enum dns_state backup_state(void)
{
	enum dns_state state;
	struct dns_records records;

	problem();
	records = core_view_dns_records(cluster.nodes[LUZ].core, &(struct dns_options){.is_moving = true});
	state = records.list[records.count - 1].state;
	dns_records_fini(&records);
	return state;
}

static void move_promotes_a_relay_only_under_our_name_and_for_the_policy(void **state)
{
	(void)state;
	for (unsigned i = 0; i < 4; i++) {
		bool is_ours = i < 2;

		hosts[RELAY].is_in_policy = i % 2 == 0;
		finding_set_name(hosts[RELAY].name, is_ours ? "vps.luz.test" : "mail.ana.test");
		set_mx(hosts[SERVER].name, hosts[RELAY].name);
		cluster.world.mx_host = (struct audited_host){.preference = backup.preference,
		        .status = MX_HOST_ACCEPTS,
		        .addresses = {hosts[RELAY].relay},
		        .address_count = 1};
		finding_set_name(cluster.world.mx_host.name, hosts[RELAY].name);
		assert_int_equal(backup_state(),
		        is_ours && hosts[RELAY].is_in_policy ? DNS_STATE_CHANGE : DNS_STATE_KEEP);
	}
}

static void plan_names_the_relays_that_would_get_all_the_mail(void **state)
{
	(void)state;
	hosts[RELAY].is_in_policy = false;
	expect(FINDING_MX_STS_UNCOVERED, STS_STEP_POLICY);
	assert_true(plan().first_relays.count == 1 && !plan().first_relays.is_everyone);
	assert_memory_equal(plan().first_relays.keys[0], cluster.nodes[ANA].person.key, KEY_SIZE);
	hosts[OTHER] = relay_host(EVA);
	expect(FINDING_MX_STS_UNCOVERED, STS_STEP_POLICY);
	assert_true(plan().first_relays.is_everyone);
}

static void only_relay_is_not_singled_out(void **state)
{
	(void)state;
	cluster.nodes[EVA].settings.relay = false;
	cluster_configure(EVA);
	hosts[RELAY].is_in_policy = false;
	expect(FINDING_MX_STS_UNCOVERED, STS_STEP_POLICY);
	assert_true(plan().first_relays.is_everyone);
}

#define STS_TEST(test) cmocka_unit_test_setup_teardown(test, setup, cluster_teardown)

UNIT_MAIN(STS_TEST(plan_names_the_relays_that_would_get_all_the_mail),
        STS_TEST(only_relay_is_not_singled_out),
        STS_TEST(name_that_a_relay_chose_is_neither_added_nor_dropped),
        STS_TEST(move_promotes_a_relay_only_under_our_name_and_for_the_policy),
        STS_TEST(dead_old_server_does_not_satisfy_the_policy),
        STS_TEST(cached_policy_outlasts_its_record_and_a_restart),
        STS_TEST(check_waits_for_a_newly_announced_policy), STS_TEST(stale_policy_alerts_only_if_enforced),
        STS_TEST(omitted_backup_is_harmless_while_the_primary_works),
        STS_TEST(old_backup_does_not_excuse_an_omitted_primary), STS_TEST(wildcard_permits_a_host),
        STS_TEST(unreachable_relay_keeps_its_last_result),
        STS_TEST(unreadable_policy_applies_until_it_expires),
        STS_TEST(former_relay_alerts_even_without_an_mx_record),
        STS_TEST(offers_a_policy_on_request_with_two_certified_relays))
