/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/pool/ds_guard.h"

#include "proto/pool/zone_record.h"

enum { ZONE_TTL_MS = ZONE_TTL_S * 1000 };

const char *copy_verdict_name(enum copy_verdict verdict)
{
	static const char *const names[COPY_VERDICTS] = {
	        [COPY_NO_ANSWER] = "no-answer",
	        [COPY_UNSIGNED] = "unsigned",
	        [COPY_INVALID] = "invalid",
	        [COPY_EXPIRED] = "expired",
	        [COPY_NOT_YET_VALID] = "not-yet-valid",
	        [COPY_UNKNOWN_KEY] = "foreign-key",
	        [COPY_STALE] = "stale",
	        [COPY_NO_DS] = "no-ds",
	        [COPY_MISSING_KEY] = "lacks-key",
	        [COPY_GOOD] = "good",
	};

	return names[verdict];
}

const char *ds_role_name(enum ds_role role)
{
	static const char *const names[DS_ROLES] = {
	        [DS_IN_USE] = "in-use",
	        [DS_JOINING] = "joining",
	        [DS_UNUSED] = "unused",
	        [DS_NO_KEY] = "no-key",
	};

	return names[role];
}

const char *guard_step_name(enum guard_step step)
{
	static const char *const names[GUARD_STEPS] = {
	        [STEP_PENDING] = "pending",
	        [STEP_LOOKUP_FAILED] = "lookup-failed",
	        [STEP_PARENT_UNSIGNED] = "parent-unsigned",
	        [STEP_REPAIR_SERVERS] = "repair-servers",
	        [STEP_ENABLE_DNSSEC] = "turn-on",
	        [STEP_ADD_DS] = "add-ds",
	        [STEP_ASK_FOR_DS] = "ask-for-ds",
	        [STEP_WAIT_TO_ADD_NS] = "wait-to-add-ns",
	        [STEP_ADD_NS] = "add-ns",
	        [STEP_WAIT_TO_REMOVE_DS] = "wait-to-remove-ds",
	        [STEP_REMOVE_DS] = "remove-ds",
	        [STEP_NONE] = "none",
	};

	return names[step];
}

/* --- Name servers --- */

const struct name_server *ds_guard_server(const struct guard_view *view, unsigned index)
{
	const struct name_server *server = &view->delegation->list[index];

	return strcmp(server->pool, view->pool->pool) == 0 ? server : NULL;
}

static bool has_dnskey(const struct member *member, const uint8_t dnskey[DNSKEY_SIZE])
{
	return member != NULL && member->is_member &&
	       bytes_equal(member->card.dnskey, bytes_of(dnskey, DNSKEY_SIZE));
}

static bool is_signing(const struct guard_view *view, const struct pool_key *key)
{
	for (unsigned i = 0; i < view->pool->copy_count; i++) {
		const struct zone_copy *copy = &view->pool->copies[i];

		if (copy->status == SIGNATURE_VALID && memcmp(copy->signer, key->dnskey, DNSKEY_SIZE) == 0 &&
		        pool_is_delegated_to(view->pool, view->delegation, &copy->address))
			return true;
	}
	return false;
}

static bool lacks_key_in_use(const struct guard_view *view, const struct zone_copy *copy)
{
	for (unsigned i = 0; i < view->pool->key_count; i++) {
		const struct pool_key *key = &view->pool->keys[i];

		if (key->is_known && !zone_copy_has_key(copy, key->dnskey) && is_signing(view, key))
			return true;
	}
	return false;
}

int64_t copy_days_left(const struct context *ctx, const struct zone_copy *copy)
{
	return max_ms(copy->expires_s - ctx->now.wall_ms / 1000, 0) / ZONE_DAY_S;
}

static bool is_running(const struct guard_view *view, const struct member *member)
{
	return member_is_self(member) || member_is_alive(member, view->ctx->now.mono_ms);
}

/* Returns the verdict for a validly signed copy whose key has no DS record. */
static enum copy_verdict verdict_without_ds(const struct guard_view *view, const struct zone_copy *copy)
{
	const struct settings *settings = view->ctx->settings;

	if (settings->publish && address_compare(&copy->address, &settings->public4) == 0 &&
	        !has_dnskey(view->members->self, copy->signer))
		return COPY_UNKNOWN_KEY;
	if (pool_has_ds(view->pool))
		return COPY_NO_DS;
	return copy_days_left(view->ctx, copy) >= COPY_DAYS_LEFT_MIN ? COPY_GOOD : COPY_STALE;
}

enum copy_verdict ds_guard_verdict(const struct guard_view *view, const struct address *address)
{
	static const enum copy_verdict verdicts[SIGNATURE_STATUSES] = {
	        [SIGNATURE_NO_ANSWER] = COPY_NO_ANSWER,
	        [SIGNATURE_MISSING] = COPY_UNSIGNED,
	        [SIGNATURE_INVALID] = COPY_INVALID,
	        [SIGNATURE_EXPIRED] = COPY_EXPIRED,
	        [SIGNATURE_NOT_YET_VALID] = COPY_NOT_YET_VALID,
	};
	const struct zone_copy *copy = pool_find_copy(view->pool, address);

