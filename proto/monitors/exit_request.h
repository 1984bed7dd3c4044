/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Builds the requests for the exit monitor's tasks: JOB_EXIT_HOST, JOB_EXIT_PROBE and JOB_SPF_LOOKUP.
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/monitors/exit_monitor.h"

/* These return false if there is nothing to run; see struct task_hooks. */
bool exit_request_host(
        const struct exit_monitor *monitor, const uint8_t key[KEY_SIZE], struct job_request *request);
bool exit_request_probe(const struct exit_monitor *monitor, const struct context *ctx,
        const uint8_t key[KEY_SIZE], struct job_request *request);
bool exit_request_spf(const struct exit_monitor *monitor, const struct context *ctx, const char *domain,
        struct job_request *request);
