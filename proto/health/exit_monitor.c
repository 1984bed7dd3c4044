/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/exit_monitor.h"

#include <stdio.h>

#include "proto/util/sorted.h"

_Static_assert((EXITS_MAX * EXIT_ADDRESSES_MAX) <= SPF_SENDERS_MAX, "one lookup covers all exits");

unsigned exit_addresses(const struct card *card, const struct exit_report *report, bool is_connected,
        struct address addresses[EXIT_ADDRESSES_MAX])
{
	const struct address *address4 =
	        report != NULL && report->source.length > 0 ? &report->source : &card->public4;
	unsigned count = 0;

	if (address4->length > 0)
		addresses[count++] = *address4;
	if (report == NULL && is_connected && card->offers_outbound && card->public6.length > 0)
		addresses[count++] = card->public6;
	return count;
}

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
	};

	memcpy(target.key, friend->key, KEY_SIZE);
	target.address_count = exit_addresses(card, report, target.is_connected, target.addresses);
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

static bool answers_alike(const struct exit_target *a, const struct exit_target *b)
{
	return next_hop_equal(&a->next_hop, &b->next_hop) && a->has_offer == b->has_offer &&
	       a->is_connected == b->is_connected && a->has_report == b->has_report &&
	       a->is_port_blocked == b->is_port_blocked && a->is_at_limit == b->is_at_limit;
}

static bool sends_alike(const struct exit_target *a, const struct exit_target *b)
{
	return a->is_dynamic == b->is_dynamic && memcmp(a->addresses, b->addresses, sizeof a->addresses) == 0;
}

void exit_monitor_run(
        struct exit_monitor *monitor, const struct context *ctx, const struct exit_monitor_inputs *inputs)
{
	const struct settings *settings = ctx->settings;
	struct subject subjects[EXITS_MAX];
	struct exit_monitor found;
	bool have_senders_changed;

	if (settings->exit_count == 0 && monitor->count == 0)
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

		if (before != NULL && !answers_alike(before, &found.targets[i]))
			task_refresh(ctx, JOB_EXIT_PROBE, subjects[i].name);
		have_senders_changed |= before == NULL || !sends_alike(before, &found.targets[i]);
	}
	for (unsigned i = 0; have_senders_changed && i < settings->domain_count; i++)
		task_refresh(ctx, JOB_SPF_LOOKUP, text_bytes(settings->domains[i].text));
	*monitor = found;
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
	probe->names_recipient = target->has_report;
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

		for (unsigned k = 0; k < target->address_count; k++)
			spf->senders[spf->count++] = (struct spf_sender){
			        .address = target->addresses[k], .is_dynamic = target->is_dynamic};
	}
	return spf->count > 0;
}
