/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/script.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "proto/util/assert.h"
#include "proto/util/buffer.h"
#include "store/file.h"
#include "store/identity.h"
#include "store/process.h"

enum { SCRIPT_ARGUMENTS_MAX = 8, SCRIPT_NAME_SIZE = 64 };

static const char *share_directory(void)
{
	const char *share = getenv("MESHD_SHARE");

	return share != NULL ? share : MESHD_SHARE;
}

static struct path script_path(const char *name)
{
	return path_join(share_directory(), name);
}

static bool script_exists(const char *name)
{
	return access(script_path(name).text, R_OK) == 0;
}

/* --- Variables --- */

typedef void define_fn(const char *name, const char *value);

/* Prints name='value', quoted so that the shell takes any value literally. */
static void print_assignment(const char *name, const char *value)
{
	printf("%s='", name);
	for (; *value != '\0'; value++) {
		if (*value == '\'')
			fputs("'\\''", stdout);
		else
			putchar(*value);
	}
	puts("'");
}

static void export_variable(const char *name, const char *value)
{
	MEMORY(setenv(name, value, 1) == 0);
}

static void define_number(define_fn *define, const char *name, unsigned number)
{
	char text[sizeof "4294967295"];

	snprintf(text, sizeof text, "%u", number);
	define(name, text);
}

static void define_address(define_fn *define, const char *name, const struct address *address)
{
	struct address_text text = {""};

	if (address->length > 0)
		text = address_text(address);
	define(name, text.text);
}

/* Defines the variable as the content of `list`, and frees that. */
static void define_list(define_fn *define, const char *name, struct buffer *list)
{
	size_t length;
	char *text = (char *)buffer_take_text(list, &length);

	define(name, text);
	free(text);
}

static void define_domains(
        define_fn *define, const char *name, const struct domain_name *domains, unsigned count)
{
	struct buffer list = {.max = SIZE_MAX};

	for (unsigned i = 0; i < count; i++)
		buffer_append_texts(&list, i > 0 ? " " : "", domains[i].text);
	define_list(define, name, &list);
}

/* `key` and `host` are empty for a user who cannot read the key file. */
static void define_identity(define_fn *define, const struct paths *paths, const char *name)
{
	uint8_t key[KEY_SIZE];
	struct key_text text = {""};
	char host[HOST_LABEL_BYTES] = "";

	if (identity_load(paths, key, NULL) == RESULT_OK &&
	        host_label(name, strlen(name), key, host) == RESULT_OK)
		text = key_text(key);
	define("name", name);
	define("key", text.text);
	define("host", host);
}

static void define_variables(define_fn *define, const struct paths *paths, const struct config *config)
{
	const struct settings *settings = &config->settings;
	struct path tinc_nets = path_join(paths->prefix, "etc/tinc");

	define("MESHD_LANGUAGE", i18n_language());
	define("MESHD_LOCALEDIR", i18n_directory());
	define("share", share_directory());
	define("net", paths->net);
	define("etc", paths->etc);
	define("var", paths->var);
	define("tinc", path_join(tinc_nets.text, paths->net).text);

	define_identity(define, paths, settings->name);
	define("mta", mta_names[config->mta]);
	define_address(define, "vpn_address", &settings->vpn.address);
	define_number(define, "port", settings->vpn.port);
	define_number(define, "ingress_port", config->ingress_port);
	define_address(define, "public4", &settings->public4);
	define_address(define, "public6", &settings->public6);
	define("relay", settings->relay ? "yes" : "no");
	define("publish", settings->publish ? "yes" : "no");
	define_number(define, "outbound_limit", settings->outbound_limit);
	define_domains(define, "pools", settings->pools, settings->pool_count);
	define_domains(define, "domains", settings->domains, settings->domain_count);
	define("home_host", settings->home_server.host);
	define_number(define, "home_port", settings->home_server.port);
}

/* --- Printing --- */

