/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/jobs/smarthost_status.h"

static const struct field exit_contact_fields[] = {
        FIELD(FIELD_KEY, struct exit_contact, key, 0),
        FIELD(FIELD_UINT, struct exit_contact, answered_s, INT64_MAX),
        FLAG_FIELD(struct exit_contact, has_accepted),
        FLAG_FIELD(struct exit_contact, is_unreachable),
        REASON_FIELD(struct exit_contact, answer),
        FIELD(FIELD_UINT, struct exit_contact, sent_s, INT64_MAX),
};
static const struct schema exit_contact_schema = {SCHEMA(struct exit_contact, exit_contact_fields)};

static const struct field former_exit_fields[] = {
        FIELD(FIELD_KEY, struct former_exit, key, 0),
        FIELD(FIELD_UINT, struct former_exit, sent_s, INT64_MAX),
};
static const struct schema former_exit_schema = {SCHEMA(struct former_exit, former_exit_fields)};

static const struct field day_fields[] = {
        FIELD(FIELD_UINT, struct outbound_day, day, UINT32_MAX),
        FIELD(FIELD_UINT, struct outbound_day, messages, UINT32_MAX),
        FIELD(FIELD_UINT, struct outbound_day, bounces, UINT32_MAX),
};
static const struct schema day_schema = {SCHEMA(struct outbound_day, day_fields)};

static const struct field bounces_fields[] = {
        ARRAY_FIELD(struct bounces, days, day_count, OUTBOUND_DAYS, &day_schema),
        FIELD(FIELD_UINT, struct bounces, series, UINT32_MAX),
        FIELD(FIELD_UINT, struct bounces, last_s, INT64_MAX),
        FREE_TEXT_FIELD(struct bounces, recipient),
        REASON_FIELD(struct bounces, reason),
        FIELD(FIELD_UINT, struct bounces, retried_s, INT64_MAX),
};
static const struct schema bounces_schema = {SCHEMA(struct bounces, bounces_fields)};

static const struct field signing_fields[] = {
        FIELD(FIELD_UINT, struct signing, last_s, INT64_MAX),
        FIELD(FIELD_UINT, struct signing, signed_s, INT64_MAX),
        FLAG_FIELD(struct signing, is_last_signed),
};
static const struct schema signing_schema = {SCHEMA(struct signing, signing_fields)};

static const struct field rewritten_fields[] = {
        DOMAIN_FIELD(struct rewritten_domain, domain),
        FIELD(FIELD_UINT, struct rewritten_domain, last_s, INT64_MAX),
};
static const struct schema rewritten_schema = {SCHEMA(struct rewritten_domain, rewritten_fields)};

static const struct field sent_mail_fields[] = {
        RECORD_FIELD(struct sent_mail, ordinary, &signing_schema),
        RECORD_FIELD(struct sent_mail, null_sender, &signing_schema),
        ARRAY_FIELD(struct sent_mail, rewritten, rewritten_count, REWRITTEN_DOMAINS_MAX, &rewritten_schema),
};
static const struct schema sent_mail_schema = {SCHEMA(struct sent_mail, sent_mail_fields)};

static const struct field smarthost_status_fields[] = {
        FLAG_FIELD(struct smarthost_status, is_open),
        REASON_FIELD(struct smarthost_status, listen_reason),
        FIELD(FIELD_UINT, struct smarthost_status, login_s, INT64_MAX),
        FIELD(FIELD_OPTIONAL_ADDRESS, struct smarthost_status, login_client, 0),
        FIELD(FIELD_UINT, struct smarthost_status, failed_logins, INT64_MAX),
        FIELD(FIELD_UINT, struct smarthost_status, failed_login_s, INT64_MAX),
        FIELD(FIELD_OPTIONAL_ADDRESS, struct smarthost_status, failed_client, 0),
        FIELD(FIELD_UINT, struct smarthost_status, sent_s, INT64_MAX),
        FIELD(FIELD_UINT, struct smarthost_status, deferrals, INT64_MAX),
        FIELD(FIELD_UINT, struct smarthost_status, deferred_s, INT64_MAX),
        REASON_FIELD(struct smarthost_status, deferred_reason),
        ARRAY_FIELD(struct smarthost_status, exits, exit_count, EXITS_MAX, &exit_contact_schema),
        FIELD(FIELD_RECORD, struct smarthost_status, bounces, 0, .element = &bounces_schema,
                .is_appended = true),
        FIELD(FIELD_UINT, struct smarthost_status, unanswered_s, INT64_MAX, .is_appended = true),
        FIELD(FIELD_RECORD, struct smarthost_status, sent_mail, 0, .element = &sent_mail_schema,
                .is_appended = true),
        ARRAY_FIELD(struct smarthost_status, former_exits, former_exit_count, EXITS_MAX, &former_exit_schema,
                .is_appended = true),
        FIELD(FIELD_UINT, struct smarthost_status, automatic_deferred_s, INT64_MAX, .is_appended = true),
        FIELD(FIELD_REASON, struct smarthost_status, automatic_deferred_reason, 0, .is_appended = true),
};
const struct schema smarthost_status_schema = {SCHEMA(struct smarthost_status, smarthost_status_fields)};
