/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/monitors/exit_monitor.h"

#include <stdio.h>

#include "proto/relay/persist.h"
#include "proto/util/sorted.h"

/* --- Addresses --- */

struct address exit_address(const struct card *card, const struct exit_report *report)
{
	return report != NULL && report->source.length > 0 ? report->source : card->public4;
}

/* Returns true if the address was added. */
static bool add_used(struct exit_monitor *monitor, const struct address *address)
{
	if (address->length == 0 || monitor->used_count == USED_ADDRESSES_MAX)
		return false;
	for (unsigned i = 0; i < monitor->used_count; i++) {
		if (address_compare(&monitor->used[i], address) == 0)
			return false;
	}
	monitor->used[monitor->used_count++] = *address;
	return true;
}

void exit_monitor_restore(struct exit_monitor *monitor, struct bytes value)
{
	struct address address = {.length = 0};

	if (persist_decode(value, &address_schema, &address))
		add_used(monitor, &address);
}

bool exit_monitor_is_former(const struct exit_monitor *monitor, const struct address *address)
{
	for (unsigned i = 0; i < monitor->count; i++) {
		if (address_compare(&monitor->targets[i].address, address) == 0)
			return false;
	}
	return true;
}

const struct spf_sender *exit_monitor_spf_sender(
        const struct context *ctx, const char *domain, const struct address *address)
{
	const struct observation *seen = task_get(ctx, JOB_SPF_LOOKUP, text_bytes(domain));
	const struct spf_result *found = seen->failures == 0 ? seen->value : NULL;

	for (unsigned i = 0; found != NULL && i < found->count; i++) {
		if (address_compare(&found->senders[i].address, address) == 0)
			return &found->senders[i];
	}
	return NULL;
}

static bool may_forget(const struct context *ctx, const struct address *former)
{
	if (address_compare(former, &ctx->settings->public4) == 0)
		return true; /* the address is now ours */
	for (unsigned i = 0; i < ctx->settings->domain_count; i++) {
		const struct spf_sender *sender =
		        exit_monitor_spf_sender(ctx, ctx->settings->domains[i].text, former);

		if (sender == NULL || !sender->is_former || sender->is_listed)
			return false;
	}
	return true;
}

static void update_used(struct exit_monitor *monitor, struct context *ctx)
{
	for (unsigned i = monitor->used_count; i-- > 0;) {
		struct address *address = &monitor->used[i];

		if (exit_monitor_is_former(monitor, address) && may_forget(ctx, address)) {
			persist_delete(ctx, PERSIST_EXIT_ADDRESS, bytes_of(address->bytes, address->length));
			*address = monitor->used[--monitor->used_count];
		}
	}
	for (unsigned i = 0; i < monitor->count; i++) {
		const struct address *address = &monitor->targets[i].address;

		if (add_used(monitor, address))
			persist_put(ctx, PERSIST_EXIT_ADDRESS, bytes_of(address->bytes, address->length),
			        &address_schema, address);
	}
}

/* --- Exits --- */

static struct exit_target target_of(
        const struct friend *friend, const struct card *card, const struct exit_monitor_inputs *inputs)
{
	const struct exit_report *report = relay_status_exit(inputs->reports, friend->key);
	struct exit_target target = {
	        .next_hop = {friend->endpoint.address, card->home},
	        .has_offer = card->offers_outbound,
	        .is_connected = peers_up(inputs->peers, friend->key) != NULL,
	        .has_report = report != NULL,
	        .is_port_blocked = report != NULL && report->port == EXIT_PORT_BLOCKED,
	        .is_at_limit = report != NULL && report->used >= report->limit,
	        .is_dynamic = card->has_dynamic_address,
	        .address = exit_address(card, report),
	};

	memcpy(target.key, friend->key, KEY_SIZE);
	return target;
}

static struct exit_monitor find_targets(
        const struct settings *settings, const struct exit_monitor_inputs *inputs)
{
	struct exit_monitor found = {.count = 0};

	for (unsigned i = 0; i < settings->exit_count; i++) {
		const struct friend *friend = settings_exit(settings, i);
		const struct member *member =
		        friend != NULL ? members_find(inputs->members, friend->key) : NULL;
		struct exit_target *place;

		if (member == NULL || !member_has_card(member))
			continue;
		place = found.targets +
		        sorted_lower_bound(found.targets, found.count, sizeof *place, friend->key, by_key);
		memmove(place + 1, place, (size_t)(found.targets + found.count++ - place) * sizeof *place);
		*place = target_of(friend, &member->card, inputs);
	}
	return found;
}

