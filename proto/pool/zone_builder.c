/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/pool/zone_builder.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/lines.h"

#define TTL_S "60"

enum {
	READY_MS = 60000, /* after a start, at most */
	RETRY_MS = 5000,
	LOOK_MS = 10000,
	ZONE_MAX = 64 * 1024 * 1024,
	SPF_STRING = 255 - 8, /* with " -all" behind it */
	SPF_MAX = 3500,
	EXITS_MAX = 10, /* mail servers don't try more at once */
};

/* --- who stands under a member's name --------------------------------------------------------------------
 */

static bool is_alive(const struct context *ctx, const struct zone_view *view, const struct member *relay)
{
	const struct beacon *beacon = &relay->beacon;
	bool is_heard = member_is_alive(relay, ctx->now.mono_ms);

	if (relay->distance == 0)
		return view->mta->is_up && !ctx->settings->drain;
	return (is_heard || peers_up(view->peers, relay->key) != NULL) && beacon->key != NULL &&
	       beacon->mail_up && !beacon->draining;
}

static bool reaches(const struct zone_view *view, const struct member *relay, const struct member *member)
{
	struct bytes unreachable =
	        relay->distance == 0 ? bytes_of(view->home_monitor->unreachable,
	                                       view->home_monitor->unreachable_count * (size_t)KEY16_SIZE)
	                             : relay->beacon.unreachable;

	return relay == member || !sorted_set_contains(unreachable, KEY16_SIZE, member->key, KEY16_SIZE);
}

static bool serves(const struct zone_view *view, const struct member *relay, const struct member *member)
{
	if (relay == member)
		return true;
	if (relay->distance == 0)
		return sorted_set_contains(
		        bytes_of(view->routes->serves, view->routes->serves_count * (size_t)KEY16_SIZE),
		        KEY16_SIZE, member->key, KEY16_SIZE);
	return relay->card.relays &&
	       sorted_set_contains(relay->card.serves, KEY16_SIZE, member->key, KEY16_SIZE);
}

/* At its address is a stranger's mail server, which sends its mail back. */
static bool is_wrong_host(const struct zone_view *view, const struct member *relay)
{
	return relay->found[0].wrong_host_ms != 0 && !view->reachability->is_intercepted;
}

unsigned zone_relays(const struct context *ctx, const struct zone_view *view, const struct member *member,
        struct candidate candidates[CARD_SELECTED_MAX], const struct member *relays[CARD_SELECTED_MAX])
{
	struct bytes selected = member->card.selected;
	unsigned count = 0;

	for (size_t at = 0; at < selected.length; at += KEY16_SIZE) {
		const struct member *relay = members_find16(view->members, selected.data + at);

		if (relay == NULL || !relay->is_member || relay->public[0].length == 0 ||
		        (relay != member && !members_are_friends(relay, member)) ||
		        !serves(view, relay, member))
			continue;
		relays[count] = relay;
		candidates[count++] =
		        (struct candidate){.passes = {[IS_ALIVE] = is_alive(ctx, view, relay),
		                                   [IS_REACHED] = relay_is_reachable(
		                                           ctx, view->members, view->delegation, relay, 0),
		                                   [REACHES_HOME] = reaches(view, relay, member)},
		                .is_wrong_host = is_wrong_host(view, relay)};
	}
	relay_filter(candidates, count);
	return count;
}

/* --- records ---------------------------------------------------------------------------------------------
 */

struct text {
	struct writer w;
	const struct context *ctx;
	const struct zone_view *view;
	const char *pool;
};

static void put_address(struct text *text, const char *owner, const struct address *address)
{
	if (address->length != 0)
		writer_texts(&text->w, owner, owner[0] != '\0' ? "." : "", text->pool, ". " TTL_S " IN ",
		        address->length == ADDRESS_V4_BYTES ? "A " : "AAAA ", address_text(address).text,
		        "\n");
}

static bool host_of(const struct member *member, char out[HOST_LABEL_BYTES])
{
	return host_label(member->card.name, strlen(member->card.name), member->key, out) == RESULT_OK;
}

/* One that has a name of its own. */
static bool is_host(const struct member *member, char out[HOST_LABEL_BYTES])
{
	return member->is_member && member->card.key != NULL && member->public[0].length != 0 &&
	       member->card.relays && host_of(member, out);
}

/* The publishers, whose servers answer 4xx to foreign domains. This one is among them. */
static void put_publishers(struct text *text, const char *owner)
{
	const struct delegation *delegation = text->view->delegation;
	struct address own = text->ctx->settings->public4;

	put_address(text, owner, &own);
	for (unsigned i = 0; i < delegation->publisher_count; i++) {
		const struct member *publisher = members_find(text->view->members, delegation->publishers[i]);
		struct address address = publisher != NULL && !is_wrong_host(text->view, publisher)
		                                 ? publisher->public[0]
		                                 : (struct address){.length = 0};

		if (address.length != 0 && address_compare(&address, &own) != 0)
			put_address(text, owner, &address);
	}
}

