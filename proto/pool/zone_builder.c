/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/pool/zone_builder.h"

#include <stdio.h>

#include "proto/util/alloc.h"

enum {
	KEY8_SIZE = KEY_SHORT_LENGTH * 5 / 8, /* key bytes encoded in a host label */
	LABELS_SIZE = sizeof "_spf." + KEY_POOL_LENGTH + sizeof ".out", /* fits _spf.KEY16 and KEY16.out */
};

/* --- The relays of a member --- */

/*
 * Returns the reachability of an address of `relay`. Our own addresses always count as reached (SPEC 11.3).
 */
static enum reach reach_of(const struct zone_view *view, const struct member *relay, enum family family)
{
	if (member_is_self(relay) && relay->public[family].length != 0)
		return REACH_REACHED;
	return reachability_get(view->reachability, relay, family)->reach;
}

static bool is_reached(const struct zone_view *view, const struct member *relay, enum family family)
{
	return reach_of(view, relay, family) == REACH_REACHED;
}

/* Like is_reached() for IPv4, but false for our own relay while its MTA is down. */
static bool is_working(const struct zone_view *view, const struct member *relay)
{
	if (member_is_self(relay) && member_has_beacon(relay))
		return relay->beacon.mail_up;
	return is_reached(view, relay, FAMILY_IPV4);
}

static bool has_public_address(const struct member *member)
{
	return member != NULL && member->is_member && member->public[FAMILY_IPV4].length != 0;
}

/* Returns true if the IPv4 address of `relay` may be in the zone. */
static bool may_be_listed(const struct zone_view *view, const struct member *relay)
{
	return address_may_be_listed(reach_of(view, relay, FAMILY_IPV4), relay->card.has_dynamic_address);
}

unsigned zone_relays(const struct zone_view *view, const struct member *member,
        struct relay_verdict verdicts[CARD_SELECTED_MAX])
{
	struct bytes selected = member->card.selected;
	unsigned count = 0;

	for (size_t offset = 0; offset < selected.length; offset += KEY16_SIZE) {
		const struct member *relay = members_find16(view->members, selected.data + offset);

		if (!has_public_address(relay))
			continue;
		verdicts[count++] = (struct relay_verdict){.relay = relay,
		        .is_excluded = member_excludes_relay(member, relay),
		        .has_dynamic_address = relay->card.has_dynamic_address,
		        .reach = reach_of(view, relay, FAMILY_IPV4)};
	}
	relay_filter(verdicts, count);
	return count;
}

/* Mixes a set of KEY16s into `digest`. A collision only delays a zone update by a few seconds. */
static uint64_t digest_relays(uint64_t digest, struct bytes relays)
{
	enum { MULTIPLIER = 1000003 };

	for (size_t offset = 0; offset < relays.length; offset += KEY16_SIZE) {
		uint64_t key_start;

		memcpy(&key_start, relays.data + offset, sizeof key_start);
		digest = digest * MULTIPLIER + key_start;
	}
	return digest * MULTIPLIER;
}

uint64_t zone_relays_digest(const struct zone_view *view)
{
	uint64_t digest = view->reachability->generation;

	for (unsigned i = 0; i < view->members->ranked_count; i++) {
		const struct card *card = &view->members->ranked[i]->card;

		digest = digest_relays(digest_relays(digest, card->selected), card->left_out);
	}
	return digest;
}

/* --- Hashing the inputs --- */

static void append_delegation(struct buffer *out, const struct delegation *delegation)
{
	for (unsigned i = 0; i < delegation->count; i++) {
		const struct name_server *server = &delegation->list[i];

		buffer_append_texts(out, server->pool, " ", server->name, " ");
		buffer_append(out, server->address.bytes, server->address.length);
		buffer_append(out, server->address6.bytes, server->address6.length);
	}
}

