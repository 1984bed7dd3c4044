/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/jobs/outbound.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

static const struct field probe_request_fields[] = {
        RECORD_FIELD(struct exit_probe_request, next_hop, &next_hop_schema),
        DOMAIN_FIELD(struct exit_probe_request, domain),
};
const struct schema exit_probe_request_schema = {SCHEMA(struct exit_probe_request, probe_request_fields)};

static const struct field probe_result_fields[] = {
        FLAG_FIELD(struct exit_probe_result, is_accepted),
        REASON_FIELD(struct exit_probe_result, reply),
};
const struct schema exit_probe_result_schema = {SCHEMA(struct exit_probe_result, probe_result_fields)};

static const struct field sender_fields[] = {
        FIELD(FIELD_ADDRESS, struct spf_sender, address, 0),
        FIELD(FIELD_FLAG, struct spf_sender, is_dynamic, 0, .is_optional = true),
        FIELD(FIELD_FLAG, struct spf_sender, is_former, 0, .is_optional = true),
        FIELD(FIELD_FLAG, struct spf_sender, is_listed, 0, .is_optional = true),
        FIELD(FIELD_FLAG, struct spf_sender, is_offered, 0, .is_appended = true),
        FIELD(FIELD_FLAG, struct spf_sender, is_in_pool, 0, .is_appended = true),
        FIELD(FIELD_FLAG, struct spf_sender, is_removable, 0, .is_appended = true),
        FIELD(FIELD_FLAG, struct spf_sender, has_term, 0, .is_appended = true),
        FIELD(FIELD_FLAG, struct spf_sender, is_rejected, 0, .is_appended = true),
        FIELD(FIELD_UINT, struct spf_sender, cached_until_s, INT64_MAX, .is_appended = true),
};
const struct schema spf_sender_schema = {SCHEMA(struct spf_sender, sender_fields)};

static const struct field spf_request_fields[] = {
        DOMAIN_FIELD(struct spf_request, domain),
        FIELD(FIELD_STRING, struct spf_request, own_label, 0, .is_optional = true),
        FIELD(FIELD_STRING, struct spf_request, include, 0, .is_optional = true),
        ARRAY_FIELD(struct spf_request, senders, count, SPF_SENDERS_MAX, &spf_sender_schema),
};
const struct schema spf_request_schema = {SCHEMA(struct spf_request, spf_request_fields)};

static const char *const exit_hosts[EXIT_HOSTS] = {
        [EXIT_HOST_FREE] = "free",
        [EXIT_HOST_RIGHT] = "right",
        [EXIT_HOST_STALE] = "stale",
        [EXIT_HOST_CLAIMED] = "claimed",
        [EXIT_HOST_TAKEN] = "taken",
};

static const struct field spf_result_fields[] = {
        ARRAY_FIELD(struct spf_result, senders, count, SPF_SENDERS_MAX, &spf_sender_schema),
        FLAG_FIELD(struct spf_result, has_record),
        FIELD(FIELD_FLAG, struct spf_result, has_duplicate, 0, .is_optional = true),
        FIELD(FIELD_UINT, struct spf_result, ttl_s, UINT32_MAX),
        FREE_TEXT_FIELD(struct spf_result, wanted),
        FREE_TEXT_FIELD(struct spf_result, unchanged),
        KEYWORD_FIELD(struct spf_result, host, exit_hosts),
        REASON_FIELD(struct spf_result, error),
        FIELD(FIELD_STRING, struct spf_result, terms, 0, .is_free_text = true, .is_appended = true),
        FIELD(FIELD_STRING, struct spf_result, mx_term, 0, .is_free_text = true, .is_appended = true),
        FIELD(FIELD_UINT, struct spf_result, spare_lookups, UINT8_MAX, .is_appended = true),
        FIELD(FIELD_UINT, struct spf_result, spare_voids4, UINT8_MAX, .is_appended = true),
        FIELD(FIELD_UINT, struct spf_result, spare_voids6, UINT8_MAX, .is_appended = true),
        FIELD(FIELD_FLAG, struct spf_result, is_partly_read, 0, .is_appended = true),
        FIELD(FIELD_REASON, struct spf_result, lookup_error, 0, .is_appended = true),
};
const struct schema spf_result_schema = {SCHEMA(struct spf_result, spf_result_fields)};

/* Advances `*text` past `prefix` and returns true, if it starts with that in either case. */
static bool skip_prefix(const char **text, const char *prefix)
{
	if (strncasecmp(*text, prefix, strlen(prefix)) != 0)
		return false;
	*text += strlen(prefix);
	return true;
}

bool spf_term_is_own_mx(const char *term, const char *domain, const char *own_label)
{
	skip_prefix(&term, "+");
	if (skip_prefix(&term, "a:"))
		return own_label != NULL && skip_prefix(&term, own_label) && term[0] == '.';
	if (!skip_prefix(&term, "mx"))
		return false;
	if (skip_prefix(&term, ":") &&
	        (skip_prefix(&term, domain) || skip_prefix(&term, "%{d}") || skip_prefix(&term, "%{o}")))
		skip_prefix(&term, ".");
	return term[0] == '\0' || term[0] == '/';
}

bool spf_passes_relays(const struct spf_result *spf)
{
	return spf->mx_term.text[0] != '\0';
}

bool spf_passes_mx_hosts(const struct spf_result *spf)
{
	const char *term = spf->mx_term.text;

	return skip_prefix(&term, "mx");
}

const struct spf_sender *spf_find_sender(
        const struct spf_sender *senders, unsigned count, const struct address *address)
{
	for (unsigned i = 0; i < count; i++) {
		if (address_compare(&senders[i].address, address) == 0)
			return &senders[i];
	}
	return NULL;
}

struct spf_term spf_sender_term(const struct spf_sender *sender, const char *include)
{
	struct spf_term term;

	if (sender->is_in_pool)
		snprintf(term.text, sizeof term.text, "include:%s", include);
	else
		snprintf(term.text, sizeof term.text, "ip%d:%s",
		        sender->address.length == ADDRESS_V4_BYTES ? 4 : 6,
		        address_text(&sender->address).text);
	return term;
}
