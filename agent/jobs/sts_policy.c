/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/jobs/sts_policy.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

#include "proto/outbound/sts.h"
#include "proto/util/buffer.h"
#include "store/os/process.h"

#define BLANKS " \t\r"
#define BYTE_ORDER_MARK "\xef\xbb\xbf"

enum { HTTP_STATUS_LENGTH = 3 };

/* curl needs about 3 MiB, but some versions keep HTTP trailers without limit. */
enum {
	CURL_MEMORY_MAX = 16 * 1024 * 1024,
	CURL_RESOLVER_MEMORY = 64 * 1024 * 1024, /* for the stack of the thread that looks up a name */
};

static const char *without_wildcard(const char *pattern)
{
	return strncmp(pattern, "*.", 2) == 0 ? pattern + 2 : pattern;
}

/* Microsoft derives MX hosts from its customers' domains, so a label may begin with "ab--". */
static bool is_valid_host(const char *name, bool allows_underscore)
{
	struct domain_name plain = domain_name_of(text_bytes(name));

	for (char *at = plain.text; allows_underscore && (at = strchr(at, '_')) != nullptr;)
		*at = 'x';
	for (char *pair = plain.text; (pair = strstr(pair, "--")) != NULL; pair++) {
		if (pair != plain.text && pair[-1] != '.')
			*pair = 'x';
	}
	return domain_check(plain.text, strlen(plain.text)) == RESULT_OK;
}

/* Returns false if there is no room. An invalid pattern matches no host, so it is skipped. */
static bool add_pattern(struct tls_audit *tls, const char *pattern, unsigned hosts_max, bool is_at_exit)
{
	struct tls_host *host;

	if (strlen(pattern) > DOMAIN_LENGTH_MAX || !is_valid_host(without_wildcard(pattern), is_at_exit))
		return true;
	host = tls_audit_add_host(tls, pattern, hosts_max);
	if (host != NULL)
		host->is_in_policy = true;
	return host != NULL;
}

static enum sts_mode parse_mode(const char *word)
{
	for (enum sts_mode mode = 0; mode < STS_MODES; mode++) {
		if (strcmp(word, sts_mode_keywords[mode]) == 0)
			return mode;
	}
	return STS_MODE_UNKNOWN;
}

static uint32_t parse_max_age(const char *word)
{
	enum { MAX_AGE_MAX_S = 31557600 }; /* RFC 8461 3.2 */
	unsigned long seconds = strtoul(word, NULL, 10);

	return seconds < MAX_AGE_MAX_S ? (uint32_t)seconds : MAX_AGE_MAX_S;
}

/* Removes the key from `*line`, even if it is indented or has blanks instead of the colon. */
static const char *take_loose_key(char **line)
{
	char *key = *line + strspn(*line, BLANKS), *end = key + strcspn(key, BLANKS ":");

	*line = end + strspn(end, BLANKS ":");
	*end = '\0';
	return key;
}

bool sts_policy_read(struct tls_audit *tls, char *text, unsigned hosts_max, bool is_at_exit)
{
	enum sts_mode mode = STS_MODE_UNKNOWN;
	bool has_version = false, has_max_age = false, has_room = true, is_well_formed = true;

	if (is_at_exit && strncmp(text, BYTE_ORDER_MARK, strlen(BYTE_ORDER_MARK)) == 0)
		text += strlen(BYTE_ORDER_MARK);
	for (char *letter = text; *letter != '\0'; letter++)
		*letter = (char)tolower((unsigned char)*letter);
	while (text != NULL) {
		char *value = strsep(&text, "\n");
		const char *key = is_at_exit ? take_loose_key(&value) : strsep(&value, ":");
		struct domain_name pattern;

		if (value == NULL)
			continue;
		value += strspn(value, " \t");
		bool is_clear_pattern = sts_read_pattern(value, &pattern),
		     is_clear_age = sts_max_age_is_clear(value);

		value[strcspn(value, BLANKS)] = '\0';
		if (strcmp(key, "version") == 0) {
			has_version |= strcmp(value, "stsv1") == 0;
		} else if (strcmp(key, "mode") == 0 && mode == STS_MODE_UNKNOWN) {
			mode = parse_mode(value);
		} else if (strcmp(key, "max_age") == 0 && tls->max_age_s == 0) {
			has_max_age = true;
			is_well_formed &= is_clear_age;
			tls->max_age_s = parse_max_age(value);
		} else if (strcmp(key, "mx") == 0) {
			is_well_formed &= is_clear_pattern;
			has_room &=
			        add_pattern(tls, is_at_exit ? pattern.text : value, hosts_max, is_at_exit);
		}
	}
	tls->sts_mode = has_version && has_room ? mode : STS_MODE_UNKNOWN;
	return is_well_formed && (has_max_age || mode != STS_MODE_ENFORCE);
}

