/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/jobs/tls_audit.h"

#include <stdio.h>
#include <string.h>

static const char *const tlsa_statuses[TLSA_STATUSES] = {
        [TLSA_NONE] = "none",
        [TLSA_UNVALIDATED] = "unvalidated",
        [TLSA_VALIDATED] = "validated",
};

static const struct field tlsa_set_fields[] = {
        KEYWORD_FIELD(struct tlsa_set, status, tlsa_statuses),
        ARRAY_FIELD(struct tlsa_set, pins, count, TLSA_PINS_MAX, &pin_schema),
        FLAG_FIELD(struct tlsa_set, has_others),
        FIELD(FIELD_UINT, struct tlsa_set, ttl_s, UINT32_MAX),
};
const struct schema tlsa_set_schema = {SCHEMA(struct tlsa_set, tlsa_set_fields)};

static const struct field relay_fields[] = {
        FIELD(FIELD_OPTIONAL_ADDRESS, struct tls_relay, public4, 0),
        FIELD(FIELD_OPTIONAL_ADDRESS, struct tls_relay, public6, 0),
        FIELD(FIELD_ADDRESS, struct tls_relay, vpn, 0),
        FIELD(FIELD_STRING, struct tls_relay, host, 0, .is_optional = true),
};
static const struct schema relay_schema = {SCHEMA(struct tls_relay, relay_fields)};

static const char *const sts_scopes[STS_SCOPES] = {
        [STS_SCOPE_NONE] = "none",
        [STS_SCOPE_CERTIFICATES] = "certificates",
        [STS_SCOPE_POLICY] = "policy",
};

static const struct field request_fields[] = {
        KEYWORD_FIELD(struct tls_audit_request, sts_scope, sts_scopes),
        ARRAY_FIELD(struct tls_audit_request, relays, relay_count, CARD_SELECTED_MAX, &relay_schema),
};
const struct schema tls_audit_request_schema = {SCHEMA(struct tls_audit_request, request_fields)};

static const char *const dane_checks[DANE_CHECKS] = {
        [DANE_CHECK_ABSENT] = "absent",
        [DANE_CHECK_PASSED] = "passed",
        [DANE_CHECK_NOT_RUN] = "not_run",
        [DANE_CHECK_FAILED] = "failed",
};

static const char *const certificate_checks[CERTIFICATE_CHECKS] = {
        [CERTIFICATE_UNTESTED] = "untested",
        [CERTIFICATE_VALID] = "valid",
        [CERTIFICATE_INVALID] = "invalid",
};

static const struct field host_fields[] = {
        FIELD(FIELD_STRING, struct tls_host, name, 0),
        FLAG_FIELD(struct tls_host, is_mx),
        FLAG_FIELD(struct tls_host, is_in_policy),
        FIELD(FIELD_OPTIONAL_ADDRESS, struct tls_host, relay, 0),
        KEYWORD_FIELD(struct tls_host, certificate, certificate_checks),
        RECORD_FIELD(struct tls_host, tlsa, &tlsa_set_schema),
        KEYWORD_FIELD(struct tls_host, dane, dane_checks),
        REASON_FIELD(struct tls_host, reason),
};
static const struct schema host_schema = {SCHEMA(struct tls_host, host_fields)};

const char *const sts_mode_keywords[STS_MODES] = {
        [STS_MODE_UNKNOWN] = "unknown",
        [STS_MODE_NONE] = "none",
        [STS_MODE_TESTING] = "testing",
        [STS_MODE_ENFORCE] = "enforce",
};

static const struct field audit_fields[] = {
        KEYWORD_FIELD(struct tls_audit, sts_mode, sts_mode_keywords),
        REASON_FIELD(struct tls_audit, sts_reason),
        KEYWORD_FIELD(struct tls_audit, sts_scope, sts_scopes),
        FLAG_FIELD(struct tls_audit, lacks_curl),
        FLAG_FIELD(struct tls_audit, has_tested_relay),
        LIST_FIELD(struct tls_audit, hosts, host_count, TLS_HOSTS_MAX, &host_schema),
        FIELD(FIELD_UINT, struct tls_audit, max_age_s, UINT32_MAX, .is_appended = true),
};
const struct schema tls_audit_schema = {SCHEMA(struct tls_audit, audit_fields)};

const struct tls_host *tls_audit_find_host(const struct tls_audit *tls, const char *name)
{
	for (unsigned i = 0; i < tls->host_count; i++) {
		if (strcmp(tls->hosts[i].name, name) == 0)
			return &tls->hosts[i];
	}
	return NULL;
}

bool sts_pattern_matches(const char *pattern, const char *name)
{
	if (pattern[0] == '*')
		return strcmp(pattern + 1, name + strcspn(name, ".")) == 0;
	return strcmp(pattern, name) == 0;
}

bool tlsa_set_has(const struct tlsa_set *set, const uint8_t pin[PIN_SIZE])
{
	return pins_contain(set->pins, set->count, pin);
}

struct tlsa_text tlsa_text(const char *host, const uint8_t *pin)
{
	struct tlsa_text text = {.value = ""};

	snprintf(text.name, sizeof text.name, "_25._tcp.%.*s", DOMAIN_LENGTH_MAX, host);
	if (pin == NULL)
		return text;
	snprintf(text.value, sizeof text.value, "3 1 1 ");
	for (unsigned i = 0; i < PIN_SIZE; i++)
		snprintf(text.value + strlen(text.value), sizeof "ff", "%02x", pin[i]);
	return text;
}

struct tls_host *tls_audit_add_host(struct tls_audit *tls, const char *name, unsigned hosts_max)
{
	struct tls_host *host = unconst(tls_audit_find_host(tls, name));

	if (host != NULL)
		return host;
	if (tls->host_count == hosts_max)
		return NULL;
	host = array_add(&tls->hosts, &tls->host_count, sizeof *host);
	snprintf(host->name, sizeof host->name, "%s", name);
	return host;
}
