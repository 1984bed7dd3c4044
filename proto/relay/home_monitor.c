/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/home_monitor.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/lines.h"
#include "proto/util/sorted.h"

enum { GOOD_MS = 60000, BAD_MS = 3000, BAD_LAST_MS = 30000, AWAY_MS = 15000, FLUSH_MAX = 1024 * 1024, ASKED_MAX = 4, MISSED_MS = 300000, REST_MS = 20000 };

void homes_fini(struct homes *homes)
{
	free(homes->list);
	free(homes->unreached);
	*homes = (struct homes){.count = 0};
}

struct home_state *homes_find(const struct homes *homes, const uint8_t member[KEY_SIZE])
{
	return sorted_find(homes->list, homes->count, sizeof *homes->list, member, by_key);
}

struct home_state *homes_of(const struct homes *homes, const struct row *row)
{
	bool is_there = row->home_at < homes->count && memcmp(homes->list[row->home_at].member, row->member, KEY_SIZE) == 0;

	return is_there ? &homes->list[row->home_at] : homes_find(homes, row->member);
}

void homes_hint(struct homes *homes, const struct node *node, const struct address *address)
{
	for (unsigned i = 0; i < homes->count; i++) {
		struct home_state *home = &homes->list[i];

		if (address->length == 0 || strcmp(home->home.host, address_text(address).text) == 0) {
			home->next_ms = node->now.mono_ms;
			home->wait_ms = 0;
		}
	}
}

void homes_lost(struct homes *homes, const struct node *node, const uint8_t member[KEY_SIZE])
{
	struct home_state *home = homes_find(homes, member);

	if (home == NULL)
		return;
	home->was_lost = true;
	home->next_ms = node->now.mono_ms;
	home->wait_ms = 0;
}

/* --- asking ---------------------------------------------------------------------------------------------- */

/* One state for each member who has rows. It is asked where its card says, about the first domain that the card has, or else about its first row. */
static void settle(struct homes *homes, const struct node *node, const struct members *members, const struct rows *rows)
{
	unsigned kept = 0;

	if (homes->seen == members->generation + rows->generation && homes->list != NULL)
		return;
	homes->seen = members->generation + rows->generation;
	for (unsigned i = 0; i < homes->count; i++) {
		homes->list[i].domain[0] = '\0';
		homes->list[i].is_claimed = false;
	}
	for (unsigned i = 0; i < rows->count; i++) {
		const struct row *row = &rows->list[i];
		const struct member *member;
		const struct home *place;
		struct home_state *home = homes_of(homes, row);

		if ((home != NULL && home->is_claimed) || row->state >= ROW_KEPT || row->way->home.key_count == 0)
			continue;
		home = home != NULL ? home : sorted_reach(&homes->list, &homes->count, sizeof *home, row->member);
		member = members_find(members, row->member);
		home->is_claimed = member != NULL && domains_have(member->card.domains, row->domain);
		if (home->domain[0] != '\0' && !home->is_claimed)
			continue;
		place = member != NULL && member->card.home.key_count > 0 ? &member->card.home : &row->way->home;
		if (home->home.port == 0)
			home->since_ms = node->now.mono_ms;
		if (!home_is(&home->home, place)) {
			home->next_ms = node->now.mono_ms;
			home->is_old = home->asked != 0;
		}
		home->home = *place;
		memcpy(home->by, row->by, KEY_SIZE);
		snprintf(home->domain, sizeof home->domain, "%s", row->domain);
	}
	for (unsigned i = 0; i < homes->count; i++) {
		if (homes->list[i].domain[0] != '\0' && kept++ != i)
			homes->list[kept - 1] = homes->list[i];
	}
	homes->count = kept;
}

/* Homes of whom a friend has brought are asked a few at a time: each can let us wait for a minute. Who waits longer comes first. */
static bool has_place(const struct homes *homes, const struct home_state *home)
{
	bool is_friend = memcmp(home->by, home->member, KEY_SIZE) == 0;
	unsigned asked = 0;

	for (unsigned i = 0; i < homes->count && asked < ASKED_MAX && !is_friend; i++)
		asked += (homes->list[i].asked != 0 || homes->list[i].next_ms < home->next_ms) &&
		         memcmp(home->by, homes->list[i].by, KEY_SIZE) == 0;
	return asked < ASKED_MAX;
}

static void ask(struct node *node, struct home_state *home)
{
	struct writer w = {.max = 4096};

	home_put(&w, &home->home);
	writer_format(&w, " %s\n", home->domain);
	home->asked = node_job(node, JOB_HOME, &w);
}

/* Whose home has been away for a moment. That it is, is told in the beacon. */
static void note_unreached(struct homes *homes, struct node *node)
{
	free(homes->unreached);
	homes->unreached = allocate(homes->count + 1, KEY16_SIZE);
	homes->unreached_count = 0;
	for (unsigned i = 0; i < homes->count; i++) {
		struct home_state *home = &homes->list[i];
		bool is_unreached = home->word > HOME_GOOD && node_is_time(node, home->since_ms + AWAY_MS);
		bool is_away = is_unreached && home->word == HOME_SILENT;

		homes->generation += home->is_away != is_away;
		home->is_away = is_away;
		if (is_unreached && homes->unreached_count < CARD_SERVES_MAX / 2) /* a beacon has no room for more */
			memcpy(homes->unreached[homes->unreached_count++], home->member, KEY16_SIZE);
	}
}

