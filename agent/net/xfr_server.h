/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Hidden primary (SPEC 10.6): serves the pool zones to the local name server, an ordinary secondary. It
 * answers SOA and AXFR queries on 127.0.0.1 and sends NOTIFY (RFC 1996) until the secondary has the current
 * serial. While meshd is down or has no zone yet, the secondary keeps serving its last copy.
 *
 * JOB_SIGN_ZONE signs each version. The serial is the Unix time, raised above the secondary's if necessary.
 * If signing keeps failing, we stop answering for the zone so that the secondary's copy expires before its
 * signatures do. We also stop after `publish no` or when the pool is removed from the configuration.
 */
#pragma once

#include "agent/jobs/runner.h"
#include "proto/effect.h"
#include "proto/settings.h"

/* A privileged port, so that no other local user can bind it and serve a false zone while meshd is down. */
enum { XFR_PORT = 42 };

struct xfr_callbacks {
	/* Reports the outcome of the EFFECT_ZONE with this id. If `reason` is NULL the zone can now be
	 * transferred; otherwise `reason` says why it could not be signed. Called from the loop. */
	void (*on_done)(void *context, uint64_t id, const char *reason);
	/* Reports a record for `owner` that was skipped because the secondary would reject the whole zone. */
	void (*on_bad_record)(void *context, const char *zone, const char *owner);
	void *context;
};

struct xfr_server;

/*
 * Starts listening. `loop`, `jobs` and `settings` are borrowed for the server's life. Returns NULL on
 * failure, with an English message in `error`.
 */
struct xfr_server *xfr_server_create(uv_loop_t *loop, struct job_runner *jobs,
        const struct settings *settings, const struct xfr_callbacks *callbacks, char error[REASON_SIZE]);

/* Closes all sockets; NULL is allowed. Destroy the job runner too, before the loop runs again. */
void xfr_server_destroy(struct xfr_server *server);

/* Replaces a configured pool's records with a copy of those in an EFFECT_ZONE. */
void xfr_server_set_zone(struct xfr_server *server, const struct effect *effect);

/*
 * Returns the latest signed version of a configured pool's zone (xfr_response.h), or NULL if there is none
 * yet. It is valid until the loop runs again. `server` may be NULL.
 */
const struct xfr_zone *xfr_server_get_zone(const struct xfr_server *server, const char *pool);

/*
 * Returns the name of a zone whose current serial the secondary has failed to serve for over a minute, or
 * NULL. `server` may be NULL.
 */
const char *xfr_server_pending_zone(const struct xfr_server *server);
