/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The job runner's fast path for the ingress status. The linker's --wrap intercepts the start of a worker.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/jobs/runner.h"
#include "store/ingress_status.h"
#include "store/process.h"
#include "tests/unit/support/loop.h"
#include "tests/unit/support/scratch.h"

static struct paths paths;
static struct path file;
static struct config config;
static struct job_runner *runner;

struct process *__wrap_process_start(
        uv_loop_t *on, const struct process_options *options, process_done_fn *done, void *context);

struct process *__wrap_process_start(
        uv_loop_t *on, const struct process_options *options, process_done_fn *done, void *context)
{
	(void)on, (void)options, (void)done, (void)context;
	called("worker");
	return NULL;
}

static void on_done(void *context, const struct job_result *result)
{
	(void)context;
	assert_int_equal(result->error, JOB_OK);
	called("job %d, time %d, listener %d", (int)result->id, (int)result->ingress.report.time_s,
	        result->ingress.has_listener);
}

static void start_job(void)
{
	job_runner_start(runner, &(struct job_request){.type = JOB_INGRESS_STATUS}, 7, on_done, NULL);
	assert_calls("");
}

static const char *run_job(void)
{
	start_job();
	pass_ms(1);
	return take_calls();
}

static int set_up(void **state)
{
	(void)state;
	paths = scratch_create();
	file = path_join(paths.ingress_run, INGRESS_STATUS_FILE);
	scratch_write(paths.ingress_run, INGRESS_STATUS_FILE, "");
	assert_true(ingress_status_write(&paths, &(struct ingress_status){.time_s = 42}));
	runner = job_runner_create(&loop, &paths, &config);
	return uv_loop_init(&loop);
}

static int tear_down(void **state)
{
	(void)state;
	job_runner_destroy(runner);
	scratch_destroy(&paths);
	return close_loop();
}

static void reads_a_normal_status_without_a_worker(void **state)
{
	int listener = listen_at_loopback(&config.settings.vpn);

	(void)state;
	config.ingress_port = config.settings.vpn.port;
	assert_string_equal(run_job(), "job 7, time 42, listener 1");
	close(listener);
	assert_string_equal(run_job(), "job 7, time 42, listener 0");
}

static void leaves_a_large_valid_file_to_a_worker(void **state)
{
	FILE *stream = fopen(file.text, "a");

	(void)state;
	assert_non_null(stream);
	fprintf(stream, "%*s", 300 * 1024, "");
	fclose(stream);
	assert_string_equal(run_job(), "worker");
}

static void leaves_missing_special_and_malformed_files_to_a_worker(void **state)
{
	(void)state;
	assert_int_equal(rename(file.text, path_join(paths.ingress_run, "moved").text), 0);
	assert_string_equal(run_job(), "worker");
	assert_int_equal(symlink("moved", file.text), 0);
	assert_string_equal(run_job(), "worker");
	unlink(file.text);
	assert_int_equal(mkfifo(file.text, 0600), 0);
	assert_string_equal(run_job(), "worker");
	unlink(file.text);
	scratch_write(paths.ingress_run, INGRESS_STATUS_FILE, "{}");
	assert_string_equal(run_job(), "worker");
}

static void destroying_the_runner_cancels_a_pending_read(void **state)
{
	(void)state;
	start_job();
	job_runner_destroy(runner);
	runner = NULL;
	pass_ms(1);
	assert_calls("");
}

#define RIGGED(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)
UNIT_MAIN(RIGGED(reads_a_normal_status_without_a_worker), RIGGED(leaves_a_large_valid_file_to_a_worker),
        RIGGED(leaves_missing_special_and_malformed_files_to_a_worker),
        RIGGED(destroying_the_runner_cancels_a_pending_read))
