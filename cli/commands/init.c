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
#include <getopt.h>
#include <grp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/autodetect.h"
#include "cli/commands/friends.h"
#include "cli/config_edit.h"
#include "cli/paste.h"
#include "cli/render/checklist.h"
#include "cli/script.h"
#include "cli/tls_key.h"
#include "cli/vpn.h"
#include "proto/util/alloc.h"
#include "proto/util/assert.h"
#include "store/file.h"
#include "store/identity.h"
#include "store/lines.h"

#define DEFAULT_NET "mesh"
#define UNFINISHED_FILE ".unfinished-init" /* contains the type of VPN to create, if any */
#define KEYS_GROUP "meshd-keys"            /* may read the identity key */
#define INGRESS_GROUP "meshd-ingress"      /* may read the TLS key */

enum { VALUE_SIZE = 300, SETTINGS_MAX = 32, SETTING_NAME_SIZE = 32 };

enum question_id { ASK_NAME, ASK_VPN_ADDRESS, ASK_PUBLIC_ADDRESS, ASK_POOL, QUESTION_COUNT };

/* The settings that init detects or asks for. Others can be given as options, such as --mta exim. */
static const struct question {
	const char *setting;
	const char *prompt;  /* NULL if it can only be set by an option or a key line */
	const char *comment; /* trailing comment to write in meshd.conf, or NULL */
	bool is_required;
} questions[QUESTION_COUNT] = {
        [ASK_NAME] = {"name", N_("Name of this server, as your friends will see it"), NULL, true},
        [ASK_VPN_ADDRESS] = {"vpn_address", N_("VPN address (or \"tinc\" or \"wireguard\" to create a VPN)"),
                NULL, true},
        [ASK_PUBLIC_ADDRESS] = {"public_address",
                N_("Public IP address (\"auto\" or a host name if dynamic; empty if none)"),
                N_("where senders reach this server"), false},
        [ASK_POOL] = {"pool", NULL, N_("the DNS zone with a name for each member"), false},
};

struct answers {
	char values[QUESTION_COUNT][VALUE_SIZE];
	bool is_given[QUESTION_COUNT]; /* set by an option (even to ""): don't detect or prompt */
	char *extra_lines;             /* lines for meshd.conf from all other options; to be freed */
	bool is_interactive;
	bool is_approved;    /* --yes */
	approve_fn *approve; /* set if the member is being created for `setup`, as a relay */
	bool is_invited;     /* a key line was given */
	struct keyline inviter;
	enum reply consent; /* --allow or --deny: whether the inviter may carry our mail */
};

/* --- Options and questions --- */

/* Maps the answer "tinc" or "wireguard" to the VPN type to create. Anything else is VPN_UNMANAGED. */
static enum vpn_kind vpn_kind_of(const char *answer)
{
	for (enum vpn_kind kind = VPN_TINC; kind < VPN_KINDS; kind++) {
		if (strcmp(answer, vpn_kind_names[kind]) == 0)
			return kind;
	}
	return VPN_UNMANAGED;
}

/* Checks one line of meshd.conf by itself. Errors that concern the whole file are ignored. */
static bool is_valid_setting(const char *setting, const char *value, struct config_error *error)
{
	char line[SETTING_NAME_SIZE + VALUE_SIZE];
	const char *const texts[CONFIG_FILE_COUNT] = {[FILE_CONF] = line};
	struct config config;

	if (strcmp(setting, "vpn_address") == 0 && vpn_kind_of(value) != VPN_UNMANAGED)
		return true;
	snprintf(line, sizeof line, "%s %s", setting, value);
	enum result result = config_parse(texts, &config, error);

	config_fini(&config);
	return result == RESULT_OK || error->line == 0;
}

static enum exit_status fail_setting(const struct cli *cli, const struct config_error *error)
{
	return fail_as(ERROR_INVALID_VALUE, config_error_remedy(&cli->paths, error).text, "%s",
	        config_error_reason(error).text);
}

