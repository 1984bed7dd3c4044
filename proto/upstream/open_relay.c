/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/upstream/open_relay.h"

enum {
	SMTP_LOCAL_ERROR = 451,
	BAD_DESTINATION_SYSTEM = 2, /* X.1.2 (RFC 3463 3.2) */
};

bool open_relay_is_exposed(const struct address *address)
{
	return address_is_usable_host(address) &&
	       address_compare(address, &upstream_targets[upstream_family_of(address)]) != 0;
}

static bool is_friend_address(const struct settings *settings, const struct address *address)
{
	for (unsigned i = 0; i < settings->friend_count; i++) {
		if (address_compare(&settings->friends[i].endpoint.address, address) == 0)
			return true;
	}
	return false;
}

struct address open_relay_vpn_client(const struct settings *settings)
{
	struct address client = settings->vpn.address;
	uint8_t *last = &client.bytes[client.length - 1], own = *last;

	/* Flip low bits first to stay in a small subnet, but skip its network and broadcast addresses. */
	for (unsigned flipped = 1; flipped <= UINT8_MAX; flipped++) {
		*last = (uint8_t)(own ^ flipped);
		if (*last % 8 != 0 && *last % 8 != 7 && !is_friend_address(settings, &client))
			break;
	}
	return client;
}

enum open_relay_result open_relay_classify(const struct exchange_result *result)
{
	struct smtp_reply reply = {.code = 0};

	if (result->code / 100 == 2)
		return OPEN_RELAY_CONFIRMED;
	if (result->is_relay_denied)
		return OPEN_RELAY_DENIED;
	smtp_reply_add_line(&reply, text_bytes(result->text));
	if (result->code == 0 || result->code == SMTP_LOCAL_ERROR || smtp_reply_is_system_error(&reply))
		return OPEN_RELAY_INCONCLUSIVE;
	if (reply.has_enhanced_code && reply.subject == SMTP_SUBJECT_ADDRESSING &&
	        reply.detail == BAD_DESTINATION_SYSTEM)
		return OPEN_RELAY_UNKNOWN_DOMAIN;
	return OPEN_RELAY_DENIED;
}

unsigned proxy_refusals_count(
        const struct proxy_refusals *refusals, unsigned first, const struct proxy_refusal *proxy)
{
	unsigned count = 0;

	for (unsigned i = first; i < refusals->count; i++) {
		const struct proxy_refusal *refusal = &refusals->entries[i];

		count += refusal->listener == proxy->listener && refusal->is_ipv6 == proxy->is_ipv6;
	}
	return count;
}

void proxy_refusals_prune(struct proxy_refusals *refusals, int64_t now_s)
{
	unsigned count = 0;

	for (unsigned i = 0; i < refusals->count; i++) {
		int64_t time_s = refusals->entries[i].time_s;
		bool is_recent = time_s <= now_s && now_s - time_s < PROXY_REFUSAL_MEMORY_S;

		if (is_recent && refusals->count - i <= PROXY_REFUSALS_MAX / 2)
			refusals->entries[count++] = refusals->entries[i];
	}
	refusals->count = count;
}

void proxy_refusals_add(struct proxy_refusals *refusals, const struct proxy_refusal *refusal)
{
	if (refusals->count < PROXY_REFUSALS_MAX)
		refusals->entries[refusals->count++] = *refusal;
}
