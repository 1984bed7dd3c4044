/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Puts each serious fault on top of each standing one, in each kind of community. The operator must get one
 * message that names the new fault, and another if the fault returns after a repair.
 *
 * This uses the scripted world of cluster.h, because the random one has no outbound mail. Nobody runs
 * `meshctl check`, so the cores have to notice each fault on their own schedule.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "tests/unit/support/cluster.h"

enum { DETECTION_S = 50 * 60 }; /* the slowest lookup in steady state, plus the alert delay */
enum { MAIN, SECOND, DOMAINS };
enum community { POOL, STATIC_MX, TWO_FRIENDS, COMMUNITIES };

static const char *const community_names[COMMUNITIES] = {"pool", "no pool", "two friends"};
static const struct domain_name domains[DOMAINS] = {{"luz.test"}, {"old.test"}};
static struct node *const luz = &cluster.nodes[LUZ], *const eva = &cluster.nodes[EVA];

static struct {
	struct zone_faults {
		bool is_hijacked, is_expired, lacks_spf;
	} zones[DOMAINS];
	bool is_relay_dead, is_relay_rejecting, is_exit_dead, is_second_unfinished;
	bool is_server_down, is_outbound_stuck;
} faults;

static const struct standing {
	const char *name;
	bool *flag;
	unsigned domain_count; /* before the fault */
	enum community last;   /* it is tried in the communities up to this one */
} standing_faults[] = {
        {"dead relay", &faults.is_relay_dead, 1, TWO_FRIENDS},
        {"rejecting relay", &faults.is_relay_rejecting, 2, STATIC_MX},
        {"dead spare exit", &faults.is_exit_dead, 1, STATIC_MX},
        {"expired second domain", &faults.zones[SECOND].is_expired, 2, STATIC_MX},
        {"second domain without SPF", &faults.zones[SECOND].lacks_spf, 2, POOL},
        {"unfinished second domain", &faults.is_second_unfinished, 1, STATIC_MX},
};

static const struct serious {
	enum finding_code code;
	bool *flag;
	bool needs_exit;
} serious_faults[] = {
        {FINDING_MX_ELSEWHERE, &faults.zones[MAIN].is_hijacked, false},
        {FINDING_DOMAIN_UNREGISTERED, &faults.zones[MAIN].is_expired, false},
        {FINDING_MTA_DOWN, &faults.is_server_down, false},
        {FINDING_OUTBOUND_STUCK, &faults.is_outbound_stuck, true},
        {FINDING_SPF_LACKS_EXIT, &faults.zones[MAIN].lacks_spf, true},
};

/* What luz's operator has received since the last change. */
static struct {
	unsigned messages[ALERT_KINDS];
	bool names[FINDING_CODES];
	struct domain_name sender; /* of the latest message */
} inbox;

/* --- The world --- */

static struct zone_faults faults_of(const char *domain)
{
	if (strcmp(domain, domains[MAIN].text) == 0)
		return faults.zones[MAIN];
	if (faults.is_second_unfinished)
		return (struct zone_faults){.is_hijacked = true, .lacks_spf = true};
	return faults.zones[SECOND];
}

static struct mx_record mx_of(const char *domain)
{
	return faults_of(domain).is_hijacked ? (struct mx_record){10, "mx.other.test"} : cluster.world.mx[0];
}

static void answer_mx(struct mx_result *result)
{
	const struct domain_list *names = &cluster.request->domains;

	free(result->answers->records);
	free(result->answers);
	*result = (struct mx_result){allocate(names->count, sizeof *result->answers), names->count};
	for (unsigned i = 0; i < names->count; i++) {
		struct mx_answer *answer = &result->answers[i];
		struct mx_record record = mx_of(names->names[i]);

		finding_set_name(answer->domain, names->names[i]);
		answer->records = array_copy(&record, 1, sizeof record);
		answer->record_count = faults_of(answer->domain).is_expired ? 0 : 1;
	}
}

