/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/membership/members.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

#define DAY_MS INT64_C(86400000)
enum {
	LEAVING_DAYS = 14,
	CHECK_MS = 3600000,
	SMALL_CARD = 16 * 1024, /* has room always: nobody else's cards keep it out */
	DOCUMENT_MS = 1000,     /* a friend and all whom he brings sign one in that time, */
	BYTES_MS = 16,          /* and so many bytes in a millisecond. Each of them has an equal part, */
	AT_ONCE = 30,           /* and can save up for so many documents, */
	BEACONS = 10,           /* and more beacons: whoever makes him sign cards can't silence him */
	CROWD_MAX = 100, /* but not less than this part: publishers sign every two minutes, and have to be
	                    heard */
};

/* --- the list --------------------------------------------------------------------------------------------
 */

static int by_key_of(const void *a, const void *b)
{
	return by_key(*(const struct member *const *)a, b);
}

struct member *members_find(const struct members *members, const uint8_t key[KEY_SIZE])
{
	struct member **at =
	        sorted_find(members->list, members->count, sizeof *members->list, key, by_key_of);

	return at != NULL ? *at : NULL;
}

static int by_key16_of(const void *a, const void *b)
{
	return memcmp((*(const struct member *const *)a)->key, b, KEY16_SIZE);
}

struct member *members_find16(const struct members *members, const uint8_t key[KEY16_SIZE])
{
	unsigned at =
	        sorted_lower_bound(members->list, members->count, sizeof *members->list, key, by_key16_of);

	/* Anybody can list a key with this prefix as a friend. Only its owner can sign a card. */
	for (; at < members->count && by_key16_of(&members->list[at], key) == 0; at++) {
		if (member_has_card(members->list[at]))
			return members->list[at];
	}
	return NULL;
}

bool members_share_sponsor(
        const struct members *members, const uint8_t a[KEY_SIZE], const uint8_t b[KEY_SIZE])
{
	const struct member *one = members_find(members, a), *other = members_find(members, b);

	return one != NULL && other != NULL && memcmp(one->sponsor, other->sponsor, KEY_SIZE) == 0;
}

static int by_turn(const void *a, const void *b)
{
	const struct member *one = *(const struct member *const *)a,
	                    *other = *(const struct member *const *)b;

	return one->turn != other->turn ? (one->turn < other->turn ? -1 : 1)
	                                : memcmp(one->key, other->key, KEY_SIZE);
}

struct member **members_round_robin(const struct members *members)
{
	struct member **list = array_copy(members->list, members->count, sizeof *list);

	sorted_sort(list, members->count, sizeof *list, by_turn);
	return list;
}

static struct member *reach(struct members *members, const uint8_t key[KEY_SIZE])
{
	struct member *member = members_find(members, key), **added;

	if (member != NULL)
		return member;
	member = allocate(1, sizeof *member);
	memcpy(member->key, key, KEY_SIZE);
	member->distance = DISTANCE_INFINITE;
	added = array_insert(&members->list, &members->count,
	        sorted_lower_bound(members->list, members->count, sizeof *members->list, key, by_key_of),
	        sizeof *added);
	*added = member;
	return member;
}

static void member_destroy(struct member *member)
{
	free(member->card_raw.data);
	free(member->beacon_raw.data);
	free(member);
}

void members_init(struct members *members, const uint8_t key[KEY_SIZE])
{
	members->self = reach(members, key);
	members->self->distance = 0;
	members->self->is_member = true;
}

void members_fini(struct members *members)
{
	for (unsigned i = 0; i < members->count; i++)
		member_destroy(members->list[i]);
	free(members->list);
	*members = (struct members){.count = 0};
}

static void keep_card(struct context *ctx, const struct member *member, bool forget)
{
	char name[KEY_TEXT_BYTES + 8];

	snprintf(name, sizeof name, "card %s", key_text(member->key).text);
	context_persist(ctx, name,
	        forget ? bytes_of(NULL, 0) : bytes_of(member->card_raw.data, member->card_raw.length));
}

/* --- who counts ------------------------------------------------------------------------------------------
 */

struct walk {
	struct members *members;
	struct context *ctx;
	struct member **found; /* the nearest first */
	unsigned count;
	unsigned each;        /* how many a friend may bring */
	bool in_grace_period; /* by somebody who is denied */
	bool is_search;
};

static bool is_friend_of(const struct member *member, const uint8_t key[KEY_SIZE])
{
	return member->card.key != NULL && sorted_set_contains(member->card.friends, KEY_SIZE, key, KEY_SIZE);
}

