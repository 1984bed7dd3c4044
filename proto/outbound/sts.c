/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Postfix asks for one TLS policy per domain, and compares it with the certificate rather than with the MX
 * host's name. Its ".example.com" also matches any number of labels. We therefore compare the MX hosts with
 * the patterns ourselves, and give Postfix the names of those that match.
 */
#include "proto/outbound/sts.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "proto/util/assert.h"
#include "proto/util/buffer.h"

#define LOWER_CASE_AND_DIGITS "abcdefghijklmnopqrstuvwxyz0123456789"

enum {
	RETRY_S = 5 * 60,          /* RFC 8461 3.3 */
	REFRESH_MAX_S = 24 * 3600, /* RFC 8461 3.3 */
};

bool sts_name_is_safe(const char *name)
{
	size_t length = strspn(name, LOWER_CASE_AND_DIGITS "-_.");

	/* The dot rules out Postfix's keywords, such as "hostname". */
	return name[length] == '\0' && length <= DOMAIN_LENGTH_MAX && name[0] != '.' &&
	       strchr(name, '.') != NULL;
}

/* Removes the first field from `*text` and returns it without the blanks around it. */
static const char *take_field(char **text)
{
	char *field = *text + strspn(*text, " \t"), *end = field + strcspn(field, ";");

	*text = *end == ';' ? end + 1 : end;
	while (end > field && (end[-1] == ' ' || end[-1] == '\t'))
		end--;
	*end = '\0';
	return field;
}

