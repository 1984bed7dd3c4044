/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/home_monitor.h"

#include <search.h>
#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/assert.h"
#include "proto/util/lines.h"
#include "proto/util/sorted.h"

enum {
	HOUR_S = 3600,
	LEASE_S = 48 * HOUR_S,
	RENEW_S = 36 * HOUR_S,      /* what is kept on disk is written anew when so much is left */
	LAST_S = 30 * 24 * HOUR_S,  /* since it was wanted */
	HOLD_MS = 4 * HOUR_S * 1000, /* what waits, before it goes to another member */
	PLAN_MS = 60000,
	CLOSED_MS = 600000, /* mail servers remember for a while that they took its mail, so the way out stays open longer */
	RETRY_MS = 1000,
	RETRY_LAST_MS = 60000,
	TEXT_MAX = 64 * 1024 * 1024,
	WAITING_MAX = 1000,          /* letters for all whom a friend has brought, himself included, */
	WAITING_KIB_MAX = 1024 * 1024, /* and their size */
};

static const uint8_t nobody[KEY_SIZE];

static void leave_way(struct rows *rows, struct way *way)
{
	if (way == NULL || --way->rows > 0)
		return;
	tdelete(way, &rows->ways, by_name);
	free(way);
}

static void set_way(struct rows *rows, struct row *row, const struct home *home)
{
	struct way way = {.home = *home}, **shared;
	struct writer w = {.max = sizeof way.text - 1};

	home_put(&w, home);
	memcpy(way.text, w.data, w.length);
	writer_fini(&w);
	leave_way(rows, row->way);
	shared = tsearch(&way, &rows->ways, by_name);
	MEMORY(shared != NULL);
	if (*shared == &way) /* a new one: the tree gets a copy that lasts */
		*shared = memcpy(allocate(1, sizeof way), &way, sizeof way);
	row->way = *shared;
	row->way->rows++;
}

static void row_fini(struct rows *rows, struct row *row)
{
	leave_way(rows, row->way);
	free(row->domain);
}

void rows_fini(struct rows *rows)
{
	for (unsigned i = 0; i < rows->count; i++)
		row_fini(rows, &rows->list[i]);
	free(rows->list);
	free(rows->serves);
	free(rows->wishes);
	*rows = (struct rows){.count = 0};
}

struct row *rows_find(const struct rows *rows, const char *domain)
{
	return sorted_find(rows->list, rows->count, sizeof *rows->list, domain, by_name_at);
}

/* --- text ------------------------------------------------------------------------------------------------ */

static void keep(struct node *node, const struct row *row)
{
	char name[DOMAIN_LENGTH_MAX + 1];
	struct writer w = {.max = 4096};

	if (row->next != ROW_GONE)
		writer_format(&w, "%s %s %d %lld %lld %s", key_text(row->member).text, key_text(row->by).text,
		        row->next == ROW_KEPT, (long long)row->until_s, (long long)row->wanted_s, row->way->text);
	snprintf(name, sizeof name, "row %.248s", row->domain);
	node_keep(node, name, writer_bytes(&w));
	writer_fini(&w);
}

static struct row *add(struct rows *rows, const char *domain, const struct home *home)
{
	struct row *row = array_insert(&rows->list, &rows->count,
	        sorted_place(rows->list, rows->count, sizeof *rows->list, domain, by_name_at), sizeof *row);

	text_set(&row->domain, text_bytes(domain));
	set_way(rows, row, home);
	return row;
}

void rows_restore(struct rows *rows, const char *domain, struct bytes value)
{
	struct lines lines = lines_of(value);
	uint8_t member[KEY_SIZE], by[KEY_SIZE];
	struct home home;
	struct line line;
	struct row *row;
	uint64_t is_kept, until_s, wanted_s;

	if (domain_check(domain, strlen(domain)) != RESULT_OK || !lines_next(&lines, &line) || line.count < 7 ||
	        key_parse((const char *)line.fields[0].data, line.fields[0].length, member) != RESULT_OK ||
	        key_parse((const char *)line.fields[1].data, line.fields[1].length, by) != RESULT_OK ||
	        !field_number(line.fields[2], true, &is_kept) || !field_number(line.fields[3], INT64_MAX, &until_s) ||
	        !field_number(line.fields[4], INT64_MAX, &wanted_s) || !home_read(&line, 5, &home) ||
	        rows_find(rows, domain) != NULL)
		return;
	row = add(rows, domain, &home);
	memcpy(row->member, member, KEY_SIZE);
	memcpy(row->by, by, KEY_SIZE);
	row->state = is_kept ? ROW_KEPT : ROW_RELAYED;
	row->until_s = (int64_t)until_s;
	row->wanted_s = (int64_t)wanted_s;
}

