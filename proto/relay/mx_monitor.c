/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/mx_monitor.h"

#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/assert.h"
#include "proto/util/sorted.h"

enum {
	FAST_INTERVAL_MS = 2 * 60 * 1000,
	LOCAL_STEADY_INTERVAL_MS = 10 * 60 * 1000,
	FAST_PERIOD_MS = 60 * 60 * 1000,
	LOCAL_RETRY_MS = 60 * 1000,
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
	free(status->member_records);
	free(status->domain);
	free(status->host);
	reason_store(&status->reason, &no_reason);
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

/* --- The set of domains --- */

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
	struct mx_status status = {.fast_until_ms = ctx->now.mono_ms + FAST_PERIOD_MS};

	text_set(&status.domain, domain);
	text_set(&status.host, text_bytes(""));
	status.reason = &no_reason;
	return status;
}

void mx_monitor_set_domains(
        struct mx_monitor *monitor, const struct context *ctx, struct mx_target *targets, unsigned count)
{
	struct subject *subjects = allocate(count + 1, sizeof *subjects);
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
		subjects[merged_count - 1] =
		        (struct subject){.name = text_bytes(status->domain), .owner = targets[i].claimant};
	}
	while (old < monitor->count)
		status_fini(&monitor->list[old++]);

	free(monitor->list);
	monitor->list = merged;
	monitor->count = merged_count;
	task_set_subjects(ctx, JOB_MX_LOOKUP, subjects, merged_count);
	free(subjects);
}

void mx_monitor_add_domain(
        struct mx_monitor *monitor, const struct context *ctx, const struct mx_target *target)
{
	struct mx_status status = new_status(ctx, target->domain);

	*(struct mx_status *)sorted_insert(
	        &monitor->list, &monitor->count, sizeof status, status.domain, by_name_at) = status;
	task_add_subject(
	        ctx, JOB_MX_LOOKUP, &(struct subject){.name = target->domain, .owner = target->claimant});
}

void mx_monitor_refresh(struct mx_monitor *monitor, const struct context *ctx, struct bytes domains)
{
	struct domain_name domain;

	while (domains_next_name(&domains, &domain)) {
		struct mx_status *status = find_status(monitor, domain.text);

		if (status == NULL)
			continue;
		task_refresh(ctx, JOB_MX_LOOKUP, text_bytes(domain.text));
		status->fast_until_ms = ctx->now.mono_ms + FAST_PERIOD_MS;
	}
}

/* --- Results --- */

/*
 * Returns true and sets `key` if the MX host identifies a member (SPEC 8.3). Inside a pool, any KEY16 counts.
 * Elsewhere it must be a known key, since any 16-letter label also parses as a KEY16.
 */
static bool mx_host_is_member_name(
        const struct context *ctx, const struct members *members, const char *host, uint8_t key[KEY16_SIZE])
{
	if (settings_member_name(ctx->settings, host, key))
		return true;
	return key16_parse_label(host, key) &&
	       (memcmp(key, ctx->key, KEY16_SIZE) == 0 || settings_friend16(ctx->settings, key) != NULL ||
	               members_find16(members, key) != NULL);
}

static bool has_name_in_pool(
        const struct settings *settings, const struct mx_answer *answer, const uint8_t owner[KEY16_SIZE])
{
	for (unsigned i = 0; i < answer->record_count; i++) {
		uint8_t key[KEY16_SIZE];

		if (settings_member_name(settings, answer->records[i].host, key) &&
		        memcmp(key, owner, KEY16_SIZE) == 0)
			return true;
	}
	return false;
}

/* Breaks a tie between MX records of equal preference. A key without a card is probably a typo. */
static bool wins_tie(
        const struct members *members, const uint8_t key[KEY16_SIZE], const uint8_t other[KEY16_SIZE])
{
	bool is_known = members_find16(members, key) != NULL;

	if (is_known != (members_find16(members, other) != NULL))
		return is_known;
	return memcmp(key, other, KEY16_SIZE) < 0;
}

const struct mx_record *mx_find_owner(const struct context *ctx, const struct members *members,
        const struct mx_answer *answer, uint8_t owner[KEY16_SIZE])
{
	const struct mx_record *best = NULL;

	for (unsigned i = 0; i < answer->record_count; i++) {
		const struct mx_record *record = &answer->records[i];
		uint8_t key[KEY16_SIZE];

		if (!mx_host_is_member_name(ctx, members, record->host, key))
			continue;
		if (best == NULL || record->preference < best->preference ||
		        (record->preference == best->preference && wins_tie(members, key, owner))) {
			best = record;
			memcpy(owner, key, KEY16_SIZE);
		}
	}
	return best;
}

