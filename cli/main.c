/* SPDX-License-Identifier: GPL-3.0-or-later */
#include <dirent.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/cli.h"
#include "proto/util/spelling.h"

/* --- the table -------------------------------------------------------------------------------------------
 */

enum group { LOOK, BEGIN, DECIDE, GO, GROUPS, FOR_PROGRAMS = GROUPS };

static const struct command {
	const char *name;
	const char *synopsis; /* what may follow it */
	unsigned least, most; /* so many words */
	enum status (*run)(struct cli *cli);
	enum group group;
	const char *summary;
} commands[] = {
        {"status", "[--watch]", 0, 1, command_status, LOOK,
                N_("does mail arrive? If not: why, and what to do")},
        {"why", N_("DOMAIN"), 1, 1, command_why, LOOK, N_("the way of this domain's mail, step by step")},
        {"check", N_("[DOMAIN]"), 0, 1, command_check, LOOK, N_("tests it now")},
        {"members", "[--page]", 0, 1, command_members, LOOK,
                N_("who is in the mesh, and who brings your mail; as a page for friends")},
        {"domains", "", 0, 0, command_domains, LOOK, N_("for which domains this server takes friends' mail")},
        {"queue", N_("[hold|release|flush NAME]"), 0, 2, command_queue, LOOK,
                N_("mail that waits; of a member or domain: keep it, let it go, try it now")},
        {"log", N_("[WORD]"), 0, 1, command_log, LOOK, N_("what has happened")},
        {"metrics", "", 0, 0, command_metrics, LOOK, N_("numbers for Prometheus")},
        {"init", N_("[--yes] [--SETTING VALUE]..."), 0, 60, command_init, BEGIN,
                N_("makes this server's key and its files")},
        {"key", "", 0, 0, command_key, BEGIN, N_("the line that you give to a friend")},
        {"friend", N_("[LINE]"), 0, 60, command_friend, BEGIN, N_("takes the line of a friend")},
        {"setup", "relay|home|out|dns|tinc", 1, 1, command_setup, BEGIN,
                N_("prints a script that prepares this machine; | sh runs it")},
        {"doctor", "", 0, 0, command_doctor, BEGIN, N_("looks for what is wrong on this machine")},
        {"copy", N_("FILE"), 1, 1, command_copy, BEGIN, N_("saves what brings this server back")},
        {"undo", N_("[PART]"), 0, 1, command_undo, BEGIN, N_("gives the mail server its old settings back")},
        {"claim", N_("DOMAIN"), 1, 60, command_claim, DECIDE, N_("its mailboxes are here")},
        {"release", N_("DOMAIN"), 1, 60, command_release, DECIDE, N_("they aren't any more")},
        {"accept", N_("DOMAIN from NAME"), 3, 3, command_accept, DECIDE,
                N_("a domain is a friend's, though public DNS doesn't know it")},
        {"deny", N_("NAME|KEY"), 1, 1, command_deny, DECIDE, N_("nothing more for this member")},
        {"drain", "[off]", 0, 1, command_drain, GO, N_("take no friends' mail for a while")},
        {"leave", "", 0, 0, command_leave, GO, N_("takes no more friends' mail, and says how to leave")},
        {"policy", "KEY [SENDER]", 1, 2, command_policy, FOR_PROGRAMS, ""},
        {"outbound-pins", "", 0, 0, command_outbound_pins, FOR_PROGRAMS, ""},
        {"codes", "", 0, 0, command_codes, FOR_PROGRAMS, ""},
};
enum { COMMANDS = sizeof commands / sizeof *commands };

static enum status help(void)
{
	const char *const titles[GROUPS] = {_("look"), _("begin"), _("decide"), _("go")};

	printf("%s", _("usage: meshctl [--net NET] [--json] COMMAND\n"));
	for (unsigned group = 0; group < GROUPS; group++) {
		printf("\n%s\n", titles[group]);
		for (unsigned i = 0; i < COMMANDS; i++) {
			if (commands[i].group == group)
				printf("  %s %s\n        %s\n", commands[i].name,
				        translate(commands[i].synopsis), _(commands[i].summary));
		}
	}
	return GOOD;
}

