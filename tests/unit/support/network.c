/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/network.h"

#include "proto/util/assert.h"

#define INCOMING_BIT 0x80000000u
enum { CONNECTIONS_MAX = 4096 };

struct host hosts[HOSTS_MAX];
struct timestamp network_now;

/* hosts[0] is the dialer. Both hosts are NULL once the connection is closed. */
static struct connection {
	struct host *hosts[2];
	uint32_t ids[2];
} connections[CONNECTIONS_MAX];
static unsigned connection_count;
static uint8_t start_count;

int network_setup(void **state)
{
	(void)state;
	network_now = (struct timestamp){.mono_ms = 1000000, .wall_ms = INT64_C(1800000000000)};
	connection_count = 0;
	memset(hosts, 0, sizeof hosts);
	for (unsigned i = 0; i < HOSTS_MAX; i++)
		person_init(&hosts[i].person, (char)('a' + i), "host");
	return 0;
}

int network_teardown(void **state)
{
	(void)state;
	for (unsigned i = 0; i < HOSTS_MAX; i++) {
		core_destroy(hosts[i].core);
		host_lose_disk(&hosts[i]);
	}
	return 0;
}

void hosts_befriend(struct host *a, struct host *b)
{
	persons_befriend(&a->person, &b->person);
}

void host_start(struct host *host)
{
	const uint8_t seed[32] = {++start_count};

	host->settings = settings_of(&host->person);
	host->settings.publish = host->publishes;
	memcpy(host->friends, host->settings.friends, host->settings.friend_count * sizeof *host->friends);
	host->settings.friends = host->friends;
	for (unsigned i = 0; i < host->settings.friend_count; i++)
		host->friends[i].endpoint =
		        hosts[key_text(host->friends[i].key).text[0] - 'a'].person.card.vpn;
	host->core = core_create(host->person.secret, seed);
	for (const struct effect *entry = host->persisted; entry < host->persisted + PERSISTED_MAX; entry++) {
		if (entry->length > 0)
			core_restore(host->core, entry->name, bytes_of(entry->data, entry->length));
	}
	host_reload(host);
}

void host_lose_disk(struct host *host)
{
	for (unsigned i = 0; i < PERSISTED_MAX; i++)
		effect_fini(&host->persisted[i]);
	memset(host->persisted, 0, sizeof host->persisted);
}

void host_reload(struct host *host)
{
	core_settings(host->core, network_now, &host->settings);
}

static void close_from(struct connection *connection, unsigned end)
{
	struct host *other = connection->hosts[!end];

	if (!other->is_cut_off && !connection->hosts[end]->is_cut_off)
		core_closed(other->core, network_now, connection->ids[!end], DISCONNECT_CLOSED);
	*connection = (struct connection){.hosts = {NULL}};
}

void host_stop(struct host *host)
{
	for (unsigned i = 0; i < 2 * connection_count; i++) {
		if (connections[i / 2].hosts[i % 2] == host)
			close_from(&connections[i / 2], i % 2);
	}
	core_destroy(host->core);
	host->core = NULL;
}

static void dial(struct host *from, const struct effect *effect)
{
	uint32_t incoming_id = INCOMING_BIT | connection_count;

	from->dials++;
	for (struct host *to = hosts; to < hosts + HOSTS_MAX; to++) {
		if (to->core == NULL ||
		        address_compare(&to->person.card.vpn.address, &effect->endpoint.address) != 0)
			continue;
		if (from->is_cut_off || to->is_cut_off)
			return;
		INVARIANT(connection_count < CONNECTIONS_MAX);
		connections[connection_count++] =
		        (struct connection){{from, to}, {effect->session, incoming_id}};
		core_opened(to->core, network_now, incoming_id, &from->person.card.vpn);
		core_opened(from->core, network_now, effect->session, &effect->endpoint);
		return;
	}
	core_closed(from->core, network_now, effect->session, DISCONNECT_NO_LISTENER);
}

