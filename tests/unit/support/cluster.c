/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/cluster.h"

#include "tests/unit/support/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/core_state.h"
#include "proto/ingress/admission.h"
#include "proto/ingress/canary_token.h"
#include "proto/pool/zone_record.h"
#include "proto/util/alloc.h"
#include "proto/util/assert.h"
#include "proto/util/sorted.h"

enum { LINKS_MAX = 4096, STEP_MS = 500, SETTLE_S = 400 };
#define INCOMING UINT32_C(0x80000000)

struct cluster cluster;

/* A connection. Its session ID on the accepting side is INCOMING plus its index. */
static struct link {
	struct node *dialer, *listener;
	uint32_t dialer_session;
	bool is_open;
} links[LINKS_MAX];
static unsigned link_count;

static struct node *node_at(const struct address *address)
{
	for (struct node *node = cluster.nodes; node < cluster.nodes + NODES; node++) {
		if (address_compare(&node->settings.vpn.address, address) == 0 ||
		        address_compare(&node->settings.public4, address) == 0)
			return node;
	}
	return NULL;
}

/* --- Jobs --- */

static void answer_mx(struct mx_result *result)
{
	struct mx_answer *answer = allocate(1, sizeof *answer);

	*result = (struct mx_result){answer, 1};
	finding_set_name(answer->domain, "luz.test");
	answer->status = cluster.world.mx_status;
	answer->sts = cluster.world.sts;
	if (answer->status != MX_LOOKUP_OK) {
		snprintf(answer->reason.text, REASON_SIZE, "ns.luz.test: no answer");
		return;
	}
	answer->records = array_copy(cluster.world.mx, 2, sizeof *answer->records);
	while (answer->record_count < 2 && cluster.world.mx[answer->record_count].host[0] != '\0')
		answer->record_count++;
}

static void answer_static_hosts(const struct job_request *request, struct domain_audit *audit)
{
	for (const struct mx_record *mx = cluster.world.mx; mx < cluster.world.mx + 2; mx++) {
		struct audited_host *host;
		uint8_t key[KEY16_SIZE];

		if (strncmp(mx->host, request->own_label, KEY_POOL_LENGTH) != 0 ||
		        settings_member_name(&cluster.nodes[LUZ].settings, mx->host, key))
			continue;
		host = array_add(&audit->hosts, &audit->host_count, sizeof *host);
		*host = cluster.world.static_host;
		host->preference = mx->preference;
		finding_set_name(host->name, mx->host);
	}
}

/* Of two name servers, the second is silent unless there is a quorum. */
static void answer_audit(const struct job_request *request, struct domain_audit *audit)
{
	answer_static_hosts(request, audit);
	audit->security = cluster.world.has_ds ? DELEGATION_SIGNED : DELEGATION_UNSIGNED;
	audit->dane = cluster.world.dane;
	for (unsigned i = 0; i < 2; i++) {
		struct audited_server *server =
		        array_add(&audit->servers, &audit->server_count, sizeof *server);

		finding_set_name(server->name, i == 0 ? "ns.luz.test" : "ns2.luz.test");
		server->has_answered = cluster.world.mx_status == MX_LOOKUP_OK ||
		                       (cluster.world.mx_status == MX_LOOKUP_NO_QUORUM && i == 0);
		server->signature = SIGNATURE_VALID;
		server->reason = text_reason(server->has_answered ? "" : "SERVFAIL");
		server->records = array_copy(cluster.world.mx, 2, sizeof *server->records);
		while (server->has_answered && server->record_count < 2 &&
		        cluster.world.mx[server->record_count].host[0] != '\0')
			server->record_count++;
	}
	if (cluster.world.mx_host.name[0] != '\0')
		*(struct audited_host *)array_add(&audit->hosts, &audit->host_count, sizeof *audit->hosts) =
		        cluster.world.mx_host;
	audit->servers[0].is_local = cluster.world.inside_mx.host[0] != '\0';
	if (audit->servers[0].is_local)
		audit->servers[0].records[0] = cluster.world.inside_mx;
}

