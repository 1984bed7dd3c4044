/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The part of JOB_DOMAIN_AUDIT that tests a domain's hosts as a sender that checks DANE or MTA-STS would.
 */
#pragma once

#include "proto/types/address.h"
#include "proto/types/mx_record.h"
#include "proto/util/reason.h"
#include "proto/wire/card.h"

enum {
	TLSA_PINS_MAX = 2 * CARD_SELECTED_MAX, /* enough for all relays to rotate their keys at once */
	TLS_HOSTS_MAX = 32,
};

enum tlsa_status {
	TLSA_NONE,        /* no records, or unsigned ones, which senders ignore */
	TLSA_UNVALIDATED, /* the lookup failed, or its answer did not validate */
	TLSA_VALIDATED,
	TLSA_STATUSES
};

/* A host's TLSA records for port 25. The other fields are zero unless `status` is TLSA_VALIDATED. */
struct tlsa_set {
	enum tlsa_status status;
	uint8_t pins[TLSA_PINS_MAX][PIN_SIZE]; /* from the "3 1 1" records */
	unsigned count;
	bool has_others; /* there are more records, which we cannot compare with a key */
	uint32_t ttl_s;
};

/* Returns true if `set` has the record "3 1 1 PIN". */
bool tlsa_set_has(const struct tlsa_set *set, const uint8_t pin[PIN_SIZE]);

/* The "3 1 1" record for a key at port 25 of a host, as text. */
struct tlsa_text {
	char name[sizeof "_25._tcp." + DOMAIN_LENGTH_MAX];
	char value[sizeof "3 1 1 " + 2 * (size_t)PIN_SIZE];
};

/* Formats the record. If `pin` is NULL, the value is "". */
struct tlsa_text tlsa_text(const char *host, const uint8_t *pin);

/* One of our relays. We test it over the VPN, since many homes cannot connect to port 25 on the Internet. */
struct tls_relay {
	struct address public4, public6, vpn;
	char host[DOMAIN_LENGTH_MAX + 1]; /* its host name in the pool; "" to find one in its certificate */
};

/* How much of MTA-STS an audit covers. */
enum sts_scope {
	STS_SCOPE_NONE,
	STS_SCOPE_CERTIFICATES, /* those of the MX hosts and relays, for a proposed or cached policy */
	STS_SCOPE_POLICY,       /* the domain announces a policy, which is fetched too */
	STS_SCOPES
};

struct tls_audit_request {
	enum sts_scope sts_scope;
	struct tls_relay relays[CARD_SELECTED_MAX];
	unsigned relay_count;
};

/* In ascending precedence: a host gets the highest result of any of its addresses. */
enum dane_check {
	DANE_CHECK_ABSENT, /* no signed TLSA records */
	DANE_CHECK_PASSED,
	DANE_CHECK_NOT_RUN,
	DANE_CHECK_FAILED, /* senders that check DANE reject the host */
	DANE_CHECKS
};

/* Whether a host has a CA's certificate for its name. In ascending precedence, like enum dane_check. */
enum certificate_check { CERTIFICATE_UNTESTED, CERTIFICATE_VALID, CERTIFICATE_INVALID, CERTIFICATE_CHECKS };

/*
 * An entry in the MTA-STS policy, an MX host, or a name for which one of our relays has a certificate. Our
 * static MX is tested only if it has TLSA records that static_mx.h cannot compare with the relays' keys.
 */
struct tls_host {
	char name[DOMAIN_LENGTH_MAX + 1]; /* may start with "*." if `is_in_policy`; then nothing is tested */
	bool is_mx;                       /* an MX host of a signed domain, outside the pools */
	bool is_in_policy;                /* listed under exactly this name */
	struct address relay;             /* its IPv4 address, if that belongs to one of our relays */
	enum certificate_check certificate; /* this and `relay` are zero with STS_SCOPE_NONE */
	struct tlsa_set tlsa;
	enum dane_check dane;
	struct reason reason; /* why `dane` failed or was not run */
};

enum sts_mode { STS_MODE_UNKNOWN, STS_MODE_NONE, STS_MODE_TESTING, STS_MODE_ENFORCE, STS_MODES };

struct tls_audit {
	enum sts_mode sts_mode;   /* STS_MODE_UNKNOWN if there is no policy, or it is unreadable */
	struct reason sts_reason; /* if it is unreadable: curl's error, or the first line of the response */
	enum sts_scope sts_scope; /* as requested */
	bool lacks_curl;          /* the policy is unreadable because curl could not be started */
	bool has_tested_relay;    /* at least one relay presented a certificate */
	struct tls_host *hosts;   /* owned */
	unsigned host_count;
	uint32_t max_age_s; /* how long senders may cache the policy */
};

/* Returns the host called `name`, or NULL. */
const struct tls_host *tls_audit_find_host(const struct tls_audit *tls, const char *name);

/* Returns the entry for `name`, adding it if necessary, or NULL if the list is full. */
struct tls_host *tls_audit_add_host(struct tls_audit *tls, const char *name, unsigned hosts_max);

/* Returns true if a policy's "mx" line covers `name`. A wildcard stands for one label (RFC 8461 4.1). */
bool sts_pattern_matches(const char *pattern, const char *name);

extern const char *const sts_mode_keywords[STS_MODES];
extern const struct schema tlsa_set_schema, tls_audit_request_schema, tls_audit_schema;
