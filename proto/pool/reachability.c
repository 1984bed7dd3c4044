/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/pool/reachability.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/lines.h"
#include "proto/util/sorted.h"

enum {
	PUBLISHER_MS = 100000,
	MEMBER_MS = 300000,
	BAD_MS = 15000, /* one that wasn't met is asked again, doubled up to the above */
	HOUR_MS = 3600000,
	DAY_MS = 24 * HOUR_MS,
	ASKED_MAX = 4, /* at a time, of a friend and all whom he has brought: each can let this node wait for a minute */
};

void strangers_fini(struct strangers *strangers)
{
	free(strangers->met);
	strangers->met = NULL;
}

/* --- whom to ask ----------------------------------------------------------------------------------------- */

static bool is_wanted(const struct members *members, const struct member *member, bool is_publisher)
{
	const struct card *own = &members->self->card;

	if (!member->counts || member->steps == 0 || member->card.key == NULL || !member->card.relays)
		return false;
	return is_publisher ||
	       (own->key != NULL && list_has(own->chosen, KEY16_SIZE, member->key, KEY16_SIZE));
}

static int64_t next_ms(const struct found *found, bool is_publisher)
{
	int64_t rest_ms = is_publisher ? PUBLISHER_MS : MEMBER_MS;

	if (found->asked_ms == 0)
		return 0;
	if (found->met_ms != found->asked_ms)
		rest_ms = earlier(rest_ms, BAD_MS + (found->asked_ms - found->met_ms) / 4);
	return found->asked_ms + rest_ms;
}

static struct test *test_of(struct strangers *strangers, const uint8_t relay[KEY_SIZE], const struct address *address)
{
	for (unsigned i = 0; i < TESTS_MAX; i++) {
		struct test *test = &strangers->tests[i];

		if (relay == NULL ? test->id == 0
		                  : test->id != 0 && memcmp(test->relay, relay, KEY_SIZE) == 0 &&
		                            address_compare(&test->address, address) == 0)
			return test;
	}
	return NULL;
}

/* Its host name. A member may have one pool only: if it isn't met under one, the next one is tried. */
static bool put_host(const struct node *node, const struct member *member, const struct found *found, struct writer *w)
{
	const struct settings *settings = node->settings;
	char label[HOST_LABEL_BYTES];

	if (settings->pool_count == 0 ||
	        host_label(member->card.name, strlen(member->card.name), member->key, label) != RESULT_OK)
		return false;
	writer_format(w, "%s.%s %s %s\n", label, settings->pools[found->pool % settings->pool_count].text, key_text(member->key).text,
	        member->card.greets[0] != '\0' ? member->card.greets : "-");
	return true;
}

static void ask(struct strangers *strangers, struct node *node, const struct members *members,
        const struct member *member, unsigned family)
{
	const struct settings *settings = node->settings;
	const struct found *found = &member->found[family];
	struct address address = member->public[family];
	struct test *test = test_of(strangers, NULL, NULL);
	struct writer w = {.max = 2048};
	const struct card *own = &members->self->card;
	bool is_ours = own->key != NULL && list_has(own->chosen, KEY16_SIZE, member->key, KEY16_SIZE);

	writer_format(&w, "%s ", address_text(&address).text);
	if (test == NULL || !put_host(node, member, found, &w)) {
		writer_fini(&w);
		return;
	}
	/* Log watchers count what is refused, so these come rarely. But who relays for the world is asked until that has ended. */
	if (is_ours && settings->domain_count > 0 && (found->refused_ms != 0 || found->mail_ms == 0 || node->now.mono_ms > found->mail_ms + HOUR_MS))
		writer_format(&w, "%s\n", settings->domains[strangers->domain++ % settings->domain_count].text);
	if (found->open_ms == 0 || found->is_open || node->now.mono_ms > found->open_ms + DAY_MS)
		writer_format(&w, "*\n");
	test->address = address;
	memcpy(test->relay, member->key, KEY_SIZE);
	memcpy(test->by, member->by, KEY_SIZE);
	test->id = node_job(node, JOB_STRANGER, &w);
}

