/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/mx_monitor.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/lines.h"
#include "proto/util/sorted.h"

enum {
	OFTEN_MS = 120000,
	OFTEN_FOR_MS = 3600000,
	RARELY_MS = 3600000,
	ERROR_MS = 60000,
	AHEAD_MS = 600000, /* new ones come before those that have waited less than that */
	EACH_MS = 120, /* between those that come at once: so long a look takes if nobody answers. Who comes later finds a place */
};

static void look_fini(struct look *look)
{
	free(look->domain);
	free(look->first);
	free(look->words);
	free(look->fault);
}

void looks_fini(struct looks *looks)
{
	for (unsigned i = 0; i < looks->count; i++)
		look_fini(&looks->list[i]);
	free(looks->list);
	*looks = (struct looks){.count = 0};
}

struct look *looks_find(const struct looks *looks, const char *domain)
{
	return sorted_find(looks->list, looks->count, sizeof *looks->list, domain, by_name_at);
}

void looks_settle(struct looks *looks, struct node *node, const struct bytes *wanted, unsigned count)
{
	struct look *list = allocate(count, sizeof *list);
	unsigned old = 0, fresh = 0;

	for (unsigned i = 0; i < count; i++) {
		int order = -1;

		while (old < looks->count && (order = bytes_compare(text_bytes(looks->list[old].domain), wanted[i])) < 0)
			look_fini(&looks->list[old++]);
		if (order == 0) {
			list[i] = looks->list[old++];
			continue;
		}
		list[i] = (struct look){.first = allocate(1, 1), .words = allocate(1, 1), .fault = allocate(1, 1)};
		text_set(&list[i].domain, wanted[i]);
		list[i].next_ms = node->now.mono_ms - AHEAD_MS + (settings_claims(node->settings, list[i].domain) ? 0 : EACH_MS * fresh++);
		list[i].often_ms = node->now.mono_ms + OFTEN_FOR_MS;
	}
	while (old < looks->count)
		look_fini(&looks->list[old++]);
	free(looks->list);
	looks->list = list;
	looks->count = count;
	looks->next_ms = 0;
}

void looks_hurry(struct looks *looks, struct node *node, struct bytes domains)
{
	struct bytes name;
	unsigned count = 0;

	looks->next_ms = 0;
	while (domains_next(&domains, &name)) {
		char text[DOMAIN_LENGTH_MAX + 1] = "";
		struct look *look;

		memcpy(text, name.data, name.length);
		look = looks_find(looks, text);
		if (look == NULL)
			continue;
		look->next_ms = earlier(look->next_ms, node->now.mono_ms + EACH_MS * count++);
		look->wait_ms = 0;
		look->often_ms = node->now.mono_ms + OFTEN_FOR_MS;
	}
}

/* --- asking ---------------------------------------------------------------------------------------------- */

/* Where a job is under way, or none; NULL: there is no such place. */
static uint64_t *job_find(struct looks *looks, uint64_t id)
{
	for (unsigned i = 0; i < JOBS_MAX; i++) {
		if (looks->jobs[i] == id)
			return &looks->jobs[i];
	}
	return NULL;
}

static void ask(struct looks *looks, struct node *node, struct look **due, unsigned count)
{
	struct writer w = {.max = LOOKS_AT_ONCE * (DOMAIN_LENGTH_MAX + 2)};
	uint64_t *job = job_find(looks, 0);

	for (unsigned i = 0; i < count; i++)
		writer_format(&w, "%s\n", due[i]->domain);
	*job = node_job(node, JOB_MX, &w);
	for (unsigned i = 0; i < count; i++) {
		due[i]->asked = *job;
		due[i]->next_ms = NEVER_MS; /* unless somebody hurries meanwhile: this answer may be too old for him */
	}
}

static int by_time(const void *a, const void *b)
{
	const struct look *one = *(struct look *const *)a, *other = *(struct look *const *)b;

	return one->next_ms != other->next_ms ? (one->next_ms > other->next_ms) - (one->next_ms < other->next_ms) : (one > other) - (one < other);
}

/* Who waits longest comes first: so a member with many silent name servers holds up nobody. */
void looks_step(struct looks *looks, struct node *node)
{
	struct look **due = NULL;
	unsigned count = 0;

	if (job_find(looks, 0) == NULL || !node_is_time(node, looks->next_ms))
		return;
	looks->next_ms = NEVER_MS;
	for (unsigned i = 0; i < looks->count; i++) {
		struct look *look = &looks->list[i];

		if (look->asked != 0)
			continue;
		looks->next_ms = earlier(looks->next_ms, look->next_ms);
		if (node_is_time(node, look->next_ms))
			*(struct look **)array_add(&due, &count, sizeof(struct look *)) = look;
	}
	if (count > 0)
		qsort(due, count, sizeof(struct look *), by_time);
	for (unsigned at = 0, part; at < count && job_find(looks, 0) != NULL; at += part) {
		part = count - at < LOOKS_AT_ONCE ? count - at : LOOKS_AT_ONCE;
		ask(looks, node, due + at, part);
	}
	free(due);
}