/* `from` says that this key is a friend of his. It is one if it says so, too. Else `from` could hide whom
 * others bring, or have what he may bring counted as his. In the last round the others are looked for: their
 * cards may say it. */
static void bring(struct walk *walk, const struct member *from, const uint8_t key[KEY_SIZE])
{
	const struct settings *settings = walk->ctx->settings;
	struct member *member = members_find(walk->members, key), *friend;
	bool is_mutual;

	if ((member != NULL && member->distance != DISTANCE_INFINITE) ||
	        settings_denied(settings, key) != NULL)
		return;
	/* Who is denied by others, too, is named by nobody. For a while he still brings whom he had brought.
	 */
	is_mutual = member != NULL && member->card.key != NULL &&
	            (is_friend_of(member, from->key) || settings_denied(settings, from->key) != NULL);
	if (walk->is_search ? is_mutual || from->in_grace_period : !is_mutual)
		return;
	friend = members_find(walk->members, from->sponsor);
	if (walk->count == MEMBERS_MAX || (friend != NULL && friend->subtree_size >= walk->each))
		return;
	member = reach(walk->members, key);
	member->distance = from->distance + 1;
	member->is_member = is_mutual;
	member->in_grace_period = walk->in_grace_period;
	walk->found[walk->count++] = member;
	memcpy(member->sponsor, from->sponsor, KEY_SIZE);
	if (friend != NULL)
		member->turn = ++friend->subtree_size;
}

/* One ring after the other; in a ring each brings one in turn, so that nobody's many friends shut out the
 * others'. */
static void walk_on(struct walk *walk, unsigned from)
{
	while (from < walk->count) {
		unsigned end = walk->count;
		bool goes_on = true;

		for (size_t turn = 0; goes_on; turn += KEY_SIZE) {
			goes_on = false;
			for (unsigned i = from; i < end; i++) {
				const struct member *member = walk->found[i];

				if (!member->is_member || turn >= member->card.friends.length)
					continue;
				goes_on = true;
				bring(walk, member, member->card.friends.data + turn);
			}
		}
		from = end;
	}
}

static void add_friends(struct walk *walk)
{
	const struct settings *settings = walk->ctx->settings;

	for (unsigned i = 0; i < settings->friend_count && walk->count < MEMBERS_MAX; i++) {
		const uint8_t *key = settings->friends[i].key;
		struct member *friend;

		if (settings_denied(settings, key) != NULL || memcmp(key, walk->ctx->key, KEY_SIZE) == 0)
			continue;
		friend = reach(walk->members, key);
		friend->distance = 1;
		friend->is_member = true;
		memcpy(friend->sponsor, key, KEY_SIZE);
		walk->found[walk->count++] = friend;
	}
}

/* Whom somebody brought until he was denied. */
static void add_leaving(struct walk *walk)
{
	const struct settings *settings = walk->ctx->settings;
	int64_t wall_ms = walk->ctx->now.wall_ms;

	walk->in_grace_period = true;
	for (unsigned i = 0; i < settings->denied_count; i++) {
		struct member *denied = members_find(walk->members, settings->denied[i].key);
		unsigned from = walk->count;

		if (denied == NULL || wall_ms > settings->denied[i].since_s * 1000 + LEAVING_DAYS * DAY_MS)
			continue;
		denied->distance = 1;
		memcpy(denied->sponsor, denied->key, KEY_SIZE);
		for (size_t at = 0; at < denied->card.friends.length; at += KEY_SIZE)
			bring(walk, denied, denied->card.friends.data + at);
		walk_on(walk, from);
	}
}

/* Who isn't connected any more. */
static void forget_strangers(struct members *members, struct context *ctx)
{
	unsigned kept = 0;

	for (unsigned i = 0; i < members->count; i++) {
		struct member *member = members->list[i];

		if (member->distance != DISTANCE_INFINITE) {
			members->list[kept++] = member;
			continue;
		}
		if (member->card_raw.data != NULL)
			keep_card(ctx, member, true);
		member_destroy(member);
	}
	members->count = kept;
}

static void find_public(const struct members *members, const struct settings *settings)
{
	for (unsigned i = 0; i < members->count; i++) {
		struct member *member = members->list[i];
		const struct address *addresses[FAMILIES] = {&member->card.public4, &member->card.public6};

		for (unsigned k = 0; k < FAMILIES; k++) {
			member->public[k] = settings_is_public(settings, addresses[k])
			                            ? *addresses[k]
			                            : (struct address){.length = 0};
			attestation_entry(member->key, &member->public[k], member -> attested[k]);
		}
	}
}

