/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/jobs/exit_checks.h"

static const struct field port_request_fields[] = {
        ARRAY_FIELD(struct exit_port_request, relays, relay_count, EXIT_PORT_RELAYS_MAX, &address_schema),
        FIELD(FIELD_NAMES, struct exit_port_request, domains, 0, .check = domain_check),
};
const struct schema exit_port_request_schema = {SCHEMA(struct exit_port_request, port_request_fields)};

static const struct field port_result_fields[] = {
        KEYWORD_FIELD(struct exit_port_result, port, exit_port_keywords),
        OPTIONAL_DOMAIN_FIELD(struct exit_port_result, domain),
        REASON_FIELD(struct exit_port_result, reason),
};
const struct schema exit_port_result_schema = {SCHEMA(struct exit_port_result, port_result_fields)};

static const struct field names_result_fields[] = {
        KEYWORD_FIELD(struct exit_names_result, names, exit_names_keywords),
        FIELD(FIELD_STRING, struct exit_names_result, helo, 0, .is_optional = true),
        FIELD(FIELD_STRING, struct exit_names_result, ptr, 0, .is_optional = true),
};
const struct schema exit_names_result_schema = {SCHEMA(struct exit_names_result, names_result_fields)};

static const struct field dane_result_fields[] = {
        FIELD(FIELD_OPTIONAL_ADDRESS, struct exit_dane_result, unvalidating, 0),
};
const struct schema exit_dane_result_schema = {SCHEMA(struct exit_dane_result, dane_result_fields)};