/* Only friends let its mail out, so it needn't look for them among all who do this for somebody. */
static void put_exits(struct text *text, const char *owner, const struct member *member)
{
	struct bytes friends = member->card.friends;
	char host[HOST_LABEL_BYTES];

	for (size_t at = 0, count = 0; at < friends.length && count < EXITS_MAX; at += KEY_SIZE) {
		const struct member *friend = members_find(text->view->members, friends.data + at);

		if (friend == NULL || !friend->card.offers_outbound || !is_host(friend, host))
			continue;
		writer_texts(&text->w, owner, ".", text->pool, ". " TTL_S " IN MX 10 ", host, ".out.",
		        text->pool, ".\n");
		count++;
	}
}

static void put_member(struct text *text, const struct member *member)
{
	struct candidate candidates[CARD_SELECTED_MAX];
	const struct member *relays[CARD_SELECTED_MAX];
	unsigned count = zone_relays(text->ctx, text->view, member, candidates, relays), named = 0;
	struct key16_text owner = key16_text(member->key);
	bool has_ipv6 = true;

	for (unsigned i = 0; i < count; i++) {
		struct address address = relays[i]->public[0];

		if (!candidates[i].is_published)
			continue;
		put_address(text, owner.text, &address);
		named++;
		has_ipv6 &= relay_is_reachable(
		        text->ctx, text->view->members, text->view->delegation, relays[i], 1);
	}
	if (named == 0)
		put_publishers(text, owner.text);
	/* Some senders prefer IPv6: if only some relays had it, these would get most of the mail. */
	for (unsigned i = 0; named > 0 && has_ipv6 && i < count; i++) {
		struct address address = relays[i]->public[1];

		if (candidates[i].is_published)
			put_address(text, owner.text, &address);
	}
	put_exits(text, owner.text, member);
}

/* Then its addresses are there already, as the zone above has them. Somebody else can have made a key with
 * the same label. */
static bool is_name_server(const struct text *text, const char *host)
{
	const struct delegation *delegation = text->view->delegation;
	size_t length = strlen(host);

	for (unsigned i = 0; i < delegation->count; i++) {
		const struct name_server *server = &delegation->list[i];

		if (strncmp(server->name, host, length) == 0 && server->name[length] == '.' &&
		        strcmp(server->name + length + 1, text->pool) == 0 && server->address.length != 0)
			return true;
	}
	return false;
}

static void put_hosts(struct text *text)
{
	const struct members *members = text->view->members;
	char host[HOST_LABEL_BYTES], exit[HOST_LABEL_BYTES + 8];

	for (unsigned i = 0; i < members->count; i++) {
		const struct member *member = members->list[i];

		if (!is_host(member, host))
			continue;
		for (unsigned k = 0; k < FAMILIES && !is_name_server(text, host); k++) {
			if (k == 0 ||
			        relay_is_reachable(text->ctx, members, text->view->delegation, member, k))
				put_address(text, host, &member->public[k]);
		}
		if (is_alive(text->ctx, text->view, member))
			writer_texts(&text->w, "_relays._smtp._tcp.", text->pool,
			        ". " TTL_S " IN SRV 0 1 25 ", host, ".", text->pool, ".\n");
		if (!member->card.offers_outbound)
			continue;
		snprintf(exit, sizeof exit, "%s.out", host);
		put_address(text, exit, &member->card.vpn.address);
	}
}

/* From where members' mail may come: first who lets it out today, then every relay, since it may do so
 * tomorrow. */
static void put_spf(struct text *text)
{
	const struct members *members = text->view->members;
	struct member **list = members->ranked;
	size_t string = 6, all = 0;

	writer_texts(&text->w, "_spf.", text->pool, ". " TTL_S " IN TXT \"v=spf1");
	for (unsigned i = 0; i < 2 * members->ranked_count * FAMILIES && all < SPF_MAX; i++) {
		const struct member *member = list[i / FAMILIES % members->ranked_count];
		struct address address = member->public[i % FAMILIES];
		char part[ADDRESS_TEXT_BYTES + 8];
		size_t length;

		if (!member->is_member || !member->card.relays || address.length == 0 ||
		        member->card.offers_outbound != (i < members->ranked_count * FAMILIES))
			continue;
		length = (size_t)snprintf(part, sizeof part, " ip%c:%s", i % FAMILIES == 0 ? '4' : '6',
		        address_text(&address).text);
		if (string + length > SPF_STRING) {
			writer_texts(&text->w, "\" \"");
			string = 0;
		}
		writer_texts(&text->w, part);
		string += length;
		all += length;
	}
	writer_texts(&text->w, " -all\"\n");
}

