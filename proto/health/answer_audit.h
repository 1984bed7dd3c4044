/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Answer audit: compares what each name server of the pool answers for our name, KEY16.POOL, with our list of
 * relays (SPEC 10.7).
 *
 * A publisher, or whoever takes over its name server, could send all our mail to an address of its choice, or
 * to one hostile relay. We cannot prevent that, but we can notice it.
 *
 * After an honest change the answers lag for some seconds. So a wrong answer first makes our domains
 * untested, and is an alarm only when lookups have found wrong answers for 90 s.
 *
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/health/relay_health.h"

/* Zeroed, it has found no fault. */
struct answer_audit {
	/*
	 * FINDING_NS_MISLEADS for a foreign address, or FINDING_POOL_RELAYS_MISSING; before that
	 * FINDING_PENDING. FINDING_NONE if all answers are right.
	 */
	struct finding finding;
	int64_t wrong_ms; /* monotonic: since when some answer has been wrong; 0: none is */
};

/* Judges the name servers' latest answers. `serving` is the result of relay_health_list(). */
void answer_audit_run(struct answer_audit *audit, const struct context *ctx,
        const struct health_inputs *inputs, const struct relay_health *serving, unsigned serving_count);
