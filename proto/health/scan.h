/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Collects the warnings from one pass over all checks. warnings.c starts the scan, and each check adds to it.
 *
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/health/finding.h"
#include "proto/health/inputs.h"

struct path_checks; /* declared here to avoid a dependency cycle with path_check.h */

enum {
	WARNINGS_MAX = 64,
	/* Limit for each finding code, so that many similar warnings cannot displace the others. */
	WARNINGS_PER_CODE_MAX = 4,
};

/* Set the four inputs, which are borrowed, and zero the rest. The caller frees `list`. */
struct warning_scan {
	const struct context *ctx;
	const struct settings *settings;
	const struct health_inputs *inputs;
	const struct path_checks *checks;
	struct finding *list;
	unsigned count;
	unsigned per_code[FINDING_CODES];
	struct finding discarded; /* what warning_put() returns when a limit is reached */
};

/*
 * Adds a warning, unless a limit is reached. Returns it so that the caller can set further fields; the
 * pointer is never NULL, and valid until the next warning is added.
 */
struct finding *warning_put(struct warning_scan *scan, struct finding finding);

/* Like warning_put(), for the warning that finding_make() builds from these arguments. */
struct finding *warning_add(struct warning_scan *scan, enum finding_code code, const uint8_t *member,
        const struct reason *reason);

/* Like warning_put(), for a warning about `host` of a local domain. */
struct finding *warn_of_host(
        struct warning_scan *scan, enum finding_code code, const char *domain, const char *host);

/* Returns true if `since_ms` (monotonic) is nonzero and more than `duration_ms` ago. */
bool scan_is_older_than(const struct warning_scan *scan, int64_t since_ms, int64_t duration_ms);

/* Returns entry `index` of the `friends` file as a member, or NULL if it is blocked. */
const struct member *scan_friend_at(const struct warning_scan *scan, unsigned index);

/* Returns true if the member's last card and beacon show that it ran `meshctl leave`. */
bool scan_member_has_left(const struct warning_scan *scan, const struct member *member);
