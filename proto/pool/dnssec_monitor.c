/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/pool/dnssec_monitor.h"

#include <stdlib.h>

#include "proto/relay/persist.h"

enum {
	POLL_INTERVAL_MS = 60000,
	UNSETTLED_POLL_INTERVAL_MS = 10000,
	CLOCK_ERROR_MAX_S = 7 * 24 * 3600,
	UNSETTLED_MS = 120000, /* twice the time that publishers need to exchange their keys */
};

void dnssec_monitor_fini(struct dnssec_monitor *monitor)
{
	for (unsigned i = 0; i < POOLS_MAX; i++)
		free(monitor->pools[i].copies);
	*monitor = (struct dnssec_monitor){.members_generation = 0};
}

/* --- Queries --- */

/* Returns the index of the slot with this name, or POOLS_MAX. "" finds a free one. */
static unsigned slot_of(const struct dnssec_monitor *monitor, const char *name)
{
	unsigned index = 0;

	while (index < POOLS_MAX && strcmp(monitor->pools[index].pool, name) != 0)
		index++;
	return index;
}

const struct pool_dnssec *dnssec_monitor_get(const struct dnssec_monitor *monitor, const char *name)
{
	static const struct pool_dnssec unknown;
	unsigned index = slot_of(monitor, name);

	return index < POOLS_MAX ? &monitor->pools[index] : &unknown;
}

bool pool_clock_is_suspect(const struct pool_dnssec *pool, struct timestamp now)
{
	/* Date the answer using the current wall clock, so that a clock change since then is detected too. */
	int64_t answered_s = (now.wall_ms - (now.mono_ms - pool->answered_ms)) / 1000;

	/* Nothing validates with a wrong clock, so after state loss an unvalidated DS must count too. */
	if (!pool_has_ds(pool) && !pool->seems_to_have_ds)
		return false;
	if (pool->expiration_s == 0)
		return !pool->is_confirmed; /* successful validation implies a correct clock */
	return answered_s < pool->inception_s - CLOCK_ERROR_MAX_S ||
	       answered_s > pool->expiration_s + CLOCK_ERROR_MAX_S;
}

const struct pool_key *pool_find_key(const struct pool_dnssec *pool, const uint8_t dnskey[DNSKEY_SIZE])
{
	for (unsigned i = 0; i < pool->key_count; i++) {
		if (pool->keys[i].is_known && memcmp(pool->keys[i].dnskey, dnskey, DNSKEY_SIZE) == 0)
			return &pool->keys[i];
	}
	return NULL;
}

const struct zone_copy *pool_find_copy(const struct pool_dnssec *pool, const struct address *address)
{
	for (unsigned i = 0; i < pool->copy_count; i++) {
		if (address_compare(&pool->copies[i].address, address) == 0)
			return &pool->copies[i];
	}
	return NULL;
}

bool pool_is_delegated_to(
        const struct pool_dnssec *pool, const struct delegation *delegation, const struct address *address)
{
	for (unsigned i = 0; i < delegation->count; i++) {
		const struct name_server *server = &delegation->list[i];

		if (strcmp(server->pool, pool->pool) == 0 && address_compare(&server->address, address) == 0)
			return true;
	}
	return false;
}

bool zone_copy_has_key(const struct zone_copy *copy, const uint8_t dnskey[DNSKEY_SIZE])
{
	for (unsigned i = 0; i < copy->key_count; i++) {
		if (memcmp(copy->keys[i], dnskey, DNSKEY_SIZE) == 0)
			return true;
	}
	return false;
}

/* --- Persistence --- */

enum { BEFORE_STARTUP_MS = 1 }; /* the earliest time that does not mean "never" */

struct stored_keys {
	char pool[DOMAIN_LENGTH_MAX + 1];
	struct bytes dnskeys; /* DNSKEY_SIZE bytes each */
	uint32_t used;        /* bitmask of the keys that a delegated name server has signed with */
};
_Static_assert(POOL_KEYS_MAX <= 32, "each key needs a bit of stored_keys.used");

