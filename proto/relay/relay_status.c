/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/relay_status.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

enum {
	TELL_MS = 5000,
	OWN_MS = 60000,
	LISTS_MS = 5000,
	AGAIN_MS = 600000, /* a relay that had no row yet has passed a list over */
	MISSED_MAX = 3, /* then the member can't list its users any more, and new ones aren't in the old list */
	LISTS_BYTES_MAX = 2 * 1024 * 1024, /* of all whom a friend has brought, himself included */
};

void clients_fini(struct clients *clients)
{
	for (unsigned i = 0; i < clients->report_count; i++) {
		free(clients->reports[i].takes);
		free(clients->reports[i].waiting);
	}
	for (unsigned i = 0; i < clients->recipients_count; i++)
		free(clients->recipients[i].text);
	free(clients->list);
	free(clients->reports);
	free(clients->recipients);
	free(clients->own);
	*clients = (struct clients){.count = 0};
}

struct report *clients_report(const struct clients *clients, const uint8_t relay[KEY_SIZE])
{
	return sorted_find(clients->reports, clients->report_count, sizeof *clients->reports, relay, by_key);
}

const struct report *clients_open(const struct clients *clients, const struct members *members)
{
	for (unsigned i = 0; i < clients->report_count; i++) {
		const struct report *report = &clients->reports[i];
		const struct member *member = members_find(members, report->relay);

		if (report->open[0] != '\0' && member != NULL && member->counts)
			return report;
	}
	return NULL;
}

/* NULL: the domain's mail isn't taken for this member. */
static const struct row *row_of(const struct rows *rows, const char *domain, const uint8_t member[KEY_SIZE])
{
	const struct row *row = rows_find(rows, domain);

	return row != NULL && memcmp(row->member, member, KEY_SIZE) == 0 ? row : NULL;
}

/* --- lists that members have sent ------------------------------------------------------------------------- */

/* The member, and its list. */
static void keep(struct node *node, const struct recipients *list, bool forget)
{
	char name[DOMAIN_LENGTH_MAX + 1];
	struct writer w = {.max = KEY_SIZE + MESSAGE_SIZE_MAX};

	if (!forget) {
		writer_raw(&w, list->member, KEY_SIZE);
		writer_raw(&w, list->text, list->length);
	}
	snprintf(name, sizeof name, "list %.247s", list->domain);
	node_keep(node, name, writer_bytes(&w));
	writer_fini(&w);
}

/* NULL: this is what it says already. */
static struct recipients *set_list(struct clients *clients, const char *domain, const uint8_t member[KEY_SIZE], struct bytes text)
{
	struct recipients *list = sorted_find(clients->recipients, clients->recipients_count, sizeof *list, domain, by_name);

	if (list == NULL) {
		list = array_insert(&clients->recipients, &clients->recipients_count,
		        sorted_place(clients->recipients, clients->recipients_count, sizeof *list, domain, by_name), sizeof *list);
		snprintf(list->domain, sizeof list->domain, "%s", domain);
	}
	list->missed = 0;
	if (memcmp(list->member, member, KEY_SIZE) == 0 && bytes_equal(bytes_of(list->text, list->length), text))
		return NULL;
	text_set(&list->text, text);
	list->length = text.length;
	memcpy(list->member, member, KEY_SIZE);
	return list;
}

void clients_restore(struct clients *clients, const char *domain, struct bytes value)
{
	if (domain_check(domain, strlen(domain)) == RESULT_OK && value.length >= KEY_SIZE)
		clients->lists_changed |= set_list(clients, domain, value.data, bytes_of(value.data + KEY_SIZE, value.length - KEY_SIZE)) != NULL;
}

/* --- a relay tells --------------------------------------------------------------------------------------- */

/* Sends what differs from the last word. */
static void tell(struct node *node, struct peer *peer, uint8_t last[HASH_SIZE], const struct message *message)
{
	struct writer w = {.max = MESSAGE_SIZE_MAX};
	uint8_t hash[HASH_SIZE];

	message_put(&w, message);
	document_hash(writer_bytes(&w), hash);
	writer_fini(&w);
	if (memcmp(hash, last, HASH_SIZE) == 0)
		return;
	memcpy(last, hash, HASH_SIZE);
	peer_tell(peer, node, message);
}

