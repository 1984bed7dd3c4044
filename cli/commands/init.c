/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Commands with which a server begins, and those that run root's shell files.
 */
#include <fcntl.h>
#include <grp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/autodetect.h"
#include "cli/config_edit.h"
#include "cli/identity.h"
#include "cli/script.h"
#include "cli/tinc.h"
#include "store/tinc_config.h"

/* --- init ------------------------------------------------------------------------------------------------
 */

/* The settings that are asked for. Any other may be given, too: --mta exim. What others need of this
 * server, such as relay, is set to yes by its `meshctl setup`. */
static const struct question {
	const char *name;
	const char *prompt;
	const char *comment; /* stands behind it in the file */
	bool is_needed;
} questions[] = {
        {"name", N_("A name for this server, as friends will call it"), "", true},
        {"vpn_address", N_("Its address in the VPN. Is there no VPN yet? new makes one"), "", true},
        {"public_address",
                N_("Its public address, where the Internet finds its mail server. None: leave it empty"),
                N_("where the Internet finds this server"), false},
        {"pool",
                N_("The name of your community's zone, such as mx.libre.example. Your friends know it. Not "
                   "yet: leave it empty"),
                N_("the zone with the names of all members"), false},
};
enum { VPN_ADDRESS = 1, QUESTIONS = sizeof questions / sizeof *questions, VALUE_SIZE = 300 };

/* Instead of an address: one is made, with a VPN. */
#define NEW_VPN "new"

struct answers {
	char values[QUESTIONS][VALUE_SIZE];
	char *others;  /* lines of other settings */
	bool is_asked; /* a person is there */
};

/* Is that line good, whatever else is in the file? */
static bool is_good_line(const char *name, const char *value, struct fault *fault)
{
	char line[VALUE_SIZE + 64];
	const char *const texts[FILES] = {line};
	struct config config;
	bool good;

	if (strcmp(name, "vpn_address") == 0 && strcmp(value, NEW_VPN) == 0)
		return true;
	snprintf(line, sizeof line, "%s %s\n", name, value);
	good = config_parse(texts, &config, fault) == RESULT_OK || fault->line == 0;
	config_fini(&config);
	return good;
}

/* --vpn-address 10.66.0.21, or --vpn_address=10.66.0.21 */
static bool take_option(struct answers *answers, const char *option, const char *value, FILE *others)
{
	char name[64];
	struct fault fault;

	snprintf(name, sizeof name, "%.60s", option + 2);
	for (char *at = name; *at != '\0'; at++)
		*at = *at == '-' ? '_' : *at;
	if (value == NULL || strpbrk(value, "\n#") != NULL) {
		fail("", _("%s needs a value"), option);
		return false;
	}
	if (value[0] != '\0' && !is_good_line(name, value, &fault)) {
		fail(fault.remedy, "%s", fault.text);
		return false;
	}
	for (unsigned i = 0; i < QUESTIONS; i++) {
		if (strcmp(questions[i].name, name) != 0)
			continue;
		snprintf(answers->values[i], VALUE_SIZE, "%s", value[0] != '\0' ? value : "-");
		return true;
	}
	if (value[0] != '\0')
		fprintf(others, "%s %s\n", name, value);
	return true;
}

static bool ask(const struct question *question, char value[VALUE_SIZE], const char *others)
{
	char line[VALUE_SIZE];
	struct fault fault;
	struct address address;

	for (;;) {
		printf("%s%s%s%s: ", _(question->prompt), value[0] != '\0' ? " [" : "", value,
		        value[0] != '\0' ? "]" : "");
		fflush(stdout);
		if (fgets(line, sizeof line, stdin) == NULL)
			return false;
		line[strcspn(line, "\r\n#")] = '\0';
		if (line[0] == '\0')
			snprintf(line, sizeof line, "%s", value);
		if (line[0] == '\0' && !question->is_needed)
			return true;
		if (line[0] == '\0')
			continue;
		if (!is_good_line(question->name, line, &fault)) {
			tell("%s\n", fault.text);
		} else if (strcmp(question->name, "public_address") == 0 &&
		           address_parse(line, strlen(line), &address) == RESULT_OK &&
		           !address_is_global(&address) &&
		           others[0] == '\0') { /* they may have test_networks */
			tell(_("%s is an address inside your network. The Internet finds you at that of "
			       "your router\n"),
			        line);
		} else {
			memcpy(value, line, sizeof line);
			return true;
		}
	}
}

