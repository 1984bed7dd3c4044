/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * meshctl: the table of commands, the global options, and the choice of the net.
 */
#include <getopt.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "cli/autodetect.h"
#include "cli/cli.h"
#include "proto/util/alloc.h"
#include "store/spelling.h"

enum group { GROUP_INSPECT, GROUP_SET_UP, GROUP_CONFIGURE, GROUP_STOP, GROUP_HIDDEN };

static const char *const group_titles[GROUP_HIDDEN] = {
        [GROUP_INSPECT] = N_("Inspect:"),
        [GROUP_SET_UP] = N_("Set up:"),
        [GROUP_CONFIGURE] = N_("Domains and members:"),
        [GROUP_STOP] = N_("Stop relaying:"),
};

enum { MANY = 60 }; /* as max_arguments */

/* A new command is one entry here, one function in commands/, and a paragraph in meshctl(1). */
static const struct command {
	const char *name;
	enum exit_status (*run)(struct cli *cli);
	unsigned min_arguments, max_arguments;
	enum group group;
	const char *synopsis; /* of the arguments; completion.bash offers its lower-case words */
	const char *summary;
} commands[] = {
        {"status", command_status, 0, 1, GROUP_INSPECT, "[--watch]",
                N_("show whether mail arrives; if not, why and what to do")},
        {"why", command_why, 1, 1, GROUP_INSPECT, N_("DOMAIN"),
                N_("explain the delivery path of a domain, step by step")},
        {"check", command_check, 0, 1, GROUP_INSPECT, N_("[DOMAIN]"), N_("run the checks now")},
        {"members", command_members, 0, 1, GROUP_INSPECT, "[--page]",
                N_("list the members and your relays; --page: as a web page")},
        {"domains", command_domains, 0, 0, GROUP_INSPECT, "", N_("list the domains that this server relays")},
        {"queue", command_queue, 0, 2, GROUP_INSPECT, N_("[hold|release|flush NAME]"),
                N_("show the queued mail; hold, release or retry that of a member or domain")},
        {"quarantine", command_quarantine, 0, MANY, GROUP_INSPECT, N_("[list | show|release|delete ID...]"),
                N_("show the messages that your mail server has refused after a relay accepted them")},
        {"log", command_log, 0, 1, GROUP_INSPECT, N_("[WORD]"), N_("show recent events")},
        {"metrics", command_metrics, 0, 0, GROUP_INSPECT, "", N_("print metrics for Prometheus")},

        {"init", command_init, 0, MANY, GROUP_SET_UP, N_("[--yes] [--SETTING VALUE]..."),
                N_("create this server's key and configuration")},
        {"key", command_key, 0, 0, GROUP_SET_UP, "", N_("print the key line to give to a friend")},
        {"friend", command_friend, 0, MANY, GROUP_SET_UP, N_("[LINE | NAME [as OTHER_NAME]]"),
                N_("add a friend, by key line or as a known member")},
        {"setup", command_setup, 1, 1, GROUP_SET_UP, "relay|home|out|dns|tinc",
                N_("print a script that configures this machine; | sh runs it")},
        {"doctor", command_doctor, 0, 1, GROUP_SET_UP, "[--list]", N_("check this machine for problems")},
        {"copy", command_copy, 1, 1, GROUP_SET_UP, N_("FILE"), N_("back up the key and the configuration")},
        {"undo", command_undo, 0, 1, GROUP_SET_UP, N_("[PART]"), N_("revert the changes made by setup")},

        {"claim", command_claim, 1, MANY, GROUP_CONFIGURE, N_("DOMAIN..."),
                N_("add a domain whose mailboxes are here")},
        {"release", command_release, 1, MANY, GROUP_CONFIGURE, N_("DOMAIN..."), N_("remove such a domain")},
        {"accept", command_accept, 3, 3, GROUP_CONFIGURE, N_("DOMAIN from NAME"),
                N_("route a domain to a friend without checking its MX")},
        {"deny", command_deny, 1, 1, GROUP_CONFIGURE, N_("NAME|KEY"), N_("block a member")},

        {"drain", command_drain, 0, 1, GROUP_STOP, "[off]", N_("stop relaying for a while")},
        {"leave", command_leave, 0, 0, GROUP_STOP, "",
                N_("stop relaying for good, and list the remaining steps")},

        /* For the MTA, meshd, the setup scripts and the tests. */
        {"policy", command_policy, 1, 2, GROUP_HIDDEN, "KEY [SENDER]", ""},
        {"outbound-pins", command_outbound_pins, 0, 0, GROUP_HIDDEN, "", ""},
        {"quarantine-notice", command_quarantine_notice, 0, 0, GROUP_HIDDEN, "", ""},
        {"explain", command_explain, 1, 1, GROUP_HIDDEN, "REASON", ""},
        {"codes", command_codes, 0, 0, GROUP_HIDDEN, "", ""},
};

struct options {
	const char *net; /* NULL: not given */
	const char *prefix;
	bool is_json, wants_help, wants_version;
	char **operands; /* the command's name, its arguments and its own options, then NULL; to be freed */
	unsigned operand_count;
};

static enum exit_status print_help(void)
{
	print("%s", _("usage: meshctl [--net NET] [--json] COMMAND\n"));
	for (enum group group = 0; group < GROUP_HIDDEN; group++) {
		print("\n%s\n", _(group_titles[group]));
		for (const struct command *command = commands; command < commands + ARRAY_COUNT(commands);
		        command++) {
			if (command->group == group)
				print("  %s%s%s\n        %s\n", command->name,
				        command->synopsis[0] != '\0' ? " " : "", translate(command->synopsis),
				        _(command->summary));
		}
	}
	return EXIT_OK;
}

