/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Converts the requests and results of proto/jobs.h to lines of text and back.
 * Only this folder knows the formats, and describes each beside its code.
 *
 * They are text because the MTA drivers are scripts (doc/new-mail-server.md), and
 * because root's scripts and people call `meshd --job NAME`.
 *
 * Decoding is strict: a line that is not understood is never taken for "empty" or
 * "fine". Where a result has independent entries (one for each domain), a bad
 * entry is counted in job_result.rejected and the others stand. Otherwise the
 * whole result is JOB_ERROR_MALFORMED.
 *
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/jobs.h"

/* Returns the NAME of `meshd --job NAME`. For a job of the MTA driver it is also the driver's verb. */
const char *codec_job_name(enum job type);

/* Finds a job by its name. Returns false if there is none. */
bool codec_find_job(const char *name, enum job *type);

/* Returns the lines of a request, or of a result without error, NUL-terminated. The caller frees them. */
char *codec_encode_request(const struct job_request *request);
char *codec_encode_result(const struct job_result *result);

/*
 * Decodes `text` into `request`, in which only `type` is set. Returns false if any line is not understood.
 * The caller calls job_request_fini() in both cases.
 */
bool codec_decode_request(struct bytes text, struct job_request *request);

/*
 * Decodes the output of a job that succeeded into `result`, in which only `type` and `id` are set. The caller
 * calls job_result_fini().
 */
void codec_decode_result(struct bytes text, struct job_result *result);