static const struct field stored_keys_fields[] = {
        FIELD(FIELD_STRING, struct stored_keys, pool, 0),
        FIELD(FIELD_BIN, struct stored_keys, dnskeys, (uint64_t)POOL_KEYS_MAX *DNSKEY_SIZE),
        FIELD(FIELD_UINT, struct stored_keys, used, UINT32_MAX, .is_appended = true),
};
static const struct schema stored_keys_schema = {SCHEMA(struct stored_keys, stored_keys_fields)};

static void persist_keys(const struct pool_dnssec *pool, struct context *ctx)
{
	uint8_t dnskeys[POOL_KEYS_MAX][DNSKEY_SIZE];
	struct stored_keys stored = {.used = 0};
	size_t count = 0;

	for (unsigned i = 0; i < pool->key_count; i++) {
		if (!pool->keys[i].is_known)
			continue;
		if (pool->keys[i].used_ms != 0)
			stored.used |= 1U << count;
		memcpy(dnskeys[count++], pool->keys[i].dnskey, DNSKEY_SIZE);
	}
	memcpy(stored.pool, pool->pool, sizeof stored.pool);
	stored.dnskeys = bytes_of(dnskeys, count * DNSKEY_SIZE);
	if (count > 0)
		persist_put(ctx, PERSIST_POOL_KEYS, text_bytes(pool->pool), &stored_keys_schema, &stored);
	else
		persist_delete(ctx, PERSIST_POOL_KEYS, text_bytes(pool->pool));
}

void dnssec_monitor_restore(struct dnssec_monitor *monitor, struct bytes value)
{
	struct stored_keys stored = {.pool = ""};
	unsigned index = slot_of(monitor, "");
	struct pool_dnssec *pool;

	if (!persist_decode(value, &stored_keys_schema, &stored) ||
	        stored.dnskeys.length % DNSKEY_SIZE != 0 ||
	        domain_check(stored.pool, strlen(stored.pool)) != RESULT_OK || index == POOLS_MAX ||
	        slot_of(monitor, stored.pool) < POOLS_MAX)
		return;
	pool = &monitor->pools[index];
	memcpy(pool->pool, stored.pool, sizeof pool->pool);
	for (size_t offset = 0; offset < stored.dnskeys.length; offset += DNSKEY_SIZE) {
		bool was_used = (stored.used & 1U << pool->key_count) != 0;
		struct pool_key *key = &pool->keys[pool->key_count++];

		*key = (struct pool_key){.ds = ds_record_of(pool->pool, stored.dnskeys.data + offset),
		        .is_known = true,
		        .used_ms = was_used ? BEFORE_STARTUP_MS : 0};
		memcpy(key->dnskey, stored.dnskeys.data + offset, DNSKEY_SIZE);
	}
}

/* --- Matching keys to DS records --- */

static void log_key(
        struct context *ctx, enum event_code code, const struct pool_dnssec *pool, const struct pool_key *key)
{
	context_event(ctx, &(struct event){.code = code,
	                           .domain = pool->pool,
	                           .reason = text_reason(ds_record_text(&key->ds).text)});
}

/* Returns the index of `ds` among `count` keys, or `count`. */
static unsigned index_of_ds(const struct pool_key *keys, unsigned count, const struct ds_record *ds)
{
	unsigned index = 0;

	while (index < count && !ds_record_equal(&keys[index].ds, ds))
		index++;
	return index;
}

/* Stores `dnskey` if a DS record matches it, regardless of where the key came from. */
static void offer_key(struct pool_dnssec *pool, struct context *ctx, const uint8_t dnskey[DNSKEY_SIZE])
{
	struct ds_record ds = ds_record_of(pool->pool, dnskey);
	unsigned index = index_of_ds(pool->keys, pool->key_count, &ds);

	if (index == pool->key_count || pool->keys[index].is_known)
		return;
	pool->keys[index].is_known = true;
	memcpy(pool->keys[index].dnskey, dnskey, DNSKEY_SIZE);
	log_key(ctx, EVENT_DNSKEY_ADDED, pool, &pool->keys[index]);
	persist_keys(pool, ctx);
}

