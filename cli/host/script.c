/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/host/script.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/common/net_option.h"
#include "cli/host/public_address.h"
#include "cli/host/resolv_conf.h"
#include "proto/util/assert.h"
#include "proto/util/buffer.h"
#include "store/codec/job_codec.h"
#include "store/config/identity.h"
#include "store/config/vpn_config.h"
#include "store/os/file.h"
#include "store/os/process.h"

enum { SCRIPT_ARGUMENTS_MAX = 8, SCRIPT_NAME_SIZE = 64 };

static struct path script_path(const char *name)
{
	return path_join(share_directory(), name);
}

static bool script_exists(const char *name)
{
	return access(script_path(name).text, R_OK) == 0;
}

/* --- Variables --- */

/* Writes a safely quoted name='value' to `out`, or exports the variable if `out` is NULL. */
static void define(FILE *out, const char *name, const char *value)
{
	if (out == NULL) {
		MEMORY(setenv(name, value, 1) == 0);
		return;
	}
	fprintf(out, "%s='", name);
	for (; *value != '\0'; value++) {
		if (*value == '\'')
			fputs("'\\''", out);
		else
			fputc(*value, out);
	}
	fputs("'\n", out);
}

static void define_number(FILE *out, const char *name, unsigned number)
{
	char text[sizeof "4294967295"];

	snprintf(text, sizeof text, "%u", number);
	define(out, name, text);
}

static void define_address(FILE *out, const char *name, const struct address *address)
{
	struct address_text text = {""};

	if (address->length > 0)
		text = address_text(address);
	define(out, name, text.text);
}

/* Defines the variable as the text in `list` and frees the list. */
static void define_list(FILE *out, const char *name, struct buffer *list)
{
	char *text = buffer_take_text(list);

	define(out, name, text);
	free(text);
}

static void define_domains(FILE *out, const char *name, const struct domain_name *domains, unsigned count)
{
	struct buffer list = {.max = SIZE_MAX};

	for (unsigned i = 0; i < count; i++)
		buffer_append_texts(&list, i > 0 ? " " : "", domains[i].text);
	define_list(out, name, &list);
}

/* Defines $name, $host and $labels. Values derived from our key are omitted if it is unreadable. */
static void define_identity(FILE *out, const struct paths *paths, const struct settings *settings)
{
	const char *name = settings->name;
	struct buffer labels = {.max = SIZE_MAX};
	uint8_t key[KEY_SIZE];
	struct key_text text = {""};
	char host[HOST_LABEL_BYTES] = "";

	if (identity_load(paths, key, NULL) == RESULT_OK &&
	        host_label(name, strlen(name), key, host) == RESULT_OK)
		text = key_text(key);
	define(out, "name", name);
	define(out, "host", host);
	for (unsigned i = 0; i < settings->friend_count; i++)
		buffer_append_texts(&labels, key16_text(settings->friends[i].key).text, " ");
	buffer_append(&labels, text.text, strnlen(text.text, KEY_POOL_LENGTH));
	define_list(out, "labels", &labels);
}

/* Defines friend_addresses: each friend's VPN address, followed by a space. */
static void define_friend_addresses(FILE *out, const struct settings *settings)
{
	struct buffer list = {.max = SIZE_MAX};

	for (unsigned i = 0; i < settings->friend_count; i++)
		buffer_append_texts(&list, address_text(&settings->friends[i].endpoint.address).text, " ");
	define_list(out, "friend_addresses", &list);
}

