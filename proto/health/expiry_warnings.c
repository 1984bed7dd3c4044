/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/expiry_warnings.h"

#include "proto/util/sorted.h"

enum { LIFETIME_MAX_S = QUEUE_LIFETIME_MAX_DAYS * 86400 };

static void check_expiring(struct survey *survey, const struct route_owner *owner)
{
	const struct health_inputs *inputs = survey->inputs;
	int64_t now_s = survey->ctx->now.wall_ms / 1000;
	int64_t left_s = absence_time_left_s(inputs->routes, inputs->queue, owner->member, (uint64_t)now_s);
	struct finding *finding;

	if (left_s > EXPIRY_LEAD_S)
		return;
	finding = survey_add(survey, FINDING_MAIL_EXPIRING, owner->member, NULL);
	finding->count = owner->queued_messages;
	finding->expired_s = now_s + left_s;
	if (inputs->queue->lifetime_s >= LIFETIME_MAX_S)
		finding->detail = "longest_lifetime";
}

static void check_notice(struct survey *survey, const struct absence *absence)
{
	const struct observation *seen =
	        task_get(survey->ctx, JOB_ABSENCE_NOTICE, bytes_of(absence->member, KEY_SIZE));

	if (absence->is_due && seen->failures > 0)
		survey_add(survey, FINDING_ABSENCE_NOTICE_FAILED, absence->member, seen->reason);
}

static struct finding *get_or_add(
        struct survey *survey, enum finding_code code, const uint8_t member[KEY_SIZE])
{
	for (unsigned i = 0; i < survey->count; i++) {
		if (survey->list[i].code == code && by_key(survey->list[i].member, member) == 0)
			return &survey->list[i];
	}
	return survey_add(survey, code, member, NULL);
}

/* Adds one domain's messages to the warning about the other party. */
static void check_expired(struct survey *survey, const struct expiry *expiry)
{
	struct finding *finding;

	if (expiry->new_count == 0)
		return;
	if (by_key(expiry->owner, survey->ctx->key) == 0)
		finding = get_or_add(survey, FINDING_MAIL_EXPIRED, expiry->relay);
	else
		finding = get_or_add(survey, FINDING_FRIEND_MAIL_EXPIRED, expiry->owner);
	finding->count += expiry->new_count;
	if (expiry->counter.last_s > finding->expired_s)
		finding->expired_s = expiry->counter.last_s;
}

void expiry_warnings_add(struct survey *survey)
{
	const struct health_inputs *inputs = survey->inputs;

	for (unsigned i = 0; i < inputs->routes->owner_count; i++)
		check_expiring(survey, &inputs->routes->owners[i]);
	for (unsigned i = 0; i < inputs->absences->count; i++)
		check_notice(survey, &inputs->absences->list[i]);
	for (unsigned i = 0; i < inputs->expired_mail->count; i++)
		check_expired(survey, &inputs->expired_mail->list[i]);
}