static bool has_unknown_key(const struct pool_dnssec *pool)
{
	for (unsigned i = 0; i < pool->key_count; i++) {
		if (!pool->keys[i].is_known)
			return true;
	}
	return false;
}

/*
 * Searches the cards for missing keys, and then the name servers' copies of the zone. A publisher needs the
 * copies if it has no contact with the others, or has lost its state.
 */
static void search_keys(struct pool_dnssec *pool, struct context *ctx, const struct members *members)
{
	if (!has_unknown_key(pool))
		return;
	for (unsigned i = 0; i < members->count; i++) {
		if (members->list[i]->card.dnskey.length == DNSKEY_SIZE)
			offer_key(pool, ctx, members->list[i]->card.dnskey.data);
	}
	for (unsigned i = 0; i < pool->copy_count; i++) {
		for (unsigned k = 0; k < pool->copies[i].key_count; k++)
			offer_key(pool, ctx, pool->copies[i].keys[k]);
	}
}

static int compare_keys(const void *a, const void *b)
{
	const struct pool_key *one = a, *other = b;

	return memcmp(one->ds.digest, other->ds.digest, DS_DIGEST_MAX);
}

/* Replaces the DS set with a validated one. Unchanged records keep their state. */
static void replace_ds_set(
        struct pool_dnssec *pool, struct context *ctx, const struct pool_dnssec_result *result)
{
	struct pool_key keys[POOL_KEYS_MAX];
	bool has_lost_any = false;

	for (unsigned i = 0; i < result->ds_count; i++) {
		unsigned index = index_of_ds(pool->keys, pool->key_count, &result->ds[i]);

		keys[i] =
		        index < pool->key_count ? pool->keys[index] : (struct pool_key){.ds = result->ds[i]};
		if (keys[i].seen_ms == 0)
			keys[i].seen_ms = pool->checked_ms;
		if (index == pool->key_count)
			log_key(ctx, EVENT_DS_ADDED, pool, &keys[i]);
	}
	for (unsigned i = 0; i < pool->key_count; i++) {
		if (index_of_ds(keys, result->ds_count, &pool->keys[i].ds) < result->ds_count)
			continue;
		log_key(ctx, EVENT_DS_REMOVED, pool, &pool->keys[i]);
		has_lost_any = true;
	}
	/* Sort the keys: name servers shuffle an RRset, and a new order would look like a changed zone. */
	qsort(keys, result->ds_count, sizeof *keys, compare_keys);
	memcpy(pool->keys, keys, result->ds_count * sizeof *keys);
	pool->key_count = result->ds_count;
	pool->is_confirmed = true;
	if (has_lost_any)
		persist_keys(pool, ctx);
}

/*
 * Updates `key` from the delegated servers' valid zone copies: whether one is signed with it, and whether all
 * have it in their DNSKEY set.
 */
static void update_key_usage(
        const struct pool_dnssec *pool, const struct delegation *delegation, struct pool_key *key)
{
	bool is_lacking = false;

	for (unsigned i = 0; i < pool->copy_count; i++) {
		const struct zone_copy *copy = &pool->copies[i];

		if (copy->status != SIGNATURE_VALID ||
		        !pool_is_delegated_to(pool, delegation, &copy->address))
			continue;
		is_lacking |= !zone_copy_has_key(copy, key->dnskey);
		if (memcmp(copy->signer, key->dnskey, DNSKEY_SIZE) == 0)
			key->used_ms = pool->checked_ms;
	}
	if (is_lacking && key->missing_since_ms == 0) {
		key->missing_since_ms = pool->checked_ms;
		key->served_ms = 0;
	} else if (!is_lacking && key->served_ms == 0) {
		key->served_ms = pool->checked_ms;
		key->missing_since_ms = 0;
	}
}