static void answer_audit(struct domain_audit *audit)
{
	struct zone_faults zone = faults_of(cluster.request->zone);

	audit->is_unregistered = zone.is_expired;
	if (zone.is_expired || zone.is_hijacked)
		audit->host_count = 0;
	for (unsigned i = 0; i < audit->server_count; i++)
		audit->servers[i].records[0] = mx_of(cluster.request->zone);
}

static void answer_spf(struct spf_result *result)
{
	struct zone_faults zone = faults_of(cluster.request->spf.domain);

	for (enum node_index exit = ANA; exit <= EVA; exit++)
		result->senders[result->count++] =
		        (struct spf_sender){.address = cluster.nodes[exit].settings.public4,
		                .is_listed = !zone.lacks_spf && !zone.is_expired};
}

static void answer_ingress(struct ingress_status *report)
{
	report->server = faults.is_server_down ? SERVER_STATE_DOWN : SERVER_STATE_OK;
	report->smarthost.is_open = luz->settings.exit_count > 0;
	report->smarthost.deferrals = faults.is_outbound_stuck ? 9 : 0;
	report->smarthost.deferred_s = report->time_s;
}

/* Like meshctl, reads a domain as its current diagnosis. */
static void receive(const struct alert_request *alert)
{
	inbox.messages[alert->kind]++;
	inbox.sender = alert->sender_domain;
	for (unsigned i = 0; i < alert->subjects.count && alert->kind == ALERT_FIRING; i++) {
		enum finding_code code = finding_code_named(alert->subjects.names[i]);

		if (strcmp(alert->subjects.names[i], domains[MAIN].text) == 0)
			code = core_view_node(luz->core).domains[MAIN].diagnosis.code;
		inbox.names[code] = true;
	}
}

static void answer_job(enum node_index node, struct job_result *result)
{
	const struct job_request *request = cluster.request;

	(void)node;
	if (result->type == JOB_MX_LOOKUP)
		answer_mx(&result->mx);
	else if (result->type == JOB_DOMAIN_AUDIT)
		answer_audit(&result->domain_audit);
	else if (result->type == JOB_SPF_LOOKUP)
		answer_spf(&result->spf);
	else if (result->type == JOB_INGRESS_STATUS)
		answer_ingress(&result->ingress.report);
	else if (result->type == JOB_EXIT_PROBE)
		result->exit_probe.is_accepted = !(faults.is_exit_dead || faults.is_relay_dead) ||
		                                 address_compare(&request->exit_probe.next_hop.address,
		                                         &eva->settings.vpn.address) != 0;
	else if (result->type == JOB_ALERT)
		receive(&request->alert);
}

static void start(enum community community, unsigned domain_count)
{
	const enum node_index relays[] = {EVA, community == TWO_FRIENDS ? LUZ : ANA};
	struct audited_host *host = &cluster.world.static_host;

	memset(&faults, 0, sizeof faults);
	cluster_setup_stopped(NULL);
	cluster.tamper = answer_job;
	luz->settings.domains = domains;
	luz->settings.domain_count = domain_count;
	luz->settings.first_domain = domains[MAIN];
	strcpy(luz->settings.alert_command, "/bin/true");
	for (size_t i = 0; i < ARRAY_COUNT(relays); i++) {
		struct settings *relay = &cluster.nodes[relays[i]].settings;

		relay->relay = true;
		host->addresses[host->address_count++] = relay->public4;
	}
	if (community == TWO_FRIENDS) {
		luz->settings.friend_count = 0;
		cluster_add_friend(LUZ, EVA);
		cluster.nodes[ANA].is_offline = true;
	} else {
		luz->settings.exits[luz->settings.exit_count++] = (struct exit_name){"eva"};
		luz->settings.exits[luz->settings.exit_count++] = (struct exit_name){"ana"};
		cluster.nodes[ANA].settings.outbound_limit = eva->settings.outbound_limit = 100;
	}
	for (enum node_index i = LUZ; i < NODES && community != POOL; i++) {
		cluster.nodes[i].settings.pool_count = 0;
		cluster.nodes[i].settings.publish = false;
	}
	cluster.nodes[PAZ].is_offline = true;
	cluster_start();
}

