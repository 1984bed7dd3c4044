/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/jobs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/ingress/admission.h"
#include "proto/pool/zone_record.h"
#include "proto/util/alloc.h"
#include "proto/util/sorted.h"
#include "tests/simulation/canaries.h"
#include "tests/simulation/dns.h"
#include "tests/simulation/mta.h"
#include "tests/simulation/node.h"
#include "tests/simulation/secondary.h"
#include "tests/simulation/static_mx.h"

enum {
	MESSAGE_KIB = 20,
	PARENT_TIMEOUT_PERCENT = 1,
};

#define SET_TEXT(array, text) snprintf(array, sizeof(array), "%s", text)

struct job_call {
	struct world *world;
	struct node *node;
	const struct job_request *request;
	struct job_result *result;
};

/* Returns the requested domain at `index` if the node's MTA has its mailboxes, else NULL. */
static const struct domain *local_domain(const struct job_call *call, unsigned index)
{
	const struct domain *domain = world_find_domain(call->world, call->request->domains.names[index]);

	return domain != NULL && domain->has_mailbox[call->node->index] ? domain : NULL;
}

/* --- DNS --- */

static int compare_mx(const void *a, const void *b)
{
	const struct mx_record *left = a, *right = b;

	if (left->preference != right->preference)
		return left->preference < right->preference ? -1 : 1;
	return strcmp(left->host, right->host);
}

static void answer_mx(struct mx_answer *answer, const struct domain_mx *records, unsigned count)
{
	for (unsigned i = 0; i < count; i++) {
		struct mx_record *record = array_add(&answer->records, &answer->record_count, sizeof *record);

		record->preference = (uint16_t)records[i].preference;
		SET_TEXT(record->host, records[i].host);
	}
	if (count > 1)
		qsort(answer->records, count, sizeof *answer->records, compare_mx);
}

static void run_mx_lookup(const struct job_call *call)
{
	static const struct domain_mx outsider = {10, "mx.elsewhere.example"};
	const struct domain_list *names = &call->request->domains;
	struct mx_result *result = &call->result->mx;

	for (unsigned i = 0; i < names->count; i++) {
		const struct domain *domain = world_find_domain(call->world, names->names[i]);
		struct mx_answer *answer = array_add(&result->answers, &result->count, sizeof *answer);

		SET_TEXT(answer->domain, names->names[i]);
		answer->status = MX_LOOKUP_OK;
		if (domain == NULL)
			answer_mx(answer, &outsider, 1);
		else if (domain->outage_until_ms > call->world->now_ms)
			answer->status = MX_LOOKUP_NO_ANSWER;
		else if (domain->forged_until_ms > call->world->now_ms)
			answer_mx(answer, &domain->forged_mx, 1);
		else
			answer_mx(answer, domain->mx, domain->mx_count);
	}
}

/* Adds the MX hosts whose first label is the member's KEY16, with their published addresses. */
static struct audited_host resolve_static_host(
        const struct job_call *call, const char *name, unsigned preference)
{
	struct audited_host host = {.preference = (uint16_t)preference, .status = MX_HOST_STATIC};

	SET_TEXT(host.name, name);
	secondary_audit(call->world, call->node, &host);
	audited_host_adopt_newest(&host);
	return host;
}

static void audit_static_hosts(const struct job_call *call, const struct domain *domain)
{
	struct domain_audit *audit = &call->result->domain_audit;
	struct domain_name own = member_host(call->world, 0, call->node->key);

	for (const struct domain_mx *mx = domain->mx; mx < domain->mx + domain->mx_count; mx++) {
		if (strncmp(mx->host, call->request->own_label, KEY_POOL_LENGTH) == 0)
			*(struct audited_host *)array_add(&audit->hosts, &audit->host_count,
			        sizeof *audit->hosts) = resolve_static_host(call, mx->host, mx->preference);
	}
	if (strcmp(own.text + KEY_POOL_LENGTH + 1, domain->name) == 0 &&
	        audit_find_host(audit, own.text) == NULL)
		audit->planned = resolve_static_host(call, own.text, 0);
}