/* Validates one --SETTING option. Stores it as the answer to its question, or else writes it to `extra`. */
static enum exit_status apply_option(
        const struct cli *cli, struct answers *answers, const char *setting, const char *value, FILE *extra)
{
	struct config_error error;

	if (strpbrk(value, "\n#") != NULL || strlen(value) >= VALUE_SIZE)
		return fail_as(ERROR_INVALID_VALUE, "", _("the value of %s must be one short line without #"),
		        setting);
	if (value[0] != '\0' && !is_valid_setting(setting, value, &error))
		return fail_setting(cli, &error);
	for (enum question_id id = 0; id < QUESTION_COUNT; id++) {
		bool is_repeatable = id == ASK_POOL || id == ASK_PUBLIC_ADDRESS;
		bool is_additional_value =
		        is_repeatable && answers->values[id][0] != '\0' && value[0] != '\0';

		if (strcmp(questions[id].setting, setting) == 0 && !is_additional_value) {
			snprintf(answers->values[id], VALUE_SIZE, "%s", value);
			answers->is_given[id] = true;
			return EXIT_OK;
		}
	}
	if (value[0] != '\0')
		fprintf(extra, "%s %s\n", setting, value);
	return EXIT_OK;
}

/* Copies the pool and VPN type from a friend's key line, unless options already set them. */
static bool apply_invitation(struct answers *answers, const char *pasted)
{
	const struct keyline *line = &answers->inviter;

	if (!friend_parse_key_line(pasted, &answers->inviter))
		return false;
	answers->is_invited = true;
	if (!answers->is_given[ASK_POOL])
		snprintf(answers->values[ASK_POOL], VALUE_SIZE, "%s", line->pool.text);
	if (!answers->is_given[ASK_VPN_ADDRESS] && line->vpn_key.length > 0) {
		snprintf(answers->values[ASK_VPN_ADDRESS], VALUE_SIZE, "%s",
		        vpn_kind_names[vpn_kind_of_key(line->vpn_key.length)]);
		answers->is_given[ASK_VPN_ADDRESS] = true;
	}
	return true;
}

/* Prompts for a friend's key line. It is untrusted, so we never ask root to paste it into a shell. */
static bool ask_for_invitation(struct answers *answers)
{
	char pasted[PASTE_BYTES_MAX];

	print("%s", _("This creates your keys and, unless you have a VPN, installs one.\n"));
	friend_read_paste(
	        _("Paste the other server's key line, or press Enter if this is the first:"), pasted);
	return pasted[strspn(pasted, " \t\r\n")] == '\0' || apply_invitation(answers, pasted);
}

/*
 * getopt_long() return values for operands, init's fixed options and the --SETTING options. Option names use
 * "-" where settings use "_".
 */
enum { NO_OPTION = 1, OPTION_YES = 'y' };
enum { OPTION_VPN = 256, OPTION_ALLOW, OPTION_DENY, OPTION_FIRST_SETTING };
enum { FIXED_OPTION_COUNT = 4 }; /* options other than --SETTING */

struct option_table {
	char names[SETTINGS_MAX][SETTING_NAME_SIZE];
	struct option options[FIXED_OPTION_COUNT + SETTINGS_MAX + 1];
};

static void build_option_table(struct option_table *table)
{
	*table = (struct option_table){.options = {{"yes", no_argument, NULL, OPTION_YES},
	                                       {"vpn", required_argument, NULL, OPTION_VPN},
	                                       {"allow", no_argument, NULL, OPTION_ALLOW},
	                                       {"deny", no_argument, NULL, OPTION_DENY}}};
	for (unsigned i = 0; i < SETTINGS_MAX && config_setting_name(i) != NULL; i++) {
		char *name = table->names[i];

		snprintf(name, SETTING_NAME_SIZE, "%s", config_setting_name(i));
		for (char *at = strchr(name, '_'); at != NULL; at = strchr(at, '_'))
			*at = '-';
		table->options[FIXED_OPTION_COUNT + i] =
		        (struct option){name, required_argument, NULL, OPTION_FIRST_SETTING + (int)i};
	}
}

/*
 * Like getopt_long(), but returns '?' for abbreviated options, so that adding a setting cannot break a
 * script. Sets `*word` to the argument just read.
 */
static int next_option(const struct cli *cli, const struct option_table *table, const char **word)
{
	char **argv = cli->argv - 1; /* getopt_long() expects the command name in argv[0] */
	int row = -1;

	*word = argv[optind > 0 ? optind : 1];
	int option = getopt_long((int)cli->argc + 1, argv, "-:y", table->options, &row);
	const char *name = row >= 0 ? table->options[row].name : NULL;

	if (name != NULL && strcspn(*word, "=") != strlen("--") + strlen(name))
		return '?';
	return option;
}