/* --- answers --------------------------------------------------------------------------------------------- */

struct finding {
	struct look look;    /* its texts are here: */
	char first[WORDS_SIZE], words[WORDS_SIZE], fault[WORDS_SIZE];
	uint64_t preference; /* of the member that is named first */
	uint64_t lowest;     /* of all that are named */
};

static void read_mx(const struct node *node, const struct line *line, struct finding *finding)
{
	char host[DOMAIN_LENGTH_MAX + 1] = "";
	uint8_t key[KEY16_SIZE];
	uint64_t preference;
	struct look *look = &finding->look;

	if (line->count < 4 || !field_number(line->fields[2], UINT16_MAX, &preference) ||
	        line->fields[3].length > DOMAIN_LENGTH_MAX)
		return;
	memcpy(host, line->fields[3].data, line->fields[3].length);
	look->has_others = finding->words[0] != '\0';
	if (finding->words[0] == '\0') /* they come in order */
		finding->lowest = preference;
	if (preference == finding->lowest)
		snprintf(finding->first + strlen(finding->first), sizeof finding->first - strlen(finding->first), "%s%s", finding->first[0] != '\0' ? ", " : "", host);
	if (finding->words[0] == '\0' || look->word != LOOK_MEMBER)
		words_copy(line_rest(line, 2), finding->words);
	if (!settings_member_name(node->settings, host, key)) {
		look->word = look->word == LOOK_NONE ? LOOK_OTHER : look->word;
		return;
	}
	if (look->word == LOOK_MEMBER && (preference > finding->preference ||
	                                         (preference == finding->preference && memcmp(key, look->member, KEY16_SIZE) >= 0)))
		return;
	look->word = LOOK_MEMBER;
	words_copy(line_rest(line, 2), finding->words);
	finding->preference = preference;
	memcpy(look->member, key, KEY16_SIZE);
}

static void finish(struct looks *looks, const struct node *node, struct look *look, const struct finding *finding)
{
	int64_t now_ms = node->now.mono_ms;
	const struct look *found = &finding->look;

	look->asked = 0;
	look->is_silent = found->is_silent;
	text_set(&look->fault, text_bytes(finding->fault));
	if (found->word == LOOK_NONE) {
		look->wait_ms = next_wait(look->wait_ms, ERROR_MS, settings_claims(node->settings, look->domain) ? ERROR_MS : RARELY_MS);
		look->next_ms = earlier(look->next_ms, now_ms + look->wait_ms);
		return;
	}
	look->wait_ms = 0;
	looks->generation += look->at_ms == 0 || look->word != found->word ||
	                     memcmp(look->member, found->member, KEY16_SIZE) != 0;
	look->word = found->word;
	text_set(&look->words, text_bytes(finding->words));
	look->has_others = found->has_others;
	look->is_here = found->is_here;
	text_set(&look->first, text_bytes(finding->lowest < finding->preference ? finding->first : ""));
	memcpy(look->member, found->member, KEY16_SIZE);
	look->at_ms = now_ms > 0 ? now_ms : 1;
	/* Who changes the MX of his own domain waits for what it does. */
	look->next_ms = earlier(look->next_ms, now_ms + (now_ms < look->often_ms || settings_claims(node->settings, look->domain) ? OFTEN_MS : RARELY_MS));
}

bool looks_answered(struct looks *looks, struct node *node, uint64_t id, bool ok, struct bytes data)
{
	uint64_t *job = job_find(looks, id);
	struct lines lines;
	struct line line;

	if (job == NULL || id == 0)
		return false;
	*job = 0;
	for (unsigned i = 0; i < looks->count; i++) {
		struct look *look = &looks->list[i];
		struct finding finding;

		if (look->asked != id)
			continue;
		finding = (struct finding){.preference = 0};
		for (lines = lines_of(ok ? data : bytes_of(NULL, 0)); lines_next(&lines, &line);) {
			if (line.count < 2 || !bytes_equal(line.fields[0], text_bytes(look->domain)))
				continue;
			if (field_is(line.fields[1], "mx"))
				read_mx(node, &line, &finding);
			else if (field_is(line.fields[1], "none"))
				finding.look.word = LOOK_NO_MX;
			else if (field_is(line.fields[1], "here"))
				finding.look.is_here = true;
			else
				words_copy(line_rest(&line, 2), finding.fault);
			finding.look.is_silent |= field_is(line.fields[1], "silent");
		}
		finish(looks, node, look, &finding);
		looks->next_ms = earlier(looks->next_ms, look->next_ms);
	}
	return true;
}