/* What waits for a home that is back is tried, once it is known what waits. */
static void flush(struct node *node, const struct rows *rows, struct queue *queue, const uint8_t *member)
{
	struct writer w = {.max = FLUSH_MAX};

	for (unsigned i = 0; i < queue->count && w.length < FLUSH_MAX - 1024; i++) {
		const struct row *row = rows_find(rows, queue->list[i].domain);

		if (row != NULL && memcmp(row->member, member, KEY_SIZE) == 0)
			writer_format(&w, "%s\n", row->domain);
	}
	if (w.length > 0) {
		node_job(node, JOB_FLUSH, &w);
		queue_hurry(queue, node);
	}
	writer_fini(&w);
}

/* The way to a home can be away for some seconds, and nobody notices but the letters that came just then. */
static void look_for_missed(struct homes *homes, const struct node *node, const struct rows *rows, const struct queue *queue)
{
	if (homes->listed_ms == queue->listed_ms)
		return;
	homes->listed_ms = queue->listed_ms;
	for (unsigned i = 0; i < queue->count; i++) {
		const struct row *row = rows_find(rows, queue->list[i].domain);
		struct home_state *home = row != NULL && row->state <= ROW_ENDED ? homes_find(homes, row->member) : NULL;
		char first = queue->list[i].words[0];

		/* What a home has answered begins with a code. */
		if (home == NULL || home->word != HOME_GOOD || first == '4' || first == '5' || first == '\0' ||
		        (home->missed_ms != 0 && node->now.mono_ms < home->missed_ms + MISSED_MS))
			continue;
		home->missed_ms = node->now.mono_ms;
		home->back_ms = 1;
	}
}

void homes_step(struct homes *homes, struct node *node, const struct members *members, const struct rows *rows, struct queue *queue)
{
	settle(homes, node, members, rows);
	look_for_missed(homes, node, rows, queue);
	for (unsigned i = 0; i < homes->count; i++) {
		struct home_state *home = &homes->list[i];

		if (home->asked == 0 && node_is_time(node, home->next_ms) && has_place(homes, home))
			ask(node, home);
		/* The tables may have to name its new place first. */
		if (home->back_ms == 0 || queue->listed_ms <= home->back_ms || rows->written != rows->generation + 1)
			continue;
		home->back_ms = 0;
		flush(node, rows, queue, home->member);
	}
	note_unreached(homes, node);
}

/* --- answers --------------------------------------------------------------------------------------------- */

static enum home_word word_of(bool ok, struct bytes data, char words[WORDS_SIZE])
{
	static const char *const names[HOME_WORDS] = {"", "good", "later", "refused", "key", "silent"};
	struct lines lines = lines_of(data);
	struct line line;

	words[0] = '\0';
	if (!ok || !lines_next(&lines, &line))
		return HOME_UNKNOWN;
	words_copy(line_rest(&line, 1), words);
	for (unsigned i = HOME_GOOD; i < HOME_WORDS; i++) {
		if (field_is(line.fields[0], names[i]))
			return (enum home_word)i;
	}
	return HOME_UNKNOWN;
}

bool homes_answered(struct homes *homes, struct node *node, struct queue *queue, uint64_t id, bool ok, struct bytes data)
{
	for (unsigned i = 0; i < homes->count; i++) {
		struct home_state *home = &homes->list[i];
		char words[WORDS_SIZE];
		enum home_word word, before = home->word;

		if (!is_answer(&home->asked, id))
			continue;
		if (home->is_old) {
			home->is_old = false;
			home->next_ms = node->now.mono_ms;
			return true;
		}
		word = word_of(ok, data, words);
		home->wait_ms = word == HOME_GOOD ? GOOD_MS : next_wait(home->wait_ms % GOOD_MS, BAD_MS, BAD_LAST_MS);
		home->next_ms = node->now.mono_ms + home->wait_ms;
		/* What this machine couldn't find out says nothing of the home. */
		if (word == HOME_UNKNOWN)
			return true;
		if (word < HOME_KEY && !home_is(&home->answered, &home->home)) {
			home->answered = home->home;
			homes->generation++;
		}
		memcpy(home->words, words, sizeof home->words);
		home->word = word;
		if ((before == HOME_GOOD) != (word == HOME_GOOD) || before == HOME_UNKNOWN) {
			home->since_ms = node->now.mono_ms;
			queue_hurry(queue, node); /* what waits by now */
		}
		home->was_lost |= before != HOME_GOOD;
		if (word == HOME_GOOD && home->was_lost && node->now.mono_ms < home->rest_ms) {
			home->next_ms = home->rest_ms;
		} else if (word == HOME_GOOD && home->was_lost) {
			home->was_lost = false;
			home->rest_ms = node->now.mono_ms + REST_MS;
			home->back_ms = later(node->now.mono_ms, 1);
			queue->ask_ms = 0;
		}
		return true;
	}
	return false;
}
