/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/monitors/exit_request.h"

#include <stdio.h>

bool exit_request_probe(const struct exit_monitor *monitor, const struct context *ctx,
        const uint8_t key[KEY_SIZE], struct job_request *request)
{
	const struct exit_target *target = exit_monitor_get(monitor, key);
	struct exit_probe_request *probe = &request->exit_probe;

	if (target == NULL || !target->is_chosen || !target->has_offer ||
	        ctx->settings->first_domain.text[0] == '\0')
		return false;
	probe->next_hop = target->next_hop;
	memcpy(probe->domain, ctx->settings->first_domain.text, sizeof probe->domain);
	return true;
}

static void add_former_senders(const struct exit_monitor *monitor, struct spf_request *spf)
{
	for (unsigned i = 0; i < monitor->used.count; i++) {
		const struct address *address = &monitor->used.list[i];
		bool is_removable = addresses_contain(monitor->added.list, monitor->added.count, address) &&
		                    exit_drains_get(&monitor->drains, address) == DRAIN_DONE;

		if (exit_monitor_is_former(monitor, address))
			spf->senders[spf->count++] = (struct spf_sender){
			        .address = *address, .is_former = true, .is_removable = is_removable};
	}
}

static void add_own_sender(
        const struct settings *settings, const struct address *address, struct spf_request *spf)
{
	if (settings->public_source == ADDRESS_FIXED && address->length > 0)
		spf->senders[spf->count++] = (struct spf_sender){.address = *address, .is_offered = true};
}

static void add_exit_senders(const struct exit_monitor *monitor, bool is_chosen, struct spf_request *spf)
{
	for (unsigned i = 0; i < monitor->count; i++) {
		const struct exit_target *target = &monitor->targets[i];

		if (target->is_chosen == is_chosen && target->address.length > 0)
			spf->senders[spf->count++] = (struct spf_sender){.address = target->address,
			        .is_dynamic = target->is_dynamic,
			        .is_offered = !is_chosen};
	}
}

bool exit_request_spf(const struct exit_monitor *monitor, const struct context *ctx, const char *domain,
        struct job_request *request)
{
	struct spf_request *spf = &request->spf;

	snprintf(spf->domain, sizeof spf->domain, "%s", domain);
	memcpy(spf->own_label, key16_text(ctx->key).text, sizeof spf->own_label);
	snprintf(spf->include, sizeof spf->include, "%s", exit_monitor_spf_include(ctx).text);
	add_former_senders(monitor, spf);     /* first, since a former exit may still be on offer */
	add_exit_senders(monitor, true, spf); /* before an offer that shares an exit's address */
	add_exit_senders(monitor, false, spf);
	if (ctx->settings->relay || ctx->settings->exit_count > 0)
		return true;
	/* This server sends its own mail, and "mx" stops matching it if its old MX record goes. */
	add_own_sender(ctx->settings, &ctx->settings->public4, spf);
	add_own_sender(ctx->settings, &ctx->settings->public6, spf);
	return true;
}

bool exit_request_host(
        const struct exit_monitor *monitor, const uint8_t key[KEY_SIZE], struct job_request *request)
{
	const struct exit_target *target = exit_monitor_get(monitor, key);
	struct spf_request *spf = &request->spf;

	if (target == NULL || !target->is_expected || target->host.text[0] == '\0' ||
	        target->address.length == 0)
		return false;
	memcpy(spf->domain, target->host.text, sizeof spf->domain);
	spf->senders[spf->count++].address = target->address;
	add_former_senders(monitor, spf);
	return true;
}