static void append_pool_keys(struct buffer *out, const struct pool_dnssec *pool)
{
	buffer_append(out, &pool->key_count, sizeof pool->key_count);
	for (unsigned i = 0; i < pool->key_count; i++) {
		const struct pool_key *key = &pool->keys[i];

		buffer_append(out, key->dnskey, key->is_known ? DNSKEY_SIZE : 0);
	}
}

void zone_hash_inputs(const struct context *ctx, const struct zone_view *view, uint8_t hash[HASH_SIZE])
{
	const struct members *members = view->members;
	const uint64_t generations[] = {ctx->settings_generation, members->generation, members->card_counter,
	        view->reachability->generation, is_working(view, members->self)};
	struct buffer inputs = {.max = SIZE_MAX};

	buffer_append(&inputs, generations, sizeof generations);
	append_delegation(&inputs, view->delegation);
	for (unsigned i = 0; i < ctx->settings->pool_count; i++)
		append_pool_keys(&inputs, dnssec_monitor_get(view->dnssec, ctx->settings->pools[i].text));
	document_hash(buffer_bytes(&inputs), hash);
	buffer_fini(&inputs);
}

/* --- Adding records --- */

struct builder {
	const struct context *ctx;
	const struct zone_view *view;
	const char *pool;
	const struct pool_dnssec *dnssec;
	struct zone_record *records;
	unsigned count;
};

/* Returns the name <prefix>KEY16.POOL for `member`. */
static struct domain_name member_name(
        const struct builder *builder, const char *prefix, const struct member *member)
{
	char labels[LABELS_SIZE];

	snprintf(labels, sizeof labels, "%s%s", prefix, key16_text(member->key).text);
	return domain_below(labels, builder->pool);
}

/* Returns NAME-KEY8.POOL for `member`. */
static struct domain_name host_name(const struct builder *builder, const struct member *member)
{
	return host_in_pool(member->card.name, member->key, builder->pool);
}

/* Appends a record whose data is zero. Returns NULL if `owner` is empty. */
static struct zone_record *add_record(struct builder *builder, const char *owner, enum zone_type type)
{
	struct zone_record *record;

	if (owner[0] == '\0')
		return NULL;
	record = array_add(&builder->records, &builder->count, sizeof *record);
	snprintf(record->owner, sizeof record->owner, "%s", owner);
	record->type = type;
	return record;
}

/* Adds an A or AAAA record, unless `address` is empty or was just added for the same `owner` name. */
static void add_address(struct builder *builder, const char *owner, const struct address *address)
{
	struct zone_record *record;

	if (address->length == 0)
		return;
	for (unsigned i = builder->count; i > 0 && strcmp(builder->records[i - 1].owner, owner) == 0; i--) {
		record = &builder->records[i - 1];
		if (record->type == ZONE_ADDRESS && address_compare(&record->address, address) == 0)
			return;
	}
	record = add_record(builder, owner, ZONE_ADDRESS);
	if (record != NULL)
		record->address = *address;
}

/* Adds an NS or SRV record, unless `target` is empty. */
static void add_pointer(struct builder *builder, const char *owner, enum zone_type type, const char *target)
{
	struct zone_record *record = target[0] != '\0' ? add_record(builder, owner, type) : NULL;

	if (record != NULL)
		snprintf(record->target, sizeof record->target, "%s", target);
}

/* --- TLSA records --- */

/* Returns _25._tcp.HOST, or an empty name. */
static struct domain_name tlsa_name(const struct domain_name *host)
{
	return host->text[0] != '\0' ? domain_below("_25._tcp", host->text) : *host;
}

static bool has_pin(const struct builder *builder, const char *owner, const uint8_t pin[PIN_SIZE])
{
	for (unsigned i = builder->count; i > 0 && strcmp(builder->records[i - 1].owner, owner) == 0; i--) {
		const struct zone_record *record = &builder->records[i - 1];

		if (record->type == ZONE_TLSA && memcmp(record->pin, pin, PIN_SIZE) == 0)
			return true;
	}
	return false;
}

