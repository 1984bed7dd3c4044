/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * MTA-STS (RFC 8461) at an exit: when to fetch a recipient's policy, and what it requires of Postfix (SPEC
 * 8.15). agent/sts/ does the I/O. Pure.
 */
#pragma once

#include "proto/jobs/tls_audit.h"

enum {
	STS_ID_MAX = 32,             /* RFC 8461 3.1 */
	STS_POLICY_SIZE_MAX = 65536, /* RFC 8461 3.3 */
};

/* What an exit remembers about one domain. All zero means nothing. Times are Unix times. */
struct sts_entry {
	char id[STS_ID_MAX + 1]; /* of the last fetch, even if that failed */
	uint32_t fetched_s;      /* when that was */
	int64_t next_fetch_s;    /* when to fetch the same id again */
	int64_t expires_s;
	size_t patterns_size;
	char patterns[STS_POLICY_SIZE_MAX]; /* the "mx" lines as consecutive strings, in "enforce" mode */
};

/* How Postfix would treat an MX host without a policy. */
enum sts_mx_kind {
	STS_MX_PLAIN,       /* DANE cannot authenticate it */
	STS_MX_DANE,        /* the MX records are signed, and so are usable TLSA records for this host */
	STS_MX_UNKNOWN,     /* a lookup failed, so it may have TLSA records (RFC 7672 2.1.2) */
	STS_MX_UNREACHABLE, /* it has no IPv4 address to which an exit may connect */
};

/* One of the domain's MX hosts. */
struct sts_mx {
	struct domain_name name;
	unsigned preference;
	enum sts_mx_kind kind;
};

/*
 * Returns true if `name` is safe in a URL, a file name and Postfix's policy syntax. Unlike domain_check(),
 * this allows "_" and "ab--", since Postfix delivers to such names.
 */
bool sts_name_is_safe(const char *name);

/*
 * Returns true if a TXT record announces a policy. Sets `id` in that case, to "" if the record has no valid
 * id. Overwrites `text`.
 */
bool sts_read_record(char *text, char id[STS_ID_MAX + 1]);

/*
 * Reads the lowercase value of a policy's "mx" line, even if it breaks the grammar in a way that leaves only
 * one meaning. Sets `out` to "" if the value is empty. Returns false if it is unclear which hosts are meant.
 */
bool sts_read_pattern(const char *value, struct domain_name *out);

/* Returns true if the lowercase value of a "max_age" line means the seconds with which it begins. */
bool sts_max_age_is_clear(const char *value);

/*
 * Returns true if the domain's policy should be fetched now. `id` is the one that it announces, or "".
 * `count` is 0 if the MX hosts are unknown.
 */
bool sts_needs_fetch(const struct sts_entry *entry, const char *id, const struct sts_mx *hosts,
        unsigned count, int64_t now_s);

/* Records the result of a fetch. Unless `fetched` is a valid policy, the previous one stays in force. */
void sts_note_fetch(struct sts_entry *entry, const char *id, const struct tls_audit *fetched, int64_t now_s);

/* Returns true if `entry` has an unexpired policy in "enforce" mode. */
bool sts_is_enforced(const struct sts_entry *entry, int64_t now_s);

/*
 * Returns the value for smtp_tls_policy_maps under an enforced policy. `count` is 0 if the MX hosts could not
 * be looked up. The caller frees the result.
 */
char *sts_postfix_policy(const struct sts_entry *entry, const struct sts_mx *hosts, unsigned count);
