/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/jobs/ingress_status.h"

#include <limits.h>

#include "proto/util/sorted.h"

const char *const server_state_names[SERVER_STATES] = {
        [SERVER_STATE_UNKNOWN] = "unknown",
        [SERVER_STATE_OK] = "ok",
        [SERVER_STATE_NO_POSTMASTER] = "no-postmaster",
        [SERVER_STATE_DOWN] = "down",
        [SERVER_STATE_DEFERS] = "defers",
};

const char *const client_visibility_names[CLIENT_VISIBILITIES] = {
        [CLIENT_VISIBLE] = "visible",
        [CLIENT_NO_RULE] = "no-rule",
        [CLIENT_REWRITTEN] = "rewritten",
        [CLIENT_PROXIED] = "proxied",
        [CLIENT_REMOTE] = "remote",
        [CLIENT_HIDDEN] = "hidden",
        [CLIENT_BLOCKED] = "blocked",
};

static const struct field checked_domain_fields[] = {
        OPTIONAL_DOMAIN_FIELD(struct checked_domain, domain),
        REASON_FIELD(struct checked_domain, reason),
        FIELD(FIELD_FLAG, struct checked_domain, is_rejected, 0, .is_appended = true),
};
static const struct schema checked_domain_schema = {SCHEMA(struct checked_domain, checked_domain_fields)};

static const struct field relay_count_fields[] = {
        FIELD(FIELD_KEY, struct relay_count, key, 0),
        FIELD(FIELD_UINT, struct relay_count, day, INT64_MAX),
        FIELD(FIELD_UINT, struct relay_count, messages, UINT32_MAX),
        FIELD(FIELD_UINT, struct relay_count, kept, UINT32_MAX),
        FIELD(FIELD_UINT, struct relay_count, canary_hours, UINT32_MAX),
};
static const struct schema relay_count_schema = {SCHEMA(struct relay_count, relay_count_fields)};

static const struct field canary_arrival_fields[] = {
        FIELD(FIELD_KEY, struct canary_arrival, relay, 0),
        FIELD(FIELD_COPY, struct canary_arrival, token, 0),
};
static const struct schema canary_arrival_schema = {SCHEMA(struct canary_arrival, canary_arrival_fields)};

static const struct field streak_fields[] = {
        FIELD(FIELD_UINT, struct streak, count, INT64_MAX),
        FIELD(FIELD_UINT, struct streak, last_s, INT64_MAX),
        REASON_FIELD(struct streak, reason),
};
static const struct schema streak_schema = {SCHEMA(struct streak, streak_fields)};

static const struct field time_fields[] = {{.type = FIELD_UINT, .size = sizeof(int64_t), .max = UINT32_MAX}};
static const struct schema time_schema = {SCHEMA(int64_t, time_fields)};

static const struct field message_times_fields[] = {
        ARRAY_FIELD(struct message_times, times_s, count, MESSAGE_TIMES_MAX, &time_schema),
};
const struct schema message_times_schema = {SCHEMA(struct message_times, message_times_fields)};

static const struct field waiting_message_fields[] = {
        FIELD(FIELD_UINT, struct waiting_message, sender, UINT32_MAX),
        FIELD(FIELD_UINT, struct waiting_message, envelope, UINT32_MAX),
        FIELD(FIELD_UINT, struct waiting_message, first_s, INT64_MAX),
        FIELD(FIELD_UINT, struct waiting_message, last_s, INT64_MAX),
        FIELD(FIELD_UINT, struct waiting_message, domain, UINT32_MAX, .is_appended = true),
};
static const struct schema waiting_message_schema = {SCHEMA(struct waiting_message, waiting_message_fields)};

static const struct field waiting_messages_fields[] = {
        ARRAY_FIELD(struct waiting_messages, entries, count, WAITING_MESSAGES_MAX, &waiting_message_schema),
};
static const struct schema waiting_messages_schema = {
        SCHEMA(struct waiting_messages, waiting_messages_fields)};