static void answer_delegation(struct delegation_result *result)
{
	struct pool_answer *pool = allocate(1, sizeof *pool);

	*result = (struct delegation_result){pool, 1};
	finding_set_name(pool->pool, "mx.libre.test");
	pool->status = POOL_DELEGATED;
	pool->server_count = cluster.world.has_one_name_server ? 1 : 2;
	pool->servers = allocate(pool->server_count, sizeof *pool->servers);
	for (uint8_t i = 0; i < pool->server_count; i++) {
		struct name_server_answer *server = &pool->servers[i];

		snprintf(server->name, sizeof server->name, "ns%d.libre.test", i + 1);
		server->address = (struct address){ADDRESS_V4_BYTES, {198, 51, 100, (uint8_t)(200 + i)}};
		server->is_authoritative = true;
		memcpy(server->own_addresses, cluster.world.luz_addresses,
		        sizeof cluster.world.luz_addresses);
		server->own_address_count = cluster.world.luz_address_count;
	}
	pool->servers[0].address = cluster.nodes[ANA].settings.public4;
	if (cluster.world.luz_address.length == 0)
		return;
	pool->servers[0].own_addresses[0] = cluster.world.luz_address;
	pool->servers[0].own_address_count = 1;
}

static void answer_mta_probe(const struct node *node, struct mta_probe_result *result)
{
	result->is_up = !node->mta_is_down && !node->is_port_shared;
	result->has_high_port = node->has_high_port;
	result->has_mail_loop = node->has_mail_loop;
	if (node->is_port_shared)
		result->reason = failure_reason(FAILURE_PORT_SHARED);
	if (node->mta_is_down)
		snprintf(result->reason.text, REASON_SIZE, "Connection refused");
}

static void answer_relay_probe(
        const struct node *node, const struct relay_probe_request *request, struct relay_probe_result *result)
{
	const struct node *relay = node_at(&request->address);

	if (relay == NULL || !relay->settings.relay || relay->mta_is_down || node->is_port25_blocked)
		return;
	result->status = relay->blocklisted == node ? RELAY_PROBE_INCONCLUSIVE : RELAY_PROBE_CONFIRMED;
	if ((relay->wrong_host_seen_by >> (node - cluster.nodes) & 1) != 0)
		result->status = RELAY_PROBE_WRONG_HOST;
}

static void record_canary(const struct canary_arrival *arrival)
{
	canary_token_record(&cluster.arrived, cluster.nodes[LUZ].settings.canary_secret, arrival,
	        cluster.now.wall_ms / 1000);
}

static void flood_after(struct canary_arrival made_up)
{
	for (unsigned i = 0; i < CANARY_ARRIVALS_PER_RELAY; i++) {
		made_up.token[0]++;
		record_canary(&made_up);
	}
	for (unsigned i = 0; i < cluster.canary_count && i < CANARIES_REMEMBERED; i++)
		record_canary(&cluster.sent[i]);
}

static void answer_canary(
        const struct node *sender, const struct job_request *request, struct canary_result *result)
{
	const struct node *relay =
	        address_is_loopback(&request->canary.address) ? sender : node_at(&request->canary.address);
	struct canary_arrival arrival;

	result->outcome = CANARY_UNREACHABLE;
	if (relay == NULL || !relay->settings.relay || relay->mta_is_down || relay->is_offline)
		return;
	result->outcome = relay->canary_fault != CANARY_NONE ? relay->canary_fault : CANARY_ACCEPTED;
	snprintf(result->reply.text, REASON_SIZE, "%s by %s", canary_outcome_names[result->outcome],
	        relay->settings.name);
	cluster.last_canary = request->canary;
	if (request->canary.is_queued && relay->queue_is_stuck)
		return;
	if (relay->canary_fault != CANARY_NONE || relay->home_status != HOME_GOOD)
		return;
	memcpy(arrival.relay, (relay->delivers_as != NULL ? relay->delivers_as : relay)->person.key,
	        KEY_SIZE);
	if (relay == sender) /* as the real ingress does */
		memcpy(arrival.relay, local_relay_key, KEY_SIZE);
	memcpy(arrival.token, request->canary.token, CANARY_TOKEN_SIZE);
	record_canary(&arrival);
	if (cluster.is_flooded)
		flood_after(arrival);
	if (cluster.canary_count < CANARIES_REMEMBERED)
		cluster.sent[cluster.canary_count] = arrival;
	cluster.canary_count++;
}