/* --- the rule: plan_row() adds a domain if both of these say TAKES_MAIL, and there is room --------------- */

/* First the member: it is a friend or a friend's friend, has chosen this relay, and has a home. */
enum takes rows_judge_member(const struct node *node, const struct server *server, const struct member *member)
{
	const struct card *card = &member->card;
	struct bytes domains, name;

	if (!member->counts || member->steps == 0 || member->steps > 2 || card->key == NULL || !node->settings->relay ||
	        node->settings->observe || !list_has(card->chosen, KEY16_SIZE, node->key, KEY16_SIZE))
		return TAKES_NOT_NAMED;
	if (card->home.port == 0 || card->home.key_count == 0)
		return TAKES_HOME;
	/* Senders find this server by the member's name, for all domains of the member. So if the mailboxes of one domain are
	 * here, none is taken. */
	for (unsigned i = 0; i < server->local_count; i++) {
		if (domains_have(card->domains, server->local[i].text))
			return TAKES_LOCAL;
	}
	for (domains = card->domains; node->settings->domain_count > 0 && domains_next(&domains, &name);) {
		char text[DOMAIN_LENGTH_MAX + 1] = "";

		memcpy(text, name.data, name.length);
		if (settings_claims(node->settings, text))
			return TAKES_LOCAL;
	}
	return TAKES_MAIL;
}

/* Then the domain: its MX names this member, or the operator has accepted it. */
enum takes rows_judge(const struct node *node, const struct look *look, const struct member *member, const char *domain)
{
	const uint8_t *accepted = settings_accepted(node->settings, domain);

	if (accepted != NULL)
		return memcmp(accepted, member->key, KEY_SIZE) == 0 ? TAKES_MAIL : TAKES_OTHER;
	if (look == NULL || look->at_ms == 0)
		return TAKES_NOT_LOOKED;
	if (look_names(look, member->key))
		return TAKES_MAIL;
	return look->word == LOOK_MEMBER ? TAKES_OTHER : TAKES_NOT_NAMED;
}

/* --- what is wanted -------------------------------------------------------------------------------------- */

struct wish {
	struct bytes domain; /* as the card has it */
	const struct member *member; /* the node itself: its own domains are only looked at */
	unsigned look;               /* its place among the looks */
};

static int by_bytes(const void *a, const void *b)
{
	return bytes_compare(*(const struct bytes *)a, *(const struct bytes *)b);
}

/* What a friend uses here, with all whom he has brought. */
struct share {
	uint8_t friend[KEY_SIZE];
	uint64_t count, kib;
};

struct plan {
	struct rows *rows;
	struct node *node;
	const struct members *members;
	const struct server *server;
	struct looks *looks;
	const struct queue *queue;
	const struct homes *homes;
	struct share *shares; /* how many rows, of friends who get a new one */
	unsigned share_count;
	int64_t now_s;
	bool is_all; /* else only cards and looks have changed */
	bool changed;
};

static void wish(struct rows *rows, struct bytes domain, const struct member *member)
{
	buffer_reserve(&rows->wishes, &rows->wish_bytes, (rows->wish_count + 1) * sizeof *rows->wishes);
	rows->wishes[rows->wish_count++] = (struct wish){domain, member, 0};
}