/* Carries out an EFFECT_SEND or an EFFECT_CLOSE. */
static void transmit(struct host *from, const struct effect *effect)
{
	unsigned end = (effect->session & INCOMING_BIT) != 0;

	for (struct connection *connection = connections; connection < connections + connection_count;
	        connection++) {
		struct host *to = connection->hosts[!end];

		if (connection->hosts[end] != from || connection->ids[end] != effect->session)
			continue;
		if (effect->type == EFFECT_CLOSE) {
			close_from(connection, end);
			return;
		}
		from->sent_ms = network_now.mono_ms;
		if (!from->is_cut_off && !to->is_cut_off)
			core_recv(to->core, network_now, connection->ids[!end],
			        bytes_of(effect->data, effect->length));
	}
}

/* Stores an EFFECT_PERSIST, and takes its data. */
static void persist(struct host *host, struct effect *effect)
{
	struct effect *entry = host->persisted;

	while (entry->name[0] != '\0' && strcmp(entry->name, effect->name) != 0) {
		entry++;
		INVARIANT(entry < host->persisted + PERSISTED_MAX);
	}
	effect_fini(entry);
	*entry = *effect;
	effect->data = NULL;
}

static void start_job(struct host *host, const struct effect *effect)
{
	if (effect->request->type == JOB_MX_LOOKUP)
		host->mx_job_id = effect->id;
	if (effect->request->type == JOB_MTA_PROBE && host->mta != NULL)
		core_job_done(host->core, network_now,
		        &(struct job_result){
		                .type = JOB_MTA_PROBE, .id = effect->id, .mta_probe = *host->mta});
}

/* Carries out the queued effects of `host`. Returns false if there were none. */
static bool execute_effects(struct host *host)
{
	struct effect effect;
	bool was_busy = false;

	while (host->core != NULL && core_effect_next(host->core, &effect)) {
		if (effect.type == EFFECT_DIAL)
			dial(host, &effect);
		else if (effect.type == EFFECT_SEND || effect.type == EFFECT_CLOSE)
			transmit(host, &effect);
		else if (effect.type == EFFECT_PERSIST)
			persist(host, &effect);
		else if (effect.type == EFFECT_JOB)
			start_job(host, &effect);
		else if (effect.type == EFFECT_LOG)
			host->events[((const struct event_record *)(const void *)effect.data)->code]++;
		effect_fini(&effect);
		was_busy = true;
	}
	return was_busy;
}

static void execute_all_effects(void)
{
	for (bool is_busy = true; is_busy;) {
		is_busy = false;
		for (unsigned i = 0; i < HOSTS_MAX; i++)
			is_busy |= execute_effects(&hosts[i]);
	}
}

void network_run(int64_t duration_ms)
{
	int64_t end_ms = network_now.mono_ms + duration_ms;

	for (execute_all_effects(); network_now.mono_ms < end_ms; execute_all_effects()) {
		int64_t next_ms = end_ms;

		for (unsigned i = 0; i < HOSTS_MAX; i++) {
			if (hosts[i].core != NULL)
				next_ms = min_ms(
				        next_ms, max_ms(core_deadline(hosts[i].core), network_now.mono_ms));
		}
		network_now.wall_ms += next_ms - network_now.mono_ms;
		network_now.mono_ms = next_ms;
		for (unsigned i = 0; i < HOSTS_MAX; i++) {
			if (hosts[i].core != NULL && core_deadline(hosts[i].core) <= next_ms)
				core_tick(hosts[i].core, network_now);
		}
	}
}

struct member *host_entry(const struct host *host, const struct host *other)
{
	return members_find(&host->core->members, other->person.key);
}

struct peer *host_session(const struct host *host, const struct host *other)
{
	return peers_up(&host->core->peers, other->person.key);
}

void host_send(struct host *from, const struct host *to, const struct message *message)
{
	from->core->ctx.now = network_now;
	peer_send(host_session(from, to), &from->core->ctx, message);
	execute_all_effects();
}