/* --- Lookups --- */

static bool is_recent(const struct pool_dnssec *pool, int64_t since_ms)
{
	return since_ms != 0 && pool->checked_ms < since_ms + UNSETTLED_MS;
}

/* Schedules an earlier lookup than the task's default interval, if needed. */
static void schedule_lookup(const struct pool_dnssec *pool, struct context *ctx)
{
	struct bytes subject = text_bytes(pool->pool);
	bool is_unsettled = is_recent(pool, pool->failing_ms);

	for (unsigned i = 0; i < pool->key_count; i++)
		is_unsettled |= is_recent(pool, pool->keys[i].missing_since_ms);
	if (is_unsettled) {
		context_note_change(ctx);
		task_schedule(ctx, JOB_POOL_DNSSEC, subject, pool->checked_ms + UNSETTLED_POLL_INTERVAL_MS);
	}
	if (ctx->settings->publish) /* validation fails while our zone lacks a key that has a DS */
		task_schedule(ctx, JOB_POOL_DNSSEC, subject, pool->checked_ms + POLL_INTERVAL_MS);
	else if (pool_has_ds(pool))
		task_poll(ctx, JOB_POOL_DNSSEC, subject, POLL_INTERVAL_MS,
		        job_types[JOB_POOL_DNSSEC].task.steady_ms);
}

static void store_result(struct pool_dnssec *pool, const struct job_result *result)
{
	const struct pool_dnssec_result *found = &result->pool_dnssec;

	pool->status = found->status;
	pool->reason = result->error == JOB_OK ? found->reason : result->reason;
	free(pool->copies);
	pool->copies = array_copy(found->copies, found->copy_count, sizeof *pool->copies);
	pool->copy_count = found->copy_count;
	if (found->status == DS_UNKNOWN)
		return;
	pool->seems_to_have_ds = found->ds_count > 0;
	pool->ds_ttl_s = found->ds_ttl_s;
	pool->ns_ttl_s = found->ns_ttl_s;
	if (found->expiration_s == 0)
		return;
	pool->inception_s = found->inception_s;
	pool->expiration_s = found->expiration_s;
	pool->answered_ms = pool->checked_ms;
}

void dnssec_monitor_on_result(struct dnssec_monitor *monitor, struct context *ctx,
        const struct members *members, const struct delegation *delegation, const char *name,
        const struct job_result *result)
{
	struct pool_dnssec *pool = &monitor->pools[slot_of(monitor, name)];

	pool->checked_ms = max_ms(ctx->now.mono_ms, 1);
	store_result(pool, result);
	/*
	 * DS_PARENT_UNSIGNED may clear the DS set too: once we know a DS, `had_ds` makes the job validate
	 * that answer as well, so it cannot be forged.
	 */
	if (pool->status == DS_VALIDATED || pool->status == DS_PARENT_UNSIGNED) {
		replace_ds_set(pool, ctx, &result->pool_dnssec);
		pool->failing_ms = 0;
	} else if (pool->failing_ms == 0) {
		pool->failing_ms = pool->checked_ms;
	}
	search_keys(pool, ctx, members);
	for (unsigned k = 0; k < pool->key_count; k++) {
		struct pool_key *key = &pool->keys[k];
		bool was_used = key->used_ms != 0;

		if (key->is_known)
			update_key_usage(pool, delegation, key);
		/* Persist this, or a removed publisher would appear to be joining after we restart. */
		if (!was_used && key->used_ms != 0)
			persist_keys(pool, ctx);
	}
	schedule_lookup(pool, ctx);
}

static void add_server(struct pool_dnssec_request *request, const struct address *address)
{
	if (addresses_contain(request->servers, request->count, address))
		return;
	if (address->length != 0 && request->count < POOL_COPIES_MAX)
		request->servers[request->count++] = *address;
}

