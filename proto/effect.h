/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Effects: all that a core asks of the world, in order. No I/O.
 */
#pragma once

#include "proto/jobs.h"

enum effect_type {
	EFFECT_SEND,    /* data to a session */
	EFFECT_DIAL,    /* session: connect to `place`, from our VPN address */
	EFFECT_CLOSE,   /* session, after what was sent */
	EFFECT_PERSIST, /* data under `name` for the next start; empty: forget it. May be lost: then it is
	                   learned again */
	EFFECT_ZONE, /* id: serve the pool zone `name`; data: its records (pool/zone_record.h) */
	EFFECT_JOB,  /* id: run `request`, and answer by core_job_done() */
	EFFECT_LOG,  /* data: a struct event_record (event.h) */
};

struct effect {
	enum effect_type type;
	uint64_t id; /* 0: it isn't answered */
	uint32_t session;
	struct job_request *request; /* owned by the effect */
	struct endpoint endpoint;
	char name[DOMAIN_LENGTH_MAX + 1];
	uint8_t *data; /* owned by the effect; a NUL stands behind it */
	size_t length;
};

/* Frees what the effect owns. */
void effect_fini(struct effect *effect);