static void tell_takes(struct node *node, struct peer *peer, struct client *client, const struct member *member,
        const struct server *server, const struct rows *rows, const struct looks *looks)
{
	struct takes_entry entries[LIST_ENTRIES_MAX];
	struct bytes domains = member->card.domains, name;
	enum takes all = rows_judge_member(node, server, member);
	unsigned count = 0;

	while (count < LIST_ENTRIES_MAX && domains_next(&domains, &name)) {
		char domain[DOMAIN_LENGTH_MAX + 1] = "";
		const struct row *row;
		enum takes takes = all;

		memcpy(domain, name.data, name.length);
		row = rows_find(rows, domain);
		if (all == TAKES_MAIL)
			takes = rows_judge(node, looks_find(looks, domain), member, domain);
		if (takes == TAKES_MAIL && row != NULL && row->state == ROW_FULL)
			takes = TAKES_FULL;
		if (takes != TAKES_MAIL)
			entries[count++] = (struct takes_entry){.domain = name, .takes = takes};
	}
	tell(node, peer, client->takes, &(struct message){.type = MESSAGE_TAKES, .entries = entries, .count = count});
}

static void tell_waiting(struct node *node, struct peer *peer, struct client *client, const struct member *member,
        const struct rows *rows, const struct queue *queue, const struct home_state *home)
{
	struct waiting_entry entries[LIST_ENTRIES_MAX];
	unsigned count = 0;

	for (unsigned i = 0; i < queue->count && count < LIST_ENTRIES_MAX; i++) {
		const struct waiting *waiting = &queue->list[i];

		if (row_of(rows, waiting->domain, member->key) != NULL)
			entries[count++] = (struct waiting_entry){.domain = text_bytes(waiting->domain),
			        .count = waiting->count,
			        .kib = waiting->kib,
			        .oldest_s = waiting->oldest_s > 0 ? (uint64_t)waiting->oldest_s : 0,
			        .words = text_bytes(waiting->words)};
	}
	/* Its server refuses, but no letter has come since. */
	if (count == 0 && home != NULL && home->word > HOME_GOOD && home->word < HOME_SILENT)
		entries[count++] = (struct waiting_entry){.domain = text_bytes(home->domain), .words = text_bytes(home->words)};
	tell(node, peer, client->waiting,
	        &(struct message){.type = MESSAGE_WAITING,
	                .lifetime_s = queue->lifetime_s,
	                .entries = entries,
	                .count = count});
}

/* --- a member tells -------------------------------------------------------------------------------------- */

/* The next domain's list in "@DOMAIN" and local parts. */
static bool next_list(struct bytes *all, struct bytes *domain, struct bytes *list)
{
	const char *at = (const char *)all->data, *end, *next;

	if (all->length == 0 || at[0] != '@' || (end = memchr(at, '\n', all->length)) == NULL)
		return false;
	next = memmem(end, (size_t)(at + all->length - end), "\n@", 2);
	next = next != NULL ? next + 1 : at + all->length;
	*domain = bytes_of(at + 1, (size_t)(end - at - 1));
	*list = bytes_of(end + 1, (size_t)(next - end - 1));
	*all = bytes_of(next, (size_t)(at + all->length - next));
	return true;
}

static void tell_recipients(const struct clients *clients, struct node *node, struct peer *peer, struct client *client)
{
	struct bytes all = bytes_of(clients->own, clients->own_length), domain, list;
	uint8_t hash[HASH_SIZE];

	document_hash(all, hash);
	if (clients->own == NULL || memcmp(hash, client->recipients, HASH_SIZE) == 0)
		return;
	memcpy(client->recipients, hash, HASH_SIZE);
	while (next_list(&all, &domain, &list)) {
		if (list.length <= RECIPIENTS_BYTES_MAX)
			peer_tell(peer, node, &(struct message){.type = MESSAGE_RECIPIENTS, .domain = domain, .text = list});
	}
}

/* --- time ------------------------------------------------------------------------------------------------ */

static void ask_own(struct clients *clients, struct node *node)
{
	struct writer w = {.max = CARD_SIZE_MAX};

	if (clients->own_asked != 0 || node->settings->domain_count == 0 || !node_is_time(node, clients->own_ms))
		return;
	for (unsigned i = 0; i < node->settings->domain_count && w.length < CARD_SIZE_MAX - 1024; i++)
		writer_format(&w, "%s\n", node->settings->domains[i].text);
	clients->own_asked = node_job(node, JOB_RECIPIENTS, &w);
}

