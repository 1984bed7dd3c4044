/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/mx_monitor.h"

#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

enum {
	FAST_INTERVAL_MS = 2 * 60 * 1000,
	FAST_PERIOD_MS = 60 * 60 * 1000,
	SLOW_INTERVAL_MS = 60 * 60 * 1000,
	RETRY_FIRST_MS = 60 * 1000,
	BACKLOG_PAUSE_MS = 1000, /* so at most 4 x 32 lookups a second, however many domains are due */
};

static void clear_preferred(struct mx_status *status)
{
	for (unsigned i = 0; i < status->preferred_count; i++) {
		free(status->preferred[i]);
		status->preferred[i] = NULL;
	}
	status->preferred_count = 0;
}

static void status_fini(struct mx_status *status)
{
	clear_preferred(status);
	free(status->pool_records);
	free(status->domain);
	free(status->host);
	free(status->reason);
}

void mx_monitor_fini(struct mx_monitor *monitor)
{
	for (unsigned i = 0; i < monitor->count; i++)
		status_fini(&monitor->list[i]);
	free(monitor->list);
	*monitor = (struct mx_monitor){.count = 0};
}

static struct mx_status *find_status(const struct mx_monitor *monitor, const char *domain)
{
	return sorted_find(monitor->list, monitor->count, sizeof *monitor->list, domain, by_name_at);
}

const struct mx_status *mx_monitor_get(const struct mx_monitor *monitor, const char *domain)
{
	return find_status(monitor, domain);
}

const struct mx_status *mx_monitor_get_next(
        const struct mx_monitor *monitor, const char *domain, unsigned *position)
{
	return sorted_find_next(
	        monitor->list, monitor->count, sizeof *monitor->list, domain, by_name_at, position);
}

/* --- Schedule --- */

static void update_next_lookup(struct mx_monitor *monitor)
{
	monitor->next_lookup_ms = NEVER_MS;
	for (unsigned i = 0; i < monitor->count; i++) {
		if (monitor->list[i].job_id == 0)
			monitor->next_lookup_ms =
			        min_ms(monitor->next_lookup_ms, monitor->list[i].next_lookup_ms);
	}
}

static int compare_numbers(int64_t a, int64_t b)
{
	return (a > b) - (a < b);
}

static int by_domain_and_priority(const void *a, const void *b)
{
	const struct mx_target *left = a, *right = b;
	int order = bytes_compare(left->domain, right->domain);

	if (order == 0)
		order = compare_numbers((int64_t)left->priority, (int64_t)right->priority);
	return order != 0 ? order : memcmp(left->claimant, right->claimant, KEY16_SIZE);
}

static struct mx_status new_status(const struct context *ctx, struct bytes domain)
{
	struct mx_status status = {
	        .next_lookup_ms = ctx->now.mono_ms, .fast_until_ms = ctx->now.mono_ms + FAST_PERIOD_MS};

	text_set(&status.domain, domain);
	text_set(&status.host, text_bytes(""));
	text_set(&status.reason, text_bytes(""));
	return status;
}

void mx_monitor_set_domains(
        struct mx_monitor *monitor, const struct context *ctx, struct mx_target *targets, unsigned count)
{
	struct mx_status *merged = NULL;
	unsigned merged_count = 0, old = 0;

	sorted_sort(targets, count, sizeof *targets, by_domain_and_priority);
	for (unsigned i = 0; i < count; i++) {
		struct bytes domain = targets[i].domain;
		struct mx_status *status;

		if (i > 0 && bytes_equal(domain, targets[i - 1].domain))
			continue;
		while (old < monitor->count &&
		        bytes_compare(text_bytes(monitor->list[old].domain), domain) < 0)
			status_fini(&monitor->list[old++]);
		status = array_add(&merged, &merged_count, sizeof *status);
		if (old < monitor->count && bytes_equal(text_bytes(monitor->list[old].domain), domain))
			*status = monitor->list[old++];
		else
			*status = new_status(ctx, domain);
		memcpy(status->claimant, targets[i].claimant, KEY16_SIZE);
	}
	while (old < monitor->count)
		status_fini(&monitor->list[old++]);

	free(monitor->list);
	monitor->list = merged;
	monitor->count = merged_count;
	update_next_lookup(monitor);
}

