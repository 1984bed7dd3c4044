/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Effects: the I/O that a core asks its driver to perform. The driver carries them out in order.
 */
#pragma once

#include "proto/jobs.h"

enum effect_type {
	EFFECT_SEND,    /* write `data` to `session` */
	EFFECT_DIAL,    /* connect `session` to `endpoint`; answer by core_opened() or core_closed() */
	EFFECT_CLOSE,   /* close `session` once its data is written */
	EFFECT_PERSIST, /* store `data` under `name`, or delete the entry if it is empty; a loss is tolerated
	                 */
	EFFECT_ZONE,    /* serve zone `name` from `data` (pool/zone_record.h); answer by core_zone_done() */
	EFFECT_JOB,     /* run `request`; answer by core_job_done() */
	EFFECT_LOG,     /* log `data`, which is a struct event_record (event.h) */
};

/* Fields that the type does not name are zero. */
struct effect {
	enum effect_type type;
	uint64_t id; /* of an EFFECT_ZONE or EFFECT_JOB; its answer repeats it */
	uint32_t session;
	struct job_request *request; /* owned by the effect */
	struct endpoint endpoint;
	char name[DOMAIN_LENGTH_MAX + 1];
	uint8_t *data; /* owned by the effect; followed by a NUL */
	size_t length; /* of `data` in bytes, without that NUL */
};

/* Frees what the effect owns. */
void effect_fini(struct effect *effect);
