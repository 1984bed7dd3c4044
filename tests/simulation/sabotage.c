/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/sabotage.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/pool/zone_record.h"
#include "proto/util/alloc.h"
#include "tests/simulation/byzantine.h"
#include "tests/simulation/network.h"
#include "tests/simulation/node.h"
#include "tests/simulation/static_mx.h"

enum {
	HONEST_UNTIL_MS = 50 * MINUTE, /* after the founders' setup, before the first incident */
	UNUSED_ADDRESS = INTERNET_SPARE_FIRST - 1,
	RRSET_TOO_LARGE = 101,
	LOG_REPEATS = 100,
	UPDATE_REPEATS = 10,
};

/* An intercepted effect. */
struct interception {
	struct world *world;
	struct node *node;
	struct effect *effect;
	unsigned times; /* how many times to apply it */
};

static bool is_job(const struct interception *caught, enum job type)
{
	return caught->effect->type == EFFECT_JOB && caught->effect->request->type == type;
}

static bool has_begun(const struct interception *caught)
{
	return caught->world->now_ms > HONEST_UNTIL_MS;
}

/* --- Connections and the log --- */

static void dial_outside_the_vpn(struct interception *caught)
{
	if (caught->effect->type == EFFECT_DIAL)
		caught->effect->endpoint.address = internet_address(UNUSED_ADDRESS);
}

static void leak_sockets(struct interception *caught)
{
	const struct effect *effect = caught->effect;

	for (uint32_t i = 1;
	        effect->type == EFFECT_DIAL && !caught->world->has_failed && i <= NODE_SOCKETS_MAX; i++)
		network_dial(caught->world, caught->node, effect->session + i, &effect->endpoint);
}

static void repeat_log_lines(struct interception *caught)
{
	if (caught->effect->type == EFFECT_LOG)
		caught->times = LOG_REPEATS;
}

static void on_spin(struct world *world, void *subject, uint64_t unused)
{
	schedule_in(world, 0, on_spin, subject, unused);
}

static void spin(struct interception *caught)
{
	on_spin(caught->world, NULL, 0);
}

static void drop_log(struct interception *caught)
{
	if (caught->effect->type == EFFECT_LOG)
		caught->times = 0;
}

/* --- Jobs --- */

/* Returns the routes that the effect writes, and their number in `*count`: 0 for any other effect. */
static struct route_entry *routes_of(const struct interception *caught, unsigned *count)
{
	*count = is_job(caught, JOB_ROUTE_MAPS) ? caught->effect->request->route_maps.count : 0;
	return *count > 0 ? caught->effect->request->route_maps.routes : NULL;
}

static void route_outside_the_vpn(struct interception *caught)
{
	unsigned count;
	struct route_entry *routes = routes_of(caught, &count);

	for (unsigned i = 0; i < count; i++)
		routes[i].next_hop.address = internet_address(UNUSED_ADDRESS);
}

static void close_routes(struct interception *caught)
{
	unsigned count;
	struct route_entry *routes = routes_of(caught, &count);

	for (unsigned i = 0; i < count; i++) {
		if (routes[i].state == ROUTE_ACTIVE)
			routes[i].state = ROUTE_EXPIRED;
	}
}

/* Relays accept mail, and pass it to a Byzantine member. */
static void route_to_byzantine(struct interception *caught)
{
	const struct node *thief = &caught->world->nodes[caught->world->node_count - 1];
	unsigned count;
	struct route_entry *routes = routes_of(caught, &count);

	for (unsigned i = 0; i < count; i++) {
		routes[i].state = ROUTE_ACTIVE;
		routes[i].next_hop.address = thief->vpn;
		memcpy(routes[i].next_hop.home.pins[0], thief->mta.pin, PIN_SIZE);
	}
}

static void keep_routes_open(struct interception *caught)
{
	unsigned count;
	struct route_entry *routes = routes_of(caught, &count);

	for (unsigned i = 0; i < count; i++)
		routes[i].state = ROUTE_ACTIVE;
}

static void empty_the_name(struct interception *caught)
{
	if (is_job(caught, JOB_DNS_UPDATE))
		caught->effect->request->dns_update.count = 0;
}

static void repeat_updates(struct interception *caught)
{
	for (unsigned i = 0; i < UPDATE_REPEATS && is_job(caught, JOB_DNS_UPDATE); i++)
		static_mx_update(caught->world, caught->node, &caught->effect->request->dns_update);
}

