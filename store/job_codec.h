/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The requests and results of jobs (proto/jobs.h) as JSON, by their schemas. That is what `meshd --job NAME`
 * and the MTA drivers read and write. Empty text stands for a record without fields.
 *
 * Where a result has independent entries (one for each domain), a bad entry is counted in
 * job_result.rejected and the others stand. Otherwise the whole result is JOB_ERROR_MALFORMED. No I/O.
 */
#pragma once

#include "proto/jobs.h"

/* Return a request, or a result without error, as one line. The caller frees it. */
char *codec_encode_request(const struct job_request *request);
char *codec_encode_result(const struct job_result *result);

/*
 * Decodes `text` into `request`, in which only `type` is set. Returns false if any of it is not understood.
 * The caller calls job_request_fini() in both cases.
 */
bool codec_decode_request(struct bytes text, struct job_request *request);

/*
 * Decodes the output of a job that succeeded into `result`, in which only `type` and `id` are set. The caller
 * calls job_result_fini().
 */
void codec_decode_result(struct bytes text, struct job_result *result);

/* Returns why a job has failed: the reason in its `output`, or else `message`, from its standard error. */
struct reason codec_decode_reason(struct bytes output, const char *message);