static const struct command *find(const char *name)
{
	const char *near = NULL;
	char remedy[64] = "meshctl --help";

	for (unsigned i = 0; i < COMMANDS; i++) {
		if (strcmp(commands[i].name, name) == 0)
			return &commands[i];
		if (spelling_is_near(name, commands[i].name))
			near = commands[i].name;
	}
	if (near != NULL)
		snprintf(remedy, sizeof remedy, "meshctl %s", near);
	fail(remedy, _("there is no command \"%s\""), name);
	return NULL;
}

/* --- which net -------------------------------------------------------------------------------------------
 */

/* The only one that is there; false: there is none or several, and that was said. */
static bool find_net(struct cli *cli, const char *prefix)
{
	char path[PATH_SIZE], names[512] = "", found[33] = "";
	unsigned count = 0;
	struct dirent *entry;
	DIR *directory;

	snprintf(path, sizeof path, "%s/etc/meshd", prefix);
	directory = opendir(path);
	while (directory != NULL && (entry = readdir(directory)) != NULL) {
		size_t used = strlen(names);
		char conf[PATH_SIZE + 300];

		snprintf(conf, sizeof conf, "%s/%s/meshd.conf", path, entry->d_name);
		if (!net_name_is_good(entry->d_name) || access(conf, F_OK) != 0)
			continue;
		snprintf(found, sizeof found, "%.32s", entry->d_name);
		snprintf(names + used, sizeof names - used, " %s", found);
		count++;
	}
	if (directory != NULL)
		closedir(directory);
	if (count == 1)
		paths_init(&cli->paths, prefix, found);
	else if (count == 0)
		fail(_("as root: meshctl init"), "%s", _("this server is in no mesh yet"));
	else
		fail("meshctl --net NET ...", _("this server is in several nets. Say which one:%s"), names);
	return count == 1;
}

/* Its options may stand anywhere; what follows `init` may have others. */
static int take_options(
        int argc, char **argv, struct cli *cli, const char **net, const char **prefix, const char **name)
{
	cli->words = argv; /* is filled from its start, behind where we read */
	for (int i = 1; i < argc; i++) {
		const char **value = strcmp(argv[i], "--net") == 0      ? net
		                     : strcmp(argv[i], "--prefix") == 0 ? prefix
		                                                        : NULL;

		if (value != NULL && i + 1 < argc)
			*value = argv[++i];
		else if (strcmp(argv[i], "--json") == 0)
			cli->is_json = true;
		else if (strcmp(argv[i], "--help") == 0 || strcmp(argv[i], "-h") == 0)
			return (int)help();
		else if (strcmp(argv[i], "--version") == 0)
			return puts("meshctl " CORREOMESH_VERSION) < 0;
		else if (*name == NULL)
			*name = argv[i];
		else
			cli->words[cli->count++] = argv[i];
	}
	return -1;
}

static int usage(const struct command *command)
{
	fail("", "%s meshctl %s %s", _("it is:"), command->name, translate(command->synopsis));
	return USAGE;
}

int main(int argc, char **argv)
{
	struct cli cli = {0};
	const char *net = NULL, *prefix = "", *name = NULL;
	const struct command *command;
	int done;

	i18n_init(NULL);
	if (sodium_init() < 0)
		return FAILED;
	done = take_options(argc, argv, &cli, &net, &prefix, &name);
	if (done >= 0)
		return done;
	command = find(name != NULL ? name : "status");
	if (command == NULL)
		return USAGE;
	cli.command = command->name;
	if (cli.count < command->least || cli.count > command->most)
		return usage(command);
	if (net != NULL && !net_name_is_good(net)) {
		fail("", _("\"%s\" is no name of a net. It has a to z, 0 to 9, - and _"), net);
		return USAGE;
	}
	if (net != NULL || command->run == command_init || command->run == command_codes)
		paths_init(&cli.paths, prefix, net != NULL ? net : "");
	else if (!find_net(&cli, prefix))
		return FAILED;
	done = (int)command->run(&cli);
	return done == USAGE ? usage(command) : done;
}