static bool take_answers(const struct cli *cli, struct answers *answers)
{
	size_t length;
	FILE *others = open_memstream(&answers->others, &length);
	bool good = true;

	answers->is_asked = isatty(STDIN_FILENO);
	for (unsigned i = 0; i < cli->count && good; i++) {
		if (strcmp(cli->words[i], "--yes") == 0) {
			answers->is_asked = false;
		} else if (strncmp(cli->words[i], "--", 2) == 0) {
			good = take_option(answers, cli->words[i],
			        i + 1 < cli->count ? cli->words[i + 1] : NULL, others);
			i++;
		} else {
			fail("meshctl init --name luz", _("init doesn't know \"%s\""), cli->words[i]);
			good = false;
		}
	}
	fclose(others);
	for (unsigned i = 0; i < QUESTIONS && good; i++) {
		char *value = answers->values[i];

		if (strcmp(value, "-") == 0) {
			value[0] = '\0';
			continue;
		}
		if (value[0] != '\0')
			continue;
		autodetect_setting(cli->paths.net, questions[i].name, value, VALUE_SIZE);
		if (i == VPN_ADDRESS && value[0] == '\0' && answers->is_asked &&
		        !tinc_config_exists(&cli->paths))
			snprintf(value, VALUE_SIZE, NEW_VPN);
		if (answers->is_asked)
			good = ask(&questions[i], value, answers->others);
		if (value[0] == '\0' && questions[i].is_needed && good) {
			if (i == VPN_ADDRESS)
				fail(_("start the VPN. Is there none yet? Then type: meshctl init "
				       "--vpn-address new"),
				        "%s", _("this server's address in the VPN isn't found"));
			else
				fail("meshctl init --name luz", "%s", _("this server needs a name"));
			good = false;
		}
	}
	return good;
}

static char *write_conf(const struct answers *answers)
{
	char *text = NULL;
	size_t length;
	FILE *out = open_memstream(&text, &length);

	fputs(_("# What you decide for this server. meshd reads it again when it changes. All settings: "
	        "man meshd.conf\n"),
	        out);
	for (unsigned i = 0; i < QUESTIONS; i++) {
		const char *after = translate(questions[i].comment);

		if (answers->values[i][0] != '\0')
			fprintf(out, after[0] != '\0' ? "%-15s %-17s # %s\n" : "%-15s %s%s\n",
			        questions[i].name, answers->values[i], after);
	}
	if (autodetect_mta() != MAIL_SERVER_POSTFIX && strstr(answers->others, "mta ") == NULL)
		fprintf(out, "%-15s %s\n", "mta", mta_names[autodetect_mta()]);
	fputs(answers->others, out);
	fclose(out);
	return text;
}

/* What is there already stays. */
static enum status write_files(const struct cli *cli, struct answers *answers, unsigned group)
{
	const char *texts[FILES] = {NULL,
	        _("# Friends, a line each: NAME KEY ADDRESS PORT. Added by: meshctl friend\n"),
	        _("# Domains whose mailboxes are here, a line each. Added by: meshctl claim\n"),
	        _("# Keys for which this server does nothing. Added by: meshctl deny\n")};
	char *vpn = answers->values[VPN_ADDRESS], *conf;
	struct config config = {.ingress_port = 0};
	struct fault fault = {.text = ""};
	uint8_t key[KEY_SIZE];
	struct stat stat;
	int directory;
	bool good;