bool init_has_option(const char *word)
{
	struct bytes name = bytes_of(word + strspn(word, "-"), strcspn(word, "=") - strspn(word, "-"));
	struct option_table table;

	build_option_table(&table);
	for (const struct option *option = table.options; option->name != NULL; option++) {
		if (option->has_arg == required_argument && bytes_equal(name, text_bytes(option->name)))
			return true;
	}
	return false;
}

static enum exit_status parse_options(const struct cli *cli, struct answers *answers)
{
	const char *word, *previous = "";
	struct option_table table;
	char pasted[PASTE_BYTES_MAX] = "";
	size_t size;
	FILE *extra = open_memstream(&answers->extra_lines, &size);
	enum exit_status status = EXIT_OK;
	int option;

	MEMORY(extra != NULL);
	build_option_table(&table);
	optind = 0;
	while (status == EXIT_OK && (option = next_option(cli, &table, &word)) != -1) {
		if (option == NO_OPTION && strcmp(previous, "--name") == 0 && !paste_has_key_line(optarg))
			status = fail_as(ERROR_INVALID_VALUE, "", _("invalid name \"%s %s\": %s"),
			        answers->values[ASK_NAME], optarg,
			        member_name_error_text(MEMBER_NAME_BAD_CHARACTER));
		else if (option == NO_OPTION)
			snprintf(pasted + strlen(pasted), sizeof pasted - strlen(pasted), "%s ", optarg);
		else if (option == OPTION_YES)
			answers->is_approved = true;
		else if (option == OPTION_ALLOW || option == OPTION_DENY)
			answers->consent =
			        option == OPTION_DENY || answers->consent == REPLY_NO ? REPLY_NO : REPLY_YES;
		else if (option == OPTION_VPN && vpn_kind_of(optarg) == VPN_UNMANAGED)
			status = fail_as(ERROR_INVALID_VALUE, _("Use --vpn tinc or --vpn wireguard."),
			        _("unsupported VPN type \"%s\""), optarg);
		else if (option == OPTION_VPN)
			status = apply_option(cli, answers, "vpn_address", optarg, extra);
		else if (option >= OPTION_FIRST_SETTING)
			status = apply_option(cli, answers,
			        config_setting_name((unsigned)(option - OPTION_FIRST_SETTING)), optarg,
			        extra);
		else if (option == ':')
			status = fail_as(ERROR_USAGE, "", _("%s needs a value"), word);
		else
			status = fail_as(ERROR_USAGE, _("See meshd.conf(5) for the available settings."),
			        _("init has no option \"%s\""), word);
		previous = word;
	}
	MEMORY(fclose(extra) == 0);
	for (unsigned i = (unsigned)optind - 1; i < cli->argc; i++) /* the words after "--" */
		snprintf(pasted + strlen(pasted), sizeof pasted - strlen(pasted), "%s ", cli->argv[i]);
	if (status == EXIT_OK && pasted[0] != '\0' && !apply_invitation(answers, pasted))
		status = EXIT_FAILED;
	answers->is_interactive = isatty(STDIN_FILENO) && !answers->is_approved && !cli->is_json;
	return status;
}

/* Returns true if the answer is acceptable; otherwise prints why, if that is not obvious. */
static bool check_answer(const struct settings *given, enum question_id id, const char *answer)
{
	struct config_error error;
	struct address address;

	if (answer[0] == '\0')
		return !questions[id].is_required;
	if (!is_valid_setting(questions[id].setting, answer, &error)) {
		print("%s\n", config_error_reason(&error).text);
		return false;
	}
	if (id == ASK_PUBLIC_ADDRESS && address_parse(answer, strlen(answer), &address) == RESULT_OK &&
	        !settings_is_public(given, &address)) {
		print(_("%s is not a public address. Use your router's external address.\n"), answer);
		return false;
	}
	return true;
}

/* Prompts until the answer is valid; an empty answer selects the default. Returns false at end of input. */
static bool ask(struct answers *answers, const struct settings *given, enum question_id id)
{
	char *value = answers->values[id];
	char answer[VALUE_SIZE];

	do {
		if (value[0] != '\0')
			print("%s [%s]: ", _(questions[id].prompt), value);
		else
			print("%s: ", _(questions[id].prompt));
		fflush(stdout);
		if (fgets(answer, sizeof answer, stdin) == NULL)
			return false;
		answer[strcspn(answer, "\r\n#")] = '\0';
		if (answer[0] == '\0')
			memcpy(answer, value, VALUE_SIZE);
	} while (!check_answer(given, id, answer));
	memcpy(value, answer, VALUE_SIZE);
	return true;
}

