/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * JOB_SIGN_ZONE: assigns a pool zone its next serial and signs it.
 */
#include <sodium.h>
#include <time.h>

#include "agent/jobs/job.h"
#include "agent/net/zone_signer.h"
#include "proto/util/assert.h"

/* Returns the next SOA serial: the Unix time, raised above our last serial and the secondary's if needed. */
static uint32_t next_serial(const struct worker *worker, const struct job_request *request)
{
	struct job_result secondary = {.type = JOB_SOA_SERIAL};
	uint32_t highest = request->unsigned_zone.serial;
	uint32_t now_s = (uint32_t)time(NULL);

	job_soa_serial(worker, request, &secondary);
	if (secondary.soa_serial > highest)
		highest = secondary.soa_serial;
	return now_s > highest ? now_s : highest + 1;
}

void job_sign_zone(const struct worker *worker, const struct job_request *request, struct job_result *result)
{
	uint8_t *secret = sodium_malloc(IDENTITY_SECRET_SIZE);
	const char *error = "cannot read the key file";
	uint8_t public_key[KEY_SIZE];

	MEMORY(secret != NULL);
	/* This parses untrusted DNS responses, so do it before loading the secret key. */
	result->signed_zone.serial = next_serial(worker, request);
	if (identity_load(worker->paths, public_key, secret) == RESULT_OK)
		error = zone_sign(secret, request->zone, buffer_bytes(&request->unsigned_zone.records),
		        time(NULL), &result->signed_zone);
	sodium_free(secret);
	if (error != NULL)
		job_result_fail(result, JOB_ERROR_FAILED, text_reason(error));
}
