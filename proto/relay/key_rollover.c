/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/key_rollover.h"

static enum rollover_step require(struct rollover *rollover, enum rollover_step step)
{
	if (step > rollover->step)
		rollover->step = step;
	return step;
}

enum rollover_step rollover_add(struct rollover *rollover, enum rollover_name kind, struct tlsa_survey survey)
{
	if (kind == ROLLOVER_POOL_HOST)
		return require(rollover,
		        !survey.has_answer || survey.lacks_next_key ? ROLLOVER_POOL_LACKS : ROLLOVER_READY);
	if (kind == ROLLOVER_OTHER_MX && !survey.has_present_key)
		return ROLLOVER_READY;
	if (!survey.has_answer)
		return require(rollover, ROLLOVER_UNCHECKED);
	if (!survey.has_records)
		return ROLLOVER_READY;
	if (survey.ttl_s > rollover->ttl_s)
		rollover->ttl_s = survey.ttl_s;
	return require(rollover, survey.lacks_next_key ? ROLLOVER_DOMAIN_LACKS : ROLLOVER_READY);
}

static void require_age(struct rollover *rollover, enum rollover_step step, uint32_t age_s, uint32_t min_s)
{
	if (age_s >= min_s || step < rollover->step)
		return;
	rollover->step = step;
	rollover->wait_s = min_s - age_s;
}

void rollover_finish(struct rollover *rollover, uint32_t key_age_s, uint32_t published_s)
{
	require_age(rollover, ROLLOVER_TOO_NEW, key_age_s, ROLLOVER_ANNOUNCE_S);
	require_age(rollover, ROLLOVER_CACHED, published_s, rollover->ttl_s);
}