/* Simulated domains have one name server and no external MX host that rejects their mail. */
static void run_domain_audit(const struct job_call *call)
{
	const struct domain *domain = world_find_domain(call->world, call->request->zone);
	struct domain_audit *audit = &call->result->domain_audit;
	struct audited_server *server = array_add(&audit->servers, &audit->server_count, sizeof *server);

	audit->security = DELEGATION_UNSIGNED;
	audit->dane.status = DANE_UNSIGNED;
	SET_TEXT(audit->zone, call->request->zone);
	SET_TEXT(server->name, "ns.registrar.example");
	server->has_answered = domain == NULL || domain->outage_until_ms <= call->world->now_ms;
	if (domain != NULL && server->has_answered && call->world->pool_count == 0)
		audit_static_hosts(call, domain);
}

static void run_dns_update(const struct job_call *call)
{
	if (!static_mx_update(call->world, call->node, &call->request->dns_update))
		job_result_fail(call->result, JOB_ERROR_FAILED, text_reason("update failed: SERVFAIL"));
}

static void run_host_lookup(const struct job_call *call)
{
	call->result->host_lookup.address4 = call->node->dynamic_dns_address;
	if (call->node->dynamic_dns_address.length == 0)
		job_result_fail(call->result, JOB_ERROR_FAILED, text_reason("no such host"));
}

static void ask_name_server(struct world *world, unsigned pool, const struct pool_server *server,
        const char *own_name, struct name_server_answer *answer)
{
	const struct served_zone *zone = pool_server_zone(world, pool, server);
	struct address_set addresses;

	SET_TEXT(answer->name, server->name);
	answer->address = server->address;
	if (zone == NULL) {
		SET_TEXT(answer->reason.text, "timed out");
		return;
	}
	answer->is_authoritative = true;
	answer->serial = (uint32_t)zone->serial;
	answer->key_tag = (uint16_t)(zone->node->index + 1);
	if (own_name[0] == '\0')
		return;
	answer->lacks_own_name = served_zone_lookup(zone, own_name, &addresses) != DNS_OK;
	answer->own_address_count = addresses.count;
	memcpy(answer->own_addresses, addresses.list, addresses.count * sizeof *addresses.list);
}

static void run_delegation(const struct job_call *call)
{
	struct world *world = call->world;
	struct delegation_result *result = &call->result->delegation;

	for (unsigned i = 0; i < call->request->delegation.count; i++) {
		const struct delegation_query *query = &call->request->delegation.pools[i];
		struct pool_answer *answer = array_add(&result->pools, &result->count, sizeof *answer);
		unsigned pool;

		SET_TEXT(answer->pool, query->pool);
		if (strcmp(query->pool, SPARE_POOL) == 0) {
			answer->status = POOL_NOT_DELEGATED;
			continue;
		}
		pool = pool_index(world, call->node, query->pool);
		if (random_chance(world, PARENT_TIMEOUT_PERCENT)) {
			answer->status = POOL_LOOKUP_FAILED;
			SET_TEXT(answer->reason.text, "timed out");
			continue;
		}
		answer->status = POOL_DELEGATED;
		for (unsigned k = 0; k < WORLD_PUBLISHERS; k++)
			ask_name_server(world, pool, &world->pools[pool].servers[k], query->own_name,
			        array_add(&answer->servers, &answer->server_count, sizeof *answer->servers));
	}
}

static void check_copy(struct world *world, unsigned pool, struct zone_copy *copy)
{
	for (unsigned i = 0; i < WORLD_PUBLISHERS; i++) {
		const struct pool_server *server = &world->pools[pool].servers[i];
		const struct served_zone *zone = pool_server_zone(world, pool, server);

		if (zone == NULL || address_compare(&server->address, &copy->address) != 0)
			continue;
		copy->status = SIGNATURE_VALID;
		copy->expires_s =
		        node_wall_ms(server->node, zone->signed_ms) / SECOND + ZONE_SIGNATURE_LIFETIME_S;
		memcpy(copy->signer, zone->dnskeys[0], DNSKEY_SIZE);
		memcpy(copy->keys, zone->dnskeys, sizeof copy->keys);
		copy->key_count = zone->dnskey_count;
	}
}

