/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl setup`, `doctor` and `undo`: the commands that are shell scripts, in cli/scripts/.
 */
#include <string.h>
#include <unistd.h>

#include "cli/script.h"
#include "proto/util/alloc.h"

static bool is_part(const char *name)
{
	static const char *const parts[] = {"relay", "home", "out", "dns", "tinc"};

	for (size_t i = 0; i < ARRAY_COUNT(parts); i++) {
		if (strcmp(name, parts[i]) == 0)
			return true;
	}
	return false;
}

enum exit_status command_setup(struct cli *cli)
{
	const char *part = cli->argv[0];
	struct config config;

	if (!is_part(part))
		return EXIT_USAGE;
	enum exit_status status =
	        load_config(cli, &config) ? script_print_setup(cli, &config, part) : EXIT_FAILED;

	if (status == EXIT_OK && isatty(STDOUT_FILENO))
		fprintf(stderr,
		        _("\nThis script has not been run. To see what it would change, type as root: "
		          "meshctl setup %s | sh -s -- --check\nTo run it: meshctl setup %s | sh\n"),
		        part, part);
	config_fini(&config);
	return status;
}

static enum exit_status run_with_arguments(
        const struct cli *cli, const char *script, const char *const *arguments)
{
	struct config config;
	enum exit_status status = EXIT_FAILED;

	if (load_config(cli, &config))
		status = script_run(cli, &config, script, arguments);
	config_fini(&config);
	return status;
}

enum exit_status command_doctor(struct cli *cli)
{
	if (cli->argc == 0)
		return run_with_arguments(
		        cli, "doctor.sh", (const char *[]){cli->is_json ? "--json" : NULL, NULL});
	if (strcmp(cli->argv[0], "--list") != 0)
		return EXIT_USAGE;
	/* The list needs no configuration. */
	return script_run(cli, NULL, "doctor.sh", (const char *[]){"--list", NULL});
}

enum exit_status command_undo(struct cli *cli)
{
	return run_with_arguments(cli, "undo.sh", (const char *const *)cli->argv);
}
