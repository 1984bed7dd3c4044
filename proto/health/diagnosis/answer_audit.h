/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Compares the addresses that each pool name server returns for our name, KEY16.POOL, with our relay list
 * (SPEC 10.7).
 *
 * A publisher, or an attacker who controls its name server, could redirect all our mail to an arbitrary
 * address or to one hostile relay. We cannot prevent that, but we can detect it.
 *
 * Answers lag for a few seconds after a legitimate change, so a wrong answer only marks our domains as
 * untested until it has persisted for 90 s.
 *
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/health/relay_health.h"

/* Zero-initialize before use. */
struct answer_audit {
	/*
	 * FINDING_NONE if all answers are correct, FINDING_PENDING until a wrong answer is confirmed, then
	 * FINDING_NS_MISLEADS (unknown address) or FINDING_POOL_RELAYS_MISSING.
	 */
	struct finding finding;
	int64_t wrong_ms; /* when wrong answers began (monotonic); 0 if all are correct */
};

/* Checks the name servers' latest answers. `serving` comes from relay_health_list(). */
void answer_audit_run(struct answer_audit *audit, const struct context *ctx,
        const struct health_inputs *inputs, const struct relay_health *serving, unsigned serving_count);