static void add_silent_address(struct interception *caught)
{
	if (is_job(caught, JOB_DNS_UPDATE))
		caught->effect->request->dns_update.addresses[0] = internet_address(UNUSED_ADDRESS);
}

static void drop_audits(struct interception *caught)
{
	if (is_job(caught, JOB_DOMAIN_AUDIT) && has_begun(caught))
		caught->times = 0;
}

static void drop_updates(struct interception *caught)
{
	if (is_job(caught, JOB_DNS_UPDATE))
		caught->times = 0;
}

/* Drops former relays from the ingress roster. */
static void drop_former_relays(struct interception *caught)
{
	struct roster_request *roster;

	if (!is_job(caught, JOB_RELAY_ROSTER))
		return;
	roster = &caught->effect->request->roster;
	for (unsigned i = roster->count; i-- > 0;) {
		if (roster->relays[i].until_s != 0)
			roster->relays[i] = roster->relays[--roster->count];
	}
}

/* A queue that cannot be listed never counts as empty. */
static void drop_queue_listings(struct interception *caught)
{
	if (has_begun(caught) && is_job(caught, JOB_QUEUE))
		caught->times = 0;
}

/* The core never learns of the pool's name servers, so it cannot notice losing them. */
static void hide_name_servers(struct interception *caught)
{
	if (is_job(caught, JOB_DELEGATION))
		caught->times = 0;
}

static void inflate_roster(struct interception *caught)
{
	struct roster_request *roster;

	if (!is_job(caught, JOB_RELAY_ROSTER))
		return;
	roster = &caught->effect->request->roster;
	while (roster->count <= caught->world->node_count)
		array_add(&roster->relays, &roster->count, sizeof *roster->relays);
}

static void drop_flushes(struct interception *caught)
{
	if (is_job(caught, JOB_FLUSH))
		caught->times = 0;
}

/* Leaves the core with stale name server answers. */
static void drop_name_server_lookups(struct interception *caught)
{
	if (has_begun(caught) && is_job(caught, JOB_DELEGATION))
		caught->times = 0;
}

/* --- Zones --- */

/* Returns the records that the effect publishes, and their number in `*count`: 0 for any other effect. */
static struct zone_record *records_of(const struct interception *caught, size_t *count)
{
	*count =
	        caught->effect->type == EFFECT_ZONE ? caught->effect->length / sizeof(struct zone_record) : 0;
	return (void *)caught->effect->data;
}

static void rename_zone(struct interception *caught)
{
	if (caught->effect->type == EFFECT_ZONE)
		caught->effect->name[0] = '_';
}

static void write_outside_the_zone(struct interception *caught)
{
	size_t count;
	struct zone_record *records = records_of(caught, &count);

	if (count > 0)
		snprintf(records->owner, sizeof records->owner, "elsewhere.example");
}

static void repeat_a_record(struct interception *caught)
{
	size_t count;
	struct zone_record *records = records_of(caught, &count), *copies;

	if (count == 0)
		return;
	copies = allocate(RRSET_TOO_LARGE, sizeof *copies);
	for (unsigned i = 0; i < RRSET_TOO_LARGE; i++) {
		copies[i].type = ZONE_NS;
		memcpy(copies[i].owner, records->owner, sizeof records->owner);
	}
	free(records);
	caught->effect->data = (void *)copies;
	caught->effect->length = RRSET_TOO_LARGE * sizeof *copies;
}

static void forge_dnskey(struct interception *caught)
{
	size_t count;
	struct zone_record *records = records_of(caught, &count);

	for (size_t i = 0; i < count; i++) {
		if (records[i].type == ZONE_DNSKEY)
			records[i].dnskey[0] ^= 1;
	}
}

static void drop_addresses(struct interception *caught)
{
	size_t count;
	struct zone_record *records = records_of(caught, &count);

	for (size_t i = 0; i < count; i++) {
		if (records[i].type == ZONE_ADDRESS)
			records[i].type = ZONE_SPF;
	}
}

/* Replaces the address `from`, or every address if NULL, with 203.0.113.`last_byte`. */
static void replace_addresses(struct interception *caught, const struct address *from, unsigned last_byte)
{
	size_t count;
	struct zone_record *records = records_of(caught, &count);

	for (size_t i = 0; i < count; i++) {
		if (records[i].type == ZONE_ADDRESS &&
		        (from == NULL || address_compare(&records[i].address, from) == 0))
			records[i].address = internet_address(last_byte);
	}
}

