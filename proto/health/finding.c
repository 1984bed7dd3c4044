/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/finding.h"

#include <stdio.h>
#include <string.h>

#include "proto/util/assert.h"

static const struct finding_type types[FINDING_CODES] = {
        [FINDING_NONE] = {"ok", STAGE_NONE, SEVERITY_INFO},

        [FINDING_MTA_PENDING] = {"mta_pending", STAGE_MTA, SEVERITY_INFO},
        [FINDING_MTA_DOWN] = {"mta_down", STAGE_MTA, SEVERITY_ACTION},
        [FINDING_MTA_DEFERS] = {"mta_defers", STAGE_MTA, SEVERITY_ACTION},
        [FINDING_MTA_DEFERS_MESSAGES] = {"mta_defers_messages", STAGE_MTA, SEVERITY_ADVICE},
        [FINDING_MTA_REFUSES_MESSAGES] = {"mta_refuses_messages", STAGE_MTA, SEVERITY_ADVICE},
        [FINDING_MTA_QUEUE_STUCK] = {"mta_queue_stuck", STAGE_MTA, SEVERITY_ACTION},
        [FINDING_MTA_QUEUE_HELD] = {"mta_queue_held", STAGE_MTA, SEVERITY_ADVICE},
        [FINDING_MTA_QUEUE_UNKNOWN] = {"mta_queue_unknown", STAGE_MTA, SEVERITY_ADVICE},
        [FINDING_DISK_FULL] = {"disk_full", STAGE_MTA, SEVERITY_ACTION},
        [FINDING_MTA_NO_POSTMASTER] = {"mta_no_postmaster", STAGE_MTA, SEVERITY_ACTION},
        [FINDING_OWN_RELAY_STUCK] = {"own_relay_stuck", STAGE_MTA, SEVERITY_ACTION},
        [FINDING_NO_TLS_KEY] = {"no_tls_key", STAGE_MTA, SEVERITY_ACTION},
        [FINDING_INGRESS_DOWN] = {"ingress_down", STAGE_MTA, SEVERITY_ACTION},
        [FINDING_INGRESS_RULE_MISSING] = {"ingress_rule_missing", STAGE_MTA, SEVERITY_ACTION},
        [FINDING_CLIENT_REWRITTEN] = {"client_rewritten", STAGE_MTA, SEVERITY_ACTION},
        [FINDING_IDENTITY_CLONED] = {"identity_cloned", STAGE_MTA, SEVERITY_ACTION},
        [FINDING_VPN_DOWN] = {"vpn_down", STAGE_MTA, SEVERITY_ACTION},

        [FINDING_NO_FRIENDS] = {"no_friends", STAGE_RELAYS, SEVERITY_ACTION},
        [FINDING_RELAYS_PENDING] = {"relays_pending", STAGE_RELAYS, SEVERITY_INFO},
        [FINDING_KEY_NOT_ACCEPTED] = {"key_not_accepted", STAGE_RELAYS, SEVERITY_ACTION},
        [FINDING_RELAY_NOT_CONNECTED] = {"relay_not_connected", STAGE_RELAYS, SEVERITY_ACTION},
        [FINDING_NO_RELAY_OFFERED] = {"no_relay_offered", STAGE_RELAYS, SEVERITY_ACTION},

        [FINDING_DNS_NO_ANSWER] = {"dns_no_answer", STAGE_DNS, SEVERITY_ACTION},
        [FINDING_DNS_PENDING] = {"dns_pending", STAGE_DNS, SEVERITY_INFO},
        [FINDING_DNS_ONLY_BY_RESOLVER] = {"dns_only_by_resolver", STAGE_DNS, SEVERITY_ADVICE},
        [FINDING_DNS_INSIDE_VIEW] = {"dns_inside_view", STAGE_DNS, SEVERITY_INFO},
        [FINDING_DNS_SERVERS_DISAGREE] = {"dns_servers_disagree", STAGE_DNS, SEVERITY_ACTION},
        [FINDING_DNS_EXPIRED_SIGNATURES] = {"dns_expired_signatures", STAGE_DNS, SEVERITY_ACTION},
        [FINDING_DNS_BAD_SIGNATURES] = {"dns_bad_signatures", STAGE_DNS, SEVERITY_ACTION},
        [FINDING_DOMAIN_NS_DOWN] = {"domain_ns_down", STAGE_DNS, SEVERITY_ACTION},
        [FINDING_POOL_NOT_CONFIGURED] = {"pool_not_configured", STAGE_DNS, SEVERITY_ACTION},
        [FINDING_POOL_NOT_DELEGATED] = {"pool_not_delegated", STAGE_DNS, SEVERITY_ACTION},
        [FINDING_POOL_PUBLISHER_DOWN] = {"pool_publisher_down", STAGE_DNS, SEVERITY_ACTION},
        [FINDING_POOL_NO_ANSWER] = {"pool_no_answer", STAGE_DNS, SEVERITY_ACTION},
        [FINDING_POOL_NAME_MISSING] = {"pool_name_missing", STAGE_DNS, SEVERITY_ACTION},
        [FINDING_POOL_FOREIGN_ADDRESS] = {"pool_foreign_address", STAGE_DNS, SEVERITY_ACTION},

        [FINDING_MX_PENDING] = {"mx_pending", STAGE_MX, SEVERITY_INFO},
        [FINDING_MX_ABSENT] = {"mx_absent", STAGE_MX, SEVERITY_ACTION},
        [FINDING_MX_ELSEWHERE] = {"mx_elsewhere", STAGE_MX, SEVERITY_ACTION},
        [FINDING_MX_MISSING_DOT] = {"mx_missing_dot", STAGE_MX, SEVERITY_ACTION},
        [FINDING_MX_BACKUP_MISSING_DOT] = {"mx_backup_missing_dot", STAGE_MX, SEVERITY_ACTION},
        [FINDING_MX_UNKNOWN_MEMBER] = {"mx_unknown_member", STAGE_MX, SEVERITY_ACTION},
        [FINDING_MX_OLD_SERVER] = {"mx_old_server", STAGE_MX, SEVERITY_ACTION},
        [FINDING_MX_OTHER_MEMBER] = {"mx_other_member", STAGE_MX, SEVERITY_ACTION},
        [FINDING_MX_FORMER_RELAY] = {"mx_former_relay", STAGE_MX, SEVERITY_ACTION},
        [FINDING_MX_WOULD_LOSE_DANE] = {"mx_would_lose_dane", STAGE_MX, SEVERITY_ACTION},
        [FINDING_MX_STS_POLICY] = {"mx_sts_policy", STAGE_MX, SEVERITY_ACTION},
        [FINDING_MX_STS_UNCOVERED] = {"mx_sts_uncovered", STAGE_MX, SEVERITY_ADVICE},
        [FINDING_MX_HOST_REFUSES] = {"mx_host_refuses", STAGE_MX, SEVERITY_ACTION},
        [FINDING_MX_HOST_UNKNOWN] = {"mx_host_unknown", STAGE_MX, SEVERITY_ADVICE},
        [FINDING_MX_HOST_FOREIGN] = {"mx_host_foreign", STAGE_MX, SEVERITY_ADVICE},
        [FINDING_MX_HOST_UNREACHABLE] = {"mx_host_unreachable", STAGE_MX, SEVERITY_ADVICE},

        [FINDING_CANARY_PENDING] = {"canary_pending", STAGE_REACHABILITY, SEVERITY_INFO},
        [FINDING_RELAY_FAILS] = {"relay_fails", STAGE_REACHABILITY, SEVERITY_ACTION},
        [FINDING_CANARY_UNSENT] = {"canary_unsent", STAGE_REACHABILITY, SEVERITY_ADVICE},
        [FINDING_RELAY_UNREACHABLE] = {"relay_unreachable", STAGE_REACHABILITY, SEVERITY_ACTION},
        [FINDING_RELAY_WRONG_HOST] = {"relay_wrong_host", STAGE_REACHABILITY, SEVERITY_ACTION},
        [FINDING_RELAY_NOT_ACCEPTING] = {"relay_not_accepting", STAGE_REACHABILITY, SEVERITY_ACTION},
        [FINDING_QUOTA_USED_UP] = {"quota_used_up", STAGE_REACHABILITY, SEVERITY_ACTION},

        [FINDING_HOME_UNREACHABLE] = {"home_unreachable", STAGE_HOME, SEVERITY_ACTION},

        [FINDING_CLOCK_SKEW] = {"clock_skew", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_NO_ROLE] = {"no_role", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_NO_DOMAINS] = {"no_domains", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_CONFIG_INVALID] = {"config_invalid", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_LISTEN_FAILED] = {"listen_failed", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_RESOLVER_DOWN] = {"resolver_down", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_RELAY_MTA_DOWN] = {"relay_mta_down", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_RELAY_MTA_DEFERS] = {"relay_mta_defers", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_MAILBOX_DEFERS] = {"mailbox_defers", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_OBSERVE_MODE] = {"observe_mode", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_DRAINING] = {"draining", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_QUEUE_LISTING_FAILED] = {"queue_listing_failed", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_MAPS_WRITE_FAILED] = {"maps_write_failed", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_ZONE_UPDATE_FAILED] = {"zone_update_failed", STAGE_NONE, SEVERITY_INFO},
        [FINDING_PUBLIC_ADDRESS_CHANGED] = {"public_address_changed", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_PUBLIC_ADDRESS_UNKNOWN] = {"public_address_unknown", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_PUBLIC_HOST_UNRESOLVED] = {"public_host_unresolved", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_PORT25_PENDING] = {"port25_pending", STAGE_NONE, SEVERITY_INFO},
        [FINDING_PORT25_UNREACHABLE] = {"port25_unreachable", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_PORT25_REFUSES] = {"port25_refuses", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_ROSTER_WRITE_FAILED] = {"roster_write_failed", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_CLIENT_HIDDEN_BY_PROXY] = {"client_hidden_by_proxy", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_CLIENT_HIDDEN_REMOTE] = {"client_hidden_remote", STAGE_NONE, SEVERITY_ADVICE},

        [FINDING_POOL_BOGUS] = {"pool_bogus", STAGE_DNS, SEVERITY_ACTION},
        [FINDING_DNS_SELF_HOSTED_ONLY] = {"dns_self_hosted_only", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_DOMAIN_UNCLAIMED] = {"domain_unclaimed", STAGE_NONE, SEVERITY_ADVICE},

        [FINDING_ZONE_TRANSFER_PENDING] = {"zone_transfer_pending", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_OWN_NS_NOT_DELEGATED] = {"own_ns_not_delegated", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_SINGLE_NAME_SERVER] = {"single_name_server", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_OWN_NS_DOWN] = {"own_ns_down", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_NS_DOWN] = {"ns_down", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_NS_ABANDONED] = {"ns_abandoned", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_NS_STALE] = {"ns_stale", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_PUBLISHER_SILENT] = {"publisher_silent", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_SINGLE_PATH_TO_PUBLISHERS] = {"single_path_to_publishers", STAGE_NONE, SEVERITY_ADVICE},

        [FINDING_DNSSEC_READY] = {"dnssec_ready", STAGE_NONE, SEVERITY_ADVICE},
        [FINDING_DS_NOT_VALIDATED] = {"ds_not_validated", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_PUBLISHER_WITHOUT_DS] = {"publisher_without_ds", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_NS_BOGUS] = {"ns_bogus", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_SIGNATURES_EXPIRING] = {"signatures_expiring", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_DS_WITHOUT_KEY] = {"ds_without_key", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_DS_UNUSED] = {"ds_unused", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_MX_WITHOUT_TLSA] = {"mx_without_tlsa", STAGE_NONE, SEVERITY_ACTION},

        [FINDING_FRIEND_LEFT] = {"friend_left", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_FRIEND_ADDRESS_CHANGED] = {"friend_address_changed", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_FRIEND_BEHIND_NAT] = {"friend_behind_nat", STAGE_NONE, SEVERITY_ADVICE},
        [FINDING_RELAY_WITHDRAWN] = {"relay_withdrawn", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_RELAY_BRINGS_NO_MAIL] = {"relay_brings_no_mail", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_CANARIES_FAIL_HERE] = {"canaries_fail_here", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_CANARIES_CANNOT_CONNECT] = {"canaries_cannot_connect", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_RELAY_CANNOT_DELIVER] = {"relay_cannot_deliver", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_OWN_QUOTA_USED_UP] = {"own_quota_used_up", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_MESSAGES_REFUSED] = {"messages_refused", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_MESSAGES_ON_HOLD] = {"messages_on_hold", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_FRIEND_HOME_DOWN] = {"friend_home_down", STAGE_NONE, SEVERITY_INFO},
        [FINDING_FRIEND_QUOTA_USED_UP] = {"friend_quota_used_up", STAGE_NONE, SEVERITY_ACTION},
        [FINDING_BLOCKED_MAIL_ON_HOLD] = {"blocked_mail_on_hold", STAGE_NONE, SEVERITY_ACTION},

        [FINDING_FRIEND_REQUEST] = {"friend_request", STAGE_NONE, SEVERITY_ADVICE},
        [FINDING_UNKNOWN_PEER] = {"unknown_peer", STAGE_NONE, SEVERITY_ADVICE},
};