static void change(bool *fault, bool is_present)
{
	memset(&inbox, 0, sizeof inbox);
	*fault = is_present;
	eva->is_offline = eva->mta_is_down = faults.is_relay_dead;
	eva->canary_fault = faults.is_relay_rejecting ? CANARY_REFUSED : CANARY_NONE;
	if (fault == &faults.is_second_unfinished) {
		luz->settings.domain_count = DOMAINS;
		cluster_configure(LUZ);
	}
	cluster_wait(DETECTION_S);
}

/* --- The table --- */

/* Returns what went wrong, or NULL. */
static const char *play(const struct standing *standing, const struct serious *serious)
{
	change(standing->flag, true);
	bool stays_broken = cluster_view(LUZ).domains[MAIN].state == EVIDENCE_BROKEN;

	if (inbox.messages[ALERT_FIRING] != 1 && !faults.is_second_unfinished)
		return "the standing fault is not one message";
	if (stays_broken && !faults.is_relay_rejecting)
		return "the standing fault is critical";
	/* While a domain stays broken, each of its causes alerts only once. */
	for (unsigned round = 0; round < (stays_broken && !serious->needs_exit ? 1U : 2U); round++) {
		if (round > 0)
			change(serious->flag, false);
		change(serious->flag, true);
		if (!inbox.names[serious->code])
			return round == 0 ? "no alert names the fault" : "its return is silent";
		if (inbox.messages[ALERT_FIRING] > 1)
			return "there are several messages";
		if (inbox.messages[ALERT_RESOLVED] > 0)
			return "there is a false recovery notice";
	}
	return NULL;
}

static unsigned count_failures(enum community community, const struct standing *standing)
{
	unsigned failures = 0;

	for (size_t i = 0; i < ARRAY_COUNT(serious_faults); i++) {
		const struct serious *serious = &serious_faults[i];
		const char *failure;

		if (serious->needs_exit && community == TWO_FRIENDS)
			continue;
		start(community, standing->domain_count);
		failure = play(standing, serious);
		if (failure != NULL) {
			fprintf(stderr, "%s, %s + %s: %s\n  %s\n", community_names[community], standing->name,
			        finding_type(serious->code)->name, failure, cluster_diagnosis_text());
			fprintf(stderr, "  %s\n", cluster_warnings_text(LUZ));
			failures++;
		}
		cluster_teardown(NULL);
	}
	return failures;
}

static void a_standing_fault_silences_no_serious_one(void **state)
{
	unsigned failures = 0;

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(standing_faults); i++) {
		for (unsigned community = 0; community <= standing_faults[i].last; community++)
			failures += count_failures((enum community)community, &standing_faults[i]);
	}
	assert_int_equal(failures, 0);
}

static void alerts_are_sent_from_a_domain_that_passes_spf(void **state)
{
	(void)state;
	start(POOL, DOMAINS);
	assert_string_not_equal(inbox.sender.text, domains[SECOND].text);
	change(&faults.zones[MAIN].lacks_spf, true);
	assert_string_equal(inbox.sender.text, domains[SECOND].text);
	cluster_teardown(NULL);
}

static void subtler_hijacks_alert_while_a_relay_is_dead(void **state)
{
	(void)state;
	for (enum community community = STATIC_MX; community <= TWO_FRIENDS; community++) {
		start(community, 1);
		change(&faults.is_relay_dead, true);
		cluster.world.mx_host = (struct audited_host){"mx.other.test", 5, .status = MX_HOST_ACCEPTS};
		cluster_wait(DETECTION_S);
		assert_true(inbox.names[FINDING_MX_HOST_ADDED]);
		cluster.world.static_host.addresses[0] = cluster.nodes[PAZ].settings.public4;
		cluster.world.static_host.address_count = 1;
		cluster_wait(DETECTION_S);
		assert_true(inbox.names[FINDING_MX_ADDRESSES_WRONG]);
		cluster_teardown(NULL);
	}
}

UNIT_MAIN(T(subtler_hijacks_alert_while_a_relay_is_dead), T(alerts_are_sent_from_a_domain_that_passes_spf),
        T(a_standing_fault_silences_no_serious_one))