/* Copies the domain scan result set by the test. By default, the server accepts all local domains. */
static void answer_domain_scan(const struct node *node, struct ingress_status *report)
{
	if (report->domains != NULL) {
		report->domains = array_copy(report->domains, report->domain_count, sizeof *report->domains);
		return;
	}
	report->domains = allocate(node->settings.domain_count + 1, sizeof *report->domains);
	for (unsigned i = 0; i < node->settings.domain_count; i++)
		report->domains[i].domain = node->settings.domains[i];
	report->domain_count =
	        sorted_dedupe(report->domains, node->settings.domain_count, sizeof *report->domains, by_name);
}

static void answer_ingress_status(const struct node *node, struct ingress_result *result)
{
	const struct ingress_status *report = &node->ingress.report;

	*result = node->ingress;
	answer_domain_scan(node, &result->report);
	result->report.time_s = cluster.now.wall_ms / 1000 - node->ingress_report_age_s;
	result->report.probed_ms = cluster.now.wall_ms - node->probe_age_s * 1000;
	result->report.counts = array_copy(report->counts, report->count_count, sizeof *report->counts);
	result->report.canary_count = cluster.arrived.canary_count;
	result->report.canaries =
	        array_copy(cluster.arrived.canaries, cluster.arrived.canary_count, sizeof *report->canaries);
}

static enum job_error write_roster(struct node *node, const struct roster_request *roster)
{
	if (node->roster_job_fails)
		return JOB_ERROR_FAILED;
	INVARIANT(roster->count <= ROSTER_SIZE);
	memcpy(node->roster, roster->relays, roster->count * sizeof *roster->relays);
	node->roster_count = roster->count;
	memcpy(node->exits, roster->exits, sizeof node->exits);
	node->exit_count = roster->exit_count;
	for (unsigned i = 0; i < NODES; i++)
		node->defers_from[i] =
		        admission_domain_has_moved(roster, cluster.nodes[i].person.key, "luz.test");
	return JOB_OK;
}

static void answer_listing(struct node *node, struct message_listing *result)
{
	*result = node->messages;
	result->list = array_copy(result->list, result->count, sizeof *result->list);
	node->listings++;
}

static void answer_queue(const struct node *node, struct queue_result *result)
{
	*result = (struct queue_result){.lifetime_s = 30 * 86400, .lost_s = node->lost_s};
	for (size_t i = 0; i < ARRAY_COUNT(node->lost) && node->lost[i].count > 0; i++)
		*(struct queue_stats *)array_add(&result->lost, &result->lost_count, sizeof *node->lost) =
		        node->lost[i];
	result->stuck = node->stuck;
	result->others = node->others;
	if (node->queued.count > 0)
		*(struct queue_stats *)array_add(&result->domains, &result->count, sizeof node->queued) =
		        node->queued;
}

static void answer_job(struct node *node, const struct effect *effect)
{
	struct job_result result = {.type = effect->request->type, .id = effect->id};

	if (result.type == JOB_MX_LOOKUP)
		answer_mx(&result.mx);
	else if (result.type == JOB_DOMAIN_AUDIT)
		answer_audit(effect->request, &result.domain_audit);
	else if (result.type == JOB_DELEGATION)
		answer_delegation(&result.delegation);
	else if (result.type == JOB_MTA_PROBE)
		answer_mta_probe(node, &result.mta_probe);
	else if (result.type == JOB_RELAY_PROBE)
		answer_relay_probe(node, &effect->request->relay_probe, &result.relay_probe);
	else if (result.type == JOB_CANARY)
		answer_canary(node, effect->request, &result.canary);
	else if (result.type == JOB_INGRESS_STATUS)
		answer_ingress_status(node, &result.ingress);
	else if (result.type == JOB_RELAY_ROSTER)
		result.error = write_roster(node, &effect->request->roster);
	else if (result.type == JOB_HOME_PROBE)
		result.home_probe.status = node->home_status;
	else if ((result.type == JOB_QUEUE || result.type == JOB_HOME_QUEUE) && node->queue_job_fails)
		result.error = JOB_ERROR_MALFORMED;
	else if (result.type == JOB_QUEUE || result.type == JOB_HOME_QUEUE)
		answer_queue(node, &result.queue);
	else if (result.type == JOB_OUTAGE_NOTICE)
		node->notices[effect->request->outage.kind]++;
	else if (result.type == JOB_LIST_MESSAGES)
		answer_listing(node, &result.messages);
	cluster.request = effect->request;
	if (cluster.tamper != NULL)
		cluster.tamper((enum node_index)(node - cluster.nodes), &result);
	core_job_done(node->core, cluster.now, &result);
	job_result_fini(&result);
}