/* Removes the status code that curl has appended to the response. Returns true if it is 200. */
static bool take_status(struct process_result *result)
{
	if (result->output_length < HTTP_STATUS_LENGTH)
		return false;
	char *status = result->output + result->output_length - HTTP_STATUS_LENGTH;
	bool is_ok = strcmp(status, "200") == 0;

	*status = '\0';
	return is_ok;
}

static void read_response(
        struct tls_audit *tls, struct process_result *result, const struct policy_fetch *fetch)
{
	bool has_nul = strlen(result->output) != result->output_length; /* which hides the lines after it */
	bool is_ok = take_status(result);

	sanitize_text((struct bytes){(const uint8_t *)result->output, strcspn(result->output, "\r\n")},
	        tls->sts_reason.text);
	if (!is_ok)
		return;
	bool is_well_formed =
	        sts_policy_read(tls, result->output, fetch->hosts_max, fetch->is_at_exit) && !has_nul;

	if (fetch->is_at_exit && !is_well_formed)
		tls->sts_mode = STS_MODE_UNKNOWN;
}

/* A redirect's own body is not a policy either. Before 8.4, curl limits only downloads of a known length. */
bool sts_policy_fetch(struct tls_audit *tls, const char *domain, const struct policy_fetch *fetch)
{
	const char *const argv[] = {fetch->curl, "-q", "-fsS", "--max-filesize", "65536", "--write-out",
	        "%{http_code}", "--config", "-", NULL};
	/* Passed as input, since arguments would show every user where friends send mail. */
	struct buffer config = {.max = SIZE_MAX};
	struct process_result result;

	buffer_printf(&config, "url = https://mta-sts.%s/.well-known/mta-sts.txt\n", domain);
	if (fetch->address != nullptr) {
		bool is_ipv4 = fetch->address->length == ADDRESS_V4_BYTES;

		buffer_printf(&config,
		        is_ipv4 ? "resolve = mta-sts.%s:443:%s\n" : "resolve = mta-sts.%s:443:[%s]\n", domain,
		        address_text(fetch->address).text);
	}
	const struct process_options options = {.argv = argv,
	        .input = buffer_bytes(&config),
	        .shares_group = true,
	        .timeout_ms = fetch->timeout_ms,
	        .output_max = STS_POLICY_SIZE_MAX + HTTP_STATUS_LENGTH,
	        .memory_max = CURL_MEMORY_MAX + (fetch->address == nullptr ? CURL_RESOLVER_MEMORY : 0)};

	if (process_run(&options, &result)) {
		read_response(tls, &result, fetch);
	} else {
		tls->sts_reason = text_reason(result.message);
		tls->lacks_curl = result.outcome == PROCESS_NOT_STARTED;
	}
	if (tls->sts_mode != STS_MODE_UNKNOWN)
		tls->sts_reason = NO_REASON;
	free(result.output);
	buffer_fini(&config);
	return result.outcome == PROCESS_EXITED || result.outcome == PROCESS_TIMED_OUT;
}
