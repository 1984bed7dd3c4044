/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The line format of the result of JOB_DOMAIN_AUDIT, for the table in codec.c. See codec.h for the rules.
 */
#pragma once

#include "proto/jobs.h"

/* Encode and decode the result. A line that is not understood fails all of it. */
void codec_encode_audit_result(struct buffer *w, const struct job_result *result);
void codec_decode_audit_result(struct bytes text, struct job_result *result);
