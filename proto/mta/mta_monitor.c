/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/mta/mta_monitor.h"

#include "proto/task.h"

void mta_monitor_restore(struct mta_monitor *mta, const struct card *last)
{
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

void mta_monitor_apply_settings(struct mta_monitor *mta, const struct settings *settings)
{
	if (!settings_has_relay_mta(settings))
		*mta = (struct mta_monitor){.is_known = true, .generation = mta->generation + 1};
}

static void update_default_key(struct mta_monitor *mta, const struct mta_probe_result *probe)
{
	if (probe->default_key.count == 0 || mx_pins_contain(&mta->default_key, probe->default_key.pins[0]))
		return;
	mta->default_key = probe->default_key;
	mta->generation++;
}

static void set_mta_state(struct mta_monitor *mta, struct context *ctx, bool is_up)
{
	mta->is_up = is_up;
	mta->since_ms = ctx->now.mono_ms;
	mta->generation++;
	/* A relay that starts has just created or repaired the directory for its tables. */
	if (is_up && task_get(ctx, JOB_ROUTE_MAPS, NO_SUBJECT)->failures > 0)
		task_refresh(ctx, JOB_ROUTE_MAPS, NO_SUBJECT);
	context_event(
	        ctx, &(struct event){.code = is_up ? EVENT_MTA_UP : EVENT_MTA_DOWN, .reason = mta->reason});
}

static void store_probe(struct mta_monitor *mta, struct context *ctx, const struct mta_probe_result *probe)
{
	mta->reason = probe->is_up ? NO_REASON : probe->reason;
	if (!mta->is_known || mta->is_up != probe->is_up)
		set_mta_state(mta, ctx, probe->is_up);
	mta->is_known = true;
	mta->is_deferring = probe->is_deferring;
	if (mta->has_high_port != probe->has_high_port || mta->has_mail_loop != probe->has_mail_loop)
		mta->generation++;
	mta->has_high_port = probe->has_high_port;
	mta->has_mail_loop = probe->has_mail_loop;
	mta->is_certificate_unusable = probe->is_certificate_unusable;
	mta->is_certificate_expiring = probe->is_certificate_expiring;
	mta->is_renewal_overdue = probe->is_renewal_overdue;
	if (probe->is_up)
		update_default_key(mta, probe);
}

bool mta_monitor_on_result(struct mta_monitor *mta, struct context *ctx, const struct job_result *result)
{
	if (!settings_has_relay_mta(ctx->settings))
		return true;
	if (result->error == JOB_OK)
		store_probe(mta, ctx, &result->mta_probe);
	else if (!mta->is_known)
		mta->reason = result->reason;
	return result->error == JOB_OK && mta->is_up;
}