/* Builds a request to check our own name server, delegated or not, and the delegated ones that answer. */
static struct pool_dnssec_request request_for(
        const struct pool_dnssec *pool, const struct context *ctx, const struct delegation *delegation)
{
	struct pool_dnssec_request request = {.had_ds = pool_has_ds(pool)};

	if (ctx->settings->publish)
		add_server(&request, &ctx->settings->public4);
	for (unsigned i = 0; i < delegation->count; i++) {
		const struct name_server *server = &delegation->list[i];

		if (server->is_authoritative && strcmp(server->pool, pool->pool) == 0)
			add_server(&request, &server->address);
	}
	return request;
}

static bool has_same_servers(const struct pool_dnssec_request *a, const struct pool_dnssec_request *b)
{
	for (unsigned i = 0; i < a->count && i < b->count; i++) {
		if (address_compare(&a->servers[i], &b->servers[i]) != 0)
			return false;
	}
	return a->count == b->count;
}

bool dnssec_monitor_prepare(struct dnssec_monitor *monitor, const struct context *ctx,
        const struct delegation *delegation, const char *name, struct job_request *request)
{
	struct pool_dnssec *pool = &monitor->pools[slot_of(monitor, name)];

	if (delegation->seen_ms == 0)
		return false;
	request->pool_dnssec = pool->last_request = request_for(pool, ctx, delegation);
	memcpy(request->zone, pool->pool, sizeof request->zone);
	return true;
}

/* Schedules the first lookup, and another whenever the name servers change. */
static void refresh_on_ns_change(
        const struct pool_dnssec *pool, const struct context *ctx, const struct delegation *delegation)
{
	struct pool_dnssec_request wanted = request_for(pool, ctx, delegation);

	task_want(ctx, JOB_POOL_DNSSEC, text_bytes(pool->pool));
	if (!has_same_servers(&wanted, &pool->last_request))
		task_refresh(ctx, JOB_POOL_DNSSEC, text_bytes(pool->pool));
}

/* Frees the slots of pools that are no longer configured and gives each configured one a slot. */
static void apply_settings(struct dnssec_monitor *monitor, struct context *ctx)
{
	const struct settings *settings = ctx->settings;
	bool is_configured[POOLS_MAX + 1] = {false};

	for (unsigned i = 0; i < settings->pool_count; i++)
		is_configured[slot_of(monitor, settings->pools[i].text)] = true;
	for (unsigned i = 0; i < POOLS_MAX; i++) {
		struct pool_dnssec *pool = &monitor->pools[i];

		if (is_configured[i] || pool->pool[0] == '\0')
			continue;
		persist_delete(ctx, PERSIST_POOL_KEYS, text_bytes(pool->pool));
		free(pool->copies);
		*pool = (struct pool_dnssec){.key_count = 0};
	}
	for (unsigned i = 0; i < settings->pool_count; i++) {
		if (slot_of(monitor, settings->pools[i].text) == POOLS_MAX)
			memcpy(monitor->pools[slot_of(monitor, "")].pool, settings->pools[i].text,
			        DOMAIN_LENGTH_MAX + 1);
	}
}

void dnssec_monitor_run(struct dnssec_monitor *monitor, struct context *ctx, const struct members *members,
        const struct delegation *delegation)
{
	if (monitor->settings_generation != ctx->settings_generation)
		apply_settings(monitor, ctx);
	monitor->settings_generation = ctx->settings_generation;
	for (unsigned i = 0; i < POOLS_MAX; i++) {
		if (monitor->members_generation != members->generation)
			search_keys(&monitor->pools[i], ctx, members);
		if (delegation->seen_ms != 0)
			refresh_on_ns_change(&monitor->pools[i], ctx, delegation);
	}
	monitor->members_generation = members->generation;
}
