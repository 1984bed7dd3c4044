/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tests for findings from the audit of luz's name servers and MX hosts (cluster.h).
 */
#include "tests/unit/support/unit.h"

#include "tests/unit/support/cluster.h"

static struct mx_record records[2][2];
static struct audited_server servers[2];
static struct audited_host host;
static struct domain_audit audit;
static struct local_port_result port_25;

static void tamper(enum node_index node, struct job_result *result)
{
	(void)node;
	if (result->type == JOB_LOCAL_PORT)
		result->local_port = port_25;
	if (result->type != JOB_DOMAIN_AUDIT)
		return;
	job_result_fini(result);
	record_copy(&domain_audit_schema, &result->domain_audit, &audit);
}

static int setup(void **state)
{
	cluster_setup_stopped(state);
	for (unsigned i = 0; i < 2; i++) {
		records[i][0] = cluster.world.mx[0];
		servers[i] = (struct audited_server){.name = {(char)('a' + i)},
		        .has_answered = true,
		        .records = records[i],
		        .record_count = 1};
	}
	audit = (struct domain_audit){
	        .security = DELEGATION_UNSIGNED, .servers = servers, .server_count = 2, .hosts = &host};
	port_25 = (struct local_port_result){0};
	cluster.tamper = tamper;
	cluster_start();
	return 0;
}

static int teardown(void **state)
{
	return cluster_teardown(state);
}

static void blames_disagreement_on_server_without_our_mx(void **state)
{
	(void)state;
	records[0][0] = (struct mx_record){10, "old.test"};
	records[0][1] = (struct mx_record){20, "older.test"};
	assert_diagnosis("domain_ns_faulty/disagree luz.test a MX 10 old.test");
	servers[0].record_count = 2;
	assert_diagnosis("domain_ns_faulty/disagree luz.test a MX 10 old.test, MX 20 older.test");
	servers[0].record_count = 0;
	assert_diagnosis("domain_ns_faulty/disagree luz.test a no-mx");
	servers[0].record_count = 1;
	records[0][0] = cluster_mx(11, LUZ, "");
	cluster_run(20);
	assert_string_equal(cluster_view(LUZ).domains[0].diagnosis.host, "b");
}

static void checks_signatures_only_with_ds_and_responding_server(void **state)
{
	(void)state;
	servers[0].signature = SIGNATURE_VALID;
	servers[1].signature = SIGNATURE_INVALID;
	servers[1].expires_s = 77;
	assert_diagnosis("ok luz.test");
	audit.security = DELEGATION_SIGNED;
	assert_diagnosis("domain_bogus luz.test b");
	servers[1].signature = SIGNATURE_EXPIRED;
	assert_diagnosis("domain_bogus/expired luz.test b 77");
	servers[1] = (struct audited_server){.name = "b", .reason.text = "REFUSED"};
	assert_diagnosis("ok luz.test");
	assert_warnings(LUZ, "domain_ns_faulty/one_down luz.test b REFUSED");
	audit.security = DELEGATION_UNKNOWN;
	audit.reason = text_reason("SERVFAIL");
	assert_diagnosis("pending/dns luz.test SERVFAIL");
}

static void no_response_is_failure_unless_resolver_answers(void **state)
{
	(void)state;
	servers[0] = servers[1] = (struct audited_server){.name = "a", .reason.text = "REFUSED"};
	audit.reason = text_reason("SERVFAIL");
	assert_diagnosis("domain_ns_faulty luz.test a: REFUSED");
	audit.resolver_answers = true;
	assert_diagnosis("dns_only_by_resolver/parent_answers luz.test a: REFUSED");
	servers[1].is_local = true;
	assert_diagnosis("dns_only_by_resolver luz.test a: REFUSED");
	servers[1] = (struct audited_server){.name = "b", .reason.failure = FAILURE_NO_IPV4_ADDRESS};
	assert_diagnosis("dns_only_by_resolver luz.test a: REFUSED");
	servers[1] = servers[0];
	audit.security = DELEGATION_UNKNOWN;
	assert_diagnosis("dns_only_by_resolver luz.test a: REFUSED");
	audit.server_count = 0;
	assert_diagnosis("dns_only_by_resolver luz.test SERVFAIL");
	assert_int_equal(cluster_view(LUZ).domains[0].stages[STAGE_MX].state, EVIDENCE_UNTESTED);
}