static bool same_probe_inputs(const struct exit_target *a, const struct exit_target *b)
{
	return next_hop_equal(&a->next_hop, &b->next_hop) && a->has_offer == b->has_offer &&
	       a->is_connected == b->is_connected && a->has_report == b->has_report &&
	       a->is_port_blocked == b->is_port_blocked && a->is_at_limit == b->is_at_limit;
}

static bool same_source_address(const struct exit_target *a, const struct exit_target *b)
{
	return a->is_dynamic == b->is_dynamic && address_compare(&a->address, &b->address) == 0;
}

void exit_monitor_run(
        struct exit_monitor *monitor, struct context *ctx, const struct exit_monitor_inputs *inputs)
{
	const struct settings *settings = ctx->settings;
	struct subject subjects[EXITS_MAX];
	struct exit_monitor found;
	bool have_senders_changed;

	if (settings->exit_count == 0 && monitor->count == 0 && monitor->used_count == 0)
		return;
	found = find_targets(settings, inputs);
	have_senders_changed = found.count != monitor->count;
	for (unsigned i = 0; i < found.count; i++) {
		const uint8_t *key = found.targets[i].key;

		subjects[i] = (struct subject){.name = bytes_of(key, KEY_SIZE), .owner = key};
	}
	task_set_subjects(ctx, JOB_EXIT_PROBE, subjects, found.count);
	for (unsigned i = 0; i < found.count; i++) {
		const struct exit_target *before = exit_monitor_get(monitor, found.targets[i].key);

		if (before != NULL && !same_probe_inputs(before, &found.targets[i]))
			task_refresh(ctx, JOB_EXIT_PROBE, subjects[i].name);
		have_senders_changed |= before == NULL || !same_source_address(before, &found.targets[i]);
	}
	for (unsigned i = 0; have_senders_changed && i < settings->domain_count; i++)
		task_refresh(ctx, JOB_SPF_LOOKUP, text_bytes(settings->domains[i].text));
	memcpy(monitor->targets, found.targets, sizeof found.targets);
	monitor->count = found.count;
	update_used(monitor, ctx);
}

const struct exit_target *exit_monitor_get(const struct exit_monitor *monitor, const uint8_t key[KEY_SIZE])
{
	for (unsigned i = 0; i < monitor->count; i++) {
		if (memcmp(monitor->targets[i].key, key, KEY_SIZE) == 0)
			return &monitor->targets[i];
	}
	return NULL;
}

bool exit_monitor_prepare_probe(const struct exit_monitor *monitor, const struct context *ctx,
        const uint8_t key[KEY_SIZE], struct job_request *request)
{
	const struct exit_target *target = exit_monitor_get(monitor, key);
	struct exit_probe_request *probe = &request->exit_probe;

	if (target == NULL || !target->has_offer || ctx->settings->first_domain.text[0] == '\0')
		return false;
	probe->next_hop = target->next_hop;
	memcpy(probe->domain, ctx->settings->first_domain.text, sizeof probe->domain);
	return true;
}

bool exit_monitor_prepare_spf(const struct exit_monitor *monitor, const struct context *ctx,
        const char *domain, struct job_request *request)
{
	struct spf_request *spf = &request->spf;

	snprintf(spf->domain, sizeof spf->domain, "%s", domain);
	if (ctx->settings->pool_count > 0 &&
	        snprintf(spf->include, sizeof spf->include, "_spf.%s.%s", key16_text(ctx->key).text,
	                ctx->settings->pools[0].text) >= (int)sizeof spf->include)
		spf->include[0] = '\0';
	for (unsigned i = 0; i < monitor->count; i++) {
		const struct exit_target *target = &monitor->targets[i];

		if (target->address.length > 0)
			spf->senders[spf->count++] = (struct spf_sender){
			        .address = target->address, .is_dynamic = target->is_dynamic};
	}
	for (unsigned i = 0; i < monitor->used_count; i++) {
		if (exit_monitor_is_former(monitor, &monitor->used[i]))
			spf->senders[spf->count++] =
			        (struct spf_sender){.address = monitor->used[i], .is_former = true};
	}
	return spf->count > 0;
}
