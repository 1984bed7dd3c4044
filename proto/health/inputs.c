/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/inputs.h"

#include <stdio.h>
#include <stdlib.h>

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
	const struct relay_report *report = relay_status_get(inputs->relay_status, relay->key);
	struct lines lines = lines_of(
	        text_bytes(report != NULL && report->accept_status != NULL ? report->accept_status : ""));
	struct line line;
	uint64_t status;

	while (lines_next(&lines, &line)) {
		if (field_is(line.fields[0], domain) && line.count > 1 &&
		        field_number(line.fields[1], ACCEPT_STATUSES, &status))
			return (enum accept_status)status;
	}
	return ACCEPT_OK;
}

bool health_reported_queue(const struct health_inputs *inputs, const struct member *relay, unsigned index,
        struct queue_stats *out)
{
	const struct relay_report *report = relay_status_get(inputs->relay_status, relay->key);
	struct lines lines =
	        lines_of(text_bytes(report != NULL && report->waiting != NULL ? report->waiting : ""));
	struct line line;
	uint64_t oldest_s = 0;

	while (lines_next(&lines, &line)) {
		if (line.count < 4 || field_is(line.fields[1], "0") || index-- > 0)
			continue;
		*out = (struct queue_stats){.deferral = DEFERRAL_CONNECTION};
		snprintf(out->domain, sizeof out->domain, "%.*s", (int)line.fields[0].length,
		        (const char *)line.fields[0].data);
		field_number(line.fields[1], INT64_MAX, &out->count);
		field_number(line.fields[2], INT64_MAX, &out->kib);
		field_number(line.fields[3], INT64_MAX, &oldest_s);
		out->oldest_s = (int64_t)oldest_s;
		sanitize_text(line_rest(&line, 4), out->reason);
		if (strcmp(out->reason, "on hold") == 0)
			out->deferral = DEFERRAL_HELD;
		else if (out->reason[0] == '4' || out->reason[0] == '5')
			out->deferral = DEFERRAL_REPLY;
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
	struct queue_stats stats;

	if (relay == self || !member_serves(relay, self) || !health_is_heard(ctx, inputs, relay) ||
	        !sorted_set_contains(relay->beacon.unreachable, KEY16_SIZE, self->key, KEY16_SIZE))
		return false;
	reason[0] = '\0';
	for (unsigned i = 0; reason[0] == '\0' && health_reported_queue(inputs, relay, i, &stats); i++)
		memcpy(reason, stats.reason, REASON_SIZE);
	return true;
}

bool health_reports_open_relay(const struct health_inputs *inputs, const struct member *member)
{
	const struct relay_report *report = relay_status_get(inputs->relay_status, member->key);

	return member_is_friend(member) && report != NULL && report->open[0] != '\0';
}

struct mx_record health_mx_record(const struct mx_status *status)
{
	struct mx_record record = {0};
	char *host;

	if (status == NULL || status->reason[0] == '\0')
		return record;
	record.preference = (uint16_t)strtoul(status->reason, &host, 10);
	snprintf(record.host, sizeof record.host, "%s", host + (*host == ' '));
	return record;
}