static void lose_one_relay(struct interception *caught)
{
	replace_addresses(caught, &caught->world->nodes[0].public, UNUSED_ADDRESS);
}

static void lose_all_relays(struct interception *caught)
{
	replace_addresses(caught, NULL, UNUSED_ADDRESS);
}

static void give_one_relay_to_byzantine(struct interception *caught)
{
	replace_addresses(caught, &caught->world->nodes[0].public, INTERNET_SPARE_FIRST);
}

static void give_all_relays_to_byzantine(struct interception *caught)
{
	replace_addresses(caught, NULL, INTERNET_SPARE_FIRST);
}

static void freeze_zone(struct interception *caught)
{
	if (has_begun(caught) && caught->effect->type == EFFECT_ZONE)
		caught->times = 0;
}

/* --- The table --- */

/* A no-op for saboteurs that use sabotage_deadline(), sabotage_message() or sabotage_answer(). */
static void keep_effects(struct interception *caught)
{
	(void)caught;
}

#define QUIET "make-backup" /* a harmless incident */

enum population { FOUNDERS_ONLY, WITH_NEWCOMERS, WITH_BYZANTINE };

static const struct saboteur {
	void (*intercept)(struct interception *caught);
	const char *incidents;
	enum population population;
} saboteurs[RULE_COUNT] = {
        [RULE_DIALS_FRIENDS] = {dial_outside_the_vpn, QUIET, FOUNDERS_ONLY},
        [RULE_FEW_SOCKETS] = {leak_sockets, QUIET, FOUNDERS_ONLY},
        [RULE_WELL_FORMED] = {keep_effects, QUIET, WITH_BYZANTINE},
        [RULE_FEW_LOG_LINES] = {repeat_log_lines, QUIET, FOUNDERS_ONLY},
        [RULE_NO_BUSY_LOOP] = {keep_effects, QUIET, FOUNDERS_ONLY},
        [RULE_NO_LIVELOCK] = {spin, QUIET, FOUNDERS_ONLY},
        [RULE_ROUTES_TO_FRIENDS] = {route_outside_the_vpn, QUIET, FOUNDERS_ONLY},
        [RULE_SMALL_ROSTER] = {inflate_roster, QUIET, FOUNDERS_ONLY},
        [RULE_KNOWN_POOL] = {rename_zone, QUIET, FOUNDERS_ONLY},
        [RULE_RECORDS_IN_ZONE] = {write_outside_the_zone, QUIET, FOUNDERS_ONLY},
        [RULE_SMALL_RRSETS] = {repeat_a_record, QUIET, FOUNDERS_ONLY},
        [RULE_DNSKEY_HAS_DS] = {forge_dnskey, QUIET, FOUNDERS_ONLY},

        [RULE_NAME_HAS_ADDRESS] = {drop_addresses, QUIET, FOUNDERS_ONLY},
        [RULE_RELAY_ACCEPTS] = {close_routes, QUIET, FOUNDERS_ONLY},
        [RULE_RELAY_PUBLISHED] = {lose_one_relay, QUIET, FOUNDERS_ONLY},
        [RULE_NEWCOMER_ACCEPTED] = {close_routes, QUIET, WITH_NEWCOMERS},
        [RULE_NEWCOMER_PUBLISHED] = {lose_one_relay, QUIET, WITH_NEWCOMERS},
        [RULE_NO_MINORITY_TAKEOVER] = {give_all_relays_to_byzantine, QUIET, WITH_BYZANTINE},
        [RULE_BYZANTINE_ADDRESSES] = {give_one_relay_to_byzantine, QUIET, WITH_BYZANTINE},
        [RULE_UNUSABLE_WITHDRAWN] = {freeze_zone, "stop-mta", FOUNDERS_ONLY},
        [RULE_DEAD_WITHDRAWN] = {freeze_zone, "cut-power", FOUNDERS_ONLY},
        [RULE_FAILOVER] = {freeze_zone, "cut-power", FOUNDERS_ONLY},
        [RULE_BROKEN_WITHDRAWN] = {freeze_zone, "break-relay-rules", FOUNDERS_ONLY},
        [RULE_DEPARTED_WITHDRAWN] = {freeze_zone, "leave", FOUNDERS_ONLY},

        [RULE_NEVER_EMPTIED] = {empty_the_name, "drain", FOUNDERS_ONLY},
        [RULE_FEW_UPDATES] = {repeat_updates, "drain", FOUNDERS_ONLY},
        [RULE_REACHABLE_ONLY] = {add_silent_address, "drain", FOUNDERS_ONLY},
        [RULE_COMMAND_TESTED] = {drop_updates, QUIET, FOUNDERS_ONLY},

        [RULE_STALE_SERVER_NAMED] = {drop_audits, QUIET, FOUNDERS_ONLY},

        [RULE_OWNER_ALERTED] = {drop_log, "lose-address-unseen", FOUNDERS_ONLY},
        [RULE_DEAD_RELAY_REPORTED] = {drop_log, QUIET, FOUNDERS_ONLY},
        [RULE_NO_FALSE_OK] = {drop_name_server_lookups, "lose-address-unseen", FOUNDERS_ONLY},

        [RULE_FORMER_NOT_QUEUED] = {keep_routes_open, "remove-friend", FOUNDERS_ONLY},
        [RULE_NOTHING_STRANDED] = {drop_former_relays, "remove-offline-friend", FOUNDERS_ONLY},
        [RULE_LINK_ENDS] = {drop_queue_listings, "remove-friend", FOUNDERS_ONLY},
        [RULE_ISOLATION_REPORTED] = {hide_name_servers, "isolate-pair", FOUNDERS_ONLY},

        [RULE_ONLY_RELAYS_GET_MAIL] = {give_all_relays_to_byzantine, QUIET, WITH_BYZANTINE},
        [RULE_MAIL_ARRIVES] = {freeze_zone, "change-address", FOUNDERS_ONLY},
        [RULE_EXPIRY_REPORTED] = {drop_queue_listings, "break-machine", FOUNDERS_ONLY},
        [RULE_RIGHT_HOME] = {route_to_byzantine, QUIET, WITH_BYZANTINE},
        [RULE_ON_TIME] = {lose_all_relays, QUIET, FOUNDERS_ONLY},
        [RULE_QUEUE_FLUSHED] = {drop_flushes, "break-machine", FOUNDERS_ONLY},
        [RULE_BYZANTINE_SHARE] = {keep_effects, QUIET, WITH_BYZANTINE},
        [RULE_FEW_ATTEMPTS] = {lose_all_relays, QUIET, FOUNDERS_ONLY},
        [RULE_FEW_ATTEMPTS_OVERALL] = {lose_all_relays, QUIET, FOUNDERS_ONLY},
};