static bool print_script(const char *name)
{
	struct path path = script_path(name);
	char *text = file_read(path.text);

	if (text == NULL) {
		fail_file(path.text);
		return false;
	}
	fputs(text, stdout);
	free(text);
	return true;
}

enum exit_status script_print_setup(const struct cli *cli, const struct config *config, const char *part)
{
	const char *mta = mta_names[config->mta];
	char mta_library[SCRIPT_NAME_SIZE], part_script[SCRIPT_NAME_SIZE];

	snprintf(mta_library, sizeof mta_library, "setup/%s.sh", mta);
	snprintf(part_script, sizeof part_script, "setup/%s-%s.sh", mta, part);
	bool is_for_mta = script_exists(part_script);

	if (!is_for_mta)
		snprintf(part_script, sizeof part_script, "setup/%s.sh", part);
	if (!script_exists(part_script))
		return fail("man meshd", _("meshctl cannot set up %s for this mail server (%s)"), part, mta);

	puts("#!/bin/sh");
	define_variables(print_assignment, &cli->paths, config);
	puts("{");
	if (!print_script("lib.sh"))
		return EXIT_FAILED;
	if (is_for_mta && script_exists(mta_library) && !print_script(mta_library))
		return EXIT_FAILED;
	if (!print_script(part_script))
		return EXIT_FAILED;
	puts("} </dev/null");
	return EXIT_OK;
}

/* --- Running --- */

/* Returns the exit status of the program, or -1 if it has none. */
static int run_for_status(const char *const *argv, const char *input)
{
	const struct process_options options = {
	        .argv = argv,
	        .input = input != NULL ? text_bytes(input) : bytes_of(NULL, 0),
	        .is_interactive = true,
	};
	struct process_result result;

	fflush(stdout);
	process_run(&options, &result);
	free(result.output);
	return result.outcome == PROCESS_EXITED ? result.exit_status : -1;
}

bool run_program(const char *const *argv, const char *input)
{
	return run_for_status(argv, input) == 0;
}

/* doctor.sh has statuses of its own for its verdicts, because a shell that fails exits with 1 or 2. */
static enum exit_status result_of_script(int status)
{
	enum { SCRIPT_WARNING = 101, SCRIPT_CRITICAL = 102 };

	if (status == SCRIPT_WARNING)
		return EXIT_WARNING;
	if (status == SCRIPT_CRITICAL)
		return EXIT_CRITICAL;
	return status == 0 ? EXIT_OK : EXIT_FAILED;
}

enum exit_status script_run(
        const struct cli *cli, const struct config *config, const char *name, const char *const *arguments)
{
	struct path path = script_path(name);
	const char *argv[2 + SCRIPT_ARGUMENTS_MAX + 1] = {"sh", path.text};

	if (!script_exists(name))
		return fail_file(path.text);
	for (unsigned i = 0; arguments[i] != NULL; i++) {
		INVARIANT(i < SCRIPT_ARGUMENTS_MAX);
		argv[2 + i] = arguments[i];
	}
	if (config != NULL)
		define_variables(export_variable, &cli->paths, config);
	return result_of_script(run_for_status(argv, NULL));
}

static enum exit_status run_driver(
        const struct paths *paths, const struct config *config, const char *verb, const char *input)
{
	struct path driver = path_join(script_path(mta_names[config->mta]).text, "driver");
	struct address_text vpn_address = address_text(&config->settings.vpn.address);
	const char *const argv[] = {driver.text, verb, paths->var, paths->etc, vpn_address.text, NULL};

	if (access(driver.text, X_OK) != 0)
		return fail_file(driver.text);
	if (run_program(argv, input))
		return EXIT_OK;
	return fail(geteuid() != 0 ? _("type it as root") : "meshctl doctor",
	        _("the mail server failed at \"%s\""), verb);
}

enum exit_status script_run_driver(const struct cli *cli, const char *verb, const char *input)
{
	struct config config;
	enum exit_status status = EXIT_FAILED;

	if (load_config(cli, &config))
		status = run_driver(&cli->paths, &config, verb, input);
	config_fini(&config);
	return status;
}
