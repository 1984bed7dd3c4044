/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/reports/relay_status.h"

#include <stdlib.h>

#include "proto/reports/feeds.h"
#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

static void clear_refusals(struct relay_report *report)
{
	domain_list_fini(&report->unclaimed);
	free(report->refusals);
	report->refusals = NULL;
	report->refusal_count = 0;
	report->refusals_expire_ms = 0;
}

static void clear_queued(struct relay_report *report)
{
	free(report->queued);
	report->queued = NULL;
	report->queued_count = 0;
	report->queued_expires_ms = 0;
}

void relay_status_fini(struct relay_status *status)
{
	for (unsigned i = 0; i < status->report_count; i++) {
		clear_refusals(&status->reports[i]);
		clear_queued(&status->reports[i]);
	}
	free(status->reports);
	*status = (struct relay_status){.report_count = 0};
}

const struct relay_report *relay_status_get(const struct relay_status *status, const uint8_t relay[KEY_SIZE])
{
	return sorted_find(status->reports, status->report_count, sizeof *status->reports, relay, by_key);
}

const struct exit_report *relay_status_exit_queue(
        const struct relay_status *status, const uint8_t relay[KEY_SIZE])
{
	const struct relay_report *report = relay_status_get(status, relay);

	return report != NULL && report->exit_expires_ms != 0 ? &report->exit : NULL;
}

const struct exit_report *relay_status_exit(const struct relay_status *status, const uint8_t relay[KEY_SIZE])
{
	const struct exit_report *report = relay_status_exit_queue(status, relay);

	return report != NULL && report->limit > 0 ? report : NULL;
}

enum accept_status relay_status_accepts(
        const struct relay_status *status, const uint8_t relay[KEY_SIZE], const char *domain)
{
	const struct relay_report *report = relay_status_get(status, relay);
	const struct domain_refusal *refusal;

	if (report == NULL)
		return ACCEPT_OK;
	refusal = sorted_find(report->refusals, report->refusal_count, sizeof *refusal, domain, by_name);
	return refusal != NULL ? refusal->status : ACCEPT_OK;
}

static void store_refusals(
        struct relay_report *report, const struct context *ctx, const struct message *message)
{
	struct cursor cursor = cursor_of(message->list);
	struct accept_entry entry;

	clear_refusals(report);
	while (message_next_entry(MESSAGE_ACCEPT_STATUS, &cursor, &entry)) {
		struct domain_name domain = domain_name_of(entry.domain);
		struct domain_refusal *refusal;

		if (entry.accept_status == ACCEPT_UNCLAIMED) {
			domain_list_add(&report->unclaimed, entry.domain);
			continue;
		}
		if (!settings_claims(ctx->settings, domain.text))
			continue;
		refusal = array_add(&report->refusals, &report->refusal_count, sizeof *refusal);
		memcpy(refusal->domain, domain.text, sizeof refusal->domain);
		refusal->status = entry.accept_status;
	}
	report->refusal_count =
	        sorted_dedupe(report->refusals, report->refusal_count, sizeof *report->refusals, by_name);
	report->refusals_expire_ms = ctx->now.mono_ms + FEED_EXPIRY_MS;
}

/* If a relay's probe of our home got no reply, the entry carries a failure name instead of reply text. */
static struct reason reason_of(const struct queue_entry *entry)
{
	struct reason reason = NO_REASON;

	for (enum failure failure = FAILURE_NONE + 1; entry->count == 0 && failure < FAILURES; failure++) {
		if (bytes_equal(entry->reason, text_bytes(failure_names[failure])))
			return failure_reason(failure);
	}
	sanitize_text(entry->reason, reason.text);
	return reason;
}

static void store_queued(
        struct relay_report *report, const struct context *ctx, const struct message *message)
{
	struct cursor cursor = cursor_of(message->list);
	struct queue_entry entry;

	clear_queued(report);
	while (message_next_entry(MESSAGE_QUEUE, &cursor, &entry)) {
		struct queue_stats *queued =
		        array_add(&report->queued, &report->queued_count, sizeof *queued);

		memcpy(queued->domain, entry.domain.data, entry.domain.length);
		queued->count = entry.count;
		queued->kib = entry.kib;
		queued->oldest_s = (int64_t)entry.oldest_s;
		queued->deferral =
		        entry.deferral <= DEFERRAL_CONNECTION ? (enum deferral)entry.deferral : DEFERRAL_NONE;
		queued->reply_code = entry.reply_code;
		queued->reason = reason_of(&entry);
	}
	report->queued_count =
	        sorted_dedupe(report->queued, report->queued_count, sizeof *report->queued, by_name);
	report->lifetime_s = message->lifetime_s;
	report->is_home_failing = message->is_home_failing;
	report->queued_expires_ms = ctx->now.mono_ms + FEED_EXPIRY_MS;
}

static void store_loss(struct relay_report *report, const struct context *ctx, const struct message *message)
{
	report->lost_s = (int64_t)message->lost_s;
	report->lost_messages = message->total;
	report->loss_expires_ms = ctx->now.mono_ms + FEED_EXPIRY_MS;
}