	for (char *at = strchr(cli->paths.etc + 1, '/'); at != NULL; at = strchr(at + 1, '/')) {
		*at = '\0';
		mkdir(cli->paths.etc, 0755);
		*at = '/';
	}
	mkdir(cli->paths.etc, 0755);
	directory = directory_open(cli);
	if (directory < 0)
		return FAILED;
	good = identity_create(directory, group) && identity_read(cli, stderr, key);
	if (good && strcmp(vpn, NEW_VPN) == 0) {
		struct address address = vpn_address_of(key);

		snprintf(vpn, VALUE_SIZE, "%s", address_text(&address).text);
	}
	texts[FILE_CONF] = conf = write_conf(answers);
	good = good && config_parse(texts, &config, &fault) == RESULT_OK;
	config_fini(&config);
	for (unsigned i = FILES; i-- > 0 && good;)
		good = fstatat(directory, file_names[i], &stat, AT_SYMLINK_NOFOLLOW) == 0 ||
		       file_replace(directory, file_names[i], texts[i], NULL, 0644, (gid_t)-1);
	close(directory);
	free(conf);
	return good                    ? GOOD
	       : fault.text[0] != '\0' ? fail(fault.remedy, "%s", fault.text)
	                               : fail_file(cli->paths.etc);
}

/* With a prefix it is a test. Without systemd the operator starts it. It may run already, with another key.
 */
static void start(const struct cli *cli)
{
	char unit[64];
	const char *const enable[] = {"systemctl", "enable", unit, NULL}, *const restart[] = {"systemctl",
	                                                                          "restart", unit, NULL};

	snprintf(unit, sizeof unit, "meshd@%s", cli->paths.net);
	if (cli->paths.prefix[0] != '\0' || access("/run/systemd/system", F_OK) != 0)
		tell(_("Start it: meshd --net %s\n"), cli->paths.net);
	else if (run(enable, NULL) == 0 && run(restart, NULL) == 0)
		tell("%s", _("meshd runs now, and from now on at each start of this machine.\n"));
	else
		tell(_("meshd doesn't start. To see why, type: journalctl -u %s\n"), unit);
}

enum status command_init(struct cli *cli)
{
	const struct group *group = getgrnam("meshd");
	struct answers answers = {.others = NULL};
	struct config config = {.ingress_port = 0};
	uint8_t key[KEY_SIZE];
	enum status status = FAILED;
	bool is_new_vpn = false, is_there;

	if (cli->paths.net[0] == '\0')
		autodetect_net(&cli->paths);
	is_there = access(path_of(cli->paths.etc, "meshd.conf"), F_OK) == 0 &&
	           access(path_of(cli->paths.etc, "key"), F_OK) == 0;
	if (is_there && load_config(cli, &config))
		is_new_vpn = vpn_is_unfinished(&cli->paths, &config);
	config_fini(&config);
	if (is_there && !is_new_vpn)
		return fail("meshctl key",
		        _("this server is in the net %s already. What you decide for it stands in %s"),
		        cli->paths.net, cli->paths.etc);
	if (geteuid() != 0 && cli->paths.prefix[0] == '\0')
		return fail(_("type it as root"), _("only root can write into %s"), cli->paths.etc);
	if (group == NULL && cli->paths.prefix[0] == '\0')
		return fail("systemd-sysusers", "%s", _("there is no group meshd"));
	if (is_there) {
		status = GOOD;
	} else if (take_answers(cli, &answers)) {
		is_new_vpn = strcmp(answers.values[VPN_ADDRESS], NEW_VPN) == 0;
		if (is_new_vpn && tinc_config_exists(&cli->paths))
			fail(_("start it, then type: meshctl init"), _("tinc has a net %s already"),
			        cli->paths.net);
		else
			status = write_files(
			        cli, &answers, group != NULL && geteuid() == 0 ? group->gr_gid : (gid_t)-1);
	}
	if (status == GOOD && (!load_config(cli, &config) || !identity_read(cli, stderr, key)))
		status = FAILED;
	if (status == GOOD && is_new_vpn) {
		status = vpn_create(cli, &config);
		if (status != GOOD && !is_there)
			unlink(path_of(cli->paths.etc, "meshd.conf")); /* so that init can be typed again */
	}
	if (status == GOOD) {
		tell(_("This server is %s in the net %s. Its files are in %s\n"), config.settings.name,
		        cli->paths.net, cli->paths.etc);
		start(cli);
		tell("%s",
		        _("Give this line to a friend who has meshd. There it goes into: meshctl friend\n"));
		vpn_print_key_line(cli, &config, key);
		tell("%s", _("Then take your friend's line: meshctl friend\n"));
	}
	config_fini(&config);
	free(answers.others);
	return status;
}

