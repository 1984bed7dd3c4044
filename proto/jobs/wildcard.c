/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/jobs/wildcard.h"

#include <limits.h>

const char *const wildcard_type_names[WILDCARD_TYPES] = {
        [WILDCARD_MX] = "MX",
        [WILDCARD_A] = "A",
        [WILDCARD_AAAA] = "AAAA",
        [WILDCARD_TXT] = "TXT",
};

static const char *const statuses[WILDCARD_STATUSES] = {
        [WILDCARD_NONE] = "none",
        [WILDCARD_UNKNOWN] = "unknown",
        [WILDCARD_POSSIBLE] = "possible",
        [WILDCARD_FOUND] = "found",
};

static const struct field record_fields[] = {
        KEYWORD_FIELD(struct wildcard_record, type, wildcard_type_names),
        FIELD(FIELD_TEXT, struct wildcard_record, value, UINT16_MAX, .is_free_text = true),
};
static const struct schema record_schema = {SCHEMA(struct wildcard_record, record_fields)};

static const struct field wildcard_fields[] = {
        KEYWORD_FIELD(struct wildcard, status, statuses),
        FIELD(FIELD_UINT, struct wildcard, absent_names, UINT8_MAX),
        LIST_FIELD(struct wildcard, records, record_count, UINT_MAX, &record_schema),
};
const struct schema wildcard_schema = {SCHEMA(struct wildcard, wildcard_fields)};