/* Writes the scripts' configuration variables to `out`, or exports them if `out` is NULL. */
static void define_variables(FILE *out, const struct cli *cli, const struct config *config)
{
	const struct paths *paths = &cli->paths;
	const struct settings *settings = &config->settings;
	struct public_addresses public = public_addresses_get(cli, settings);
	struct path tinc_nets = path_join(paths->prefix, "etc/tinc");

	define(out, "MESHD_LANGUAGE", i18n_language());
	define(out, "MESHD_LOCALEDIR", i18n_directory());
	define(out, "share", share_directory());
	define(out, "net", paths->net);
	define(out, "meshctl", net_option_command());
	define(out, "etc", paths->etc);
	define(out, "var", paths->var);
	define(out, "tinc", path_join(tinc_nets.text, paths->net).text);
	define(out, "wireguard", path_join(paths->prefix, "etc/wireguard").text);
	define(out, "vpn", vpn_kind_names[vpn_config_kind(paths)]);

	define_identity(out, paths, settings);
	define(out, "mta", mta_names[config_mta(config)]);
	define_address(out, "vpn_address", &settings->vpn.address);
	define_friend_addresses(out, settings);
	define_number(out, "port", settings->vpn.port);
	define_number(out, "ingress_port", config->ingress_port);
	define_address(out, "public4", &public.address4);
	define_address(out, "public6", &public.address6);
	define(out, "dynamic", settings->public_source != ADDRESS_FIXED ? "yes" : "no");
	define(out, "relay", settings->relay ? "yes" : "no");
	define_number(out, "queue_lifetime", config->queue_lifetime_days);
	define(out, "relay_log", config->is_relay_log_on_disk ? "disk" : "memory");
	define(out, "publish", settings->publish ? "yes" : "no");
	define_number(out, "outbound_limit", settings->outbound_limit);
	define(out, "is_dedicated", settings_is_dedicated(settings) ? "yes" : "no");
	define_domains(out, "pools", settings->pools, settings->pool_count);
	define_domains(out, "domains", settings->domains, settings->domain_count);
	define_number(out, "disk_free_min_mb", DISK_FREE_MIN_MB);
	define(out, "home_host", settings->home_server.host);
	define_number(out, "home_port", settings->home_server.port);
	define(out, "certificate", config->certificate);
}

/* --- Setup scripts --- */

static void define_exit_variables(FILE *out, const struct cli *cli)
{
	struct resolv_conf conf = resolv_conf_inspect(RESOLV_CONF_PATH);
	char forwarders[RESOLV_CONF_SERVERS_MAX * sizeof(struct address_text) + 1] = "";
	size_t used = 0;

	for (unsigned i = 0; i < conf.forwarder_count; i++)
		used += (size_t)snprintf(forwarders + used, sizeof forwarders - used, "%s%s",
		        i > 0 ? " " : "", address_text(&conf.forwarders[i]).text);
	define(out, "resolv_conf_kind", resolv_conf_keywords[conf.kind]);
	define(out, "forwarders", forwarders);
	define(out, "is_interactive", cli_is_interactive(cli) ? "yes" : "no");
}

static bool write_script(FILE *out, const char *name)
{
	struct path path = script_path(name);
	char *text = file_read(path.text);

	if (text == NULL) {
		fail_file(path.text);
		return false;
	}
	fputs(text, out);
	free(text);
	return true;
}

/* Writes lib.sh, with each file of lib.d/ in place of the line that loads it. */
static bool write_library(FILE *out)
{
	struct path path = script_path("lib.sh");
	char *text = file_read(path.text), *rest = text;
	bool is_written = true;

	if (text == NULL) {
		fail_file(path.text);
		return false;
	}
	while (is_written && rest != NULL) {
		const char *line = strsep(&rest, "\n");
		char name[SCRIPT_NAME_SIZE];

		if (sscanf(line, ". \"$share/lib.d/%63[^\"]", name) == 1)
			is_written = write_script(out, path_join("lib.d", name).text);
		else
			fprintf(out, "%s\n", line);
	}
	free(text);
	return is_written;
}

enum exit_status script_write_setup(
        FILE *out, const struct cli *cli, const struct config *config, const char *part)
{
	char part_script[SCRIPT_NAME_SIZE];

	snprintf(part_script, sizeof part_script, "setup/%s.sh", part);
	fputs("#!/bin/sh\n", out);
	define_variables(out, cli, config);
	if (strcmp(part, "exit") == 0)
		define_exit_variables(out, cli);
	fputs("{\n", out);
	if (!write_library(out) || !write_script(out, part_script))
		return EXIT_FAILED;
	fputs("} </dev/null\n", out);
	return EXIT_OK;
}

