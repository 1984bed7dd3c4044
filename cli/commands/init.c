/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl init` creates a member's keys, configuration and, optionally, VPN. Given a friend's key line, it
 * adds that friend and uses the same pool and VPN type.
 *
 * UNFINISHED_FILE exists from before meshd.conf is written until the last step is done. While it does, init
 * repeats every step with the same keys, and takes the earlier settings as its defaults.
 *
 * `meshctl key` prints this member's key line.
 */
#include "cli/commands/init.h"

#include <fcntl.h>
#include <grp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/commands/friends.h"
#include "cli/host/autodetect.h"
#include "cli/host/config_edit.h"
#include "cli/host/script.h"
#include "cli/host/tls_key.h"
#include "cli/host/vpn.h"
#include "cli/render/checklist.h"
#include "store/config/identity.h"
#include "store/os/file.h"

#define DEFAULT_NET "mesh"
#define UNFINISHED_FILE ".unfinished-init" /* contains the type of VPN to create, if any */
#define KEYS_GROUP "meshd-keys"            /* may read the identity key */
#define INGRESS_GROUP "meshd-ingress"      /* may read the TLS key */

/* --- Repeating a command --- */

static bool member_exists(const struct cli *cli)
{
	return access(path_join(cli->paths.etc, config_file_names[FILE_CONF]).text, F_OK) == 0 &&
	       access(path_join(cli->paths.etc, IDENTITY_FILE).text, F_OK) == 0;
}

bool init_was_interrupted(const struct cli *cli)
{
	return member_exists(cli) && access(path_join(cli->paths.etc, UNFINISHED_FILE).text, F_OK) == 0;
}

static void mark_finished(const struct cli *cli)
{
	unlink(path_join(cli->paths.etc, UNFINISHED_FILE).text);
}

/* Takes the settings of the interrupted run as defaults. */
static enum exit_status add_earlier_answers(const struct cli *cli, struct answers *answers)
{
	char *conf = file_read(path_join(cli->paths.etc, config_file_names[FILE_CONF]).text);
	char *vpn = file_read(path_join(cli->paths.etc, UNFINISHED_FILE).text);
	enum exit_status status = answers_add_defaults(cli, answers, conf, vpn);

	free(vpn);
	free(conf);
	return status;
}

/* --- Files --- */

/* Writes each configuration file that does not exist yet, and replaces an interrupted run's meshd.conf. */
static enum exit_status write_config(const struct cli *cli, int directory, const char *conf, bool is_repeated)
{
	const char *const texts[CONFIG_FILE_COUNT] = {
	        [FILE_CONF] = conf,
	        [FILE_FRIENDS] = _("# One friend per line: NAME KEY ADDRESS PORT [allowed]. Added by: "
	                           "meshctl friend add\n"),
	        [FILE_DOMAINS] = _(
	                "# Domains that you receive mail for, one per line. Added by: meshctl domain add\n"),
	        [FILE_BLOCKED] = _("# One blocked key per line. Added by: meshctl block\n"),
	};

	for (unsigned file = CONFIG_FILE_COUNT; file-- > 0;) {
		const char *name = config_file_names[file];
		bool is_needed = file_is_missing(directory, name) || (file == FILE_CONF && is_repeated);

		if (is_needed && !file_replace(directory, name, texts[file], FILE_ACCESS(0644)))
			return fail_file(path_join(cli->paths.etc, name).text);
	}
	return EXIT_OK;
}

/* Like `mkdir -p`. Errors are ignored because they surface when the caller opens the directory. */
static void make_directories(const char *directory)
{
	struct path path = path_join(directory, "");

	for (char *slash = strchr(path.text + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
		*slash = '\0';
		mkdir(path.text, 0755);
		*slash = '/';
	}
}

/* Looks up a group for chown(). Returns (gid_t)-1 if it is missing or we are not root, as in tests. */
static gid_t group_id(const char *name)
{
	const struct group *group = getgrnam(name);

	return group != NULL && geteuid() == 0 ? group->gr_gid : (gid_t)-1;
}

static enum exit_status write_keys_and_config(
        const struct cli *cli, int directory, const struct answers *answers)
{
	bool is_repeated = init_was_interrupted(cli);
	uint8_t key[KEY_SIZE];

	if (!file_replace(
	            directory, UNFINISHED_FILE, vpn_kind_names[answers_vpn(answers)], FILE_ACCESS(0644)) ||
	        !identity_create(directory, group_id(KEYS_GROUP)) ||
	        !tls_key_create(directory, group_id(INGRESS_GROUP)))
		return fail_file(cli->paths.etc);
	if (!load_public_key(cli, key))
		return EXIT_FAILED;
	char *conf = answers_render(answers, key);
	enum exit_status status = write_config(cli, directory, conf, is_repeated);

	free(conf);
	return status;
}

/* Creates any missing files in /etc/meshd/NET. */
static enum exit_status create_files(const struct cli *cli, const struct answers *answers)
{
	enum vpn_kind kind = answers_vpn(answers);
	enum exit_status status = answers_check(cli, answers);

	if (status != EXIT_OK)
		return status;
	if (kind != VPN_UNMANAGED && kind != vpn_config_kind(&cli->paths) &&
	        vpn_config_exists(&cli->paths, kind))
		return fail_as(ERROR_CONFLICT,
		        _("Start that VPN, then run:\n"
		          "  meshctl init"),
		        _("%s already has a network named %s"), vpn_kind_names[kind], cli->paths.net);
	make_directories(cli->paths.etc);
	struct config_directory directory;

	if (!config_directory_open(cli, &directory))
		return EXIT_FAILED;
	status = write_keys_and_config(cli, directory.fd, answers);
	config_directory_close(&directory);
	return status;
}

/* --- Commands --- */

static bool is_test(const struct cli *cli)
{
	return cli->paths.prefix[0] != '\0';
}

/* Enables and starts meshd. Uses "restart", since meshd may already be running with another key. */
static void start_daemon(const struct cli *cli)
{
	char unit[sizeof "meshd@" + NET_NAME_MAX];
	const char *const enable[] = {"systemctl", "enable", "--quiet", unit, NULL};
	const char *const restart[] = {"systemctl", "restart", unit, NULL};

	if (is_test(cli)) { /* otherwise the unit creates these */
		make_directories(cli->paths.var);
		make_directories(cli->paths.run);
	}
	snprintf(unit, sizeof unit, "meshd@%s", cli->paths.net);
	if (is_test(cli))
		print(_("To start meshd, run:\n"
		        "  meshd --net %s --prefix %s\n"),
		        cli->paths.net, cli->paths.prefix);
	else if (access("/run/systemd/system", F_OK) != 0)
		print("%s", _("Without systemd, start meshd and the ingress yourself: see meshd(8).\n"));
	else if (!run_program(enable, NULL) || !run_program(restart, NULL))
		print("%s", _("meshd did not start. To see why, run:\n"
		              "  meshctl service log meshd\n"));
}

static enum exit_status invite_friend(const struct cli *cli)
{
	if (vpn_config_kind(&cli->paths) == VPN_TINC)
		print(_("On tinc, a friend whose server is seized or hostile can cut your links to\n"
		        "other friends. To use WireGuard instead, run this before you add any:\n"
		        "  rm %s/meshd.conf; meshctl init --vpn wireguard\n"),
		        cli->paths.etc);
	return friend_invite(cli, false);
}

/* Adds the inviting friend, if any, and prints our key line and the next step. */
static enum exit_status exchange_keys(const struct cli *cli, const struct answers *answers)
{
	if (!answers->is_invited)
		return invite_friend(cli);
	if (friend_add(cli, &answers->inviter, answers->consent, answers->is_interactive) != EXIT_OK)
		return EXIT_FAILED;
	print(_("\nOn %s, paste this key line into the waiting prompt, or into\n"
	        "\"{remote}meshctl friend add\":\n"),
	        answers->inviter.name);
	if (!print_own_key_line(cli))
		return EXIT_FAILED;
	print("\n%s\n", choose_role_text(strchr(answers->values[ASK_PUBLIC_ADDRESS], '.') != NULL));
	return EXIT_OK;
}

/* Creates the VPN if asked to, and starts meshd. */
static enum exit_status bring_up(const struct cli *cli, enum vpn_kind new_vpn, bool is_approved)
{
	struct config config;
	uint8_t key[KEY_SIZE];
	enum exit_status status =
	        load_config(cli, &config) && load_public_key(cli, key) ? EXIT_OK : EXIT_FAILED;

	if (status == EXIT_OK && new_vpn != VPN_UNMANAGED)
		status = vpn_create(cli, &config, new_vpn, is_approved);
	else if (status == EXIT_OK)
		status = vpn_remove_unused(cli, &config);
	if (status == EXIT_OK) {
		print(_("This server is set up as %s.\n"), config.settings.name);
		start_daemon(cli);
	}
	config_fini(&config);
	return status;
}

static enum exit_status create_member(const struct cli *cli, struct answers *answers)
{
	enum exit_status status = init_was_interrupted(cli) ? add_earlier_answers(cli, answers) : EXIT_OK;

	if (status == EXIT_OK)
		status = answers_complete(cli, answers);
	if (status == EXIT_OK && answers_vpn(answers) != VPN_UNMANAGED && !is_test(cli))
		status = vpn_check_machine(cli, answers_vpn(answers));
	if (status == EXIT_OK)
		status = create_files(cli, answers);
	if (status != EXIT_OK)
		return status;
	status = bring_up(cli, answers_vpn(answers), answers->is_approved || answers->is_interactive);
	/* Remove meshd.conf after a failure, so that init can be repeated with other answers. */
	if (status != EXIT_OK && answers_vpn(answers) != VPN_UNMANAGED)
		unlink(path_join(cli->paths.etc, config_file_names[FILE_CONF]).text);
	return status;
}

static enum exit_status create_and_invite(const struct cli *cli)
{
	struct answers answers = {0};
	enum exit_status status = answers_parse_options(cli, &answers);

	if (status == EXIT_OK && answers.is_interactive && !answers.is_invited &&
	        !answers_ask_for_invitation(&answers))
		status = EXIT_FAILED;
	if (status == EXIT_OK)
		status = create_member(cli, &answers);
	free(answers.extra_lines);
	if (status != EXIT_OK)
		return status;
	status = exchange_keys(cli, &answers);
	mark_finished(cli);
	return status;
}

static bool lacks_vpn(const struct cli *cli)
{
	struct config config;
	struct config_error error;
	bool is_missing = config_load(cli->paths.etc, &config, &error) == RESULT_OK &&
	                  vpn_is_missing(&cli->paths, &config);

	config_fini(&config);
	return is_missing;
}

static bool has_tls_key(const struct cli *cli)
{
	return access(path_join(cli->paths.etc, TLS_KEY_FILE).text, F_OK) == 0;
}

static enum exit_status add_tls_key(const struct cli *cli)
{
	struct config_directory directory;

	if (!config_directory_open(cli, &directory))
		return EXIT_FAILED;
	enum exit_status status = tls_key_create(directory.fd, group_id(INGRESS_GROUP))
	                                  ? EXIT_OK
	                                  : fail_file(path_join(cli->paths.etc, TLS_KEY_FILE).text);

	config_directory_close(&directory);
	return status;
}

/* Creates an existing member's missing TLS key or VPN, without changing its settings. */
static enum exit_status complete_member(const struct cli *cli)
{
	struct answers answers = {0};
	enum exit_status status = answers_parse_options(cli, &answers);
	enum vpn_kind kind = answers_vpn(&answers) != VPN_UNMANAGED ? answers_vpn(&answers) : VPN_TINC;

	free(answers.extra_lines);
	if (status == EXIT_OK)
		status = add_tls_key(cli);
	if (status == EXIT_OK)
		status = bring_up(cli, lacks_vpn(cli) ? kind : VPN_UNMANAGED,
		        answers.is_approved || answers.is_interactive);
	return status == EXIT_OK ? exchange_keys(cli, &answers) : status;
}

static void choose_net(struct cli *cli)
{
	if (cli->paths.net[0] != '\0')
		return;
	struct net_list nets = autodetect_nets(cli->paths.prefix, "meshd");

	if (nets.count != 1)
		nets = autodetect_nets(cli->paths.prefix, "tinc");
	paths_init(&cli->paths, cli->paths.prefix, nets.count == 1 ? nets.names : DEFAULT_NET);
}

static enum exit_status check_privileges(const struct cli *cli)
{
	static const char *const groups[] = {KEYS_GROUP, INGRESS_GROUP};

	if (geteuid() != 0 && !is_test(cli))
		return fail_as(ERROR_NO_PERMISSION, _("Run this command as root."),
		        _("only root can write to %s"), cli->paths.etc);
	for (size_t i = 0; i < ARRAY_COUNT(groups); i++) {
		if (getgrnam(groups[i]) == NULL && !is_test(cli))
			return fail(_("To create it, run:\n"
			              "  systemd-sysusers"),
			        _("the group %s does not exist"), groups[i]);
	}
	return EXIT_OK;
}

enum exit_status command_init(struct cli *cli)
{
	choose_net(cli);
	bool exists = member_exists(cli) && !init_was_interrupted(cli);

	if (exists && has_tls_key(cli) && !lacks_vpn(cli))
		return fail_as(ERROR_CONFLICT,
		        _("To add a friend, run:\n"
		          "  meshctl friend add\n"
		          "To print your key line, run:\n"
		          "  meshctl key"),
		        _("this server is already set up in %s"), cli->paths.etc);
	if (check_privileges(cli) != EXIT_OK)
		return EXIT_FAILED;
	return exists ? complete_member(cli) : create_and_invite(cli);
}

enum exit_status init_fail_unfinished(void)
{
	return fail_as(ERROR_NO_NET,
	        _("To finish it, run as root:\n"
	          "  meshctl init"),
	        "%s", _("the setup of this server is unfinished"));
}

enum exit_status command_key(struct cli *cli)
{
	if (init_was_interrupted(cli))
		return init_fail_unfinished();
	if (!print_own_key_line(cli))
		return EXIT_FAILED;
	if (isatty(STDOUT_FILENO))
		print("%s",
		        _("Send this key line to a friend. They paste it into \"{remote}meshctl init\" on a "
		          "new\n"
		          "server, or into \"{remote}meshctl friend add\" on one that is already set up.\n"));
	return EXIT_OK;
}

/* --- For `setup` --- */

bool init_is_needed(const struct cli *cli)
{
	return autodetect_nets(cli->paths.prefix, "meshd").count == 0 || init_was_interrupted(cli);
}

static enum exit_status parse_setup_options(const struct cli *cli, struct answers *answers)
{
	char *words[1 + ARRAY_COUNT(cli->init_options)] = {cli->argv[-1]};

	memcpy(words + 1, cli->init_options, sizeof cli->init_options);
	const struct cli init = {.paths = cli->paths, .argc = cli->init_option_count, .argv = words + 1};

	return answers_parse_options(&init, answers);
}

enum exit_status init_check_member(const struct cli *cli)
{
	if (lacks_vpn(cli))
		return init_fail_unfinished();
	if (cli->init_option_count == 0)
		return EXIT_OK;
	struct answers answers = {0};
	enum exit_status status = parse_setup_options(cli, &answers);

	if (status == EXIT_OK)
		status = answers_require_unchanged(cli, &answers);
	free(answers.extra_lines);
	return status;
}

enum exit_status init_for_relay(struct cli *cli, approve_fn *approve)
{
	struct answers answers = {.approve = approve, .is_approved = true};

	choose_net(cli);
	enum exit_status status = parse_setup_options(cli, &answers);

	answers.is_interactive = cli_is_interactive(cli);
	if (status == EXIT_OK)
		status = check_privileges(cli);
	if (status == EXIT_OK)
		status = create_member(cli, &answers);
	if (status == EXIT_OK)
		mark_finished(cli);
	free(answers.extra_lines);
	return status;
}

enum exit_status init_ask_public_address(const struct cli *cli)
{
	struct answers answers = {0};
	const char *answer = answers.values[ASK_PUBLIC_ADDRESS];
	char line[SETTING_NAME_SIZE + VALUE_SIZE];
	struct edit edit;
	const struct settings *settings = &edit.config.settings;
	enum exit_status status = edit_open(&edit, cli) ? EXIT_OK : EXIT_FAILED;

	if (status == EXIT_OK && settings->public_source == ADDRESS_FIXED && settings->public4.length == 0 &&
	        settings->public6.length == 0 && answers_ask(&answers, settings, ASK_PUBLIC_ADDRESS) &&
	        answer[0] != '\0') {
		snprintf(line, sizeof line, "public_address %s", answer);
		edit_line(&edit, FILE_CONF, 0, "public_address", line);
		status = edit_save(&edit);
	}
	edit_fini(&edit);
	return status;
}