/* Occasionally returns a forged DS for a random member's key, which fails validation. */
static void run_pool_dnssec(const struct job_call *call)
{
	struct world *world = call->world;
	struct pool_dnssec_result *result = &call->result->pool_dnssec;
	uint8_t dnskey[DNSKEY_SIZE];
	unsigned pool;

	result->status = DS_VALIDATED;
	if (strcmp(call->request->zone, SPARE_POOL) == 0)
		return;
	pool = pool_index(world, call->node, call->request->zone);
	for (unsigned i = 0; i < WORLD_PUBLISHERS && pool_is_secure(pool); i++) {
		node_dnskey(world->pools[pool].servers[i].node, dnskey);
		result->ds[result->ds_count++] = ds_record_of(call->request->zone, dnskey);
	}
	if (random_chance(world, PARENT_TIMEOUT_PERCENT)) {
		node_dnskey(&world->nodes[random_index(world, world->node_count)], dnskey);
		result->ds[result->ds_count++] = ds_record_of(call->request->zone, dnskey);
		result->status = DS_NOT_VALIDATED;
	}
	for (unsigned i = 0; i < call->request->pool_dnssec.count; i++) {
		struct zone_copy *copy = array_add(&result->copies, &result->copy_count, sizeof *copy);

		copy->address = call->request->pool_dnssec.servers[i];
		check_copy(world, pool, copy);
	}
}

/* --- SMTP probes --- */

/* Returns true if the MTA of `relay` answers the probe for that host name with that key (SPEC 11.2). */
static bool answers_probe(const struct node *relay, const struct relay_probe_request *request)
{
	const struct domain_list *hosts = &relay->mta.routes.probe_hosts;
	bool knows_host = false;

	for (unsigned i = 0; i < hosts->count; i++)
		knows_host |= strcmp(hosts->names[i], request->host) == 0;
	return relay->is_byzantine || (knows_host && memcmp(relay->key, request->key, KEY_SIZE) == 0);
}

/* Returns the host name in the SMTP banner that `node` sees at `address`, or "" if it cannot connect. */
static struct domain_name find_banner(
        struct world *world, const struct node *node, const struct address *address)
{
	const struct node *relay = node_at_public(world, address);
	const struct internet_host *host = internet_host(world, address);

	if (node->is_port25_blocked)
		return (struct domain_name){""};
	if (node_has_fault(world, node, FAULT_SMTP_INTERCEPTED))
		return (struct domain_name){"mail.provider.example"};
	if (node_has_fault(world, node, FAULT_SMTP_OUT_BLOCKED))
		return (struct domain_name){""};
	if (relay != NULL && mta_is_reachable(world, relay))
		return mta_banner(relay);
	if (relay == NULL && host != NULL && host->reassigned_ms != 0)
		return (struct domain_name){"mail.unrelated.example"};
	return (struct domain_name){""};
}

static void run_relay_probe(const struct job_call *call)
{
	struct world *world = call->world;
	const struct relay_probe_request *request = &call->request->relay_probe;
	struct relay_probe_result *result = &call->result->relay_probe;
	struct node *relay = node_at_public(world, &request->address);
	struct domain_name banner = find_banner(world, call->node, &request->address);

	if (banner.text[0] == '\0') {
		result->status = RELAY_PROBE_UNREACHABLE;
		SET_TEXT(result->reason.text, "timed out");
	} else if (relay == NULL || node_has_fault(world, call->node, FAULT_SMTP_INTERCEPTED) ||
	           !answers_probe(relay, request)) {
		bool is_other = relay == NULL || node_has_fault(world, call->node, FAULT_SMTP_INTERCEPTED);

		result->status = is_other ? RELAY_PROBE_WRONG_HOST : RELAY_PROBE_INCONCLUSIVE;
		snprintf(result->reason.text, REASON_SIZE, "%.100s", banner.text);
	} else {
		result->status = RELAY_PROBE_CONFIRMED;
	}
}