/* Clears a name that contains characters not valid in a host name or address literal. */
static void drop_bad_name(struct domain_name *name)
{
	for (const char *next = name->text; *next != '\0'; next++) {
		if (strchr("abcdefghijklmnopqrstuvwxyz0123456789-._[]:", *next) == NULL)
			name->text[0] = '\0';
	}
}

static void store_exit(struct relay_report *report, const struct context *ctx, const struct message *message)
{
	struct exit_report *exit = &report->exit;

	*exit = message->exit;
	if (exit->port >= EXIT_PORTS)
		exit->port = EXIT_PORT_UNTESTED;
	if (exit->names >= EXIT_NAMES_STATES)
		exit->names = EXIT_NAMES_UNTESTED;
	if (exit->bounce_helo >= BOUNCE_HELOS)
		exit->bounce_helo = BOUNCE_HELO_UNKNOWN;
	/* This address ends up in a suggested SPF record, so it must be a public IPv4 address. */
	if (exit->source.length != 4 || !settings_is_public(ctx->settings, &exit->source))
		exit->source = (struct address){.length = 0};
	drop_bad_name(&exit->helo);
	drop_bad_name(&exit->ptr);
	exit->stuck_reason = text_reason(message->exit.stuck_reason.text);
	report->exit_expires_ms = ctx->now.mono_ms + FEED_EXPIRY_MS;
}

bool relay_status_on_message(struct relay_status *status, const struct received *received)
{
	const struct message *message = received->message;
	struct context *ctx = received->ctx;
	const struct member *sender = received->sender;
	struct relay_report *report;

	if (sender == NULL)
		return false;
	if (!member_is_our_relay(received->members, sender)) {
		context_event(ctx, &(struct event){.code = EVENT_MESSAGE_REJECTED,
		                           .member = sender->key,
		                           .cause = "unsolicited-report"});
		return false;
	}
	report = sorted_get_or_insert(&status->reports, &status->report_count, sizeof *report, sender->key);
	if (message->type == MESSAGE_ACCEPT_STATUS)
		store_refusals(report, ctx, message);
	else if (message->type == MESSAGE_QUEUE)
		store_queued(report, ctx, message);
	else if (message->type == MESSAGE_EXIT_STATUS)
		store_exit(report, ctx, message);
	else
		store_loss(report, ctx, message);
	return true;
}

/* Returns the time at which the first part of a report expires, or NEVER_MS if it has no parts. */
static int64_t first_expiry_ms(const struct relay_report *report)
{
	const int64_t parts_ms[] = {report->refusals_expire_ms, report->queued_expires_ms,
	        report->loss_expires_ms, report->exit_expires_ms};
	int64_t first_ms = NEVER_MS;

	for (unsigned i = 0; i < sizeof parts_ms / sizeof *parts_ms; i++) {
		if (parts_ms[i] != 0)
			first_ms = min_ms(first_ms, parts_ms[i]);
	}
	return first_ms;
}

int64_t relay_status_deadline(const struct relay_status *status)
{
	int64_t deadline_ms = NEVER_MS;

	for (unsigned i = 0; i < status->report_count; i++)
		deadline_ms = min_ms(deadline_ms, first_expiry_ms(&status->reports[i]));
	return deadline_ms;
}

void relay_status_run(struct relay_status *status, const struct context *ctx, const struct members *members)
{
	int64_t now_ms = ctx->now.mono_ms;
	unsigned count = 0;

	if (status->members_generation == members->generation && now_ms < relay_status_deadline(status))
		return;
	status->members_generation = members->generation;
	for (unsigned i = 0; i < status->report_count; i++) {
		struct relay_report *report = &status->reports[i];
		const struct member *sender = members_find(members, report->relay);

		if (!member_is_our_relay(members, sender) || now_ms >= report->refusals_expire_ms)
			clear_refusals(report);
		if (!member_is_our_relay(members, sender) || now_ms >= report->queued_expires_ms)
			clear_queued(report);
		if (!member_is_our_relay(members, sender) || now_ms >= report->loss_expires_ms)
			report->loss_expires_ms = 0;
		if (!member_is_our_relay(members, sender) || now_ms >= report->exit_expires_ms)
			report->exit_expires_ms = 0;
		if (first_expiry_ms(report) != NEVER_MS)
			status->reports[count++] = *report;
	}
	status->report_count = count;
}

const char *accept_status_name(enum accept_status status)
{
	static const char *const names[ACCEPT_STATUSES] = {
	        [ACCEPT_OK] = "accepted",
	        [ACCEPT_MX_UNKNOWN] = "mx_unknown",
	        [ACCEPT_MX_ELSEWHERE] = "mx_elsewhere",
	        [ACCEPT_MX_OTHER_MEMBER] = "mx_other_member",
	        [ACCEPT_OVER_QUOTA] = "over_quota",
	        [ACCEPT_NO_HOME] = "no_home",
	        [ACCEPT_ON_HOLD] = "on_hold",
	        [ACCEPT_TOO_MANY_DOMAINS] = "too_many_domains",
	};

	return status < ACCEPT_STATUSES && names[status] != NULL ? names[status] : "unknown";
}
