/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/jobs/worker.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/jobs/codec/codec.h"
#include "agent/jobs/mta_driver.h"
#include "agent/jobs/script_tools.h"
#include "agent/state_restore.h"
#include "store/current_address.h"

/* The function of each job type. Types without an entry are run by the MTA driver script. */
static job_fn *const jobs[JOBS] = {
        [JOB_MX_LOOKUP] = job_mx_lookup,
        [JOB_RELAY_PROBE] = job_relay_probe,
        [JOB_CANARY] = job_canary,
        [JOB_HOME_PROBE] = job_home_probe,
        [JOB_MTA_PROBE] = job_mta_probe,
        [JOB_DELEGATION] = job_delegation,
        [JOB_POOL_DNSSEC] = job_pool_dnssec,
        [JOB_DOMAIN_AUDIT] = job_domain_audit,
        [JOB_DANE_LOOKUP] = job_dane_lookup,
        [JOB_SIGN_ZONE] = job_sign_zone,
        [JOB_SOA_SERIAL] = job_soa_serial,
        [JOB_HOST_LOOKUP] = job_host_lookup,
        [JOB_MX_HERE] = job_mx_here,
        [JOB_RELAY_ROSTER] = job_relay_roster,
        [JOB_INGRESS_STATUS] = job_ingress_status,
        [JOB_QUARANTINE_NOTICE] = job_quarantine_notice,
        [JOB_ALERT] = job_alert,
        [JOB_ABSENCE_NOTICE] = job_absence_notice,
};

static int fail(const char *message)
{
	fprintf(stderr, "%s\n", message);
	return EXIT_FAILURE;
}

static int print_output(struct bytes output)
{
	if (fwrite(output.data, 1, output.length, stdout) != output.length || fflush(stdout) != 0)
		return fail(strerror(errno));
	return EXIT_SUCCESS;
}

/*
 * Runs a job in the MTA driver. The driver reads and writes the line formats of codec/ itself, so input and
 * output pass through unparsed; the daemon validates the output.
 */
static int run_driver_job(const struct worker *worker, enum job type, struct bytes input)
{
	struct process_result result;
	int status;

	if (mta_driver_run(worker, type, input, &result))
		status = print_output(bytes_of(result.output, result.output_length));
	else
		status = fail(result.message);
	free(result.output);
	return status;
}

/* Decodes the request, calls the job's function, and prints the encoded result. Returns the exit status. */
static int run_typed_job(const struct worker *worker, enum job type, struct bytes input)
{
	struct job_request request = {.type = type};
	struct job_result result = {.type = type};
	int status;

	if (codec_decode_request(input, &request))
		jobs[type](worker, &request, &result);
	else
		job_result_fail(&result, JOB_ERROR_FAILED, text_bytes("malformed request"));
	if (result.error == JOB_OK) {
		char *output = codec_encode_result(&result);

		status = print_output(text_bytes(output));
		free(output);
	} else {
		status = fail(result.reason);
	}
	job_request_fini(&request);
	job_result_fini(&result);
	return status;
}

static bool read_input(struct buffer *input)
{
	char buffer[65536];
	size_t length;

	while ((length = fread(buffer, 1, sizeof buffer, stdin)) > 0)
		buffer_append(input, buffer, length);
	return !ferror(stdin) && input->error == RESULT_OK;
}

static int run_job(const struct worker *worker, const char *name)
{
	script_tool_fn *tool = script_tool_find(name);
	struct buffer input = {.max = PROCESS_OUTPUT_MAX};
	enum job type = JOBS;
	int status;

	if (tool == NULL && !codec_find_job(name, &type))
		return fail("no such job");
	if (!read_input(&input))
		status = fail("cannot read the request");
	else if (tool != NULL)
		status = tool(worker, buffer_bytes(&input));
	else if (jobs[type] != NULL)
		status = run_typed_job(worker, type, buffer_bytes(&input));
	else
		status = run_driver_job(worker, type, buffer_bytes(&input));
	buffer_fini(&input);
	return status;
}

/*
 * Loads the configuration. If it is invalid, loads the last valid copy, which the daemon is then using too.
 */
static bool load_config(const struct paths *paths, struct config *config)
{
	struct config_error error, error_in_copy;

	if (config_load(paths->etc, NULL, config, &error) == RESULT_OK)
		return true;
	config_fini(config);
	if (config_load(paths->last, NULL, config, &error_in_copy) == RESULT_OK)
		return true;
	fail(config_error_text(paths, &error).text);
	return false;
}

int worker_main(const struct paths *paths, const char *name)
{
	struct config config;
	int status = EXIT_FAILURE;

	/* Close inherited descriptors: LMDB opens the daemon's state DB without O_CLOEXEC. */
	closefrom(STDERR_FILENO + 1);
	if (strcmp(name, state_dump_job) == 0)
		return state_dump(paths);
	if (load_config(paths, &config)) {
		current_address_load(paths, &config.settings);
		status = run_job(&(struct worker){.paths = paths, .config = &config}, name);
	}
	config_fini(&config);
	return status;
}
