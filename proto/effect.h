/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Effects: I/O requests from the core, which meshd (or the simulator) carries out in order.
 */
#pragma once

#include "proto/jobs.h"

enum effect_type {
	EFFECT_SEND,  /* write `data` to `session` */
	EFFECT_DIAL,  /* connect `session` to `endpoint`; then call core_opened() or core_closed() */
	EFFECT_CLOSE, /* close `session` once its data is written */
	/* Store `data` under `name`; empty data deletes the entry. The core tolerates a lost write. */
	EFFECT_PERSIST,
	EFFECT_ZONE, /* serve zone `name` from `data` (pool/zone_record.h); then call core_zone_done() */
	EFFECT_JOB,  /* run `request`; then call core_job_done() */
	EFFECT_LOG,  /* log `data`, which is a struct event_record (event.h) */
};

/* One I/O request. Fields that the comment on its `type` does not mention are zero. */
struct effect {
	enum effect_type type;
	uint64_t id; /* identifies an EFFECT_ZONE or EFFECT_JOB; passed back with the result */
	uint32_t session;
	struct job_request *request; /* owned by the effect */
	struct endpoint endpoint;
	char name[DOMAIN_LENGTH_MAX + 1];
	uint8_t *data; /* owned by the effect; followed by a NUL */
	size_t length; /* bytes in `data`, excluding the NUL */
};

/* Frees what the effect owns. */
void effect_fini(struct effect *effect);