static void collect(struct plan *plan)
{
	const struct settings *settings = plan->node->settings;
	struct bytes served = plan->members->self->card.serves;
	struct rows *rows = plan->rows;

	rows->wish_count = 0;
	for (unsigned i = 0; i < settings->domain_count; i++)
		wish(rows, text_bytes(settings->domains[i].text), plan->members->self);
	free(rows->serves);
	rows->serves = allocate(plan->members->count + 1, KEY16_SIZE);
	rows->serves_count = 0;
	for (unsigned i = 0; i < plan->members->count; i++) {
		const struct member *member = plan->members->list[i];
		struct bytes domains = member->card.domains, name;

		/* Before this mail server has said whose mailboxes it has, only those are served who were before the start. */
		if (rows_judge_member(plan->node, plan->server, member) != TAKES_MAIL || rows->serves_count == CARD_SERVES_MAX ||
		        (!plan->server->is_known && !list_has(served, KEY16_SIZE, member->key, KEY16_SIZE)))
			continue;
		memcpy(rows->serves[rows->serves_count++], member->key, KEY16_SIZE);
		while (domains_next(&domains, &name))
			wish(rows, name, member);
	}
	sorted_sort(rows->wishes, rows->wish_count, sizeof *rows->wishes, by_bytes);
}

/* Public DNS is looked at for what is wanted, for what is in the tables, and for this node's own domains. */
static void settle_looks(const struct plan *plan)
{
	const struct rows *rows = plan->rows;
	struct wish *wishes = rows->wishes;
	struct bytes *names = allocate(rows->wish_count + rows->count, sizeof *names);
	unsigned count = 0;

	for (unsigned wish = 0, row = 0; wish < rows->wish_count || row < rows->count;) {
		struct bytes in_rows = row < rows->count ? text_bytes(rows->list[row].domain) : wishes[wish].domain;
		int order = wish < rows->wish_count ? bytes_compare(wishes[wish].domain, in_rows) : 1;

		names[count] = order <= 0 ? wishes[wish].domain : in_rows;
		count += count == 0 || !bytes_equal(names[count], names[count - 1]);
		if (order <= 0)
			wishes[wish++].look = count - 1;
		if (order >= 0 && row < rows->count)
			rows->list[row++].look = count - 1;
	}
	looks_settle(plan->looks, plan->node, names, count);
	free(names);
}

/* --- one row --------------------------------------------------------------------------------------------- */

/* Whether mail waits for it. If the mail server hasn't told its queue lately, that has to be assumed. */
static bool waits_for(const struct plan *plan, const char *domain)
{
	return plan->queue->listed_ms == 0 || plan->node->now.mono_ms > plan->queue->listed_ms + CLOSED_MS || queue_find(plan->queue, domain) != NULL;
}

static void renew(struct plan *plan, struct row *row, bool is_wanted)
{
	int64_t until_s = plan->now_s + LEASE_S;
	/* A clock that was ahead can have been set back. */
	bool is_due = row->until_s < plan->now_s + RENEW_S || row->until_s > until_s;

	if (is_wanted || row->wanted_s > plan->now_s)
		row->wanted_s = plan->now_s;
	else
		until_s = until_s < row->wanted_s + LAST_S ? until_s : row->wanted_s + LAST_S;
	if (!is_due || until_s == row->until_s)
		return;
	row->until_s = until_s;
	keep(plan->node, row);
}

/* Its mail follows its member's home: to a new place once that has answered, since a firewall may shut it. Returns ROW_OPEN while it is away. */
static enum row_state follow(struct plan *plan, struct row *row, const struct member *member)
{
	const struct home *home = member != NULL && member->card.home.key_count > 0 ? &member->card.home : &row->way->home;
	const struct home_state *state = homes_of(plan->homes, row);

	row->home_at = state != NULL ? (unsigned)(state - plan->homes->list) : 0;
	if (!home_is(&row->way->home, home) && state != NULL && home_is(&state->answered, home)) {
		set_way(plan->rows, row, home);
		row->next = ROW_RELAYED;
		keep(plan->node, row);
		plan->changed = true;
	}
	return state != NULL && state->is_away ? ROW_OPEN : ROW_RELAYED;
}

/* Mail for the row's domain goes to this member now. */
static void give(struct plan *plan, struct row *row, const struct member *member)
{
	if (memcmp(row->member, member->key, KEY_SIZE) != 0) {
		memcpy(row->member, member->key, KEY_SIZE);
		set_way(plan->rows, row, &member->card.home);
		row->until_s = 0;
		plan->changed = true;
	}
	memcpy(row->by, member->by, KEY_SIZE);
	row->nth = member->nth;
	row->moved_ms = row->closed_ms = 0;
	row->next = follow(plan, row, member);
	renew(plan, row, true);
}