static void reports_other_mx_that_fails_or_receives_our_mail(void **state)
{
	(void)state;
	host = (struct audited_host){.name = "old.test", .preference = 11, .reason.text = "reply"};
	audit.host_count = 1;
	assert_diagnosis("ok luz.test");
	host.status = MX_HOST_REFUSES;
	assert_diagnosis("mx_host_harmful luz.test old.test 11 reply");
	host.status = MX_HOST_ACCEPTS;
	assert_diagnosis("ok luz.test");
	host.preference = 10;
	assert_diagnosis("mx_host_untested/other_server luz.test old.test 10 reply");
	host.status = MX_HOST_UNREACHABLE;
	assert_diagnosis("mx_host_untested luz.test old.test 10 reply");
	host.status = MX_HOST_OURS;
	assert_diagnosis("ok luz.test");
}

static void another_backup_behind_this_server_is_fine(void **state)
{
	static struct audited_host hosts[] = {{.name = "mail.test", .preference = 1, .status = MX_HOST_OURS},
	        {.name = "old.test", .preference = 2, .status = MX_HOST_ACCEPTS}};

	(void)state;
	audit.hosts = hosts;
	audit.host_count = ARRAY_COUNT(hosts);
	assert_diagnosis("ok luz.test");
	hosts[0].preference = 2;
	assert_diagnosis("mx_host_untested/other_server luz.test old.test 2");
}

/* Sets the domain's only MX record in both DNS and the audit. "" removes it. */
static void set_mx(const char *name, enum mx_host_status status)
{
	cluster.world.mx[0] = (struct mx_record){.preference = name[0] != '\0' ? 10 : 0};
	snprintf(cluster.world.mx[0].host, sizeof cluster.world.mx[0].host, "%s", name);
	host = (struct audited_host){.preference = 10, .status = status, .reason.text = "reply"};
	snprintf(host.name, sizeof host.name, "%s", name);
	audit.host_count = name[0] != '\0';
}

static bool warns_of_closed_port(void)
{
	cluster_run(700);
	return cluster_warning(LUZ, FINDING_PORT25_CLOSED) != NULL;
}

static void loopback_only_server_is_a_problem_only_as_the_sole_mx(void **state)
{
	(void)state;
	port_25 = (struct local_port_result){.is_closed = true, .is_loopback_only = true};
	set_mx("mail.test", MX_HOST_OURS);
	assert_false(warns_of_closed_port()); /* the name servers still list the pool */
	records[0][0] = records[1][0] = cluster.world.mx[0];
	assert_true(warns_of_closed_port());
	host.status = MX_HOST_ACCEPTS;
	assert_false(warns_of_closed_port());
	host.status = MX_HOST_OURS;
	port_25.is_loopback_only = false; /* a stopped server has its own finding */
	assert_false(warns_of_closed_port());
}

static void reports_alias_instead_of_missing_mx(void **state)
{
	(void)state;
	set_mx("", MX_HOST_OURS);
	assert_diagnosis("mx_absent luz.test");
	servers[0].is_alias = true;
	assert_diagnosis("mx_absent luz.test alias");
}

static void only_null_mx_proves_that_mail_is_rejected(void **state)
{
	(void)state;
	set_mx("old.test", MX_HOST_UNREACHABLE);
	assert_diagnosis("mx_elsewhere luz.test old.test 10");
	host.status = MX_HOST_REFUSES;
	assert_diagnosis("mx_elsewhere luz.test old.test 10");
	set_mx(".", MX_HOST_REFUSES);
	assert_diagnosis("mx_elsewhere/refuses luz.test . 10 removable null-mx");
}

static void reports_proxied_mx_that_may_be_ours(void **state)
{
	(void)state;
	host = (struct audited_host){.name = "_dc-mx.1.test", .preference = 5};
	audit.host_count = 1;
	assert_diagnosis("mx_host_untested luz.test _dc-mx.1.test 5 proxied");
	set_mx("_dc-mx.1.test", MX_HOST_OURS);
	assert_diagnosis("mx_elsewhere luz.test _dc-mx.1.test 10");
	host.has_other_ipv4 = true;
	assert_diagnosis("mx_wrong_name luz.test _dc-mx.1.test 10 proxied");
	host.status = MX_HOST_ACCEPTS;
	assert_diagnosis("mx_elsewhere luz.test _dc-mx.1.test 10");
	host.status = MX_HOST_REFUSES;
	assert_diagnosis("mx_elsewhere luz.test _dc-mx.1.test 10");
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
UNIT_MAIN(CASE(blames_disagreement_on_server_without_our_mx),
        CASE(checks_signatures_only_with_ds_and_responding_server),
        CASE(no_response_is_failure_unless_resolver_answers),
        CASE(reports_other_mx_that_fails_or_receives_our_mail),
        CASE(loopback_only_server_is_a_problem_only_as_the_sole_mx),
        CASE(another_backup_behind_this_server_is_fine), CASE(reports_alias_instead_of_missing_mx),
        CASE(only_null_mx_proves_that_mail_is_rejected), CASE(reports_proxied_mx_that_may_be_ours))