static void run_canary(const struct job_call *call)
{
	const struct canary_request *request = &call->request->canary;
	struct canary_result *result = &call->result->canary;
	struct node *relay = address_is_loopback(&request->address)
	                             ? call->node
	                             : node_at_vpn(call->world, &request->address);

	result->outcome = canary_send(call->world, call->node, relay, request);
	SET_TEXT(result->reply.text, canary_outcome_names[result->outcome]);
}

static void run_home_probe(const struct job_call *call)
{
	static const char *const reasons[HOME_STATUSES] = {
	        [HOME_UNKNOWN] = "",
	        [HOME_GOOD] = "",
	        [HOME_TEMPFAIL] = "450 4.1.2 Domain not found",
	        [HOME_WRONG_KEY] = "no pinned key",
	        [HOME_UNREACHABLE] = "timed out",
	};
	const struct home_probe_request *request = &call->request->home_probe;
	struct home_probe_result *result = &call->result->home_probe;

	result->status = mta_probe_home(call->world, call->node, &request->next_hop);
	SET_TEXT(result->reason.text, reasons[result->status]);
}

/* --- The local MTA --- */

static void run_mta_probe(const struct job_call *call)
{
	struct mta_probe_result *result = &call->result->mta_probe;

	result->is_up = !node_has_fault(call->world, call->node, FAULT_MTA_DOWN);
	if (!result->is_up) {
		SET_TEXT(result->reason.text, "connection refused");
		return;
	}
}

static void add_queue_stats(const struct job_call *call, const struct domain *domain)
{
	const struct mail_log *log = call->world->mail;
	struct queue_result *result = &call->result->queue;
	struct backlog queued = call->node->mta.backlog[domain->index];
	int64_t oldest_ms = queued.count > 0 ? queued.since_ms : NEVER_MS;
	enum deferral deferral = queued.count > 0 ? DEFERRAL_REPLY : DEFERRAL_NONE;
	struct queue_stats *stats;

	for (unsigned i = 0; i < log->pending_count; i++) {
		const struct mail *mail = log->pending[i];

		if (mail->holder != call->node || mail->domain != domain)
			continue;
		queued.count++;
		queued.kib += MESSAGE_KIB;
		oldest_ms = min_ms(oldest_ms, mail->accepted_ms);
		deferral = mail->deferral;
	}
	if (queued.count == 0)
		return;
	stats = array_add(&result->domains, &result->count, sizeof *stats);
	*stats = (struct queue_stats){.count = queued.count,
	        .kib = queued.kib,
	        .oldest_s = node_wall_ms(call->node, oldest_ms) / SECOND,
	        .deferral = deferral,
	        .reply_code = deferral == DEFERRAL_REPLY ? 450 : 0};
	SET_TEXT(stats->domain, domain->name);
}

static void add_expiry_counter(const struct job_call *call, const struct domain *domain)
{
	const struct expiry_counter *counter = &call->node->mta.expired[domain->index].counter;
	struct queue_result *result = &call->result->queue;

	if (counter->count > 0)
		memcpy(array_add(&result->expired, &result->expired_count, sizeof *counter), counter,
		        sizeof *counter);
}

static void run_queue(const struct job_call *call)
{
	call->result->queue.lifetime_s = (uint64_t)call->world->queue_lifetime_ms / SECOND;
	for (unsigned i = 0; i < call->request->domains.count; i++) {
		const struct domain *domain = world_find_domain(call->world, call->request->domains.names[i]);

		if (domain == NULL)
			continue;
		add_queue_stats(call, domain);
		add_expiry_counter(call, domain);
	}
}

static void run_flush(const struct job_call *call)
{
	struct world *world = call->world;

	for (unsigned i = 0; i < call->request->domains.count; i++)
		mail_flush(world, call->node, world_find_domain(world, call->request->domains.names[i]));
}

static void run_recipients(const struct job_call *call)
{
	struct buffer local_parts = {.max = SIZE_MAX};

	for (unsigned user = 0; user < UNKNOWN_USER; user++)
		buffer_append_texts(&local_parts, mta_local_parts[user], "\n");
	for (unsigned i = 0; i < call->request->domains.count; i++) {
		const struct domain *domain = local_domain(call, i);

		if (domain != NULL)
			recipient_lists_add(
			        &call->result->recipients.listed, domain->name, buffer_bytes(&local_parts));
	}
	buffer_fini(&local_parts);
}