const struct finding_type *finding_type(enum finding_code code)
{
	INVARIANT(code < FINDING_CODES && types[code].name != NULL);
	return &types[code];
}

enum evidence_state finding_state(enum finding_code code)
{
	if (code == FINDING_NONE)
		return EVIDENCE_PROVEN;
	return finding_type(code)->severity == SEVERITY_ACTION ? EVIDENCE_BROKEN : EVIDENCE_UNTESTED;
}

const char *stage_name(enum stage stage)
{
	static const char *const names[STAGES] = {
	        [STAGE_MTA] = "mta",
	        [STAGE_RELAYS] = "relays",
	        [STAGE_DNS] = "dns",
	        [STAGE_MX] = "mx",
	        [STAGE_REACHABILITY] = "reachability",
	        [STAGE_HOME] = "home",
	};

	INVARIANT(stage < STAGE_NONE);
	return names[stage];
}

struct finding finding_make(enum finding_code code, const uint8_t *member, const char *reason)
{
	struct finding finding = {.code = code, .has_member = member != NULL};

	if (member != NULL)
		memcpy(finding.member, member, KEY_SIZE);
	if (reason != NULL)
		snprintf(finding.reason, sizeof finding.reason, "%s", reason);
	return finding;
}

struct finding finding_worse(struct finding first, struct finding second)
{
	bool second_is_worse =
	        first.code == FINDING_NONE || (finding_state(first.code) != EVIDENCE_BROKEN &&
	                                              finding_state(second.code) == EVIDENCE_BROKEN);

	return second_is_worse ? second : first;
}

void finding_set_name(char field[DOMAIN_LENGTH_MAX + 1], const char *name)
{
	snprintf(field, DOMAIN_LENGTH_MAX + 1, "%s", name);
}

bool finding_is_same(const struct finding *a, const struct finding *b)
{
	return a->code == b->code && memcmp(a->member, b->member, KEY_SIZE) == 0 &&
	       strcmp(a->domain, b->domain) == 0 && strcmp(a->pool, b->pool) == 0 &&
	       strcmp(a->host, b->host) == 0 && address_compare(&a->address, &b->address) == 0;
}

struct event finding_event(const struct finding *finding, enum event_code code)
{
	struct event event = {
	        .code = code,
	        .cause = finding_type(finding->code)->name,
	        .member = finding->has_member ? finding->member : NULL,
	        .domain = finding->domain,
	        .address = &finding->address,
	        .reason = finding->reason,
	        .count = finding->count,
	};

	if (event.domain[0] == '\0')
		event.domain = finding->host[0] != '\0' ? finding->host : finding->pool;
	return event;
}