/* --- Running --- */

int run_for_status(const char *const *argv, const char *input)
{
	const struct process_options options = {
	        .argv = argv,
	        .input = input != NULL ? text_bytes(input) : bytes_of(NULL, 0),
	        .is_interactive = true,
	};
	struct process_result result;
	int saved_stdout = output_is_json() ? fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0) : -1;

	fflush(stdout);
	if (saved_stdout >= 0)
		dup2(STDERR_FILENO, STDOUT_FILENO);
	process_run(&options, &result);
	if (saved_stdout >= 0) {
		dup2(saved_stdout, STDOUT_FILENO);
		close(saved_stdout);
	}
	free(result.output);
	return result.outcome == PROCESS_EXITED ? result.exit_status : -1;
}

bool run_program(const char *const *argv, const char *input)
{
	return run_for_status(argv, input) == 0;
}

enum exit_status script_run(
        const struct cli *cli, const struct config *config, const char *name, const char *const *arguments)
{
	return script_run_with_input(cli, config, name, arguments, NULL);
}

enum exit_status script_run_with_input(const struct cli *cli, const struct config *config, const char *name,
        const char *const *arguments, const char *input)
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
		define_variables(NULL, cli, config);
	return run_program(argv, input) ? EXIT_OK : EXIT_FAILED;
}

pid_t script_attach(const struct cli *cli, const struct config *config, const char *name,
        const char *const *arguments, int *socket)
{
	struct path path = script_path(name);
	const char *argv[2 + SCRIPT_ARGUMENTS_MAX + 1] = {"sh", path.text};
	pid_t pid = 0;

	for (unsigned i = 0; arguments[i] != NULL; i++) {
		INVARIANT(i < SCRIPT_ARGUMENTS_MAX);
		argv[2 + i] = arguments[i];
	}
	define_variables(NULL, cli, config);
	if (!script_exists(name) || (pid = process_attach(argv, true, socket)) == 0)
		fail_file(path.text);
	return pid;
}

struct job_result script_look_up_mx(
        const struct cli *cli, const struct config *config, enum job type, const struct domain_list *domains)
{
	struct path path = script_path("mx-lookup.sh");
	const char *const argv[] = {"sh", path.text, job_types[type].name, NULL};
	struct job_result result = {.type = type};
	struct process_result script;

	if (domains->count == 0)
		return result;
	char *input = codec_encode_request(
	        &(struct job_request){.type = type, .domains = *domains, .asks_every_server = true});

	define_variables(NULL, cli, config);
	if (process_run(&(struct process_options){.argv = argv, .input = text_bytes(input)}, &script))
		codec_decode_result(text_bytes(script.output), &result);
	free(script.output);
	free(input);
	return result;
}

static json_t *run_for_json(const char *const *argv, const char *input, bool reports_errors)
{
	struct process_result result;
	json_t *answer = NULL;

	if (process_run(&(struct process_options){.argv = argv, .input = text_bytes(input)}, &result))
		answer = json_loads(result.output, 0, NULL);
	if (answer == NULL && reports_errors)
		fail(geteuid() != 0 ? _("Run this command as root.") : "", "%s", result.message);
	free(result.output);
	return answer;
}

json_t *script_query(const struct cli *cli, const struct config *config, const char *name,
        const char *argument, const char *input, bool reports_errors)
{
	struct path path = script_path(name);
	const char *const argv[] = {"sh", path.text, argument, NULL};

	define_variables(NULL, cli, config);
	return run_for_json(argv, input, reports_errors);
}

json_t *script_query_driver(const struct cli *cli, const char *verb, const char *input)
{
	struct path driver = script_path("relay/driver");
	const char *const argv[] = {driver.text, verb, cli->paths.var, cli->paths.etc, NULL};

	return run_for_json(argv, input, true);
}