static void run_recipient_maps(const struct job_call *call)
{
	const struct recipient_lists *lists = &call->request->recipients;
	struct mta *mta = &call->node->mta;

	memset(mta->is_unlisted, 0, sizeof mta->is_unlisted);
	for (unsigned i = 0; i < lists->count; i++) {
		const struct domain *domain = world_find_domain(call->world, lists->lists[i].domain);
		struct bytes left = text_bytes(lists->lists[i].local_parts), local_part;

		for (unsigned user = 0; domain != NULL && user < WORLD_USERS; user++)
			mta->is_unlisted[domain->index][user] = true;
		while (domain != NULL && domains_next(&left, &local_part)) {
			for (unsigned user = 0; user < WORLD_USERS; user++) {
				if (bytes_equal(local_part, text_bytes(mta_local_parts[user])) ||
				        bytes_equal(local_part, text_bytes("*")))
					mta->is_unlisted[domain->index][user] = false;
			}
		}
	}
}

static void run_route_maps(const struct job_call *call)
{
	if (node_has_fault(call->world, call->node, FAULT_DISK_FULL))
		job_result_fail(call->result, JOB_ERROR_FAILED, text_reason("No space left on device"));
	else
		mta_set_routes(
		        call->world, call->node, &call->request->route_maps, &call->result->route_maps);
}

static void run_relay_roster(const struct job_call *call)
{
	const struct roster_request *roster = &call->request->roster;
	struct mta *mta = &call->node->mta;

	if (node_has_fault(call->world, call->node, FAULT_DISK_FULL)) {
		job_result_fail(call->result, JOB_ERROR_FAILED, text_reason("No space left on device"));
		return;
	}
	if (rule_fails(call->world, RULE_SMALL_ROSTER, roster->count <= call->world->node_count)) {
		violation(call->world, RULE_SMALL_ROSTER, "%s admits %u relays", call->node->name,
		        roster->count);
		return;
	}
	memcpy(mta->roster, roster->relays, roster->count * sizeof *roster->relays);
	mta->roster_count = roster->count;
	for (unsigned i = 0; i < call->world->domain_count; i++) {
		for (unsigned j = 0; j < call->world->node_count; j++) {
			const struct node *relay = &call->world->nodes[j];

			mta->has_moved[i][j] = admission_domain_has_moved(roster,
			        relay == call->node ? local_relay_key : relay->key,
			        call->world->domains[i].name);
		}
	}
}

/* Adds each claimed domain to `report`. The node's server rejects those for which it has no mailboxes. */
static void report_domains(const struct world *world, const struct node *node, struct ingress_status *report)
{
	for (unsigned i = 0; i < world->domain_count; i++) {
		const struct domain *domain = &world->domains[i];
		struct checked_domain *entry;

		if (!domain->is_claimed[node->index])
			continue;
		entry = array_add(&report->domains, &report->domain_count, sizeof *entry);
		entry->domain = domain_name_of(text_bytes(domain->name));
		entry->is_rejected = !domain->has_mailbox[node->index];
	}
	report->domain_count =
	        sorted_dedupe(report->domains, report->domain_count, sizeof *report->domains, by_name);
}

static void run_ingress_status(const struct job_call *call)
{
	bool is_server_down = node_has_fault(call->world, call->node, FAULT_MTA_DOWN) ||
	                      node_has_fault(call->world, call->node, FAULT_SERVER_SILENT);
	const struct mta *mta = &call->node->mta;

	call->result->ingress = (struct ingress_result){
	        .has_listener = !node_has_fault(call->world, call->node, FAULT_INGRESS_DOWN),
	        .report = {.time_s = node_wall_ms(call->node, call->world->now_ms) / SECOND,
	                .probed_ms = node_wall_ms(call->node, call->world->now_ms),
	                .is_listening = true,
	                .server = is_server_down ? SERVER_STATE_DOWN : SERVER_STATE_OK,
	                .canaries = array_copy(mta->canaries, COUNT_OF(mta->canaries), sizeof *mta->canaries),
	                .canary_count = COUNT_OF(mta->canaries),
	                .accepts_ipv6 = true},
	};
	report_domains(call->world, call->node, &call->result->ingress.report);
}