/* --- Connections --- */

static void dial(struct node *node, const struct effect *effect)
{
	struct node *listener = node_at(&effect->endpoint.address);

	if (listener == NULL || listener->is_offline) {
		core_closed(node->core, cluster.now, effect->session, DISCONNECT_NO_ROUTE);
		return;
	}
	INVARIANT(link_count < LINKS_MAX);
	links[link_count] = (struct link){node, listener, effect->session, true};
	core_opened(listener->core, cluster.now, INCOMING + link_count++, &node->settings.vpn);
	core_opened(node->core, cluster.now, effect->session, &effect->endpoint);
}

/* Passes an EFFECT_SEND or EFFECT_CLOSE to the other end of its connection. */
static void transmit(const struct node *node, const struct effect *effect)
{
	for (unsigned i = 0; i < link_count; i++) {
		struct link *link = &links[i];
		bool is_dialer = link->dialer == node && link->dialer_session == effect->session;
		struct node *other = is_dialer ? link->listener : link->dialer;
		uint32_t session = is_dialer ? INCOMING + i : link->dialer_session;

		if (!link->is_open || other->is_offline || (!is_dialer && effect->session != INCOMING + i))
			continue;
		link->is_open = effect->type == EFFECT_SEND;
		if (link->is_open)
			core_recv(other->core, cluster.now, session, bytes_of(effect->data, effect->length));
		else
			core_closed(other->core, cluster.now, session, DISCONNECT_CLOSED);
	}
}

static void count_event(struct node *node, const struct effect *effect)
{
	struct event_record record;

	memcpy(&record, effect->data, sizeof record);
	node->events[record.code]++;
}

static void transfer_zone(const struct node *node, const struct effect *effect)
{
	struct mx_record mx = cluster_mx(0, LUZ, "");
	size_t count;
	const struct zone_record *records = zone_records_of(effect, &count);

	cluster.world.luz_address_count = 0;
	for (size_t i = 0; i < count; i++) {
		if (records[i].type == ZONE_ADDRESS && strcmp(records[i].owner, mx.host) == 0)
			cluster.world.luz_addresses[cluster.world.luz_address_count++] = records[i].address;
	}
	core_zone_done(node->core, cluster.now, effect->id, true, text_bytes(""));
}

/* Takes ownership of `effect`. */
static void store(struct node *node, struct effect effect)
{
	for (unsigned i = 0; i < node->stored_count; i++) {
		if (strcmp(node->stored[i].name, effect.name) == 0) {
			effect_fini(&node->stored[i]);
			node->stored[i] = effect;
			return;
		}
	}
	*(struct effect *)array_add(&node->stored, &node->stored_count, sizeof effect) = effect;
}

static void clear_stored(struct node *node)
{
	while (node->stored_count > 0)
		effect_fini(&node->stored[--node->stored_count]);
	free(node->stored);
	node->stored = NULL;
}

static void execute_effect(struct node *node, const struct effect *effect)
{
	if (effect->type == EFFECT_JOB)
		answer_job(node, effect);
	else if (effect->type == EFFECT_DIAL)
		dial(node, effect);
	else if (effect->type == EFFECT_SEND || effect->type == EFFECT_CLOSE)
		transmit(node, effect);
	else if (effect->type == EFFECT_ZONE)
		transfer_zone(node, effect);
	else if (effect->type == EFFECT_LOG)
		count_event(node, effect);
}

/* Runs timers and effects until nothing is left to do at the present time. */
static void run_instant(void)
{
	for (bool is_busy = true; is_busy;) {
		is_busy = false;
		for (struct node *node = cluster.nodes; node < cluster.nodes + NODES; node++) {
			struct effect effect;

			if (!node->is_offline && core_deadline(node->core) <= cluster.now.mono_ms)
				core_tick(node->core, cluster.now);
			while (!node->is_offline && core_effect_next(node->core, &effect)) {
				execute_effect(node, &effect);
				if (effect.type == EFFECT_PERSIST)
					store(node, effect);
				else
					effect_fini(&effect);
				is_busy = true;
			}
		}
	}
}