/* Another member is to have it. What waits here is held for a while, anew for each, unless the operator has let it go. */
static bool is_held(struct plan *plan, struct row *row, const uint8_t heir[KEY16_SIZE])
{
	const struct denied *denied = settings_denied(plan->node->settings, row->member);

	if (memcmp(row->member, nobody, KEY_SIZE) == 0 || !waits_for(plan, row->domain) || (denied != NULL && denied->is_released))
		return false;
	if (row->moved_ms == 0 || memcmp(row->heir, heir, KEY16_SIZE) != 0)
		row->moved_ms = later(plan->node->now.mono_ms, 1);
	memcpy(row->heir, heir, KEY16_SIZE);
	return !node_is_time(plan->node, row->moved_ms + HOLD_MS);
}

/* The member whom the MX names, if it claims the domain and has a home, though it doesn't want this relay. */
static const struct member *find_heir(const struct plan *plan, const struct row *row, const struct look *look)
{
	const struct member *heir = look->word == LOOK_MEMBER ? members_find16(plan->members, look->member) : NULL;

	return heir != NULL && heir->counts && heir->steps > 0 && heir->card.key != NULL && heir->card.home.key_count > 0 &&
	                       domains_have(heir->card.domains, row->domain)
	               ? heir
	               : NULL;
}

/* Nobody wants new mail for it to be taken here. */
static void let_go(struct plan *plan, struct row *row, const struct look *look)
{
	bool is_nobodys = memcmp(row->member, nobody, KEY_SIZE) == 0;
	bool is_served = list_has(bytes_of(plan->rows->serves, plan->rows->serves_count * KEY16_SIZE), KEY16_SIZE,
	        row->member, KEY16_SIZE);
	bool is_unknown = look->at_ms == 0; /* since the start: what was kept stays kept */
	bool is_moved = is_unknown ? row->state == ROW_KEPT : !is_nobodys && look->word == LOOK_MEMBER && !look_names(look, row->member);
	const struct member *heir = is_moved || is_nobodys ? find_heir(plan, row, look) : NULL;
	const struct denied *denied = settings_denied(plan->node->settings, row->member);
	bool is_released = denied != NULL && denied->is_released, is_waiting = is_moved && is_held(plan, row, look->member);
	bool is_own = settings_claims(plan->node->settings, row->domain);

	if (heir != NULL && !is_waiting && !is_own) {
		give(plan, row, heir);
		return;
	}
	if (!is_moved)
		row->moved_ms = 0;
	if (is_own || is_moved || (denied != NULL && !is_released)) {
		/* Its mailboxes are here now, so what waits is delivered here. Before they are, the mail server would send it back. */
		row->next = is_own && server_has(plan->server, row->domain) ? ROW_GONE : ROW_KEPT;
	} else {
		enum row_state taken = follow(plan, row, members_find(plan->members, row->member));

		if (is_unknown || (is_served && look_names(look, row->member)))
			renew(plan, row, false);
		row->next = !is_released && (is_unknown || plan->now_s < row->until_s) ? taken : ROW_ENDED;
	}
	if (row->next <= ROW_OPEN)
		row->closed_ms = 0;
	else if (row->closed_ms == 0)
		row->closed_ms = later(plan->node->now.mono_ms, 1);
	if (row->next > ROW_OPEN && plan->queue->listed_ms >= row->closed_ms + CLOSED_MS && !waits_for(plan, row->domain))
		row->next = ROW_GONE;
}

/* A row stays for its lease. So who claims other domains again and again could fill the tables. */
static bool has_room(struct plan *plan, const struct member *member)
{
	const struct rows *rows = plan->rows;
	struct share *share = sorted_reach(&plan->shares, &plan->share_count, sizeof *share, member->by);
	bool is_counted = share->count > 0; /* in this plan */

	for (unsigned i = 0; i < rows->count && !is_counted; i++)
		share->count += memcmp(rows->list[i].by, member->by, KEY_SIZE) == 0;
	return share->count++ < DOMAINS_MAX / (plan->node->settings->friend_count + 1);
}

/* So it is with nearly all rows. Whether one is still full depends on the others. */
static bool is_as_before(const struct row *row, const struct look *look, const struct member *member)
{
	return row->nth == member->nth && look_names(look, row->member) && by_key(row->by, member->by) == 0 && row->state != ROW_FULL;
}