/* What the registrar says is true. */
static void put_name_servers(struct text *text)
{
	const struct delegation *delegation = text->view->delegation;
	size_t pool = strlen(text->pool);
	char own[HOST_LABEL_BYTES] = "";
	bool has_any = false;

	for (unsigned i = 0; i < delegation->count; i++) {
		const struct name_server *server = &delegation->list[i];
		size_t length = strlen(server->name);
		bool is_new = true;

		if (strcmp(server->pool, text->pool) != 0)
			continue;
		has_any = true;
		for (unsigned k = 0; k < i; k++)
			is_new &= strcmp(delegation->list[k].name, server->name) != 0 ||
			          strcmp(delegation->list[k].pool, server->pool) != 0;
		if (is_new)
			writer_texts(&text->w, text->pool, ". " TTL_S " IN NS ", server->name, ".\n");
		if (is_new && server->address.length != 0 && length > pool + 1 &&
		        strcmp(server->name + length - pool, text->pool) == 0 &&
		        server->name[length - pool - 1] == '.')
			writer_texts(&text->w, server->name,
			        server->address.length == ADDRESS_V4_BYTES ? ". " TTL_S " IN A "
			                                                   : ". " TTL_S " IN AAAA ",
			        address_text(&server->address).text, "\n");
	}
	if (!has_any && host_of(text->view->members->self, own)) {
		writer_texts(&text->w, text->pool, ". " TTL_S " IN NS ", own, ".", text->pool, ".\n");
		if (!text->view->members->self->card.relays)
			put_address(text, own, &text->ctx->settings->public4);
	}
	writer_texts(
	        &text->w, "_by.", text->pool, ". " TTL_S " IN TXT \"", key_text(text->ctx->key).text, "\"\n");
}

static void put_zone(struct text *text)
{
	const struct members *members = text->view->members;

	put_name_servers(text);
	put_publishers(text, "*");
	for (unsigned i = 0; i < members->count; i++) {
		const struct member *member = members->list[i];

		if (member->is_member && member->card.key != NULL)
			put_member(text, member);
	}
	put_hosts(text);
	put_spf(text);
}

/* --- giving it -------------------------------------------------------------------------------------------
 */

/* Until then the name server serves its last copy. Who has lost the disk knows nobody, but other name servers
 * may. */
static bool is_ready(struct zone *zone, struct context *ctx, const struct zone_view *view)
{
	bool has_heard = ctx->settings->friend_count == 0, can_wait = !has_heard, others_answer = false;

	for (unsigned i = 0; i < view->members->count; i++) {
		const struct member *member = view->members->list[i];

		has_heard |= member->distance > 0 && member->beacon.key != NULL;
		can_wait &= member->distance == 0 || member->card.key == NULL;
	}
	for (unsigned i = 0; i < view->delegation->count; i++)
		others_answer |= view->delegation->list[i].answers &&
		                 memcmp(view->delegation->list[i].key, ctx->key, KEY_SIZE) != 0;
	zone->is_ready |= (has_heard && view->reachability->has_round && view->mta->is_known &&
	                          view->delegation->seen_ms != 0) ||
	                  (context_is_time(ctx, ctx->started_ms + READY_MS) && !(can_wait && others_answer));
	return zone->is_ready;
}

void zone_run(struct zone *zone, struct context *ctx, const struct zone_view *view)
{
	const struct settings *settings = ctx->settings;

	if (!settings->publish || settings->observe || !settings_is_public(settings, &settings->public4) ||
	        view->members->self->card.key == NULL || !is_ready(zone, ctx, view) ||
	        !context_is_turn(ctx, &zone->look_ms, LOOK_MS))
		return;
	for (unsigned i = 0; i < settings->pool_count; i++) {
		struct text text = {
		        .w = {.max = ZONE_MAX}, .ctx = ctx, .view = view, .pool = settings->pools[i].text};
		uint8_t hash[HASH_SIZE];

		if (zone->asked[i] != 0 || !context_is_time(ctx, zone->retry_ms))
			continue;
		put_zone(&text);
		document_hash(writer_bytes(&text.w), hash);
		if (memcmp(hash, zone->given[i], HASH_SIZE) != 0) {
			struct effect *effect = context_emit(ctx, EFFECT_ZONE, &text.w);

			effect->id = zone->asked[i] = ++ctx->last_id;
			snprintf(effect->name, sizeof effect->name, "%s", text.pool);
			memcpy(zone->giving[i], hash, HASH_SIZE);
		}
		writer_fini(&text.w);
	}
}

bool zone_on_result(struct zone *zone, struct context *ctx, uint64_t id, bool ok, struct bytes data)
{
	struct lines lines = lines_of(data);
	struct line line;

	for (unsigned i = 0; i < POOLS_MAX; i++) {
		if (!claim_pending(&zone->asked[i], id))
			continue;
		zone->reason[0] = '\0';
		if (ok)
			memcpy(zone->given[i], zone->giving[i], HASH_SIZE);
		else if (lines_next(&lines, &line))
			sanitize_text(line_rest(&line, 0), zone->reason);
		zone->retry_ms = ok ? 0 : ctx->now.mono_ms + RETRY_MS;
		return true;
	}
	return false;
}