/*
 * Each detect_ function stores the default for one question. It returns true if the operator should be asked,
 * because the value is only a guess, or is missing but needed.
 */

static bool detect_name(const struct cli *cli, struct answers *answers)
{
	char *name = answers->values[ASK_NAME];

	autodetect_name(&cli->paths, name, VALUE_SIZE);
	bool is_replaced = answers->is_interactive && autodetect_is_provider_name(name);

	if (is_replaced)
		snprintf(name, VALUE_SIZE, "%s", answers->approve != NULL ? "vps" : "server");
	/* Both machines may have a stock host name such as "debian". */
	if (answers->is_invited && member_name_equal(name, answers->inviter.name))
		snprintf(name, VALUE_SIZE, "%.*s2", MEMBER_NAME_MAX - 1, answers->inviter.name);
	return is_replaced || member_name_check(name, strlen(name)) != RESULT_OK;
}

/* On a terminal, an existing VPN is the default only with some sign that friends use it. */
static bool detect_vpn(const struct cli *cli, struct answers *answers)
{
	char *value = answers->values[ASK_VPN_ADDRESS];
	bool is_shared = autodetect_vpn_address(&cli->paths, value, VALUE_SIZE) || answers->is_invited ||
	                 vpn_config_exists(&cli->paths, VPN_TINC);
	bool is_found = value[0] != '\0';

	if (answers->is_invited)
		print(_("%s uses an existing VPN, at %s. This server must be on the same one.\n"),
		        answers->inviter.name, address_text(&answers->inviter.address).text);
	else if (is_found && answers->is_interactive)
		print(_("This machine is already on a VPN, at %s.\n"
		        "Use that address only if your friends' servers are on the same network.\n"),
		        value);
	else if (is_found && !is_shared)
		print(_("Using the existing VPN, at %s. Your friends' servers must be on it too.\n"), value);
	if (!is_shared && (answers->is_interactive || (!is_found && answers->approve != NULL)))
		snprintf(value, VALUE_SIZE, "%s", vpn_kind_names[VPN_TINC]);
	return is_found || is_shared;
}

static bool detect_public_address(const struct settings *given, struct answers *answers)
{
	char *value = answers->values[ASK_PUBLIC_ADDRESS];

	autodetect_public_address(given, answers->values[ASK_VPN_ADDRESS], value, VALUE_SIZE);
	if (answers->approve != NULL)
		return strchr(value, '.') == NULL; /* a relay needs IPv4 */
	/* One end of each link in a managed VPN needs a public address. */
	return value[0] == '\0' && answers->inviter.hosts.count == 0 &&
	       vpn_kind_of(answers->values[ASK_VPN_ADDRESS]) != VPN_UNMANAGED;
}

/* Runs the question's detect_ function. `given` holds the command-line settings. */
static bool detect(
        const struct cli *cli, const struct settings *given, enum question_id id, struct answers *answers)
{
	if (id == ASK_NAME)
		return detect_name(cli, answers);
	return id == ASK_VPN_ADDRESS ? detect_vpn(cli, answers) : detect_public_address(given, answers);
}

/* Fills in the answers not given as options, by autodetection and, on a terminal, by prompting. */
static enum exit_status complete_answers(const struct cli *cli, struct answers *answers)
{
	const char *const texts[CONFIG_FILE_COUNT] = {[FILE_CONF] = answers->extra_lines};
	struct config given;
	struct config_error incomplete;
	bool has_input = true;

	(void)config_parse(texts, &given, &incomplete);
	for (enum question_id id = 0; id < QUESTION_COUNT && has_input; id++) {
		if (answers->is_given[id] || questions[id].prompt == NULL)
			continue;
		if (detect(cli, &given.settings, id, answers) && answers->is_interactive)
			has_input = ask(answers, &given.settings, id);
	}
	config_fini(&given);
	if (!has_input)
		return EXIT_FAILED;
	if (answers->values[ASK_NAME][0] == '\0')
		return fail_as(ERROR_USAGE, "meshctl init --name luz", "%s", _("this server needs a name"));
	if (answers->values[ASK_VPN_ADDRESS][0] == '\0')
		return fail(_("Start your VPN. If you don't have one yet, run:\n"
		              "  meshctl init --vpn tinc"),
		        "%s", _("no VPN address was found on this machine"));
	return EXIT_OK;
}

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

struct setting_line {
	char name[SETTING_NAME_SIZE];
	char value[VALUE_SIZE];
};

