/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/mta/mta_monitor.h"

#include <stdio.h>

enum {
	PROBE_INTERVAL_MS = 60 * 1000,
	PROBE_RETRY_MS = 15 * 1000, /* while the MTA is down or the probe fails */
};

void mta_monitor_restore(struct mta_monitor *mta, const struct card *last)
{
	memcpy(mta->banner, last->banner, sizeof mta->banner);
	if (last->mx_pins.count > 0)
		mx_pins_add(&mta->default_key, last->mx_pins.pins[last->mx_pins.count - 1]);
}

struct mx_pins mta_announced_pins(const struct mta_monitor *mta, const struct settings *settings)
{
	struct mx_pins pins = settings->mx_pins;

	if (settings->relay && mta->default_key.count > 0)
		mx_pins_add(&pins, mta->default_key.pins[0]);
	return pins;
}

void mta_monitor_refresh(struct mta_monitor *mta)
{
	mta->next_probe_ms = 0;
}

int64_t mta_monitor_deadline(const struct mta_monitor *mta)
{
	return mta->job_id != 0 ? NEVER_MS : mta->next_probe_ms;
}

void mta_monitor_run(struct mta_monitor *mta, struct context *ctx)
{
	if (ctx->now.mono_ms < mta_monitor_deadline(mta))
		return;
	if (!settings_has_relay_mta(ctx->settings)) {
		*mta = (struct mta_monitor){
		        .is_known = true, .generation = mta->generation + 1, .next_probe_ms = NEVER_MS};
		return;
	}
	mta->job_id = context_start_job(ctx, &(struct job_request){.type = JOB_MTA_PROBE});
	mta->next_probe_ms = NEVER_MS; /* the job's result sets it, unless a refresh comes first */
}

static void update_banner(struct mta_monitor *mta, const char *banner)
{
	if (banner[0] == '\0' || strcmp(banner, mta->banner) == 0)
		return;
	snprintf(mta->banner, sizeof mta->banner, "%s", banner);
	mta->generation++;
}

static void update_default_key(struct mta_monitor *mta, const struct mta_probe_result *probe)
{
	if (probe->default_key.count == 0 || mx_pins_contain(&mta->default_key, probe->default_key.pins[0]))
		return;
	mta->default_key = probe->default_key;
	mta->generation++;
}

static void set_up(struct mta_monitor *mta, struct context *ctx, bool is_up)
{
	mta->is_up = is_up;
	mta->since_ms = ctx->now.mono_ms;
	mta->generation++;
	context_event(
	        ctx, &(struct event){.code = is_up ? EVENT_MTA_UP : EVENT_MTA_DOWN, .reason = mta->reason});
}

static void store_probe(struct mta_monitor *mta, struct context *ctx, const struct mta_probe_result *probe)
{
	snprintf(mta->reason, sizeof mta->reason, "%s", probe->is_up ? "" : probe->reason);
	if (!mta->is_known || mta->is_up != probe->is_up)
		set_up(mta, ctx, probe->is_up);
	mta->is_known = true;
	mta->is_deferring = probe->is_deferring;
	update_banner(mta, probe->banner);
	if (probe->is_up)
		update_default_key(mta, probe);
}

void mta_monitor_on_result(struct mta_monitor *mta, struct context *ctx, const struct job_result *result)
{
	int64_t interval_ms;

	if (!claim_pending(&mta->job_id, result->id))
		return;
	if (result->error == JOB_OK)
		store_probe(mta, ctx, &result->mta_probe);
	else if (!mta->is_known)
		snprintf(mta->reason, sizeof mta->reason, "%s", result->reason);

	interval_ms = result->error == JOB_OK && mta->is_up ? PROBE_INTERVAL_MS : PROBE_RETRY_MS;
	mta->next_probe_ms = min_ms(mta->next_probe_ms, ctx->now.mono_ms + interval_ms);
}
