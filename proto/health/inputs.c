/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/inputs.h"

#include <stdio.h>

unsigned health_selected_relays(
        const struct health_inputs *inputs, const struct member *relays[CARD_SELECTED_MAX])
{
	struct bytes selected = inputs->members->self->card.selected;
	unsigned count = 0;

	for (size_t offset = 0; offset < selected.length; offset += KEY16_SIZE) {
		const struct member *relay = members_find16(inputs->members, selected.data + offset);

		if (relay != NULL)
			relays[count++] = relay;
	}
	return count;
}

bool health_is_served_by(const struct health_inputs *inputs, const struct member *relay)
{
	return member_is_self(relay) || member_serves(relay, inputs->members->self);
}

unsigned health_connected_count(const struct health_inputs *inputs)
{
	unsigned count = 0;

	for (unsigned i = 0; i < inputs->peers->count; i++)
		count += inputs->peers->list[i]->is_up;
	return count;
}

bool health_is_heard(
        const struct context *ctx, const struct health_inputs *inputs, const struct member *member)
{
	int64_t silence_ms = HEALTH_SILENCE_MS + (int64_t)inputs->members->count * HEALTH_BEACON_SPACING_MS;

	if (member->heard_ms != 0 && ctx->now.mono_ms <= member->heard_ms + silence_ms)
		return true;
	return peers_up(inputs->peers, member->key) != NULL;
}

enum accept_status health_accept_status(
        const struct health_inputs *inputs, const struct member *relay, const char *domain)
{
	return relay_status_accepts(inputs->relay_status, relay->key, domain);
}

bool health_reported_queue(const struct health_inputs *inputs, const struct member *relay, unsigned index,
        struct queue_stats *out)
{
	const struct relay_report *report = relay_status_get(inputs->relay_status, relay->key);

	for (unsigned i = 0; report != NULL && i < report->queued_count; i++) {
		if (report->queued[i].count == 0 || index-- > 0)
			continue;
		*out = report->queued[i];
		return true;
	}
	return false;
}

uint64_t health_reported_count(
        const struct health_inputs *inputs, const struct member *relay, const char *domain)
{
	struct queue_stats stats;

	for (unsigned i = 0; health_reported_queue(inputs, relay, i, &stats); i++) {
		if (strcmp(stats.domain, domain) == 0)
			return stats.count;
	}
	return 0;
}

bool health_reports_no_delivery(const struct context *ctx, const struct health_inputs *inputs,
        const struct member *relay, char reason[REASON_SIZE])
{
	const struct member *self = inputs->members->self;
	const struct relay_report *report = relay_status_get(inputs->relay_status, relay->key);

	if (relay == self || !member_serves(relay, self) || !health_is_heard(ctx, inputs, relay) ||
	        !sorted_set_contains(relay->beacon.unreachable, KEY16_SIZE, self->key, KEY16_SIZE))
		return false;
	reason[0] = '\0';
	for (unsigned i = 0; reason[0] == '\0' && report != NULL && i < report->queued_count; i++)
		memcpy(reason, report->queued[i].reason, REASON_SIZE);
	return true;
}

bool health_reports_open_relay(const struct health_inputs *inputs, const struct member *member)
{
	const struct relay_report *report = relay_status_get(inputs->relay_status, member->key);

	return member_is_friend(member) && report != NULL && report->open_relay_expires_ms != 0;
}

struct mx_record health_mx_record(const struct mx_status *status)
{
	struct mx_record record = {0};

	if (status == NULL)
		return record;
	record.preference = status->preference;
	snprintf(record.host, sizeof record.host, "%s", status->host);
	return record;
}