void mx_monitor_add_domain(
        struct mx_monitor *monitor, const struct context *ctx, const struct mx_target *target)
{
	struct mx_status status = new_status(ctx, target->domain);
	unsigned index =
	        sorted_lower_bound(monitor->list, monitor->count, sizeof status, status.domain, by_name_at);

	memcpy(status.claimant, target->claimant, KEY16_SIZE);
	*(struct mx_status *)array_insert(&monitor->list, &monitor->count, index, sizeof status) = status;
	monitor->next_lookup_ms = min_ms(monitor->next_lookup_ms, status.next_lookup_ms);
}

void mx_monitor_refresh(struct mx_monitor *monitor, const struct context *ctx, struct bytes domains)
{
	struct domain_name domain;

	while (domains_next_name(&domains, &domain)) {
		struct mx_status *status = find_status(monitor, domain.text);

		if (status == NULL)
			continue;
		status->next_lookup_ms = min_ms(status->next_lookup_ms, ctx->now.mono_ms);
		status->backoff_ms = 0;
		status->fast_until_ms = ctx->now.mono_ms + FAST_PERIOD_MS;
	}
	update_next_lookup(monitor);
}

void mx_monitor_refresh_all(struct mx_monitor *monitor, const struct context *ctx)
{
	for (unsigned i = 0; i < monitor->count; i++)
		monitor->list[i].next_lookup_ms = min_ms(monitor->list[i].next_lookup_ms, ctx->now.mono_ms);
	update_next_lookup(monitor);
}

/* Returns the slot that holds job `id` (0: a free slot), or MX_JOBS_MAX if there is none. */
static unsigned find_slot(const struct mx_monitor *monitor, uint64_t id)
{
	unsigned slot = 0;

	while (slot < MX_JOBS_MAX && monitor->jobs[slot] != id)
		slot++;
	return slot;
}

int64_t mx_monitor_deadline(const struct mx_monitor *monitor)
{
	if (monitor->count == 0 || find_slot(monitor, 0) == MX_JOBS_MAX)
		return NEVER_MS;
	return max_ms(monitor->next_lookup_ms, monitor->paused_until_ms);
}

/* --- Lookups --- */

struct due_lookup {
	struct mx_status *status;
	unsigned rank; /* among the due lookups of its claimant, from 0, longest overdue first */
};

static int by_overdue(const struct due_lookup *left, const struct due_lookup *right)
{
	int order = compare_numbers(left->status->next_lookup_ms, right->status->next_lookup_ms);

	return order != 0 ? order : strcmp(left->status->domain, right->status->domain);
}

static int by_claimant(const void *a, const void *b)
{
	const struct due_lookup *left = a, *right = b;
	int order = memcmp(left->status->claimant, right->status->claimant, KEY16_SIZE);

	return order != 0 ? order : by_overdue(left, right);
}

static int by_rank(const void *a, const void *b)
{
	const struct due_lookup *left = a, *right = b;
	int order = compare_numbers(left->rank, right->rank);

	return order != 0 ? order : by_overdue(left, right);
}

/*
 * Returns the due lookups in round-robin order of their claimants, and sets `next_lookup_ms` to the earliest
 * time among the lookups that are not due yet. The caller frees the list.
 */
static struct due_lookup *list_due(struct mx_monitor *monitor, int64_t now_ms, unsigned *count)
{
	struct due_lookup *due = NULL;

	*count = 0;
	monitor->next_lookup_ms = NEVER_MS;
	for (unsigned i = 0; i < monitor->count; i++) {
		struct mx_status *status = &monitor->list[i];

		if (status->job_id != 0)
			continue;
		if (status->next_lookup_ms <= now_ms)
			((struct due_lookup *)array_add(&due, count, sizeof *due))->status = status;
		else
			monitor->next_lookup_ms = min_ms(monitor->next_lookup_ms, status->next_lookup_ms);
	}
	sorted_sort(due, *count, sizeof *due, by_claimant);
	for (unsigned i = 1; i < *count; i++) {
		if (memcmp(due[i].status->claimant, due[i - 1].status->claimant, KEY16_SIZE) == 0)
			due[i].rank = due[i - 1].rank + 1;
	}
	sorted_sort(due, *count, sizeof *due, by_rank);
	return due;
}