/* One domain, with the wishes for it. Here it enters the tables, or is let go. */
static void plan_row(struct plan *plan, unsigned place, struct row *row, const struct wish *wishes, unsigned count)
{
	const struct look *look = &plan->looks->list[place];
	const struct wish *owner = NULL;

	if (row != NULL && count == 1 && !plan->is_all && is_as_before(row, look, wishes->member))
		return;
	if (row != NULL)
		row->nth = 0;
	for (unsigned i = 0; i < count && owner == NULL; i++) {
		if (wishes[i].member->steps > 0 && rows_judge(plan->node, look, wishes[i].member, look->domain) == TAKES_MAIL)
			owner = &wishes[i];
	}
	if (owner == NULL && row == NULL)
		return;
	if (owner == NULL) {
		const uint8_t *accepted = settings_accepted(plan->node->settings, look->domain);
		struct look said = {.word = LOOK_MEMBER, .at_ms = 1}; /* by the operator */

		memcpy(said.member, accepted != NULL ? accepted : look->member, KEY16_SIZE);
		let_go(plan, row, accepted != NULL ? &said : look);
		return;
	}
	if (row == NULL && !has_room(plan, owner->member))
		return;
	row = row != NULL ? row : add(plan->rows, look->domain, &owner->member->card.home);
	row->look = place;
	if (memcmp(row->member, owner->member->key, KEY_SIZE) != 0 && is_held(plan, row, owner->member->key))
		row->next = ROW_KEPT;
	else
		give(plan, row, owner->member);
}

/* --- how much may wait ----------------------------------------------------------------------------------- */

/* What a friend and all whom he brought may have waiting here is bounded together. */
static void bound_waiting(struct plan *plan)
{
	struct share *shares = NULL;
	unsigned share_count = 0;
	bool is_full = false;

	for (unsigned i = 0; i < plan->queue->count; i++) {
		const struct waiting *waiting = &plan->queue->list[i];
		const struct row *row = rows_find(plan->rows, waiting->domain);
		struct share *share;

		if (row == NULL || memcmp(row->by, nobody, KEY_SIZE) == 0)
			continue;
		share = sorted_reach(&shares, &share_count, sizeof *share, row->by);
		share->count += waiting->count;
		share->kib += waiting->kib;
		is_full |= share->count >= WAITING_MAX || share->kib >= WAITING_KIB_MAX;
	}
	for (unsigned i = 0; is_full && i < plan->rows->count; i++) {
		struct row *row = &plan->rows->list[i];
		const struct share *share = sorted_find(shares, share_count, sizeof *share, row->by, by_key);

		if (row->next <= ROW_OPEN && share != NULL && (share->count >= WAITING_MAX || share->kib >= WAITING_KIB_MAX))
			row->next = ROW_FULL;
	}
	free(shares);
}

/* --- all of them ----------------------------------------------------------------------------------------- */

static void plan_rows(struct plan *plan)
{
	struct rows *rows = plan->rows;
	unsigned at = 0, wish = 0, count;

	/* Rows and wishes are both in order; looks are for all of them. */
	for (unsigned i = 0; i < plan->looks->count; i++, wish += count) {
		while (at < rows->count && rows->list[at].look < i)
			at++;
		for (count = 0; wish + count < rows->wish_count && rows->wishes[wish + count].look == i;)
			count++;
		plan_row(plan, i, at < rows->count && rows->list[at].look == i ? &rows->list[at] : NULL, &rows->wishes[wish], count);
	}
	bound_waiting(plan);
	for (unsigned i = 0; i < plan->rows->count; i++) {
		struct row *row = &plan->rows->list[i];

		if (row->state == row->next)
			continue;
		if (row->state >= ROW_KEPT || row->next >= ROW_KEPT)
			keep(plan->node, row);
		plan->changed = true;
		row->state = row->next;
	}
	free(plan->shares);
}

/* Its own name in each pool, at which strangers' tests know this relay. */
static void put_probes(const struct node *node, struct writer *w)
{
	char label[HOST_LABEL_BYTES];

	if (host_label(node->settings->name, strlen(node->settings->name), node->key, label) != RESULT_OK)
		return;
	for (unsigned i = 0; i < node->settings->pool_count; i++)
		writer_format(w, "%s.%s probe %s\n", label, node->settings->pools[i].text, key_text(node->key).text);
}

