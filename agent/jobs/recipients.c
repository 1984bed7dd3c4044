/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The job that lists local recipients: from the operator's file, and for the domains that it does not
 * mention, from the MTA driver.
 */
#include <errno.h>
#include <stdlib.h>

#include "agent/jobs/mta_driver.h"
#include "store/codec/job_codec.h"
#include "store/config/recipients_file.h"
#include "store/os/file.h"

static struct recipients_result read_operators_file(
        const struct paths *paths, const struct domain_list *domains)
{
	struct recipients_result result = {.problem = RECIPIENTS_OK};
	char *text = file_read(path_join(paths->etc, RECIPIENTS_FILE).text);

	if (text != NULL) {
		result = recipients_file_parse(text_bytes(text), domains);
	} else if (errno != ENOENT) {
		result.problem = RECIPIENTS_FILE_UNREADABLE;
		result.reason = text_reason(strerror(errno));
	}
	free(text);
	return result;
}

/* Adds the mail server's lists to `out`. A failure leaves the lists that are already there. */
static void ask_driver(
        const struct worker *worker, const struct job_request *request, struct recipients_result *out)
{
	struct job_result answer = {.type = JOB_RECIPIENTS};
	const struct recipient_lists *lists = &answer.recipients.listed;
	char *input = codec_encode_request(request);
	struct process_result driver;

	if (mta_driver_run(worker, JOB_RECIPIENTS, text_bytes(input), &driver))
		codec_decode_result(bytes_of(driver.output, driver.output_length), &answer);
	else
		job_result_fail(&answer, JOB_ERROR_FAILED, text_reason(driver.message));
	if (answer.error != JOB_OK) {
		out->problem = RECIPIENTS_DRIVER_FAILED;
		out->reason = answer.reason;
	}
	for (unsigned i = 0; i < lists->count; i++)
		recipient_lists_add(
		        &out->listed, lists->lists[i].domain, text_bytes(lists->lists[i].local_parts));
	job_result_fini(&answer);
	free(driver.output);
	free(input);
}

void job_recipients(const struct worker *worker, const struct job_request *request, struct job_result *result)
{
	struct job_request others = {.type = JOB_RECIPIENTS};

	result->recipients = read_operators_file(worker->paths, &request->domains);
	/*
	 * The file might override any of the server's lists, so none of them can be trusted without it.
	 * Catch-alls replace the relays' copies, which would otherwise outlast an outage that begins before
	 * they expire.
	 */
	if (result->recipients.problem != RECIPIENTS_OK) {
		for (unsigned i = 0; i < request->domains.count; i++)
			recipient_lists_add(
			        &result->recipients.listed, request->domains.names[i], text_bytes("*\n"));
		return;
	}
	for (unsigned i = 0; i < request->domains.count; i++) {
		if (recipient_lists_find(&result->recipients.listed, request->domains.names[i]) == NULL)
			domain_list_add(&others.domains, text_bytes(request->domains.names[i]));
	}
	if (others.domains.count > 0)
		ask_driver(worker, &others, &result->recipients);
	job_request_fini(&others);
}