static bool has_place(const struct strangers *strangers, const struct member *member)
{
	unsigned asked = 0;

	for (unsigned i = 0; i < TESTS_MAX; i++)
		asked += strangers->tests[i].id != 0 && memcmp(strangers->tests[i].by, member->by, KEY_SIZE) == 0;
	return asked < ASKED_MAX;
}

static int by_key16_met(const void *a, const void *b)
{
	return memcmp(a, b, MET_SIZE);
}

static void note_met(struct strangers *strangers, struct node *node, const struct members *members, bool is_publisher)
{
	struct member **list = is_publisher ? members_in_turn(members) : NULL;

	free(strangers->met);
	strangers->met = allocate(members->count * FAMILIES + 1, MET_SIZE);
	strangers->met_count = 0;
	for (unsigned i = 0; i < members->count * FAMILIES && is_publisher; i++) {
		const struct member *member = list[i % members->count];
		unsigned family = i / members->count; /* first IPv4 of all */
		const struct found *found = &member->found[family];

		if (found->met_ms == 0 || member->public[family].length == 0 || node_is_time(node, found->met_ms + MET_VALID_MS) ||
		        strangers->met_count == BEACON_BYTES_MAX / 2 / MET_SIZE)
			continue;
		memcpy(strangers->met[strangers->met_count++], member->met[family], MET_SIZE);
	}
	qsort(strangers->met, strangers->met_count, MET_SIZE, by_key16_met);
	free(list);
}

/* At more than two thirds of the relays of more than half of the friends, each with all whom he has brought: some can lose their addresses at once. */
static bool is_led_astray(const struct members *members)
{
	struct vote {
		uint8_t friend[KEY_SIZE];
		int others;
	} *votes = NULL;
	unsigned count = 0, seen = 0;
	int others = 0;

	for (unsigned i = 0; i < members->count; i++) {
		const struct member *member = members->list[i];
		bool is_other = member->found[0].other_ms != 0;

		seen += is_other;
		if (member->public[0].length > 0 && member->steps > 0 && member->card.relays)
			((struct vote *)sorted_reach(&votes, &count, sizeof *votes, member->by))->others += is_other ? 1 : -2;
	}
	for (unsigned i = 0; i < count; i++)
		others += votes[i].others > 0 ? 1 : -1;
	free(votes);
	return others > 0 && seen > 1; /* one relay alone proves nothing */
}

void strangers_step(struct strangers *strangers, struct node *node, const struct members *members, bool is_publisher)
{
	bool has_round = true;
	uint64_t first = node->last_id; /* another one each time, so that nobody is always the last */

	for (unsigned i = 0; i < members->count; i++) {
		struct member *member = members->list[(first + i) % members->count];

		if (!is_wanted(members, member, is_publisher))
			continue;
		for (unsigned family = 0; family < FAMILIES; family++) {
			struct address address = member->public[family];

			if (address.length == 0)
				continue;
			has_round &= member->found[family].asked_ms != 0;
			if (test_of(strangers, member->key, &address) == NULL &&
			        node_is_time(node, next_ms(&member->found[family], is_publisher)) && has_place(strangers, member))
				ask(strangers, node, members, member, family);
		}
	}
	strangers->has_round |= has_round;
	note_met(strangers, node, members, is_publisher);
	strangers->is_astray = is_led_astray(members);
}

void strangers_look(struct member *relay)
{
	for (unsigned family = 0; family < FAMILIES; family++) {
		if (relay->found[family].is_open)
			relay->found[family].asked_ms = relay->found[family].open_ms = 0;
	}
}

void strangers_hurry(const struct members *members)
{
	for (unsigned i = 0; i < members->count; i++) {
		for (unsigned family = 0; family < FAMILIES; family++)
			members->list[i]->found[family].asked_ms = members->list[i]->found[family].mail_ms = 0;
	}
}

/* --- answers --------------------------------------------------------------------------------------------- */

