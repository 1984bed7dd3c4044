/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/wire/expiry_counter.h"

static const struct field counter_fields[] = {
        DOMAIN_FIELD(struct expiry_counter, domain),
        FIELD(FIELD_UINT, struct expiry_counter, count, UINT32_MAX),
        FIELD(FIELD_UINT, struct expiry_counter, first_s, UINT32_MAX),
        FIELD(FIELD_UINT, struct expiry_counter, last_s, UINT32_MAX),
};
const struct schema expiry_counter_schema = {SCHEMA(struct expiry_counter, counter_fields)};