static uint64_t start_lookups(struct context *ctx, const struct due_lookup *due, unsigned count)
{
	struct job_request request = {.type = JOB_MX_LOOKUP};
	uint64_t job;

	for (unsigned i = 0; i < count; i++)
		domain_list_add(&request.domains, text_bytes(due[i].status->domain));
	job = context_start_job(ctx, &request);
	for (unsigned i = 0; i < count; i++) {
		due[i].status->job_id = job;
		due[i].status->next_lookup_ms = NEVER_MS; /* until the result, or a refresh */
	}
	return job;
}

void mx_monitor_run(struct mx_monitor *monitor, struct context *ctx)
{
	struct due_lookup *due;
	unsigned count, started = 0;

	if (ctx->now.mono_ms < mx_monitor_deadline(monitor))
		return;
	due = list_due(monitor, ctx->now.mono_ms, &count);
	for (unsigned slot = 0; slot < MX_JOBS_MAX && started < count; slot++) {
		unsigned batch = count - started < MX_DOMAINS_PER_JOB ? count - started : MX_DOMAINS_PER_JOB;

		if (monitor->jobs[slot] != 0)
			continue;
		monitor->jobs[slot] = start_lookups(ctx, due + started, batch);
		started += batch;
	}
	if (started < count) {
		monitor->paused_until_ms = ctx->now.mono_ms + BACKLOG_PAUSE_MS;
		monitor->next_lookup_ms = ctx->now.mono_ms;
	}
	free(due);
}

/* --- Results --- */

/* Decides between two keys that an MX names with equal preference. A key without a card is likely mistyped.
 */
static bool wins_tie(
        const struct members *members, const uint8_t key[KEY16_SIZE], const uint8_t other[KEY16_SIZE])
{
	bool is_known = members_find16(members, key) != NULL;

	if (is_known != (members_find16(members, other) != NULL))
		return is_known;
	return memcmp(key, other, KEY16_SIZE) < 0;
}

/* Returns the record that names the owner (SPEC 8.3) and sets `owner`, or returns NULL. */
static const struct mx_record *find_owner(const struct settings *settings, const struct members *members,
        const struct mx_answer *answer, uint8_t owner[KEY16_SIZE])
{
	const struct mx_record *best = NULL;

	for (unsigned i = 0; i < answer->record_count; i++) {
		const struct mx_record *record = &answer->records[i];
		uint8_t key[KEY16_SIZE];

		if (!settings_member_name(settings, record->host, key))
			continue;
		if (best == NULL || record->preference < best->preference ||
		        (record->preference == best->preference && wins_tie(members, key, owner))) {
			best = record;
			memcpy(owner, key, KEY16_SIZE);
		}
	}
	return best;
}

/* Stores the MX records that name a host in a pool, if the domain is one of ours. */
static void store_pool_records(
        struct mx_status *status, const struct settings *settings, const struct mx_answer *answer)
{
	status->pool_record_count = 0;
	if (!settings_claims(settings, status->domain))
		return;
	for (unsigned i = 0; i < answer->record_count; i++) {
		const char *host = answer->records[i].host;
		uint8_t key[KEY16_SIZE];
		struct mx_record *record;

		if (!settings_is_pool_host(settings, host) && !settings_member_name(settings, host, key))
			continue;
		record = array_add(&status->pool_records, &status->pool_record_count, sizeof *record);
		*record = answer->records[i];
	}
}

/*
 * Stores the MX hosts with the lowest preference value, if senders try them before the owner's MX host.
 * Leaves out hosts in a pool, which are relays.
 */
static void store_preferred(const struct settings *settings, struct mx_status *status,
        const struct mx_answer *answer, const struct mx_record *owner_record)
{
	clear_preferred(status);
	if (owner_record == NULL)
		return;
	for (unsigned i = 0; i < answer->record_count && i < MX_PREFERRED_MAX; i++) {
		const struct mx_record *record = &answer->records[i];

		if (record->preference == answer->records[0].preference &&
		        record->preference < owner_record->preference &&
		        !settings_is_pool_host(settings, record->host))
			text_set(&status->preferred[status->preferred_count++], text_bytes(record->host));
	}
}

