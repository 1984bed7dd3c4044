/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tracks whether an exit checks DANE, which Postfix does only if its resolver validates DNSSEC (SPEC 8.15).
 *
 * Some hosts cannot have such a resolver, so its absence is only a note. Losing one is a problem. That often
 * happens during a reboot, so the fact that validation has worked is stored, until the exit is turned off.
 *
 * Task: JOB_EXIT_DANE. Effects: EFFECT_PERSIST. No I/O, clock or global state.
 */
#pragma once

#include "proto/task.h"

#define PERSIST_EXIT_DANE "exit-dane"

enum exit_dane_state {
	EXIT_DANE_UNTESTED,
	EXIT_DANE_ON,
	EXIT_DANE_OFF,     /* and has never been on */
	EXIT_DANE_STOPPED, /* off, but has been on */
	EXIT_DANE_STATES
};

extern const char *const exit_dane_keywords[EXIT_DANE_STATES];

/* Zeroed: not tested. */
struct exit_dane {
	enum exit_dane_state state;
	struct address unvalidating; /* the resolver at fault, if DANE is off */
	bool has_worked;
};

/* Restores a PERSIST_EXIT_DANE record, whose presence is all that counts. */
void exit_dane_restore(struct exit_dane *dane);

/* Returns true if the test should run. Forgets everything if this server is not an exit. */
bool exit_dane_prepare(struct exit_dane *dane, struct context *ctx);

/* Stores the result. A test that could not run changes nothing. Returns false if it should be retried soon.
 */
bool exit_dane_on_result(struct exit_dane *dane, struct context *ctx, const struct job_result *result);