	if (copy == NULL)
		return COPY_NO_ANSWER;
	if (copy->status != SIGNATURE_VALID)
		return verdicts[copy->status];
	if (pool_find_key(view->pool, copy->signer) != NULL)
		return lacks_key_in_use(view, copy) ? COPY_MISSING_KEY : COPY_GOOD;
	return verdict_without_ds(view, copy);
}

int64_t ds_guard_days_left(const struct guard_view *view)
{
	int64_t days = INT64_MAX;

	for (unsigned i = 0; i < view->pool->copy_count; i++) {
		const struct zone_copy *copy = &view->pool->copies[i];

		if (ds_guard_verdict(view, &copy->address) == COPY_GOOD &&
		        copy_days_left(view->ctx, copy) < days &&
		        pool_is_delegated_to(view->pool, view->delegation, &copy->address))
			days = copy_days_left(view->ctx, copy);
	}
	return days;
}

bool copy_is_bogus(enum copy_verdict verdict)
{
	return verdict != COPY_NO_ANSWER && verdict != COPY_STALE && verdict != COPY_MISSING_KEY &&
	       verdict != COPY_GOOD;
}

/* Counts the pool's delegated name servers that have `verdict`. COPY_VERDICTS counts all of them. */
static unsigned count_servers(const struct guard_view *view, enum copy_verdict verdict)
{
	unsigned count = 0;

	for (unsigned i = 0; i < view->delegation->count; i++) {
		const struct name_server *server = ds_guard_server(view, i);

		if (server != NULL)
			count += verdict == COPY_VERDICTS ||
			         ds_guard_verdict(view, &server->address) == verdict;
	}
	return count;
}

/* --- DS records --- */

const struct member *ds_guard_publisher(const struct guard_view *view, const struct pool_key *key)
{
	for (unsigned i = 0; i < view->delegation->count && key->is_known; i++) {
		const struct member *publisher = members_find(view->members, view->delegation->list[i].key);

		if (has_dnskey(publisher, key->dnskey))
			return publisher;
	}
	for (unsigned i = 0; i < view->members->ranked_count && key->is_known; i++) {
		if (has_dnskey(view->members->ranked[i], key->dnskey))
			return view->members->ranked[i];
	}
	return NULL;
}

/*
 * Returns true if a delegated name server has no valid zone copy, so that its key is unknown, and may belong
 * to `publisher` (NULL: unknown).
 */
static bool may_be_failing_server(const struct guard_view *view, const struct member *publisher)
{
	for (unsigned i = 0; i < view->delegation->count; i++) {
		const struct name_server *server = ds_guard_server(view, i);
		const struct zone_copy *copy =
		        server != NULL ? pool_find_copy(view->pool, &server->address) : NULL;

		if (server == NULL || (copy != NULL && copy->status == SIGNATURE_VALID))
			continue;
		if (publisher == NULL || members_find(view->members, server->key) == NULL ||
		        memcmp(server->key, publisher->key, KEY_SIZE) == 0)
			return true;
	}
	return false;
}

enum ds_role ds_guard_role(const struct guard_view *view, const struct pool_key *key)
{
	const struct member *publisher = ds_guard_publisher(view, key);

	if (!key->is_known)
		return DS_NO_KEY;
	if (is_signing(view, key) || may_be_failing_server(view, publisher))
		return DS_IN_USE;
	if (key->used_ms != 0 || !has_dnskey(publisher, key->dnskey) || publisher->beacon.draining)
		return DS_UNUSED;
	return is_running(view, publisher) ? DS_JOINING : DS_UNUSED;
}

/* --- The next step --- */

static void advise_record(struct guard_advice *advice, struct ds_record ds, const struct member *publisher)
{
	for (unsigned i = 0; i < advice->record_count; i++) {
		if (ds_record_equal(&advice->records[i].ds, &ds))
			return;
	}
	if (advice->record_count < POOL_KEYS_MAX)
		advice->records[advice->record_count++] = (struct advised_record){ds, publisher};
}

/* Adds the DS record for our key to `advice`. The key comes from our card, since DNS could be forged. */
static void advise_own_ds(const struct guard_view *view, struct guard_advice *advice)
{
	const struct member *self = view->members->self;

	if (self->card.dnskey.length == DNSKEY_SIZE)
		advise_record(advice, ds_record_of(view->pool->pool, self->card.dnskey.data), self);
}

/* Returns the time (ms) until caches allow our NS record to be added; 0 or less if they do now. */
static int64_t own_ns_wait_ms(const struct guard_view *view, const struct pool_key *key)
{
	int64_t now_ms = view->ctx->now.mono_ms;
	/* Our answers fail validation at resolvers that have cached the old DS or DNSKEY set. */
	int64_t ds_cached_until_ms = key->seen_ms + (int64_t)view->pool->ds_ttl_s * 1000;
	int64_t keys_cached_until_ms = (key->served_ms != 0 ? key->served_ms : now_ms) + ZONE_TTL_MS;

	return max_ms(ds_cached_until_ms, keys_cached_until_ms) - now_ms;
}

