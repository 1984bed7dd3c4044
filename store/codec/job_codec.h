/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Schema-driven JSON encoding of job requests and results (proto/jobs.h), as used by `meshd --job NAME` and
 * the MTA drivers. Empty input represents a record with no fields. No I/O.
 *
 * In results with independent per-domain entries, bad entries are skipped and counted in job_result.rejected.
 * Any other error makes the whole result JOB_ERROR_MALFORMED.
 */
#pragma once

#include "proto/jobs.h"

/* Encode a request or a successful result as one line, which the caller frees. */
char *codec_encode_request(const struct job_request *request);
char *codec_encode_result(const struct job_result *result);

/*
 * Decodes `text` into `request`, which must have only `type` set. Returns false if it is malformed, except
 * that a bad route or recipient is only skipped. Always call job_request_fini().
 */
bool codec_decode_request(struct bytes text, struct job_request *request);

/*
 * Decodes a successful job's output into `result`, which must have only `type` and `id` set. Always call
 * job_result_fini().
 */
void codec_decode_result(struct bytes text, struct job_result *result);

/* Returns a failed job's reason: decoded from `output` if possible, otherwise `message` (its stderr). */
struct reason codec_decode_reason(struct bytes output, const char *message);
