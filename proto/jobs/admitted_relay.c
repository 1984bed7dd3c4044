/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/jobs/admitted_relay.h"

#include <limits.h>

static const struct field admitted_relay_fields[] = {
        FIELD(FIELD_KEY, struct admitted_relay, key, 0),
        FIELD(FIELD_COPY, struct admitted_relay, pin, 0),
        FIELD(FIELD_OPTIONAL_ADDRESS, struct admitted_relay, public4, 0),
        FIELD(FIELD_OPTIONAL_ADDRESS, struct admitted_relay, public6, 0),
        FIELD(FIELD_UINT, struct admitted_relay, until_s, INT64_MAX),
};
static const struct schema admitted_relay_schema = {SCHEMA(struct admitted_relay, admitted_relay_fields)};

static const struct field exit_pin_fields[] = {
        FIELD(FIELD_KEY, struct exit_pin, key, 0),
        FIELD(FIELD_COPY, struct exit_pin, pin, 0),
        FIELD(FIELD_FLAG, struct exit_pin, is_skipped, 0, .is_appended = true),
};
static const struct schema exit_pin_schema = {SCHEMA(struct exit_pin, exit_pin_fields)};

static const struct field key_fields[] = {{.type = FIELD_KEY, .size = KEY_SIZE}};
static const struct schema key_schema = {SCHEMA(uint8_t[KEY_SIZE], key_fields)};

static const struct field moved_domain_fields[] = {
        FIELD(FIELD_TEXT, struct moved_domain, domain, DOMAIN_LENGTH_MAX, .check = domain_check),
        LIST_FIELD(struct moved_domain, exempt, exempt_count, UINT_MAX, &key_schema),
};
const struct schema moved_domain_schema = {SCHEMA(struct moved_domain, moved_domain_fields)};

static const struct field roster_fields[] = {
        LIST_FIELD(struct roster_request, relays, count, UINT_MAX, &admitted_relay_schema),
        ARRAY_FIELD(
                struct roster_request, exits, exit_count, EXITS_MAX, &exit_pin_schema, .is_appended = true),
        LIST_FIELD(struct roster_request, moved, moved_count, UINT_MAX, &moved_domain_schema,
                .is_appended = true),
        FIELD(FIELD_UINT, struct roster_request, checked_ms, INT64_MAX, .is_appended = true),
};
const struct schema roster_schema = {SCHEMA(struct roster_request, roster_fields)};