/* For a local domain, stores the MX records that point into a pool or to a member. */
static void store_member_records(struct mx_status *status, const struct context *ctx,
        const struct members *members, const struct mx_answer *answer)
{
	status->member_record_count = 0;
	if (!settings_claims(ctx->settings, status->domain))
		return;
	for (unsigned i = 0; i < answer->record_count; i++) {
		const char *host = answer->records[i].host;
		uint8_t key[KEY16_SIZE];
		struct mx_record *record;

		if (!settings_is_pool_host(ctx->settings, host) &&
		        !mx_host_is_member_name(ctx, members, host, key))
			continue;
		record = array_add(&status->member_records, &status->member_record_count, sizeof *record);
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
	const struct mx_record *owner_record = mx_find_owner(ctx, members, answer, owner);
	const struct mx_record *shown = &no_record;
	enum mx_verdict verdict = MX_VERDICT_ABSENT;

	INVARIANT(answer->records != NULL || answer->record_count == 0);
	if (owner_record != NULL) {
		verdict = MX_VERDICT_MEMBER;
		shown = owner_record;
	} else if (answer->record_count > 0) {
		verdict = MX_VERDICT_ELSEWHERE;
		shown = &answer->records[answer->record_count - 1];
	}

	if (verdict != status->verdict || memcmp(owner, status->owner, KEY16_SIZE) != 0) {
		status->generation = ++monitor->generation;
		/* The new answer may be forged. Poll frequently so that a genuine answer soon replaces it. */
		status->fast_until_ms = ctx->now.mono_ms + FAST_PERIOD_MS;
		if (status->verdict != MX_VERDICT_UNKNOWN)
			context_event(ctx, &(struct event){.code = EVENT_MX_CHANGED,
			                           .domain = status->domain,
			                           .cause = verdict_names[verdict],
			                           .reason = text_reason(shown->host)});
	}
	if (answer->sts != STS_RECORD_UNKNOWN || status->verdict == MX_VERDICT_UNKNOWN)
		status->sts = answer->sts;
	status->verdict = verdict;
	memcpy(status->owner, owner, KEY16_SIZE);
	text_set(&status->host, text_bytes(shown->host));
	status->preference = shown->preference;
	status->is_static = owner_record != NULL && !has_name_in_pool(ctx->settings, answer, owner);
	status->record_count = answer->record_count;
	status->names_a_key = false;
	for (unsigned i = 0; i < answer->record_count; i++)
		status->names_a_key |= key16_parse_label(answer->records[i].host, (uint8_t[KEY16_SIZE]){0});
	store_member_records(status, ctx, members, answer);
	store_preferred(ctx->settings, status, answer, owner_record);
}

bool mx_monitor_on_result(struct mx_monitor *monitor, struct context *ctx, const struct members *members,
        struct bytes domain, const struct job_result *result)
{
	struct mx_status *status = find_status(monitor, domain_name_of(domain).text);

	if (status == NULL)
		return false; /* the domain is no longer monitored */
	const struct mx_answer *answer = mx_result_find(&result->mx, status->domain);
	enum mx_lookup_status outcome = answer != NULL ? answer->status : MX_LOOKUP_OK;
	bool is_local = settings_claims(ctx->settings, status->domain);

	reason_store(&status->reason, outcome != MX_LOOKUP_OK ? &answer->reason : &no_reason);
	if (outcome != MX_LOOKUP_OK && status->last_lookup == MX_LOOKUP_OK)
		context_event(ctx, &(struct event){.code = EVENT_MX_LOOKUP_FAILED,
		                           .domain = status->domain,
		                           .reason = *status->reason});
	status->last_lookup = outcome;

	if (answer == NULL || outcome != MX_LOOKUP_OK) {
		if (is_local)
			task_schedule(ctx, JOB_MX_LOOKUP, domain, ctx->now.mono_ms + LOCAL_RETRY_MS);
		return false;
	}
	store_answer(monitor, ctx, members, status, answer);
	if (ctx->now.mono_ms < status->fast_until_ms)
		task_schedule(ctx, JOB_MX_LOOKUP, domain, ctx->now.mono_ms + FAST_INTERVAL_MS);
	else if (is_local)
		task_poll(ctx, JOB_MX_LOOKUP, domain, FAST_INTERVAL_MS, LOCAL_STEADY_INTERVAL_MS);
	return true;
}
