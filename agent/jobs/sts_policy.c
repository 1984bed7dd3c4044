/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/jobs/sts_policy.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

#include "proto/outbound/sts.h"
#include "proto/util/buffer.h"
#include "store/os/process.h"

enum { HTTP_STATUS_LENGTH = 3 };

/* Microsoft derives MX hosts from its customers' domains, so a label may begin with "ab--". */
static bool is_valid_host(const char *name)
{
	struct domain_name plain = domain_name_of(text_bytes(name));

	for (char *pair = plain.text; (pair = strstr(pair, "--")) != NULL; pair++) {
		if (pair != plain.text && pair[-1] != '.')
			*pair = 'x';
	}
	return domain_check(plain.text, strlen(plain.text)) == RESULT_OK;
}

/* Returns false if there is no room. An invalid pattern matches no host, so it is skipped. */
static bool add_pattern(struct tls_audit *tls, const char *pattern, unsigned hosts_max)
{
	const char *name = strncmp(pattern, "*.", 2) == 0 ? pattern + 2 : pattern;
	struct tls_host *host;

	if (strlen(pattern) > DOMAIN_LENGTH_MAX || !is_valid_host(name))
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

void sts_policy_read(struct tls_audit *tls, char *text, unsigned hosts_max)
{
	enum sts_mode mode = STS_MODE_UNKNOWN;
	bool has_version = false, is_complete = true;

	for (char *letter = text; *letter != '\0'; letter++)
		*letter = (char)tolower((unsigned char)*letter);
	while (text != NULL) {
		char *value = strsep(&text, "\n");
		const char *key = strsep(&value, ":");

		if (value == NULL)
			continue;
		value += strspn(value, " \t");
		value[strcspn(value, " \t\r")] = '\0';
		if (strcmp(key, "version") == 0)
			has_version |= strcmp(value, "stsv1") == 0;
		else if (strcmp(key, "mode") == 0 && mode == STS_MODE_UNKNOWN)
			mode = parse_mode(value);
		else if (strcmp(key, "max_age") == 0 && tls->max_age_s == 0)
			tls->max_age_s = parse_max_age(value);
		else if (strcmp(key, "mx") == 0)
			is_complete &= add_pattern(tls, value, hosts_max);
	}
	tls->sts_mode = has_version && is_complete ? mode : STS_MODE_UNKNOWN;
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

/* A redirect's own body is not a policy either. Before 8.4, curl limits only downloads of a known length. */
void sts_policy_fetch(struct tls_audit *tls, const char *domain, const struct policy_fetch *fetch)
{
	const char *const argv[] = {fetch->curl, "-q", "-fsS", "--max-filesize", "65536", "--write-out",
	        "%{http_code}", "--config", "-", NULL};
	/* Passed as input, since arguments would show every user where friends send mail. */
	struct buffer config = {.max = SIZE_MAX};
	struct process_result result;

	buffer_printf(&config, "url = https://mta-sts.%s/.well-known/mta-sts.txt\n", domain);
	if (fetch->addresses != NULL)
		buffer_printf(&config, "resolve = %s\n", fetch->addresses);
	const struct process_options options = {.argv = argv,
	        .input = buffer_bytes(&config),
	        .shares_group = true,
	        .timeout_ms = fetch->timeout_ms,
	        .output_max = STS_POLICY_SIZE_MAX + HTTP_STATUS_LENGTH};

	if (process_run(&options, &result)) {
		bool is_ok = take_status(&result);

		sanitize_text((struct bytes){(const uint8_t *)result.output, strcspn(result.output, "\r\n")},
		        tls->sts_reason.text);
		if (is_ok)
			sts_policy_read(tls, result.output, fetch->hosts_max);
	} else {
		tls->sts_reason = text_reason(result.message);
		tls->lacks_curl = result.outcome == PROCESS_NOT_STARTED;
	}
	if (tls->sts_mode != STS_MODE_UNKNOWN)
		tls->sts_reason = NO_REASON;
	free(result.output);
	buffer_fini(&config);
}