/* What a friend and all whom he has brought claim together is counted, and bounded. His own domains come
 * first, then those of his friends. */
static void bound_domains(const struct members *members, const struct settings *settings)
{
	enum { RINGS = 3 };

	for (unsigned i = 0; i < members->count; i++)
		members->list[i]->subtree_bytes = members->list[i]->subtree_domains = 0;
	for (unsigned i = 0; i < RINGS * members->count; i++) {
		struct member *member = members->list[i % members->count], *friend;
		struct bytes left = member->domains, name;

		if ((member->distance < RINGS ? member->distance : RINGS) != 1 + i / members->count ||
		        (friend = members_find(members, member->sponsor)) == NULL)
			continue;
		while (friend->subtree_domains < DOMAINS_MAX / (settings->friend_count + 1) &&
		        domains_next(&left, &name))
			friend->subtree_domains++;
		friend->subtree_bytes += member != friend ? member->card_raw.length : 0;
		member->card.domains.length = member->domains.length - left.length;
	}
}

static void find_members(struct members *members, struct context *ctx)
{
	struct walk walk = {.members = members, .ctx = ctx};

	for (unsigned i = 0; i < members->count; i++) {
		struct member *member = members->list[i];

		if (member == members->self)
			continue;
		member->distance = DISTANCE_INFINITE;
		member->is_member = member->in_grace_period = false;
		member->turn = member->subtree_size = 0;
	}
	walk.found = allocate(MEMBERS_MAX, sizeof *walk.found);
	walk.each = MEMBERS_MAX / (ctx->settings->friend_count + 1);
	walk.each = walk.each > MEMBERS_EACH_MIN ? walk.each : MEMBERS_EACH_MIN;
	add_friends(&walk);
	walk_on(&walk, 0);
	add_leaving(&walk);
	walk.in_grace_period = false;
	walk.is_search = true;
	walk_on(&walk, 0);
	free(walk.found);
	forget_strangers(members, ctx);
}

void members_run(struct members *members, struct context *ctx)
{
	if (context_is_time(ctx, members->walk_ms)) {
		members->walk_ms = ctx->now.mono_ms + CHECK_MS;
		find_members(members, ctx);
	} else if (!members->is_stale) {
		return;
	}
	members->is_stale = false;
	members->generation++;
	bound_domains(members, ctx->settings);
	find_public(members, ctx->settings);
}

/* --- documents -------------------------------------------------------------------------------------------
 */

/* Of a friend and all whom he brings. */
static int64_t crowd_of(const struct members *members, const struct member *member)
{
	const struct member *friend = members_find(members, member->sponsor);

	return friend == NULL                     ? 1
	       : friend->subtree_size < CROWD_MAX ? 1 + (int64_t) friend->subtree_size
	                                          : CROWD_MAX;
}

int64_t members_next_allowed_ms(const struct members *members, const struct member *member)
{
	return member->distance == 0
	               ? 0
	               : member->rate_limit_ms - AT_ONCE * DOCUMENT_MS * crowd_of(members, member);
}

static void pay(
        const struct members *members, const struct context *ctx, struct member *member, size_t length)
{
	member->rate_limit_ms = max_ms(member->rate_limit_ms, ctx->now.mono_ms) +
	                        crowd_of(members, member) * (DOCUMENT_MS + (int64_t)length / BYTES_MS);
}

static struct version version_of(uint64_t seq, struct bytes document)
{
	struct version version = {.seq = seq};

	document_hash(document, version.hash);
	return version;
}

static void held_set(struct raw_document *held, struct bytes document, const struct version *version)
{
	free(held->data);
	held->data = array_copy(document.data, document.length, 1);
	held->length = document.length;
	held->version = *version;
}