enum status command_key(struct cli *cli)
{
	struct config config;
	uint8_t key[KEY_SIZE];
	bool good = load_config(cli, &config) && identity_read(cli, stderr, key);

	if (good)
		vpn_print_key_line(cli, &config, key);
	if (good && isatty(STDOUT_FILENO))
		tell("%s", _("Give this line to a friend. There it goes into: meshctl friend\n"));
	config_fini(&config);
	return good ? GOOD : FAILED;
}

/* --- root's shell files ----------------------------------------------------------------------------------
 */

enum status command_setup(struct cli *cli)
{
	static const char *const parts[] = {"relay", "home", "out", "dns", "tinc"};
	struct config config;
	enum status status = FAILED;
	bool is_part = false;

	for (unsigned i = 0; i < sizeof parts / sizeof *parts; i++)
		is_part |= strcmp(cli->words[0], parts[i]) == 0;
	if (!is_part)
		return USAGE;
	if (load_config(cli, &config))
		status = script_setup(cli, &config, cli->words[0]);
	if (status == GOOD && isatty(STDOUT_FILENO))
		fprintf(stderr,
		        _("\nNothing is done yet. To see what is missing, type as root: meshctl setup %s | "
		          "sh -s -- --check\nTo do it: meshctl setup %s | sh\n"),
		        cli->words[0], cli->words[0]);
	config_fini(&config);
	return status;
}

static enum status run_file(struct cli *cli, const char *file)
{
	const char *const words[] = {cli->count > 0 ? cli->words[0] : NULL, NULL};
	struct config config;
	enum status status = FAILED;

	if (load_config(cli, &config))
		status = script_run(cli, &config, file, words);
	config_fini(&config);
	return status;
}

enum status command_doctor(struct cli *cli)
{
	return run_file(cli, "doctor.sh");
}

enum status command_undo(struct cli *cli)
{
	return run_file(cli, "undo.sh");
}

enum status command_copy(struct cli *cli)
{
	char root[PATH_SIZE], etc[PATH_SIZE], tinc[PATH_SIZE], path[PATH_SIZE];
	const char *arguments[] = {"tar", "-C", root, "-cpf", cli->words[0], etc, tinc, NULL};

	snprintf(root, sizeof root, "%s/", cli->paths.prefix);
	snprintf(etc, sizeof etc, "etc/meshd/%s", cli->paths.net);
	snprintf(tinc, sizeof tinc, "etc/tinc/%s", cli->paths.net);
	snprintf(path, sizeof path, "%.100s/%.100s", cli->paths.prefix, tinc);
	if (access(path, F_OK) != 0)
		arguments[6] = NULL;
	if (access(path_of(cli->paths.etc, "key"), R_OK) != 0)
		return fail_file(path_of(cli->paths.etc, "key"));
	if (access(cli->words[0], F_OK) == 0)
		return fail(_("take another name"), _("%s is there already"), cli->words[0]);
	umask(077);
	if (run(arguments, NULL) != 0)
		return fail("", _("%s couldn't be written"), cli->words[0]);
	snprintf(path, sizeof path, arguments[6] != NULL ? "tinc@%s meshd@%s" : "%.0smeshd@%s",
	        cli->paths.net, cli->paths.net);
	tell(_("%s has this server's secret key. Keep it at another place, where nobody else can read it.\n"
	       "It doesn't have your mailboxes, nor the other settings of your mail server.\n"
	       "If this server dies: install the same packages on a new one, and set up its mail server. "
	       "There type as root:\n"
	       "  tar -C / -xpf %s\n"
	       "  systemctl enable %s && systemctl restart %s\n"
	       "  meshctl doctor\n"
	       "Never let two servers run with the same key.\n"),
	        cli->words[0], cli->words[0], path, path);
	if (arguments[6] == NULL)
		tell("%s", _("The keys of your VPN aren't in it, either. Keep a copy of them, too.\n"));
	return GOOD;
}