static void read_mail(struct found *found, const struct line *line, int64_t now_ms)
{
	bool is_good = field_is(line->fields[1], "asked") || field_is(line->fields[1], "taken");

	found->mail_ms = now_ms;
	found->refused_ms = is_good ? 0 : found->refused_ms != 0 ? found->refused_ms : now_ms;
	words_copy(line_rest(line, 2), found->mail_words);
}

/* It relays for strangers: it is told, and nobody else. When that has ended, it hears so, too: no words. */
static void read_open(struct node *node, const struct peers *peers, const struct member *member, struct found *found,
        const struct line *line)
{
	struct peer *peer = peers_up(peers, member->key);
	bool is_open = field_is(line->fields[1], "taken");
	char words[WORDS_SIZE] = "";

	/* While it can't be told, it is asked again. */
	found->open_ms = 0;
	if ((is_open || found->is_open) && peer == NULL)
		return;
	if (is_open)
		words_copy(line_rest(line, 2), words);
	if (is_open || found->is_open)
		peer_tell(peer, node,
		        &(struct message){.type = MESSAGE_OPEN, .text = text_bytes(is_open && words[0] == '\0' ? "250 Ok" : words)});
	found->open_ms = later(node->now.mono_ms, 1);
	found->is_open = is_open;
}

bool strangers_answered(struct strangers *strangers, struct node *node, const struct members *members,
        const struct peers *peers, uint64_t id, bool ok, struct bytes data)
{
	struct lines lines = lines_of(data);
	struct line line;
	struct test *test = NULL;
	struct member *member;
	struct found *found;
	int64_t now_ms = later(node->now.mono_ms, 1);

	for (unsigned i = 0; i < TESTS_MAX && test == NULL; i++)
		test = strangers->tests[i].id == id ? &strangers->tests[i] : NULL;
	if (test == NULL || id == 0)
		return false;
	test->id = 0;
	member = members_find(members, test->relay);
	if (member == NULL)
		return true;
	found = &member->found[test->address.length == ADDRESS_V4_BYTES ? 0 : 1];
	found->asked_ms = now_ms;
	while (ok && lines_next(&lines, &line)) {
		if (line.count > 1 && field_is(line.fields[0], "*")) {
			read_open(node, peers, member, found, &line);
		} else if (field_is(line.fields[0], "met")) {
			found->met_ms = now_ms;
			found->other_ms = 0;
			found->words[0] = '\0';
		} else if (field_is(line.fields[0], "other")) {
			found->other_ms = found->other_ms != 0 ? found->other_ms : now_ms;
			found->refused_ms = 0;
			words_copy(line_rest(&line, 1), found->words);
		} else if (field_is(line.fields[0], "silent") || field_is(line.fields[0], "barred")) {
			found->refused_ms = 0; /* whether it takes mail isn't known any more */
			words_copy(line_rest(&line, 1), found->words);
		} else if (line.count > 1) {
			read_mail(found, &line, now_ms);
		}
	}
	found->pool += found->met_ms != now_ms;
	return true;
}

bool strangers_reach(const struct node *node, const struct members *members, const struct name_servers *servers,
        const struct member *relay, unsigned family)
{
	bool has_others = false;

	if (relay->public[family].length == 0)
		return false;
	if (relay->found[family].met_ms != 0 && node->now.mono_ms < relay->found[family].met_ms + MET_VALID_MS)
		return true;
	for (unsigned i = 0; i < servers->publisher_count; i++) {
		const struct member *publisher = members_find(members, servers->publishers[i]);

		if (publisher == NULL || publisher == relay || publisher->beacon.key == NULL ||
		        node->now.mono_ms >= publisher->beacon_ms + MET_VALID_MS)
			continue;
		has_others = true;
		if (list_has(publisher->beacon.met, MET_SIZE, relay->met[family], MET_SIZE))
			return true;
	}
	/* Nobody tells: then it is as the last card says. */
	return relay == members->self && !has_others &&
	       (node->settings->publish || (relay->card.key != NULL && list_has(relay->card.chosen, KEY16_SIZE, relay->key, KEY16_SIZE)));
}
