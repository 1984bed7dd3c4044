/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/commands/init_answers.h"

#include <getopt.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/common/paste.h"
#include "cli/host/autodetect.h"
#include "cli/host/config_edit.h"
#include "proto/util/assert.h"
#include "store/codec/lines.h"
#include "store/os/file.h"

enum { SETTINGS_MAX = 32 };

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

/* --- Options --- */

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

/* Validates the option `word`. Stores it as the answer to its question, or else writes it to `extra`. */
static enum exit_status apply_option(const struct cli *cli, struct answers *answers, const char *word,
        const char *setting, const char *typed, FILE *extra)
{
	struct config_error error;
	char value[VALUE_SIZE];

	if (!setting_check_text(setting, typed, strlen(typed) < VALUE_SIZE))
		return EXIT_USAGE;
	snprintf(value, sizeof value, "%s", typed);
	setting_to_ascii(setting, value, sizeof value);
	if (value[0] != '\0' && !is_valid_setting(setting, value, &error))
		return fail_setting(cli, &error);
	for (enum question_id id = 0; id < QUESTION_COUNT; id++) {
		bool is_repeatable = id == ASK_POOL || id == ASK_PUBLIC_ADDRESS;
		bool is_additional_value =
		        is_repeatable && answers->values[id][0] != '\0' && value[0] != '\0';

		if (strcmp(questions[id].setting, setting) != 0 || is_additional_value)
			continue;
		if (!is_repeatable && answers->is_given[id] && strcmp(answers->values[id], value) != 0)
			return fail_repeated_option(word);
		snprintf(answers->values[id], VALUE_SIZE, "%s", value);
		answers->is_given[id] = true;
		return EXIT_OK;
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

bool answers_ask_for_invitation(struct answers *answers)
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

enum exit_status answers_parse_options(const struct cli *cli, struct answers *answers)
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
			status = apply_option(cli, answers, word, "vpn_address", optarg, extra);
		else if (option >= OPTION_FIRST_SETTING)
			status = apply_option(cli, answers, word,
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

/* --- Questions --- */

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
		print(_("%s is not a public address, so senders cannot reach it.\n"
		        "Use your router's external address.\n"),
		        answer);
		return false;
	}
	return true;
}

bool answers_ask(struct answers *answers, const struct settings *given, enum question_id id)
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
		setting_to_ascii(questions[id].setting, answer, sizeof answer);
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

enum exit_status answers_complete(const struct cli *cli, struct answers *answers)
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
			has_input = answers_ask(answers, &given.settings, id);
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

/* --- meshd.conf --- */

enum vpn_kind answers_vpn(const struct answers *answers)
{
	return vpn_kind_of(answers->values[ASK_VPN_ADDRESS]);
}

char *answers_render(const struct answers *answers, const uint8_t key[KEY_SIZE])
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

		if (id == ASK_VPN_ADDRESS && answers_vpn(answers) != VPN_UNMANAGED)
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

enum exit_status answers_check(const struct cli *cli, const struct answers *answers)
{
	const uint8_t any_key[KEY_SIZE] = {0};
	char *conf = answers_render(answers, any_key);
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

/* --- Repeating a command --- */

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

enum exit_status answers_add_defaults(
        const struct cli *cli, struct answers *answers, const char *conf, const char *vpn)
{
	const struct answers given = *answers;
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
			        cli, answers, line.name, line.name, is_managed_vpn ? vpn : line.value, extra);
	}
	MEMORY(fclose(extra) == 0);
	free(given.extra_lines);
	return status;
}

static enum exit_status fail_late_option(const char *remedy, const char *setting)
{
	return fail_as(ERROR_USAGE, remedy, _("this server is already set up with a different %s"), setting);
}

enum exit_status answers_require_unchanged(const struct cli *cli, const struct answers *answers)
{
	uint8_t key[KEY_SIZE];

	if (answers_vpn(answers) != VPN_UNMANAGED && answers_vpn(answers) != vpn_config_kind(&cli->paths))
		return fail_late_option("", "VPN");
	if (!load_public_key(cli, key))
		return EXIT_FAILED;
	char *conf = file_read(path_join(cli->paths.etc, config_file_names[FILE_CONF]).text);
	char *wanted = answers_render(answers, key);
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