static const struct field server_error_fields[] = {
        FIELD(FIELD_UINT, struct server_error, sender, UINT32_MAX),
        FIELD(FIELD_UINT, struct server_error, client, UINT32_MAX),
        FIELD(FIELD_UINT, struct server_error, domain, UINT32_MAX),
};
static const struct schema server_error_schema = {SCHEMA(struct server_error, server_error_fields)};

static const struct field server_errors_fields[] = {
        ARRAY_FIELD(struct server_errors, entries, count, SERVER_ERRORS_MAX, &server_error_schema),
        FIELD(FIELD_UINT, struct server_errors, last_s, INT64_MAX),
        REASON_FIELD(struct server_errors, reason),
};
static const struct schema server_errors_schema = {SCHEMA(struct server_errors, server_errors_fields)};

static const struct field streaks_fields[] = {
        RECORD_FIELD(struct streaks, deferred, &streak_schema),
        RECORD_FIELD(struct streaks, refused, &streak_schema),
        FIELD(FIELD_RECORD, struct streaks, accepted, 0, .element = &message_times_schema,
                .is_appended = true),
        FIELD(FIELD_RECORD, struct streaks, waiting, 0, .element = &waiting_messages_schema,
                .is_appended = true),
        FIELD(FIELD_RECORD, struct streaks, errors, 0, .element = &server_errors_schema, .is_appended = true),
};
static const struct schema streaks_schema = {SCHEMA(struct streaks, streaks_fields)};

static const struct field full_mailbox_fields[] = {
        REASON_FIELD(struct full_mailbox, address),
        FIELD(FIELD_UINT, struct full_mailbox, last_s, INT64_MAX),
};
static const struct schema full_mailbox_schema = {SCHEMA(struct full_mailbox, full_mailbox_fields)};

static const struct field full_mailboxes_fields[] = {
        ARRAY_FIELD(struct full_mailboxes, entries, count, FULL_MAILBOXES_MAX, &full_mailbox_schema),
};
static const struct schema full_mailboxes_schema = {SCHEMA(struct full_mailboxes, full_mailboxes_fields)};

static const struct field proxy_refusal_fields[] = {
        FIELD(FIELD_UINT, struct proxy_refusal, listener, UINT32_MAX),
        FLAG_FIELD(struct proxy_refusal, is_ipv6),
        FIELD(FIELD_UINT, struct proxy_refusal, time_s, INT64_MAX),
};
static const struct schema proxy_refusal_schema = {SCHEMA(struct proxy_refusal, proxy_refusal_fields)};

static const struct field proxy_refusals_fields[] = {
        ARRAY_FIELD(struct proxy_refusals, entries, count, PROXY_REFUSALS_MAX, &proxy_refusal_schema),
};
const struct schema proxy_refusals_schema = {SCHEMA(struct proxy_refusals, proxy_refusals_fields)};

static const struct field public_client_fields[] = {
        FIELD(FIELD_KEY, struct public_client, relay, 0),
        FIELD(FIELD_OPTIONAL_ADDRESS, struct public_client, relay_address, 0),
        FIELD(FIELD_ADDRESS, struct public_client, address, 0),
        FIELD(FIELD_UINT, struct public_client, time_s, INT64_MAX),
};
static const struct schema public_client_schema = {SCHEMA(struct public_client, public_client_fields)};

static const struct field public_clients_fields[] = {
        ARRAY_FIELD(struct public_clients, entries, count, PUBLIC_CLIENTS_MAX, &public_client_schema),
};
static const struct schema public_clients_schema = {SCHEMA(struct public_clients, public_clients_fields)};

static const struct field occupant_fields[] = {
        FIELD(FIELD_KEY, struct occupant, relay, 0),
        FIELD(FIELD_UINT, struct occupant, connections, UINT32_MAX),
};
static const struct schema occupant_schema = {SCHEMA(struct occupant, occupant_fields)};