static void write_lists(struct clients *clients, struct node *node, const struct rows *rows)
{
	struct writer w = {.max = 1024 * 1024 * 1024};
	unsigned kept = 0;

	for (unsigned i = 0; i < clients->recipients_count && clients->rows != rows->generation; i++)
		clients->lists_changed |= row_of(rows, clients->recipients[i].domain, clients->recipients[i].member) == NULL;
	clients->rows = rows->generation;
	if (!clients->lists_changed || clients->lists_asked != 0 || node->settings->observe || !node_is_time(node, clients->lists_ms))
		return;
	for (unsigned i = 0; i < clients->recipients_count; i++) {
		struct recipients *list = &clients->recipients[i];

		/* The list of a former member says nothing of the next one's recipients. */
		if (row_of(rows, list->domain, list->member) == NULL || list->missed >= MISSED_MAX) {
			keep(node, list, true);
			free(list->text);
			continue;
		}
		writer_format(&w, "@%s\n", list->domain);
		writer_raw(&w, list->text, list->length);
		clients->recipients[kept++] = *list;
	}
	clients->recipients_count = kept;
	clients->lists_asked = node_job(node, JOB_LISTS, &w);
	clients->lists_changed = false;
	clients->lists_ms = node->now.mono_ms + LISTS_MS;
}

/* Else somebody could fill the memory with people whom he invents. */
static void forget_strangers(struct clients *clients, const struct members *members)
{
	unsigned kept = 0, reports = 0;

	if (clients->generation == members->generation)
		return;
	clients->generation = members->generation;
	for (unsigned i = 0; i < clients->count; i++) {
		if (members_find(members, clients->list[i].key) != NULL)
			clients->list[kept++] = clients->list[i];
	}
	clients->count = kept;
	for (unsigned i = 0; i < clients->report_count; i++) {
		struct report *report = &clients->reports[i];

		if (members_find(members, report->relay) != NULL) {
			clients->reports[reports++] = *report;
			continue;
		}
		free(report->takes);
		free(report->waiting);
	}
	clients->report_count = reports;
}

void clients_step(struct clients *clients, struct node *node, const struct peers *peers, const struct members *members,
        const struct server *server, const struct rows *rows, const struct looks *looks, const struct queue *queue,
        const struct homes *homes)
{
	/* Moves when there may be something else to tell. */
	uint64_t news = members->generation + server->generation + rows->generation + looks->generation + queue->generation +
	                homes->generation + clients->own_generation;

	forget_strangers(clients, members);
	ask_own(clients, node);
	write_lists(clients, node, rows);
	for (unsigned i = 0; i < peers->count; i++) {
		struct peer *peer = peers->list[i];
		const struct member *member = members_find(members, peer->key);
		const struct card *own = &members->self->card;
		bool is_client, is_relay;
		struct client *client;

		if (!peer->is_up || member == NULL || member->card.key == NULL)
			continue;
		is_client = list_has(member->card.chosen, KEY16_SIZE, node->key, KEY16_SIZE);
		is_relay = own->key != NULL && list_has(own->chosen, KEY16_SIZE, member->key, KEY16_SIZE);
		if (!is_client && !is_relay)
			continue;
		client = sorted_reach(&clients->list, &clients->count, sizeof *client, peer->key);
		if (client->session != peer->id) {
			*client = (struct client){.session = peer->id};
			memcpy(client->key, peer->key, KEY_SIZE);
		}
		if ((client->news == news && !node_is_time(node, client->again_ms)) || !node_is_time(node, client->told_ms))
			continue;
		client->news = news;
		client->told_ms = node->now.mono_ms + TELL_MS;
		if (is_client) {
			tell_takes(node, peer, client, member, server, rows, looks);
			if (queue->listed_ms != 0)
				tell_waiting(node, peer, client, member, rows, queue, homes_find(homes, member->key));
		}
		if (node_is_time(node, client->again_ms)) {
			for (unsigned k = 0; client->again_ms != 0 && is_client && k < clients->recipients_count; k++)
				clients->lists_changed |= memcmp(clients->recipients[k].member, client->key, KEY_SIZE) == 0 &&
				                          ++clients->recipients[k].missed >= MISSED_MAX;
			memset(client->recipients, 0, HASH_SIZE);
			client->again_ms = node->now.mono_ms + AGAIN_MS;
		}
		if (is_relay)
			tell_recipients(clients, node, peer, client);
	}
}

/* --- hearing --------------------------------------------------------------------------------------------- */