/* Adds a TLSA record for each TLS key of `relay`, unless it was just added for the same `owner` name. */
static void add_pins(struct builder *builder, const char *owner, const struct member *relay)
{
	const struct mx_pins *pins = &relay->card.mx_pins;

	for (unsigned i = 0; i < pins->count && owner[0] != '\0'; i++) {
		if (!has_pin(builder, owner, pins->pins[i]))
			memcpy(add_record(builder, owner, ZONE_TLSA)->pin, pins->pins[i], PIN_SIZE);
	}
}

/*
 * Adds TLSA records for every MTA that may answer for `member`, so that they stay stable as relays enter and
 * leave DNS. One relay without a key does not disable DANE for the others. If no relay has a key, no records
 * are added, because the publisher's key alone would make DANE senders reject every relay.
 */
static void add_member_pins(struct builder *builder, const char *owner, const struct member *member)
{
	struct bytes selected = member->card.selected;
	unsigned count_before = builder->count;
	bool has_relay = false;

	for (size_t offset = 0; offset < selected.length; offset += KEY16_SIZE) {
		const struct member *relay = members_find16(builder->view->members, selected.data + offset);

		if (!has_public_address(relay))
			continue;
		has_relay = true;
		add_pins(builder, owner, relay);
	}
	if (!has_relay || builder->count > count_before)
		add_pins(builder, owner, builder->view->members->self);
}

/* --- The names of members --- */

static void add_relay_addresses(struct builder *builder, const char *owner, const struct member *member)
{
	struct relay_verdict verdicts[CARD_SELECTED_MAX];
	unsigned count = zone_relays(builder->view, member, verdicts);
	bool is_any_listed = false;
	bool do_all_have_ipv6 = true;

	for (unsigned i = 0; i < count; i++) {
		if (!relay_is_listed(&verdicts[i]))
			continue;
		add_address(builder, owner, &verdicts[i].relay->public[FAMILY_IPV4]);
		is_any_listed = true;
		do_all_have_ipv6 &= is_reached(builder->view, verdicts[i].relay, FAMILY_IPV6);
	}
	if (!is_any_listed)
		add_address(builder, owner, &builder->ctx->settings->public4);
	/*
	 * Omit AAAA records if the member's ingress cannot pass IPv6 client addresses to its mail server. The
	 * server would see the relay's address instead, and SPF would fail.
	 */
	if (member->card.is_ipv4_only)
		return;
	/*
	 * Publish AAAA records for all relays or none (SPEC 10.5). Many senders prefer IPv6, so if only some
	 * relays had it, they would get most of the mail.
	 */
	for (unsigned i = 0; i < count && do_all_have_ipv6; i++) {
		if (relay_is_listed(&verdicts[i]))
			add_address(builder, owner, &verdicts[i].relay->public[FAMILY_IPV6]);
	}
}

/* Returns true if `exit` exists, and its addresses can't have passed to someone else. */
static bool may_pass_spf(const struct builder *builder, const struct member *exit)
{
	if (exit == NULL || !has_public_address(exit))
		return false;
	return (!exit->in_grace_period && !exit->card.has_dynamic_address) ||
	       is_reached(builder->view, exit, FAMILY_IPV4);
}

/*
 * Adds the SPF record that lists the exits of `member`: those that may hold its mail, and the offers of its
 * selected relays. A friend cannot pass SPF just by declaring itself an exit.
 */