static const struct field ingress_status_fields[] = {
        FIELD(FIELD_UINT, struct ingress_status, time_s, INT64_MAX),
        FLAG_FIELD(struct ingress_status, is_listening),
        REASON_FIELD(struct ingress_status, listen_reason),
        KEYWORD_FIELD(struct ingress_status, server, server_state_names),
        REASON_FIELD(struct ingress_status, server_reason),
        FIELD(FIELD_UINT, struct ingress_status, probed_ms, INT64_MAX),
        RECORD_FIELD(struct ingress_status, lacking, &checked_domain_schema),
        RECORD_FIELD(struct ingress_status, streaks, &streaks_schema),
        KEYWORD_FIELD(struct ingress_status, visibility, client_visibility_names),
        FLAG_FIELD(struct ingress_status, accepts_ipv6),
        FIELD(FIELD_UINT, struct ingress_status, quarantine_count, INT64_MAX),
        FIELD(FIELD_UINT, struct ingress_status, quarantine_bytes, INT64_MAX),
        FIELD(FIELD_UINT, struct ingress_status, quarantine_newest_s, INT64_MAX),
        FIELD(FIELD_UINT, struct ingress_status, kept_last_s, INT64_MAX),
        LIST_FIELD(struct ingress_status, counts, count_count, UINT_MAX, &relay_count_schema),
        LIST_FIELD(struct ingress_status, canaries, canary_count, UINT_MAX, &canary_arrival_schema),
        FIELD(FIELD_REASON, struct ingress_status, blocked_reason, 0, .is_appended = true),
        FIELD(FIELD_OPTIONAL_ADDRESS, struct ingress_status, open_relay, 0, .is_appended = true),
        FIELD(FIELD_RECORD, struct ingress_status, proxy_refusals, 0, .element = &proxy_refusals_schema,
                .is_appended = true),
        FIELD(FIELD_UINT, struct ingress_status, size_limit, UINT32_MAX, .is_appended = true),
        FIELD(FIELD_RECORD, struct ingress_status, occupant, 0, .element = &occupant_schema,
                .is_appended = true),
        FIELD(FIELD_RECORD, struct ingress_status, smarthost, 0, .element = &smarthost_status_schema,
                .is_appended = true),
        FIELD(FIELD_RECORD, struct ingress_status, public_clients, 0, .element = &public_clients_schema,
                .is_appended = true),
        LIST_FIELD(struct ingress_status, domains, domain_count, UINT_MAX, &checked_domain_schema,
                .is_appended = true),
        FIELD(FIELD_UINT, struct ingress_status, kept_quarantined, INT64_MAX, .is_appended = true),
        FIELD(FIELD_UINT, struct ingress_status, quarantine_limit, QUARANTINE_LIMITS - 1,
                .is_appended = true),
        FIELD(FIELD_UINT, struct ingress_status, quarantine_wanted_bytes, INT64_MAX, .is_appended = true),
        FIELD(FIELD_REASON, struct ingress_status, quarantine_error, 0, .is_appended = true),
        FIELD(FIELD_RECORD, struct ingress_status, full_mailboxes, 0, .element = &full_mailboxes_schema,
                .is_appended = true),
};
const struct schema ingress_status_schema = {SCHEMA(struct ingress_status, ingress_status_fields)};

const struct checked_domain *ingress_status_domain(const struct ingress_status *status, const char *domain)
{
	return sorted_find(status->domains, status->domain_count, sizeof *status->domains, domain, by_name);
}

bool ingress_status_rejects(const struct ingress_status *status, const char *domain)
{
	for (unsigned i = 0; i < status->domain_count; i++) {
		const struct checked_domain *entry = &status->domains[i];

		if (entry->is_rejected && (domain == NULL || strcmp(entry->domain.text, domain) == 0))
			return true;
	}
	return false;
}