static void hear_takes(struct report *report, struct bytes list)
{
	struct writer w = {.max = CARD_SIZE_MAX};
	struct cursor cursor = cursor_of(list);
	struct takes_entry entry;
	size_t length;

	while (takes_next(&cursor, &entry))
		writer_format(&w, "%.*s %d\n", (int)entry.domain.length, (const char *)entry.domain.data, (int)entry.takes);
	free(report->takes);
	report->takes = (char *)writer_take_text(&w, &length);
}

static void hear_waiting(struct report *report, const struct message *message)
{
	struct writer w = {.max = CARD_SIZE_MAX * 2};
	struct cursor cursor = cursor_of(message->list);
	struct waiting_entry entry;
	char words[WORDS_SIZE];
	size_t length;

	while (waiting_next(&cursor, &entry)) {
		words_copy(entry.words, words);
		writer_format(&w, "%.*s %llu %llu %llu %s\n", (int)entry.domain.length, (const char *)entry.domain.data,
		        (unsigned long long)entry.count, (unsigned long long)entry.kib, (unsigned long long)entry.oldest_s, words);
	}
	free(report->waiting);
	report->waiting = (char *)writer_take_text(&w, &length);
	report->lifetime_s = message->lifetime_s;
}

/* Each is the beginning of an address, as a table may have it. */
static bool is_recipients(struct bytes text)
{
	struct bytes name;

	while (domains_next(&text, &name)) {
		if (local_part_check((const char *)name.data, name.length) != RESULT_OK &&
		        !bytes_equal(name, text_bytes("*")))
			return false;
	}
	return text.length == 0;
}

/* All that a friend's people have listed, but for this domain. */
static size_t listed_by(const struct clients *clients, const struct rows *rows, const uint8_t *friend, const char *but)
{
	size_t length = 0;

	for (unsigned i = 0; i < clients->recipients_count; i++) {
		const struct row *row = rows_find(rows, clients->recipients[i].domain);

		if (row != NULL && memcmp(row->by, friend, KEY_SIZE) == 0 && strcmp(row->domain, but) != 0)
			length += clients->recipients[i].length;
	}
	return length;
}

/* Only the member whose row it is says who its recipients are. */
static void hear_recipients(struct clients *clients, struct node *node, const struct rows *rows,
        const struct member *member, const struct message *message)
{
	char domain[DOMAIN_LENGTH_MAX + 1] = "";
	const struct row *row;
	struct recipients *list;

	memcpy(domain, message->domain.data, message->domain.length);
	row = row_of(rows, domain, member->key);
	if (row == NULL || !is_recipients(message->text) ||
	        listed_by(clients, rows, row->by, domain) + message->text.length > LISTS_BYTES_MAX)
		return;
	list = set_list(clients, domain, member->key, message->text);
	if (list == NULL)
		return;
	keep(node, list, false);
	clients->lists_changed = true;
}

void clients_take(struct clients *clients, struct node *node, const struct members *members, const struct rows *rows,
        const struct peer *peer, const struct message *message)
{
	const struct member *member = members_find(members, peer->key);
	const struct card *own = &members->self->card;
	struct report *report;

	if (member == NULL)
		return;
	if (message->type == MESSAGE_RECIPIENTS) {
		hear_recipients(clients, node, rows, member, message);
		return;
	}
	/* Of its mail queue only a relay of this node's has something to tell. */
	if (message->type != MESSAGE_OPEN && (own->key == NULL || !list_has(own->chosen, KEY16_SIZE, member->key, KEY16_SIZE)))
		return;
	report = sorted_reach(&clients->reports, &clients->report_count, sizeof *report, peer->key);
	if (message->type == MESSAGE_TAKES)
		hear_takes(report, message->list);
	else if (message->type == MESSAGE_WAITING)
		hear_waiting(report, message);
	else if (message->type == MESSAGE_OPEN)
		words_copy(message->text, report->open);
}

bool clients_answered(struct clients *clients, struct node *node, uint64_t id, bool ok, struct bytes data)
{
	if (is_answer(&clients->lists_asked, id)) {
		clients->lists_changed |= !ok;
		clients->lists_ms = node->now.mono_ms + (ok ? LISTS_MS : OWN_MS);
		return true;
	}
	if (!is_answer(&clients->own_asked, id))
		return false;
	clients->own_ms = node->now.mono_ms + OWN_MS;
	data.length = ok ? data.length : 0;
	if (clients->own != NULL && bytes_equal(bytes_of(clients->own, clients->own_length), data))
		return true;
	clients->own_generation++;
	text_set(&clients->own, data);
	clients->own_length = data.length;
	return true;
}