/* Iterates over meshd.conf text, which may be NULL. */
static struct lines settings_in(const char *text)
{
	return lines_of(text_bytes(text != NULL ? text : ""));
}

/* Reads the next line in the form of an option, with one space between values. Returns false at the end. */
static bool next_setting(struct lines *lines, struct setting_line *out)
{
	struct line line;

	if (!lines_next(lines, &line))
		return false;
	snprintf(out->name, sizeof out->name, "%.*s", (int)line.fields[0].length, line.fields[0].data);
	out->value[0] = '\0';
	for (unsigned i = 1; i < line.count; i++) {
		size_t used = strlen(out->value);

		snprintf(out->value + used, sizeof out->value - used, "%s%.*s", i > 1 ? " " : "",
		        (int)line.fields[i].length, line.fields[i].data);
	}
	return true;
}

/* Tests whether meshd.conf text has this setting with this value, or with any if `value` is NULL. */
static bool has_setting(const char *text, const char *name, const char *value)
{
	struct setting_line line;

	for (struct lines rest = settings_in(text); next_setting(&rest, &line);) {
		if (strcmp(line.name, name) == 0 && (value == NULL || strcmp(line.value, value) == 0))
			return true;
	}
	return false;
}

static bool is_answered(const struct answers *answers, const char *setting)
{
	for (enum question_id id = 0; id < QUESTION_COUNT; id++) {
		if (strcmp(questions[id].setting, setting) == 0)
			return answers->is_given[id] || answers->values[id][0] != '\0';
	}
	return has_setting(answers->extra_lines, setting, NULL);
}

/* Adds the settings of the interrupted run, except those that this run's options or key line replace. */
static enum exit_status add_earlier_answers(const struct cli *cli, struct answers *answers)
{
	const struct answers given = *answers;
	char *conf = file_read(path_join(cli->paths.etc, config_file_names[FILE_CONF]).text);
	char *vpn = file_read(path_join(cli->paths.etc, UNFINISHED_FILE).text);
	size_t size;
	FILE *extra = open_memstream(&answers->extra_lines, &size);
	struct setting_line line;
	enum exit_status status = EXIT_OK;

	MEMORY(extra != NULL);
	fputs(given.extra_lines, extra);
	for (struct lines rest = settings_in(conf); status == EXIT_OK && next_setting(&rest, &line);) {
		bool is_managed_vpn = strcmp(line.name, "vpn_address") == 0 && vpn != NULL && vpn[0] != '\0';

		if (!is_answered(&given, line.name))
			status = apply_option(
			        cli, answers, line.name, is_managed_vpn ? vpn : line.value, extra);
	}
	MEMORY(fclose(extra) == 0);
	free(given.extra_lines);
	free(vpn);
	free(conf);
	return status;
}

/* --- Files --- */

static enum vpn_kind wanted_vpn(const struct answers *answers)
{
	return vpn_kind_of(answers->values[ASK_VPN_ADDRESS]);
}

/* Returns the text of meshd.conf; the caller frees it. A managed VPN address is derived from `key`. */
static char *render_conf(const struct answers *answers, const uint8_t key[KEY_SIZE])
{
	struct address managed = vpn_address_of(key);
	struct address_text managed_text = address_text(&managed);
	char *text = NULL;
	size_t size;
	FILE *out = open_memstream(&text, &size);

	MEMORY(out != NULL);
	fputs(_("# See meshd.conf(5). meshd reloads this file when it changes.\n"), out);
	for (enum question_id id = 0; id < QUESTION_COUNT; id++) {
		const struct question *question = &questions[id];
		const char *value = answers->values[id];

		if (id == ASK_VPN_ADDRESS && wanted_vpn(answers) != VPN_UNMANAGED)
			value = managed_text.text;
		if (value[0] != '\0' && question->comment != NULL)
			fprintf(out, "%-15s %-17s # %s\n", question->setting, value, _(question->comment));
		else if (value[0] != '\0')
			fprintf(out, "%-15s %s\n", question->setting, value);
	}
	fputs(answers->extra_lines, out);
	MEMORY(fclose(out) == 0);
	return text;
}

/* Validates the answers as a whole, and gets them approved, before any key is created. */
static enum exit_status check_conf(const struct cli *cli, const struct answers *answers)
{
	const uint8_t any_key[KEY_SIZE] = {0};
	char *conf = render_conf(answers, any_key);
	const char *const texts[CONFIG_FILE_COUNT] = {[FILE_CONF] = conf};
	struct config config;
	struct config_error error;
	enum result result = config_parse(texts, &config, &error);
	bool is_declined = result == RESULT_OK && answers->approve != NULL && !answers->approve(cli, &config);