/* Returns an empty result, for jobs whose subject is not modeled. */
static void run_noop(const struct job_call *call)
{
	(void)call;
}

static void run_alert(const struct job_call *call)
{
	const struct alert_request *alert = &call->request->alert;

	trace(call->world, call->node, "alert: %s for %s", alert_kind_names[alert->kind],
	        alert->subjects.count > 0 ? alert->subjects.names[0] : "nothing");
}

static void run_outage_notice(const struct job_call *call)
{
	const struct outage_notice_request *notice = &call->request->outage;

	trace(call->world, call->node, "notice %s to %s", notice_kind_names[notice->kind], notice->name);
}

void job_run(
        struct world *world, struct node *node, const struct job_request *request, struct job_result *result)
{
	static void (*const runners[JOBS])(const struct job_call *call) = {
	        [JOB_MX_LOOKUP] = run_mx_lookup,
	        [JOB_RELAY_PROBE] = run_relay_probe,
	        [JOB_CANARY] = run_canary,
	        [JOB_HOME_PROBE] = run_home_probe,
	        [JOB_MTA_PROBE] = run_mta_probe,
	        [JOB_LOCAL_PORT] = run_noop,
	        [JOB_QUEUE] = run_queue,
	        [JOB_FLUSH] = run_flush,
	        [JOB_HOME_QUEUE] = run_noop,
	        [JOB_HOME_FLUSH] = run_noop,
	        [JOB_HOST_LOOKUP] = run_host_lookup,
	        [JOB_HELO_LOOKUP] = run_noop,
	        [JOB_EXIT_PORT] = run_noop,
	        [JOB_EXIT_NAMES] = run_noop,
	        [JOB_EXIT_DANE] = run_noop,
	        [JOB_SPF_LOOKUP] = run_noop,
	        [JOB_EXIT_HOST] = run_noop,
	        [JOB_LIST_MESSAGES] = run_noop,
	        [JOB_DELEGATION] = run_delegation,
	        [JOB_POOL_DNSSEC] = run_pool_dnssec,
	        [JOB_DOMAIN_AUDIT] = run_domain_audit,
	        [JOB_DNS_UPDATE] = run_dns_update,
	        [JOB_RECIPIENTS] = run_recipients,
	        [JOB_RECIPIENT_MAPS] = run_recipient_maps,
	        [JOB_ROUTE_MAPS] = run_route_maps,
	        [JOB_RELAY_ROSTER] = run_relay_roster,
	        [JOB_INGRESS_STATUS] = run_ingress_status,
	        [JOB_ALERT] = run_alert,
	        [JOB_OUTAGE_NOTICE] = run_outage_notice,
	};

	if (runners[request->type] == NULL) {
		fprintf(stderr, "simulator: jobs.c has no model of job %d\n", (int)request->type);
		abort();
	}
	runners[request->type](&(struct job_call){world, node, request, result});
}

int64_t job_wait_ms(const struct job_result *result)
{
	enum { SMTP_TIMEOUT_MS = 10 * SECOND, MX_TIMEOUT_MS = 15 * SECOND }; /* as in agent/jobs/ */

	if (result->error != JOB_OK)
		return 0;
	if ((result->type == JOB_RELAY_PROBE && result->relay_probe.status == RELAY_PROBE_UNREACHABLE) ||
	        (result->type == JOB_HOME_PROBE && result->home_probe.status == HOME_UNREACHABLE) ||
	        (result->type == JOB_CANARY && result->canary.outcome == CANARY_UNREACHABLE))
		return SMTP_TIMEOUT_MS;
	for (unsigned i = 0; i < result->mx.count; i++) {
		if (result->mx.answers[i].status == MX_LOOKUP_NO_ANSWER)
			return MX_TIMEOUT_MS;
	}
	return 0;
}
