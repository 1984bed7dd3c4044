/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Core: one node as a pure machine. The operator's settings, bytes of sessions, answers and time go in;
 *effects come out. No clock, socket, file or random device: all chance comes from the seed, so equal inputs
 *give equal effects. meshd drives one core, the simulator many.
 *
 *	core_create, core_restore for each thing that EFFECT_PERSIST kept, core_settings
 *	then for ever: core_opened, core_recv, core_closed, core_job_done, core_settings, core_tick no later
 *than core_deadline; after each, core_effect_next until it returns false.
 */
#pragma once

#include "proto/effect.h"
#include "proto/peer/disconnect.h"
#include "proto/relay/outbound_verdict.h"
#include "proto/settings.h"
#include "proto/util/clock.h"

struct core;

/* `secret`: 64 bytes, Ed25519, as libsodium has them; borrowed for the core's life. */
struct core *core_create(const uint8_t *secret, const uint8_t seed[32]);
void core_destroy(struct core *core);

/* What EFFECT_PERSIST kept. What can't be read, or doesn't count any more, is passed over. */
void core_restore(struct core *core, const char *name, struct bytes value);

/* Restores one entry, which is borrowed, of the list that JOB_RELAY_ROSTER wrote last. */
void core_restore_relay(struct core *core, const struct admitted_relay *relay);

/* The first begins everything. */
void core_settings(struct core *core, struct timestamp now, const struct settings *settings);

/* A connection is there: one that EFFECT_DIAL asked for, or an incoming one with a number of the caller's
 * that has the highest bit set. And it is gone, or couldn't be made; `cause`: why. */
void core_opened(struct core *core, struct timestamp now, uint32_t session, const struct endpoint *from);
void core_closed(struct core *core, struct timestamp now, uint32_t session, enum disconnect cause);
void core_recv(struct core *core, struct timestamp now, uint32_t session, struct bytes bytes);

/* Passes the result of an EFFECT_JOB, which is borrowed, to the module that started the job. */
void core_job_done(struct core *core, struct timestamp now, const struct job_result *result);

/* Reports whether the EFFECT_ZONE with this id was carried out; if not, `reason` says why. */
void core_zone_done(struct core *core, struct timestamp now, uint64_t id, bool ok, struct bytes reason);

/* The way to this address in the VPN was found or lost, or (length 0) to any. It proves nothing, so it is
 * looked at. */
void core_route_hint(struct core *core, struct timestamp now, const struct address *address);

/* A person wants to know now. */
void core_check(struct core *core, struct timestamp now);

/* A person is about to read how this node's domains fare: by what is known now. */
void core_refresh_health(struct core *core, struct timestamp now);

/* Copies what the agent knows of this machine. The next health check reads it; nothing else does. */
struct host_status;
void core_set_host_status(struct core *core, const struct host_status *status);

/* Logs an event of the daemon through the rate limit of the core. `event` is borrowed. */
struct event;
void core_log(struct core *core, struct timestamp now, const struct event *event);

/*
 * Decides whether a friend may send to one more recipient through this relay, and counts it (SPEC 8.15).
 * `pin` (PIN_SIZE bytes) identifies the client's TLS key; NULL: it showed none. `sender` is the envelope
 * sender.
 */
enum outbound_verdict core_outbound_check(
        struct core *core, struct timestamp now, const uint8_t *pin, const char *sender);

void core_tick(struct core *core, struct timestamp now);

/* Monotonic time by which core_tick() is due; NEVER_MS: no need. */
int64_t core_deadline(const struct core *core);

/* Moves the next effect to *out, for which the caller calls effect_fini(); false when there is none. */
bool core_effect_next(struct core *core, struct effect *out);
