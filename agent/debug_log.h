/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The debug log (`log_level debug`): one line on standard error for each peer message, accepted card or
 * beacon, and finished job.
 *
 * These lines are not events. They have their own rate limit and stay out of the history, and the core never
 * learns whether they are enabled. They contain only public keys, validated member names and domains, IP
 * addresses and numbers: never a message's text or a job's output.
 */
#pragma once

#include "proto/context.h"

/* Zero-initialize before use. */
struct debug_log {
	bool is_enabled;
	struct token_bucket limit;
	uint64_t dropped; /* lines dropped since debug_log_report_dropped() */
};

/* Returns the argument for core_set_tap(), which borrows `log`. */
struct tap debug_log_tap(struct debug_log *log);

/* Returns the fields that give a job's name and subject, for debug_log_job(). The caller frees them. */
char *debug_log_describe_job(const struct job_request *request);

/* Logs a finished job. The times are monotonic. */
void debug_log_job(
        struct debug_log *log, const char *description, int64_t started_ms, int64_t now_ms, bool is_ok);

/* Logs how many lines the rate limit has dropped, if any. Call it every few seconds and before exiting. */
void debug_log_report_dropped(struct debug_log *log);