static void store_answer(struct mx_monitor *monitor, struct context *ctx, const struct members *members,
        struct mx_status *status, const struct mx_answer *answer)
{
	static const struct mx_record no_record;
	static const char *const verdict_names[] = {[MX_VERDICT_MEMBER] = "member",
	        [MX_VERDICT_ELSEWHERE] = "elsewhere",
	        [MX_VERDICT_ABSENT] = "absent"};
	uint8_t owner[KEY16_SIZE] = {0};
	const struct mx_record *owner_record = find_owner(ctx->settings, members, answer, owner);
	const struct mx_record *shown = &no_record;
	enum mx_verdict verdict = MX_VERDICT_ABSENT;

	if (owner_record != NULL) {
		verdict = MX_VERDICT_MEMBER;
		shown = owner_record;
	} else if (answer->records != NULL && answer->record_count > 0) {
		verdict = MX_VERDICT_ELSEWHERE;
		shown = &answer->records[answer->record_count - 1];
	}

	if (verdict != status->verdict || memcmp(owner, status->owner, KEY16_SIZE) != 0) {
		status->generation = ++monitor->generation;
		/* The new answer may be forged. Poll often, so that a true answer soon replaces it. */
		status->fast_until_ms = ctx->now.mono_ms + FAST_PERIOD_MS;
		if (status->verdict != MX_VERDICT_UNKNOWN)
			context_event(ctx, &(struct event){.code = EVENT_MX_CHANGED,
			                           .domain = status->domain,
			                           .cause = verdict_names[verdict],
			                           .reason = shown->host});
	}
	if (answer->sts != STS_RECORD_UNKNOWN || status->verdict == MX_VERDICT_UNKNOWN)
		status->sts = answer->sts;
	status->verdict = verdict;
	memcpy(status->owner, owner, KEY16_SIZE);
	text_set(&status->host, text_bytes(shown->host));
	status->preference = shown->preference;
	status->record_count = answer->record_count;
	status->is_served_only_here = answer->is_served_only_here;
	store_pool_records(status, ctx->settings, answer);
	store_preferred(ctx->settings, status, answer, owner_record);
}

/* Applies the outcome of one lookup. `answer` is NULL if the job returned none for this domain. */
static void finish_lookup(struct mx_monitor *monitor, struct context *ctx, const struct members *members,
        struct mx_status *status, const struct mx_answer *answer)
{
	bool is_own = settings_claims(ctx->settings, status->domain);
	enum mx_lookup_status outcome = answer != NULL ? answer->status : MX_LOOKUP_OK;
	int64_t interval_ms;

	text_set(&status->reason, text_bytes(outcome != MX_LOOKUP_OK ? answer->reason : ""));
	if (outcome != MX_LOOKUP_OK && status->last_lookup == MX_LOOKUP_OK)
		context_event(ctx, &(struct event){.code = EVENT_MX_LOOKUP_FAILED,
		                           .domain = status->domain,
		                           .reason = status->reason});
	status->last_lookup = outcome;

	if (answer != NULL && outcome == MX_LOOKUP_OK) {
		store_answer(monitor, ctx, members, status, answer);
		status->backoff_ms = 0;
		interval_ms = is_own || ctx->now.mono_ms < status->fast_until_ms ? FAST_INTERVAL_MS
		                                                                 : SLOW_INTERVAL_MS;
	} else {
		status->backoff_ms = backoff_next(
		        status->backoff_ms, RETRY_FIRST_MS, is_own ? RETRY_FIRST_MS : SLOW_INTERVAL_MS);
		interval_ms = status->backoff_ms;
	}
	status->job_id = 0;
	status->next_lookup_ms = min_ms(status->next_lookup_ms, ctx->now.mono_ms + interval_ms);
}

void mx_monitor_on_result(struct mx_monitor *monitor, struct context *ctx, const struct members *members,
        const struct job_result *result)
{
	unsigned slot = find_slot(monitor, result->id);

	if (result->id == 0 || slot == MX_JOBS_MAX)
		return;
	monitor->jobs[slot] = 0;
	for (unsigned i = 0; i < monitor->count; i++) {
		struct mx_status *status = &monitor->list[i];

		if (status->job_id != result->id)
			continue;
		finish_lookup(monitor, ctx, members, status, mx_result_find(&result->mx, status->domain));
		monitor->next_lookup_ms = min_ms(monitor->next_lookup_ms, status->next_lookup_ms);
	}
}