/* --- For tests --- */

void cluster_wait(int64_t seconds)
{
	for (int64_t elapsed_ms = 0; elapsed_ms < seconds * 1000; elapsed_ms += STEP_MS) {
		run_instant();
		cluster.now.mono_ms += STEP_MS;
		cluster.now.wall_ms += STEP_MS;
	}
}

void cluster_run(int64_t seconds)
{
	for (struct node *node = cluster.nodes; node < cluster.nodes + NODES; node++) {
		if (!node->is_offline)
			core_check(node->core, cluster.now);
	}
	cluster_wait(seconds);
}

struct node_view cluster_view(enum node_index node)
{
	core_refresh_health(cluster.nodes[node].core, cluster.now);
	run_instant();
	return core_view_node(cluster.nodes[node].core);
}

const struct finding *cluster_warning(enum node_index node, enum finding_code code)
{
	struct node_view view = cluster_view(node);

	for (unsigned i = 0; i < view.warning_count; i++) {
		if (view.warnings[i].code == code)
			return &view.warnings[i];
	}
	return NULL;
}

static bool is_alert_raised(enum node_index node, enum finding_code code)
{
	const struct alerts *alerts = &cluster.nodes[node].core->alerts;

	for (unsigned i = 0; i < alerts->count; i++) {
		if (alerts->list[i].code == code && !alerts->list[i].subject.is_outage)
			return alerts->list[i].audience == AUDIENCE_OPERATOR;
	}
	return false;
}

void cluster_raise_alert(enum node_index node, enum finding_code code)
{
	strcpy(cluster.nodes[node].settings.alert_command, "/bin/true");
	cluster_configure(node);
	cluster_run(1800);
	assert_true(is_alert_raised(node, code));
}

bool cluster_resolves(enum node_index node, enum finding_code code)
{
	cluster_run(900);
	assert_null(cluster_warning(node, code));
	return !is_alert_raised(node, code);
}

void cluster_assert_finding(const struct finding *finding, const char *name)
{
	bool has_detail = strchr(name, '/') != NULL && finding_detail(finding) != NULL;
	char actual[128];

	snprintf(actual, sizeof actual, "%s%s%s", finding_type(finding->code)->name, has_detail ? "/" : "",
	        has_detail ? finding_detail(finding) : "");
	assert_string_equal(actual, name);
}

static void print_word(FILE *out, const char *word)
{
	if (word[0] != '\0')
		fprintf(out, " %s", word);
}

static void print_number(FILE *out, long long number)
{
	if (number != 0)
		fprintf(out, " %lld", number);
}

static void print_finding(FILE *out, const struct finding *finding)
{
	fputs(finding_type(finding->code)->name, out);
	if (finding_detail(finding) != NULL)
		fprintf(out, "/%s", finding_detail(finding));
	for (const struct node *node = cluster.nodes; node < cluster.nodes + NODES; node++) {
		if (finding->has_member && memcmp(finding->member, node->person.key, KEY_SIZE) == 0)
			print_word(out, node->settings.name);
	}
	print_word(out, finding->domain);
	print_word(out, finding->pool);
	print_word(out, finding->host);
	print_number(out, finding->preference);
	if (finding->address.length > 0)
		print_word(out, address_text(&finding->address).text);
	print_number(out, (long long)finding->count);
	print_number(out, finding->expired_s);
	print_word(out, finding->is_removable ? "removable" : "");
	print_word(out, reason_as_text(finding->reason).text);
}

static const char *findings_text(const struct finding *list, unsigned count)
{
	static char text[2048];
	FILE *out = fmemopen(text, sizeof text, "w+");

	for (unsigned i = 0; i < count; i++) {
		fputs(i > 0 ? "; " : "", out);
		print_finding(out, &list[i]);
	}
	fclose(out);
	return text;
}

const char *cluster_diagnosis_text(void)
{
	return findings_text(&cluster_view(LUZ).domains[0].diagnosis, 1);
}

const char *cluster_warnings_text(enum node_index node)
{
	struct node_view view = cluster_view(node);

	return findings_text(view.warnings, view.warning_count);
}

struct mx_record cluster_mx(uint16_t preference, enum node_index node, const char *suffix)
{
	struct mx_record record = {.preference = preference};