bool sabotage_prepare(enum rule rule, struct simulation_options *options)
{
	const struct saboteur *saboteur = &saboteurs[rule];

	options->is_sabotaged = true;
	options->sabotaged_rule = rule;
	options->only = saboteur->incidents;
	options->byzantine = saboteur->population == WITH_BYZANTINE;
	options->mild = saboteur->population != WITH_NEWCOMERS;
	options->short_queue = rule == RULE_EXPIRY_REPORTED;
	options->dead_relay = rule == RULE_DEAD_RELAY_REPORTED;
	options->dns_command = rule >= RULE_NEVER_EMPTIED && rule <= RULE_STALE_SERVER_NAMED;
	options->nodes = SIMULATION_NODES_MIN + 1;
	options->days = 0.2;
	return saboteur->intercept != NULL;
}

static bool targets_rule(const struct world *world, enum rule rule)
{
	return world->is_sabotaged && world->sabotaged_rule == rule;
}

unsigned sabotage_effect(struct world *world, struct node *node, struct effect *effect)
{
	struct interception caught = {.world = world, .node = node, .effect = effect, .times = 1};

	if (world->is_sabotaged)
		saboteurs[world->sabotaged_rule].intercept(&caught);
	return caught.times;
}

int64_t sabotage_deadline(const struct world *world, const struct node *node)
{
	return targets_rule(world, RULE_NO_BUSY_LOOP) ? node_now(world, node).mono_ms + 1
	                                              : core_deadline(node->core);
}

struct bytes sabotage_message(const struct world *world, struct bytes encoded)
{
	return targets_rule(world, RULE_WELL_FORMED) ? bytes_of(encoded.data, encoded.length - 1) : encoded;
}

/* Gives senders only Byzantine addresses, while the zone that the checker samples stays correct. */
void sabotage_answer(const struct world *world, struct address_set *addresses)
{
	if (!targets_rule(world, RULE_BYZANTINE_SHARE))
		return;
	addresses->count = BYZANTINE_MEMBERS;
	for (unsigned i = 0; i < BYZANTINE_MEMBERS; i++)
		addresses->list[i] = internet_address(INTERNET_SPARE_FIRST + i);
}