static void add_spf(struct builder *builder, const struct member *member)
{
	const struct member *exits[ZONE_EXITS_MAX];
	struct bytes named = member->card.exits, selected = member->card.selected;
	struct zone_record *record;
	unsigned count = 0;

	static_assert((int)CARD_EXITS_MAX <= (int)ZONE_EXITS_MAX);
	for (size_t offset = 0; offset < named.length; offset += KEY16_SIZE) {
		const struct member *exit = members_find16(builder->view->members, named.data + offset);

		if (may_pass_spf(builder, exit))
			exits[count++] = exit;
	}
	for (size_t offset = 0; offset < selected.length && count < ZONE_EXITS_MAX; offset += KEY16_SIZE) {
		const struct member *friend = members_find16(builder->view->members, selected.data + offset);

		if (may_pass_spf(builder, friend) && friend != member &&
		        members_are_friends(friend, member) && friend->card.relays &&
		        friend->card.offers_outbound &&
		        !sorted_set_contains(named, KEY16_SIZE, friend->key, KEY16_SIZE))
			exits[count++] = friend;
	}
	record = add_record(builder, member_name(builder, "_spf.", member).text, ZONE_SPF);
	for (unsigned i = 0; record != NULL && i < count; i++) {
		for (enum family family = 0; family < FAMILIES; family++) {
			if (exits[i]->public[family].length != 0)
				record->spf.addresses[record->spf.count++] = exits[i]->public[family];
		}
	}
}

static void add_member(struct builder *builder, const struct member *member)
{
	struct domain_name owner = member_name(builder, "", member);

	/* An attacker can generate two keys with the same KEY16. Their RRsets must not be merged. */
	if (members_find16(builder->view->members, member->key) != member)
		return;
	add_relay_addresses(builder, owner.text, member);
	add_spf(builder, member);
	add_member_pins(builder, tlsa_name(&owner).text, member);
}

/* --- The host names of relays --- */

static bool claims_host_name(const struct member *member)
{
	return has_public_address(member) && member->card.relays && !member->in_grace_period;
}

/*
 * Returns true if another relay has the same host name. An attacker can generate a key with the same KEY8,
 * and nothing shows which of the two was first, so neither gets the name. Mail delivery does not depend on
 * host names.
 */
static bool has_name_collision(const struct builder *builder, const struct member *member, const char *host)
{
	const struct members *members = builder->view->members;

	for (unsigned i = 0; i < members->ranked_count; i++) {
		const struct member *other = members->ranked[i];

		if (other != member && claims_host_name(other) &&
		        memcmp(other->key, member->key, KEY8_SIZE) == 0 &&
		        strcmp(host_name(builder, other).text, host) == 0)
			return true;
	}
	return false;
}

/*
 * Returns true if `host` is a delegated name server with a known address. A card's addresses are then not
 * added for that name.
 */
static bool has_glue(const struct builder *builder, const char *host)
{
	const struct delegation *delegation = builder->view->delegation;

	for (unsigned i = 0; i < delegation->count; i++) {
		if (delegation->list[i].address.length != 0 && strcmp(delegation->list[i].name, host) == 0)
			return true;
	}
	return false;
}

static void add_discovery(struct builder *builder, const struct member *const *relays, unsigned count)
{
	struct domain_name owner = domain_below("_relays._smtp._tcp", builder->pool);

	for (unsigned i = 0; i < count; i++) {
		add_pointer(builder, owner.text, ZONE_SRV, host_name(builder, relays[i]).text);
		if (i < ZONE_DISCOVERY_ADDRESSES_MAX)
			add_address(builder, owner.text, &relays[i]->public[FAMILY_IPV4]);
	}
}

/* Adds the relays' host names, and makes the most trusted working relays (trust_graph.h) discoverable. */
static void add_hosts(struct builder *builder)
{
	const struct zone_view *view = builder->view;
	const struct member *working[ZONE_SRV_MAX];
	unsigned count = 0;

	for (unsigned i = 0; i < view->members->ranked_count; i++) {
		const struct member *relay = view->members->ranked[i];
		struct domain_name host;

		if (!claims_host_name(relay) || !may_be_listed(view, relay))
			continue;
		host = host_name(builder, relay);
		if (!member_is_self(relay) && has_name_collision(builder, relay, host.text))
			continue;
		if (!has_glue(builder, host.text)) {
			add_address(builder, host.text, &relay->public[FAMILY_IPV4]);
			if (is_reached(view, relay, FAMILY_IPV6))
				add_address(builder, host.text, &relay->public[FAMILY_IPV6]);
		}
		add_pins(builder, tlsa_name(&host).text, relay);
		if (count < ZONE_SRV_MAX && is_working(view, relay))
			working[count++] = relay;
	}
	add_discovery(builder, working, count);
}

