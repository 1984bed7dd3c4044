/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The line formats of the jobs in proto/dnssec_jobs.h, for the table in codec.c. See codec.h for the rules.
 */
#pragma once

#include "proto/jobs.h"

/* JOB_SIGN_ZONE */
void codec_encode_sign_request(struct buffer *w, const struct job_request *request);
bool codec_decode_sign_request(struct bytes text, struct job_request *request);
void codec_encode_sign_result(struct buffer *w, const struct job_result *result);
void codec_decode_sign_result(struct bytes text, struct job_result *result);

/* JOB_POOL_DNSSEC */
void codec_encode_pool_dnssec_request(struct buffer *w, const struct job_request *request);
bool codec_decode_pool_dnssec_request(struct bytes text, struct job_request *request);
void codec_encode_pool_dnssec_result(struct buffer *w, const struct job_result *result);
void codec_decode_pool_dnssec_result(struct bytes text, struct job_result *result);

/* JOB_DANE_LOOKUP, whose request is a list of domains */
void codec_encode_dane_result(struct buffer *w, const struct job_result *result);
void codec_decode_dane_result(struct bytes text, struct job_result *result);