enum result members_accept_card(struct members *members, struct context *ctx, struct bytes document,
        bool is_restored, struct member **whose)
{
	struct card card;
	struct version version;
	struct member *member, *friend;
	enum result result = card_decode(document, false, &card);
	const struct denied *denied;
	bool has_lost_home;

	*whose = NULL;
	if (result != RESULT_OK)
		return result;
	/* What was kept comes before it is known who brought whom. */
	member = is_restored ? reach(members, card.key) : members_find(members, card.key);
	denied = is_restored ? NULL : settings_denied(ctx->settings, card.key);
	if (member == NULL || (denied != NULL && !denied->is_released))
		return RESULT_UNKNOWN_SIGNER;
	*whose = member;
	version = version_of(card.seq, document);
	if (member->card.key != NULL && version_compare(&version, &member->card_raw.version) <= 0)
		return RESULT_STALE;
	if (!is_restored && members_next_allowed_ms(members, member) > ctx->now.mono_ms)
		return RESULT_FULL;
	friend = members_find(members, member->sponsor);
	if (member->distance > 1 && !is_restored && friend != NULL && document.length > SMALL_CARD &&
	        friend->subtree_bytes + document.length >
	                CARDS_BYTES_MAX / (ctx->settings->friend_count + 1) + member->card_raw.length)
		return RESULT_FULL;
	if (address_compare(&card.public4, &member->card.public4) != 0)
		member->found[0] = (struct probe_result){.reached_ms = 0};
	if (address_compare(&card.public6, &member->card.public6) != 0)
		member->found[1] = (struct probe_result){.reached_ms = 0};
	has_lost_home = card.home.pin_count == 0 && member->card.home.pin_count > 0;
	if (denied != NULL) { /* it says where his letters go. Whom he has brought stays for a while, whatever
		                 he says */
		member->card.home = has_lost_home ? member->card.home : card.home;
		members->is_stale = true;
		pay(members, ctx, member, document.length);
		return RESULT_STALE;
	}
	if (has_lost_home) /* he builds a new server, perhaps. Until then mail waits for the one of before,
	                      which stays on the disk, too */
		card.home = member->card.home;
	if (member->card.key == NULL || !bytes_equal(card.friends, member->card.friends))
		members->walk_ms = 0;
	held_set(&member->card_raw, document, &version);
	card_decode(bytes_of(member->card_raw.data, member->card_raw.length), true, &member->card);
	member->card.home = card.home;
	member->domains = member->card.domains;
	member->card_counter = ++members->cards;
	members->is_stale = true;
	if (is_restored)
		return RESULT_OK;
	pay(members, ctx, member, document.length);
	if (!has_lost_home)
		keep_card(ctx, member, false);
	return RESULT_OK;
}

enum result members_accept_beacon(
        struct members *members, struct context *ctx, struct bytes document, struct member **whose)
{
	const uint8_t *author = signed_doc_author(document);
	struct member *member = author != NULL ? members_find(members, author) : NULL;
	struct beacon beacon;
	struct version version;
	enum result result;

	*whose = member;
	if (member == NULL || !member->is_member)
		return RESULT_UNKNOWN_SIGNER;
	/* Each neighbour tells the same one. */
	if (bytes_equal(document, bytes_of(member->beacon_raw.data, member->beacon_raw.length)))
		return RESULT_STALE;
	if (members_next_allowed_ms(members, member) >
	        ctx->now.mono_ms + BEACONS * DOCUMENT_MS * crowd_of(members, member))
		return RESULT_FULL;
	result = beacon_decode(document, false, &beacon);
	if (result != RESULT_OK)
		return result;
	version = version_of(beacon.seq, document);
	if (member->beacon.key != NULL && version_compare(&version, &member->beacon_raw.version) <= 0)
		return RESULT_STALE;
	member->is_news = beacon_differs(&member->beacon, &beacon);
	held_set(&member->beacon_raw, document, &version);
	beacon_decode(bytes_of(member->beacon_raw.data, member->beacon_raw.length), true, &member->beacon);
	member->heard_ms = member->beacon_ms = ctx->now.mono_ms;
	pay(members, ctx, member, document.length);
	return RESULT_OK;
}

/* --- words -----------------------------------------------------------------------------------------------
 */

struct member_display_name member_display_name(const struct context *ctx, const struct member *member)
{
	const struct friend *friend = settings_friend(ctx->settings, member->key),
	                    *sponsor = settings_friend(ctx->settings, member->sponsor);
	const struct denied *denied = settings_denied(ctx->settings, member->sponsor);
	struct member_display_name word;

	if (friend != NULL || member->distance == 0)
		snprintf(word.text, sizeof word.text, "%s",
		        friend != NULL ? friend->name : ctx->settings->name);
	else
		snprintf(word.text, sizeof word.text, "%s (through %s)", member->card.name,
		        sponsor != NULL  ? sponsor->name
		        : denied != NULL ? denied->name
		                         : "?");
	return word;
}