bool sts_read_record(char *text, char id[STS_ID_MAX + 1])
{
	if (strcmp(take_field(&text), "v=STSv1") != 0)
		return false;
	id[0] = '\0';
	while (*text != '\0') {
		const char *field = take_field(&text);

		if (strncmp(field, "id=", strlen("id=")) != 0)
			continue;
		const char *value = field + strlen("id=");
		size_t length = strspn(value, LOWER_CASE_AND_DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZ");

		if (value[length] == '\0' && length <= STS_ID_MAX)
			memcpy(id, value, length + 1);
		break;
	}
	return true;
}

/* Checks only the syntax, which an IPv4 address or a single label also satisfies. */
static bool is_host_name(const char *name)
{
	for (const char *label = name;;) {
		size_t length = strspn(label, LOWER_CASE_AND_DIGITS "-_");

		if (length == 0 || label[0] == '-' || label[length - 1] == '-')
			return false;
		if (label[length] != '.')
			return label[length] == '\0';
		label += length + 1;
	}
}

bool sts_read_pattern(const char *value, struct domain_name *out)
{
	size_t length = strcspn(value, " \t\r#");
	const char *rest = value + length + strspn(value + length, " \t\r");
	size_t remark_length = strcspn(rest, "#");

	*out = (struct domain_name){""};
	if (length == 0)
		return true;
	/* A remark may follow a host, but not one that could be another host, as in "10 mx.luz.example". */
	if (remark_length > 0 && (strcspn(value, ".") >= length || strcspn(rest, ".") < remark_length))
		return false;
	if (strchr(".,;", value[length - 1]) != nullptr)
		length--;
	/* Drafts of the RFC wrote a wildcard as ".luz.example". */
	if (snprintf(out->text, sizeof out->text, "%s%.*s", value[0] == '.' ? "*" : "", (int)length, value) >
	        DOMAIN_LENGTH_MAX)
		return false;
	return is_host_name(strncmp(out->text, "*.", 2) == 0 ? out->text + 2 : out->text);
}

bool sts_max_age_is_clear(const char *value)
{
	size_t digits = strspn(value, "0123456789");
	const char *rest = value + digits + strspn(value + digits, " \t,._'*e");

	/* More digits, or a unit such as "days", would make it another number of seconds. */
	return digits > 0 && strspn(rest, "0123456789dhkmwy") == 0;
}

static bool is_listed(const struct sts_entry *entry, const char *host)
{
	for (size_t at = 0; at < entry->patterns_size; at += strlen(entry->patterns + at) + 1) {
		if (sts_pattern_matches(entry->patterns + at, host))
			return sts_name_is_safe(host);
	}
	return false;
}

static bool lists_any(const struct sts_entry *entry, const struct sts_mx *hosts, unsigned count)
{
	for (unsigned i = 0; i < count; i++) {
		if (is_listed(entry, hosts[i].name.text))
			return true;
	}
	return false;
}

bool sts_needs_fetch(const struct sts_entry *entry, const char *id, const struct sts_mx *hosts,
        unsigned count, int64_t now_s)
{
	/* The domain may have changed its provider and its policy, but not its id. */
	if (sts_is_enforced(entry, now_s) && count > 0 && !lists_any(entry, hosts, count) &&
	        now_s - entry->fetched_s >= RETRY_S)
		return true;
	return id[0] != '\0' && (strcmp(id, entry->id) != 0 || now_s >= entry->next_fetch_s);
}

void sts_note_fetch(struct sts_entry *entry, const char *id, const struct tls_audit *fetched, int64_t now_s)
{
	bool is_enforcing = fetched->sts_mode == STS_MODE_ENFORCE;
	int64_t half_life_s = fetched->max_age_s / 2;

	snprintf(entry->id, sizeof entry->id, "%s", id);
	entry->fetched_s = (uint32_t)now_s;
	entry->next_fetch_s = now_s + RETRY_S;
	if (fetched->sts_mode == STS_MODE_UNKNOWN || (is_enforcing && fetched->host_count == 0))
		return;
	/* Refresh early, so that an attacker cannot simply block the one fetch at expiry. */
	if (fetched->max_age_s > 0)
		entry->next_fetch_s = now_s + (half_life_s < REFRESH_MAX_S ? half_life_s : REFRESH_MAX_S);
	entry->expires_s = now_s + fetched->max_age_s;
	entry->patterns_size = 0;
	for (unsigned i = 0; is_enforcing && i < fetched->host_count; i++) {
		size_t size = strlen(fetched->hosts[i].name) + 1;

		INVARIANT(size <= sizeof entry->patterns - entry->patterns_size); /* shorter than its line */
		memcpy(entry->patterns + entry->patterns_size, fetched->hosts[i].name, size);
		entry->patterns_size += size;
	}
}

bool sts_is_enforced(const struct sts_entry *entry, int64_t now_s)
{
	return entry->patterns_size > 0 && now_s < entry->expires_s;
}

/*
 * A policy must never vouch for a host that fails DANE (RFC 8461 2), and "dane" would send clear text to a
 * host without TLSA records. If a domain has both kinds of host, we use the kind that it prefers. A host that
 * Postfix will skip has no say. If only unknown hosts are left, Postfix's own TLSA lookups decide.
 */
static bool prefers_dane(const struct sts_entry *entry, const struct sts_mx *hosts, unsigned count)
{
	unsigned best_dane = UINT_MAX, best_listed = UINT_MAX;
	bool has_unknown = false;

	for (unsigned i = 0; i < count; i++) {
		const struct sts_mx *host = &hosts[i];

		has_unknown |= host->kind == STS_MX_UNKNOWN;
		if (host->kind == STS_MX_DANE && host->preference < best_dane)
			best_dane = host->preference;
		if (host->kind == STS_MX_PLAIN && is_listed(entry, host->name.text) &&
		        host->preference < best_listed)
			best_listed = host->preference;
	}
	return best_dane != UINT_MAX ? best_dane <= best_listed : has_unknown && best_listed == UINT_MAX;
}

char *sts_postfix_policy(const struct sts_entry *entry, const struct sts_mx *hosts, unsigned count)
{
	struct buffer text = {.max = SIZE_MAX};

	if (prefers_dane(entry, hosts, count)) {
		buffer_append_texts(&text, "dane-only");
		return buffer_take_text(&text);
	}
	/* No CA certifies the first name. It keeps the list from being empty if no MX host is listed. */
	buffer_append_texts(&text, "secure servername=hostname match=unlisted.invalid");
	for (unsigned i = 0; i < count; i++) {
		if (hosts[i].kind == STS_MX_PLAIN && is_listed(entry, hosts[i].name.text))
			buffer_append_texts(&text, ":", hosts[i].name.text);
	}
	for (size_t at = 0; count == 0 && at < entry->patterns_size; at += strlen(entry->patterns + at) + 1) {
		const char *pattern = entry->patterns + at;

		buffer_append_texts(&text, ":", pattern[0] == '*' ? pattern + 1 : pattern);
	}
	return buffer_take_text(&text);
}