/* Returns the entry for our key, or NULL if it has no DS record. */
static const struct pool_key *own_key(const struct guard_view *view)
{
	struct bytes dnskey = view->members->self->card.dnskey;

	return dnskey.length == DNSKEY_SIZE ? pool_find_key(view->pool, dnskey.data) : NULL;
}

static bool may_add_own_ns(const struct guard_view *view)
{
	const struct pool_dnssec *pool = view->pool;
	const struct pool_key *key = own_key(view);

	if (!pool_has_ds(pool))
		return pool->status != DS_UNKNOWN && !pool->seems_to_have_ds;
	return pool->status == DS_VALIDATED && key != NULL && own_ns_wait_ms(view, key) <= 0 &&
	       ds_guard_verdict(view, &view->ctx->settings->public4) == COPY_GOOD;
}

/* Returns true if we publish and have no NS record yet: we are not draining, and our key was never in use. */
static bool is_joining(const struct guard_view *view)
{
	const struct settings *settings = view->ctx->settings;
	const struct pool_key *key = own_key(view);

	return settings->publish && !settings->drain && (key == NULL || key->used_ms == 0) &&
	       !pool_is_delegated_to(view->pool, view->delegation, &settings->public4);
}

/* Returns the next step towards a delegation to our own name server: first its DS, then its NS record. */
static enum guard_step step_to_join(const struct guard_view *view, struct guard_advice *advice)
{
	const struct address *own_address = &view->ctx->settings->public4;
	enum copy_verdict verdict = ds_guard_verdict(view, own_address);
	const struct pool_key *key = own_key(view);

	if (advice->may_add_own_ns)
		return STEP_ADD_NS;
	if (verdict == COPY_NO_DS) {
		advise_own_ds(view, advice);
		return STEP_ADD_DS;
	}
	if (key == NULL || (verdict != COPY_GOOD && verdict != COPY_MISSING_KEY))
		return STEP_REPAIR_SERVERS;
	advice->wait_ms = max_ms(own_ns_wait_ms(view, key), ZONE_TTL_MS);
	return STEP_WAIT_TO_ADD_NS;
}

/* Returns the next step in removing the DS records that no name server needs, or STEP_NONE. */
static enum guard_step step_to_clean_up(const struct guard_view *view, struct guard_advice *advice)
{
	for (unsigned i = 0; i < view->pool->key_count; i++) {
		const struct pool_key *key = &view->pool->keys[i];
		enum ds_role role = ds_guard_role(view, key);
		/*
		 * Resolvers query a removed server until its NS record expires from their caches, and then
		 * cache its answers for one more TTL.
		 */
		int64_t wait_ms = max_ms(key->used_ms, key->seen_ms) + (int64_t)view->pool->ns_ttl_s * 1000 +
		                  ZONE_TTL_MS - view->ctx->now.mono_ms;

		if (role == DS_NO_KEY || (role == DS_UNUSED && wait_ms <= 0))
			advise_record(advice, key->ds, ds_guard_publisher(view, key));
		else if (role == DS_UNUSED)
			advice->wait_ms = max_ms(advice->wait_ms, wait_ms);
	}
	if (advice->record_count > 0)
		return STEP_REMOVE_DS;
	return advice->wait_ms > 0 ? STEP_WAIT_TO_REMOVE_DS : STEP_NONE;
}

static enum guard_step next_step(const struct guard_view *view, struct guard_advice *advice)
{
	const struct pool_dnssec *pool = view->pool;
	const struct settings *settings = view->ctx->settings;
	bool is_delegated =
	        settings->publish && pool_is_delegated_to(pool, view->delegation, &settings->public4);
	unsigned server_count = count_servers(view, COPY_VERDICTS);

	if (pool->checked_ms == 0)
		return STEP_PENDING;
	if (pool->status != DS_VALIDATED)
		return pool->status == DS_PARENT_UNSIGNED ? STEP_PARENT_UNSIGNED : STEP_LOOKUP_FAILED;
	/* Resolvers already reject a server whose key has no DS, so adding that DS is always safe. */
	if (is_delegated && ds_guard_verdict(view, &settings->public4) == COPY_NO_DS) {
		advise_own_ds(view, advice);
		return STEP_ADD_DS;
	}
	if (count_servers(view, COPY_NO_DS) > 0)
		return STEP_ASK_FOR_DS;
	if (count_servers(view, COPY_GOOD) < server_count)
		return STEP_REPAIR_SERVERS;
	if (is_joining(view))
		return step_to_join(view, advice);
	if (pool_has_ds(pool))
		return step_to_clean_up(view, advice);
	if (is_delegated)
		advise_own_ds(view, advice);
	return server_count > 0 ? STEP_ENABLE_DNSSEC : STEP_ADD_NS;
}

struct guard_advice ds_guard_advice(const struct guard_view *view)
{
	struct guard_advice advice = {.may_add_own_ns = may_add_own_ns(view)};

	advice.step = next_step(view, &advice);
	return advice;
}