	snprintf(record.host, sizeof record.host, "%s.mx.libre.test%s",
	        key16_text(cluster.nodes[node].person.key).text, suffix);
	return record;
}

void cluster_add_friend(enum node_index node, enum node_index friend)
{
	const struct person *person = &cluster.nodes[friend].person;
	struct friend *entry = &cluster.nodes[node].friends[cluster.nodes[node].settings.friend_count++];

	entry->is_allowed = true;
	memcpy(entry->key, person->key, KEY_SIZE);
	memcpy(entry->name, person->card.name, sizeof entry->name);
	entry->endpoint = person->card.vpn;
}

void cluster_configure(enum node_index node)
{
	core_settings(cluster.nodes[node].core, cluster.now, &cluster.nodes[node].settings);
}

void cluster_reboot(enum node_index index)
{
	struct node *node = &cluster.nodes[index];

	for (unsigned i = 0; i < link_count; i++) {
		struct link *link = &links[i];

		if (!link->is_open || (link->dialer != node && link->listener != node))
			continue;
		link->is_open = false;
		if (link->dialer == node)
			core_closed(link->listener->core, cluster.now, INCOMING + i, DISCONNECT_CLOSED);
		else
			core_closed(link->dialer->core, cluster.now, link->dialer_session, DISCONNECT_CLOSED);
	}
	core_destroy(node->core);
	node->core = core_create(node->person.secret, (uint8_t[32]){(uint8_t)index, 1});
	for (unsigned i = 0; i < node->stored_count; i++) {
		const struct effect *record = &node->stored[i];

		if (record->length > 0)
			core_restore(node->core, record->name, bytes_of(record->data, record->length));
	}
	cluster_configure(index);
}

void cluster_restart(enum node_index index)
{
	clear_stored(&cluster.nodes[index]);
	cluster_reboot(index);
}

int cluster_setup_stopped(void **state)
{
	static const char *const names[NODES] = {"luz", "ana", "eva", "paz"};
	static const enum node_index friendships[][2] = {{LUZ, ANA}, {LUZ, EVA}, {ANA, EVA}, {ANA, PAZ}};
	static const struct domain_name domain = {"luz.test"};

	(void)state;
	memset(&cluster, 0, sizeof cluster);
	link_count = 0;
	cluster.now = (struct timestamp){.mono_ms = 1000000, .wall_ms = INT64_C(1800000000000)};
	for (enum node_index i = LUZ; i < NODES; i++) {
		struct node *node = &cluster.nodes[i];
		uint8_t seed[32] = {(uint8_t)i};

		person_init(&node->person, names[i][0], names[i]);
		node->core = core_create(node->person.secret, seed);
		node->settings = settings_of(&node->person);
		node->settings.friends = node->friends;
		node->settings.relay = i == ANA || i == EVA;
		node->home_status = HOME_GOOD;
		node->ingress = (struct ingress_result){.has_listener = true,
		        .report = {.is_listening = true, .server = SERVER_STATE_OK, .accepts_ipv6 = true}};
		finding_set_name(node->queued.domain, domain.text);
	}
	for (size_t i = 0; i < sizeof friendships / sizeof *friendships; i++) {
		cluster_add_friend(friendships[i][0], friendships[i][1]);
		cluster_add_friend(friendships[i][1], friendships[i][0]);
	}
	cluster.nodes[LUZ].settings.domains = &domain;
	cluster.nodes[LUZ].settings.domain_count = 1;
	cluster.nodes[ANA].settings.publish = true;
	cluster.world.mx[0] = cluster_mx(10, LUZ, "");
	cluster.world.static_host.status = MX_HOST_STATIC;
	return 0;
}

void cluster_start(void)
{
	for (enum node_index i = LUZ; i < NODES; i++)
		cluster_configure(i);
	cluster_run(SETTLE_S);
}

int cluster_setup(void **state)
{
	cluster_setup_stopped(state);
	cluster_start();
	return 0;
}

int cluster_teardown(void **state)
{
	(void)state;
	for (enum node_index i = LUZ; i < NODES; i++) {
		core_destroy(cluster.nodes[i].core);
		clear_stored(&cluster.nodes[i]);
	}
	free(cluster.arrived.canaries);
	return 0;
}