static void write_rows(struct rows *rows, struct node *node)
{
	static const char *const words[ROW_STATES] = {" relayed ", " open ", " full ", " ended ", " kept ", " gone "};
	struct writer w = {.max = TEXT_MAX};

	put_probes(node, &w);
	for (unsigned i = 0; i < rows->count; i++) {
		const struct row *row = &rows->list[i];

		__builtin_prefetch(rows->list[i + 8 < rows->count ? i + 8 : i].domain); /* names lie all over the memory */
		/* One that was found stays as it is, until it is known whose it is. */
		if (memcmp(row->member, nobody, KEY_SIZE) == 0 && row->state == ROW_RELAYED)
			continue;
		writer_texts(&w, row->domain, words[row->state], row->way->text, "\n");
	}
	rows->writing = node_ask(node, EFFECT_TABLES, &w);
	rows->sent = rows->generation;
}

void rows_step(struct rows *rows, struct node *node, const struct members *members, const struct server *server,
        struct looks *looks, const struct queue *queue, const struct homes *homes)
{
	struct plan plan = {.rows = rows, .node = node, .members = members, .server = server, .looks = looks,
	        .queue = queue, .homes = homes, .now_s = node->now.wall_ms / 1000};
	uint64_t wished = members->generation + members->cards + node->settings_generation + server->generation;
	uint64_t seen = node->settings_generation + server->generation + queue->generation + homes->generation;

	plan.is_all = rows->seen != seen || node_is_time(node, rows->plan_ms);
	if (plan.is_all)
		rows->plan_ms = node->now.mono_ms + PLAN_MS;
	if (rows->wished != wished) {
		collect(&plan);
		settle_looks(&plan);
	}
	if (plan.is_all || rows->wished != wished || rows->looked != looks->generation)
		plan_rows(&plan);
	rows->generation += plan.changed;
	rows->seen = seen;
	rows->wished = wished;
	rows->looked = looks->generation;
	/* Who relays for nobody, and never has, leaves the mail server alone. */
	if (rows->writing == 0 && !node->settings->observe && (rows->count > 0 || node->settings->relay) &&
	        (rows->written != rows->generation + 1) && node_is_time(node, rows->retry_ms))
		write_rows(rows, node);
}

/* --- answers --------------------------------------------------------------------------------------------- */

static void adopt(struct rows *rows, const struct node *node, const struct line *line)
{
	char domain[DOMAIN_LENGTH_MAX + 1] = "";
	struct home home;
	struct row *row;

	if (line->count < 3 || domain_check((const char *)line->fields[0].data, line->fields[0].length) != RESULT_OK)
		return;
	memcpy(domain, line->fields[0].data, line->fields[0].length);
	if (rows_find(rows, domain) != NULL)
		return;
	home_read(line, 1, &home);
	row = add(rows, domain, &home);
	row->wanted_s = node->now.wall_ms / 1000;
	row->until_s = row->wanted_s + LEASE_S;
	rows->wished = 0;
}

bool rows_written(struct rows *rows, struct node *node, uint64_t id, bool ok, struct bytes data)
{
	struct lines lines = lines_of(data);
	struct line line;
	unsigned kept = 0;

	if (!is_answer(&rows->writing, id))
		return false;
	if (!ok) {
		rows->retry_wait_ms = next_wait(rows->retry_wait_ms, RETRY_MS, RETRY_LAST_MS);
		rows->retry_ms = node->now.mono_ms + rows->retry_wait_ms;
		if (lines_next(&lines, &line))
			words_copy(line_rest(&line, 0), rows->words);
		return true;
	}
	rows->words[0] = '\0';
	rows->retry_wait_ms = 0;
	rows->written = rows->sent + 1;
	for (unsigned i = 0; i < rows->count && rows->sent == rows->generation; i++) {
		if (rows->list[i].state == ROW_GONE) {
			row_fini(rows, &rows->list[i]);
			rows->wished = 0;
		} else if (kept++ != i) {
			rows->list[kept - 1] = rows->list[i];
		}
	}
	rows->count = rows->sent == rows->generation ? kept : rows->count;
	while (lines_next(&lines, &line))
		adopt(rows, node, &line);
	return true;
}
