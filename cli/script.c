/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/script.h"

#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "store/file.h"
#include "store/identity.h"
#include "store/process.h"

bool script_find(const char *file, char path[PATH_SIZE])
{
	const char *share = getenv("MESHD_SHARE");

	snprintf(path, PATH_SIZE, "%s/%s", share != NULL ? share : MESHD_SHARE, file);
	return access(path, R_OK) == 0;
}

/* One word for the shell, whatever is in it. */
static void put_quoted(FILE *out, const char *text)
{
	fputc('\'', out);
	for (; *text != '\0'; text++) {
		if (*text == '\'')
			fputs("'\\''", out);
		else
			fputc(*text, out);
	}
	fputc('\'', out);
}

typedef void put_fn(const char *name, const char *value);

static void put_assignment(const char *name, const char *value)
{
	printf("%s=", name);
	put_quoted(stdout, value);
	fputc('\n', stdout);
}

static void put_environment(const char *name, const char *value)
{
	setenv(name, value, 1);
}

static void put_number(put_fn *put, const char *name, unsigned number)
{
	char text[16];

	snprintf(text, sizeof text, "%u", number);
	put(name, text);
}

static void put_names(put_fn *put, const char *name, const struct domain_name *names, unsigned count)
{
	char *text = NULL;
	size_t length = 0;
	FILE *list = open_memstream(&text, &length);

	for (unsigned i = 0; i < count; i++)
		fprintf(list, "%s%s", i > 0 ? " " : "", names[i].text);
	fclose(list);
	put(name, text);
	free(text);
}

static void put_home_server(put_fn *put, const struct home_server *home)
{
	enum { PIN_TEXT_LENGTH = 2 * PIN_SIZE };
	char pins[PINS_MAX * (PIN_TEXT_LENGTH + 1)] = "";

	for (size_t i = 0; i < home->pin_count; i++) {
		char *text = pins + i * (PIN_TEXT_LENGTH + 1);

		if (i > 0)
			text[-1] = ' ';
		sodium_bin2hex(text, PIN_TEXT_LENGTH + 1, home->pins[i], PIN_SIZE);
	}
	put("home_host", home->host);
	put_number(put, "home_port", home->port);
	put("home_pins", pins);
}

static void put_values(const struct cli *cli, const struct config *config, put_fn *put)
{
	const struct settings *settings = &config->settings;
	char share[PATH_SIZE], tinc[PATH_SIZE];
	uint8_t key[KEY_SIZE] = {0};
	char host[HOST_LABEL_BYTES];

	script_find("", share);
	share[strlen(share) - 1] = '\0';
	put("MESHD_LANGUAGE", i18n_language());
	put("MESHD_LOCALEDIR", i18n_directory());
	put("share", share);
	put("net", cli->paths.net);
	put("etc", cli->paths.etc);
	put("var", cli->paths.var);
	snprintf(tinc, sizeof tinc, "%s/etc/tinc/%s", cli->paths.prefix, cli->paths.net);
	put("tinc", tinc);
	put("name", settings->name);
	put("key", identity_load(&cli->paths, key, NULL) == RESULT_OK ? key_text(key).text : "");
	put("mta", mta_names[config->mta]);
	put("vpn_address", address_text(&settings->vpn.address).text);
	put_number(put, "port", settings->vpn.port);
	put_number(put, "ingress_port", config->ingress_port);
	put("public4", settings->public4.length > 0 ? address_text(&settings->public4).text : "");
	put("public6", settings->public6.length > 0 ? address_text(&settings->public6).text : "");
	put("host", host_label(settings->name, strlen(settings->name), key, host) == RESULT_OK ? host : "");
	put("relay", settings->relay ? "yes" : "no");
	put("publish", settings->publish ? "yes" : "no");
	put_number(put, "outbound_limit", settings->outbound_limit);
	put_names(put, "pools", settings->pools, settings->pool_count);
	put_names(put, "domains", settings->domains, settings->domain_count);
	put_home_server(put, &settings->home_server);
}

static bool put_file(const char *file)
{
	char path[PATH_SIZE];
	char *text = script_find(file, path) ? file_read(path) : NULL;

	if (text != NULL)
		fputs(text, stdout);
	free(text);
	return text != NULL;
}

enum exit_status script_setup(const struct cli *cli, const struct config *config, const char *part)
{
	const char *server = mta_names[config->mta];
	char common[64], file[64], path[PATH_SIZE];
	bool good;

	snprintf(common, sizeof common, "setup/%s.sh", server);
	snprintf(file, sizeof file, "setup/%s-%s.sh", server, part);
	if (!script_find(file, path)) {
		common[0] = '\0';
		snprintf(file, sizeof file, "setup/%s.sh", part);
	}
	if (!script_find(file, path))
		return fail(strcmp(part, "home") != 0
		                    ? "man meshd.conf"
		                    : _("let it take mail at the VPN's address, port 25, with TLS "
		                        "(STARTTLS). More is in doc/home-servers.md"),
		        _("meshd can't set up %s for this mail server (%s)"), part, server);
	puts("#!/bin/sh");
	put_values(cli, config, put_assignment);
	puts("{");
	good = put_file("lib.sh") && (common[0] == '\0' || !script_find(common, path) || put_file(common)) &&
	       put_file(file);
	if (!good)
		return fail_file(file);
	puts("} </dev/null");
	return EXIT_OK;
}

int run(const char *const *arguments, const char *input)
{
	const struct process_options options = {
	        .argv = arguments,
	        .input = input != NULL ? text_bytes(input) : bytes_of(NULL, 0),
	        .is_interactive = true,
	};
	struct process_result result;

	process_run(&options, &result);
	free(result.output);
	return result.outcome == PROCESS_EXITED ? result.exit_status : -1;
}

enum exit_status script_run(
        const struct cli *cli, const struct config *config, const char *file, const char *const *words)
{
	enum { WORDS_MAX = 8 };
	char path[PATH_SIZE];
	const char *arguments[WORDS_MAX + 3] = {"sh", path};

	if (!script_find(file, path))
		return fail_file(path);
	for (unsigned i = 0; words[i] != NULL && i < WORDS_MAX; i++)
		arguments[i + 2] = words[i];
	put_values(cli, config, put_environment);
	return run(arguments, NULL) == 0 ? EXIT_OK : EXIT_FAILED;
}

enum exit_status script_mail(const struct cli *cli, const char *word, const char *input)
{
	char driver[32], path[PATH_SIZE], ingress_port[16];
	struct config config;
	enum exit_status status = EXIT_FAILED;

	if (load_config(cli, &config)) {
		struct address_text vpn = address_text(&config.settings.vpn.address);
		const char *arguments[] = {
		        path, word, cli->paths.var, cli->paths.etc, vpn.text, ingress_port, NULL};

		snprintf(ingress_port, sizeof ingress_port, "%u", config.ingress_port);
		snprintf(driver, sizeof driver, "%s/driver", mta_names[config.mta]);
		if (!script_find(driver, path))
			status = fail_file(path);
		else
			status = run(arguments, input) == 0
			                 ? EXIT_OK
			                 : fail(geteuid() != 0 ? _("type it as root") : "meshctl doctor",
			                           "%s", _("the mail server didn't do it"));
	}
	config_fini(&config);
	return status;
}
