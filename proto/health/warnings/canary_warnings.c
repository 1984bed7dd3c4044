/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/warnings/canary_warnings.h"

#include "proto/health/relay_health.h"

/*
 * Warns if a relay cannot be probed and external mail has stopped arriving through it. The domain's diagnosis
 * usually reports this too, but an untested earlier stage, such as an old MX host, can hide it.
 */
static void check_outside_mail(struct warning_scan *scan, const struct relay_health *health)
{
	const struct member *relay = health->relay;
	bool has_expired = health->outside_mail_s != 0 && !health->has_recent_outside_mail;
	bool is_silent =
	        reachability_get(scan->inputs->reachability, relay, FAMILY_IPV4)->reach == REACH_SILENT;

	if (has_expired && is_silent && health->is_in_dns && health->evidence.state == EVIDENCE_VERIFIED)
		finding_set_name(warning_add(scan, FINDING_RELAY_UNREACHED, relay->key, NULL)->domain,
		        scan->settings->first_domain.text);
}

void canary_warnings_add(struct warning_scan *scan)
{
	const struct context *ctx = scan->ctx;
	const struct health_inputs *inputs = scan->inputs;
	struct relay_health relays[CARD_SELECTED_MAX];
	unsigned relay_count = relay_health_list(ctx, inputs, relays);

	for (unsigned i = 0; i < relay_count; i++) {
		const struct relay_health *health = &relays[i];
		const uint8_t *key = health->relay->key;

		check_outside_mail(scan, health);
		if (member_is_self(health->relay) && scan->per_code[FINDING_RELAY_MTA_DOWN] > 0)
			continue;
		if (health->evidence.state == EVIDENCE_BROKEN && !health->is_in_dns)
			warning_put(
			        scan, relay_health_finding(FINDING_RELAY_WITHDRAWN, key, health->failure));
		else if (relay_health_diverts_senders(health) && relay_health_any_usable(relays, relay_count))
			warning_put(scan, relay_health_finding(FINDING_RELAY_FAILS, key, health->failure));
	}
}
