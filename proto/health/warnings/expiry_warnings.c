/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/warnings/expiry_warnings.h"

#include "proto/util/sorted.h"

enum { LIFETIME_MAX_S = QUEUE_LIFETIME_MAX_DAYS * 86400 };

static void check_expiring(struct warning_scan *scan, const struct route_owner *owner)
{
	const struct health_inputs *inputs = scan->inputs;
	int64_t now_s = scan->ctx->now.wall_ms / 1000;
	int64_t left_s =
	        seconds_until_mail_expires(inputs->routes, inputs->queue, owner->member, (uint64_t)now_s);
	struct finding *finding;

	if (left_s > EXPIRY_LEAD_S)
		return;
	finding = warning_add(scan, FINDING_MAIL_EXPIRING, owner->member, NULL);
	finding->count = owner->queued_messages;
	finding->expired_s = now_s + left_s;
	if (inputs->queue->lifetime_s >= LIFETIME_MAX_S)
		finding->detail = "longest_lifetime";
}

static void check_notice(struct warning_scan *scan, const struct outage *outage)
{
	const struct observation *seen =
	        task_get(scan->ctx, JOB_OUTAGE_NOTICE, bytes_of(outage->member, KEY_SIZE));

	if (outage->is_due && seen->failures > 0)
		warning_add(scan, FINDING_ABSENCE_NOTICE_FAILED, outage->member, seen->reason);
}

static struct finding *get_or_add(
        struct warning_scan *scan, enum finding_code code, const uint8_t member[KEY_SIZE])
{
	for (unsigned i = 0; i < scan->count; i++) {
		if (scan->list[i].code == code && by_key(scan->list[i].member, member) == 0)
			return &scan->list[i];
	}
	return warning_add(scan, code, member, NULL);
}

/* Adds one domain's expired messages to the warning for that relay (our mail) or friend (their mail). */
static void check_expired(struct warning_scan *scan, const struct expiry *expiry)
{
	struct finding *finding;

	if (expiry->new_count == 0)
		return;
	if (by_key(expiry->owner, scan->ctx->key) == 0)
		finding = get_or_add(scan, FINDING_MAIL_EXPIRED, expiry->relay);
	else
		finding = get_or_add(scan, FINDING_FRIEND_MAIL_EXPIRED, expiry->owner);
	finding->count += expiry->new_count;
	if (expiry->counter.last_s > finding->expired_s)
		finding->expired_s = expiry->counter.last_s;
}

void expiry_warnings_add(struct warning_scan *scan)
{
	const struct health_inputs *inputs = scan->inputs;

	for (unsigned i = 0; i < inputs->routes->owner_count; i++)
		check_expiring(scan, &inputs->routes->owners[i]);
	for (unsigned i = 0; i < inputs->outages->count; i++)
		check_notice(scan, &inputs->outages->list[i]);
	for (unsigned i = 0; i < inputs->expired_mail->count; i++)
		check_expired(scan, &inputs->expired_mail->list[i]);
}