/* --- The apex --- */

static bool is_below_pool(const struct builder *builder, const char *name)
{
	size_t length = strlen(name);
	size_t pool_length = strlen(builder->pool);

	return length > pool_length + 1 && name[length - pool_length - 1] == '.' &&
	       strcmp(name + length - pool_length, builder->pool) == 0;
}

/* Returns true if entry `index` of the delegation repeats the name of an earlier one in the same pool. */
static bool is_repeated(const struct delegation *delegation, unsigned index)
{
	const struct name_server *server = &delegation->list[index];

	for (unsigned i = 0; i < index; i++) {
		if (strcmp(delegation->list[i].name, server->name) == 0 &&
		        strcmp(delegation->list[i].pool, server->pool) == 0)
			return true;
	}
	return false;
}

/* Adds the addresses that the parent zone has for the name server `name`. */
static void add_glue(struct builder *builder, const char *name)
{
	const struct delegation *delegation = builder->view->delegation;

	for (unsigned i = 0; i < delegation->count; i++) {
		const struct name_server *server = &delegation->list[i];

		if (strcmp(server->name, name) != 0 || strcmp(server->pool, builder->pool) != 0)
			continue;
		add_address(builder, name, &server->address);
		add_address(builder, name, &server->address6);
	}
}

/* Copies the NS records and glue from the parent zone. If it has none, adds an NS record for ourselves. */
static void add_name_servers(struct builder *builder)
{
	const struct delegation *delegation = builder->view->delegation;
	const struct member *self = builder->view->members->self;
	unsigned count = 0;

	for (unsigned i = 0; i < delegation->count && count < ZONE_NS_MAX; i++) {
		const struct name_server *server = &delegation->list[i];

		if (strcmp(server->pool, builder->pool) != 0 || is_repeated(delegation, i))
			continue;
		add_pointer(builder, builder->pool, ZONE_NS, server->name);
		if (is_below_pool(builder, server->name))
			add_glue(builder, server->name);
		count++;
	}
	if (count > 0)
		return;
	add_pointer(builder, builder->pool, ZONE_NS, host_name(builder, self).text);
	if (!claims_host_name(self))
		add_address(builder, host_name(builder, self).text, &builder->ctx->settings->public4);
}

static void add_dnskey(struct builder *builder, const uint8_t dnskey[DNSKEY_SIZE])
{
	struct zone_record *record = add_record(builder, builder->pool, ZONE_DNSKEY);

	if (record != NULL)
		memcpy(record->dnskey, dnskey, DNSKEY_SIZE);
}

static void add_dnskeys(struct builder *builder)
{
	const uint8_t *own = builder->ctx->settings->dnskey;

	add_dnskey(builder, own);
	for (unsigned i = 0; i < builder->dnssec->key_count; i++) {
		const struct pool_key *key = &builder->dnssec->keys[i];

		if (key->is_known && memcmp(key->dnskey, own, DNSKEY_SIZE) != 0)
			add_dnskey(builder, key->dnskey);
	}
}

struct zone_record *zone_build(
        const struct context *ctx, const struct zone_view *view, const char *pool, unsigned *count)
{
	struct builder builder = {
	        .ctx = ctx, .view = view, .pool = pool, .dnssec = dnssec_monitor_get(view->dnssec, pool)};

	add_name_servers(&builder);
	add_dnskeys(&builder);
	add_address(&builder, domain_below("*", builder.pool).text, &ctx->settings->public4);
	add_pins(&builder, domain_below("*", builder.pool).text, view->members->self);
	for (unsigned i = 0; i < view->members->count; i++) {
		if (view->members->list[i]->is_member)
			add_member(&builder, view->members->list[i]);
	}
	add_hosts(&builder);
	*count = builder.count;
	return builder.records;
}