	config_fini(&config);
	free(conf);
	if (is_declined)
		return EXIT_FAILED;
	return result == RESULT_OK ? EXIT_OK : fail_setting(cli, &error);
}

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
		struct stat status;
		bool is_needed = fstatat(directory, name, &status, AT_SYMLINK_NOFOLLOW) != 0 ||
		                 (file == FILE_CONF && is_repeated);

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
	            directory, UNFINISHED_FILE, vpn_kind_names[wanted_vpn(answers)], FILE_ACCESS(0644)) ||
	        !identity_create(directory, group_id(KEYS_GROUP)) ||
	        !tls_key_create(directory, group_id(INGRESS_GROUP)))
		return fail_file(cli->paths.etc);
	if (!load_public_key(cli, key))
		return EXIT_FAILED;
	char *conf = render_conf(answers, key);
	enum exit_status status = write_config(cli, directory, conf, is_repeated);

	free(conf);
	return status;
}

/* Creates any missing files in /etc/meshd/NET. */
static enum exit_status create_files(const struct cli *cli, const struct answers *answers)
{
	enum vpn_kind kind = wanted_vpn(answers);
	enum exit_status status = check_conf(cli, answers);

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

	snprintf(unit, sizeof unit, "meshd@%s", cli->paths.net);
	if (is_test(cli))
		print(_("To start meshd, run:\n"
		        "  meshd --net %s\n"),
		        cli->paths.net);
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
		status = complete_answers(cli, answers);
	if (status == EXIT_OK && wanted_vpn(answers) != VPN_UNMANAGED && !is_test(cli))
		status = vpn_check_machine(cli, wanted_vpn(answers));
	if (status == EXIT_OK)
		status = create_files(cli, answers);
	if (status != EXIT_OK)
		return status;
	status = bring_up(cli, wanted_vpn(answers), answers->is_approved || answers->is_interactive);
	/* Remove meshd.conf after a failure, so that init can be repeated with other answers. */
	if (status != EXIT_OK && wanted_vpn(answers) != VPN_UNMANAGED)
		unlink(path_join(cli->paths.etc, config_file_names[FILE_CONF]).text);
	return status;
}

static enum exit_status create_and_invite(const struct cli *cli)
{
	struct answers answers = {0};
	enum exit_status status = parse_options(cli, &answers);

	if (status == EXIT_OK && answers.is_interactive && !answers.is_invited &&
	        !ask_for_invitation(&answers))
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
	enum exit_status status = parse_options(cli, &answers);
	enum vpn_kind kind = wanted_vpn(&answers) != VPN_UNMANAGED ? wanted_vpn(&answers) : VPN_TINC;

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

	return parse_options(&init, answers);
}

static enum exit_status fail_late_option(const char *remedy, const char *setting)
{
	return fail_as(ERROR_USAGE, remedy, _("this server is already set up with a different %s"), setting);
}

/* Fails unless the existing member already has every setting in `answers`. */
static enum exit_status require_same_settings(const struct cli *cli, const struct answers *answers)
{
	uint8_t key[KEY_SIZE];

	if (wanted_vpn(answers) != VPN_UNMANAGED && wanted_vpn(answers) != vpn_config_kind(&cli->paths))
		return fail_late_option("", "VPN");
	if (!load_public_key(cli, key))
		return EXIT_FAILED;
	char *conf = file_read(path_join(cli->paths.etc, config_file_names[FILE_CONF]).text);
	char *wanted = render_conf(answers, key);
	struct setting_line line;
	enum exit_status status = EXIT_OK;

	for (struct lines rest = settings_in(wanted); status == EXIT_OK && next_setting(&rest, &line);) {
		if (!has_setting(conf, line.name, line.value))
			status = fail_late_option("meshctl config set --help", line.name);
	}
	free(wanted);
	free(conf);
	return status;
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
		status = require_same_settings(cli, &answers);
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
	        settings->public6.length == 0 && ask(&answers, settings, ASK_PUBLIC_ADDRESS) &&
	        answer[0] != '\0') {
		snprintf(line, sizeof line, "public_address %s", answer);
		edit_line(&edit, FILE_CONF, 0, "public_address", line);
		status = edit_save(&edit);
	}
	edit_fini(&edit);
	return status;
}