/* Returns the command with this name, or prints an error and returns NULL. */
static const struct command *find_command(const char *name)
{
	const char *suggestion = "--help";
	char remedy[64];

	for (size_t i = 0; i < ARRAY_COUNT(commands); i++) {
		if (strcmp(commands[i].name, name) == 0)
			return &commands[i];
		if (spelling_is_near(name, commands[i].name))
			suggestion = commands[i].name;
	}
	snprintf(remedy, sizeof remedy, "meshctl %s", suggestion);
	fail(remedy, _("unknown command \"%s\""), name);
	return NULL;
}

/* Takes the global options from anywhere on the command line. Other long options belong to the command. */
static bool parse_options(int argc, char **argv, struct options *options)
{
	enum { OPERAND = 1 }; /* what getopt_long() returns for a non-option */
	enum { OPTION_NET = 256, OPTION_PREFIX, OPTION_JSON, OPTION_VERSION };
	static const struct option table[] = {
	        {"net", required_argument, NULL, OPTION_NET},
	        {"prefix", required_argument, NULL, OPTION_PREFIX},
	        {"json", no_argument, NULL, OPTION_JSON},
	        {"help", no_argument, NULL, 'h'},
	        {"version", no_argument, NULL, OPTION_VERSION},
	        {NULL, 0, NULL, 0},
	};
	int option;

	*options = (struct options){.prefix = "", .operands = allocate((size_t)argc + 1, sizeof(char *))};
	while ((option = getopt_long(argc, argv, "-:h", table, NULL)) != -1) {
		if (option == OPTION_NET) {
			options->net = optarg;
		} else if (option == OPTION_PREFIX) {
			options->prefix = optarg;
		} else if (option == OPTION_JSON) {
			options->is_json = true;
		} else if (option == 'h') {
			options->wants_help = true;
		} else if (option == OPTION_VERSION) {
			options->wants_version = true;
		} else if (option == ':') {
			fail("", _("%s needs a value"), argv[optind - 1]);
			return false;
		} else if (option == OPERAND || optopt == 0) {
			options->operands[options->operand_count++] = argv[optind - 1];
		} else {
			fail("meshctl --help", "%s", _("invalid option"));
			return false;
		}
	}
	while (optind < argc)
		options->operands[options->operand_count++] = argv[optind++];
	return true;
}

/* Selects the net of --net, or else the only one that is configured. Prints an error if it cannot. */
static enum exit_status select_net(struct cli *cli, const struct options *options, bool needs_net)
{
	if (options->net != NULL && !net_name_is_valid(options->net)) {
		fail("", _("\"%s\" is not a net name. Use a to z, 0 to 9, - and _"), options->net);
		return EXIT_USAGE;
	}
	if (options->net != NULL || !needs_net) {
		paths_init(&cli->paths, options->prefix, options->net != NULL ? options->net : "");
		return EXIT_OK;
	}
	struct net_list nets = autodetect_nets(options->prefix, "meshd");

	if (nets.count == 0)
		return fail(_("as root: meshctl init"), "%s", _("this server is not in a mesh yet"));
	if (nets.count > 1)
		return fail("meshctl --net NET ...", _("this server is in several nets. Choose one of: %s"),
		        nets.names);
	paths_init(&cli->paths, options->prefix, nets.names);
	return EXIT_OK;
}

/* Returns false for the commands that work before `init`: itself, and those that list what meshctl knows. */
static bool command_needs_net(const struct command *command, const struct cli *cli)
{
	if (command->run == command_doctor)
		return cli->argc == 0;
	return command->run != command_init && command->run != command_codes &&
	       command->run != command_explain;
}

/* Applies the setting `language`. Errors in the files are left for the command to report. */
static void select_language(const struct cli *cli)
{
	struct config config;
	struct config_error error;

	config_load(cli->paths.etc, NULL, &config, &error);
	if (config.language[0] != '\0')
		i18n_init(config.language);
	config_fini(&config);
}

static enum exit_status fail_usage(const struct command *command)
{
	fail("", _("usage: meshctl %s %s"), command->name, translate(command->synopsis));
	return EXIT_USAGE;
}

static enum exit_status dispatch(const struct options *options)
{
	if (options->wants_help)
		return print_help();
	if (options->wants_version) {
		puts("meshctl " CORREOMESH_VERSION);
		return EXIT_OK;
	}
	bool has_name = options->operand_count > 0;
	const struct command *command = find_command(has_name ? options->operands[0] : "status");

	if (command == NULL)
		return EXIT_USAGE;
	struct cli cli = {
	        .is_json = options->is_json,
	        .command = command->name,
	        .argc = has_name ? options->operand_count - 1 : 0,
	        .argv = options->operands + 1,
	};

	if (cli.argc < command->min_arguments || cli.argc > command->max_arguments)
		return fail_usage(command);
	enum exit_status status = select_net(&cli, options, command_needs_net(command, &cli));

	if (status != EXIT_OK)
		return status;
	select_language(&cli);
	status = command->run(&cli);
	return status == EXIT_USAGE ? fail_usage(command) : status;
}

/* Tests whether the command with this name exits as a monitoring plugin does. */
static bool is_plugin(const char *name)
{
	return strcmp(name, "status") == 0 || strcmp(name, "check") == 0 || strcmp(name, "doctor") == 0;
}

int main(int argc, char **argv)
{
	struct options options;

	i18n_init(NULL);
	if (sodium_init() < 0)
		return EXIT_FAILED;
	enum exit_status status = parse_options(argc, argv, &options) ? dispatch(&options) : EXIT_USAGE;
	bool exits_as_plugin =
	        options.operand_count > 0 ? is_plugin(options.operands[0]) : status != EXIT_USAGE;

	free(options.operands);
	return exits_as_plugin ? (int)plugin_status_of(status) : (int)status;
}
