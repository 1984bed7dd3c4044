/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/jobs/wildcard.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "proto/jobs/outbound.h"
#include "proto/util/buffer.h"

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
        [WILDCARD_COPIED] = "copied",
};

static const struct field record_fields[] = {
        KEYWORD_FIELD(struct wildcard_record, type, wildcard_type_names),
        FIELD(FIELD_TEXT, struct wildcard_record, value, UINT16_MAX, .is_free_text = true),
        FIELD(FIELD_UINT, struct wildcard_record, copies, UINT32_MAX),
};
static const struct schema record_schema = {SCHEMA(struct wildcard_record, record_fields)};

static const struct field wildcard_fields[] = {
        KEYWORD_FIELD(struct wildcard, status, statuses),
        FIELD(FIELD_UINT, struct wildcard, levels, WILDCARD_LEVELS_MAX),
        LIST_FIELD(struct wildcard, records, record_count, UINT_MAX, &record_schema),
};
const struct schema wildcard_schema = {SCHEMA(struct wildcard, wildcard_fields)};

struct wildcard_owner wildcard_owner(const char *domain, unsigned number)
{
	struct wildcard_owner owner;

	for (unsigned i = 0; i < number / 2 && strchr(domain, '.') != NULL; i++)
		domain = strchr(domain, '.') + 1;
	snprintf(owner.text, sizeof owner.text, "%s%s", number % 2 == 1 ? "*." : "", domain);
	return owner;
}

/* `prefix` is in lower case. */
static bool starts_with(const char *text, const char *prefix)
{
	for (; *prefix != '\0'; text++, prefix++) {
		if ((*text >= 'A' && *text <= 'Z' ? *text - 'A' + 'a' : *text) != *prefix)
			return false;
	}
	return true;
}

bool wildcard_record_is_spf(const struct wildcard_record *record)
{
	return record->type == WILDCARD_TXT && starts_with(record->value, SPF_VERSION " ");
}

char *wildcard_lenient_value_new(const struct wildcard_record *record)
{
	struct buffer out = {.max = SIZE_MAX};
	const char *term = record->value;

	if (!wildcard_record_is_spf(record)) {
		buffer_append_texts(&out, record->value);
		return buffer_take_text(&out);
	}
	while (*term != '\0') {
		size_t length = strcspn(term, " ");
		size_t skipped = starts_with(term, "redirect=") ? strlen("redirect=") : 0;

		if (starts_with(term + strspn(term, "+-~?"), "all"))
			break;
		buffer_append_texts(&out, skipped > 0 ? "include:" : "");
		buffer_append(&out, term + skipped, length - skipped);
		buffer_append_texts(&out, " ");
		term += length + strspn(term + length, " ");
	}
	buffer_append_texts(&out, "?all");
	return buffer_take_text(&out);
}
