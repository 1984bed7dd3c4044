/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl config`: reads and edits meshd.conf. Validation is left to config_parse(), which checks the whole
 * result before anything is written.
 */
#include <stdlib.h>
#include <string.h>

#include "cli/commands/config_effects.h"
#include "cli/host/config_edit.h"
#include "cli/render/text.h"
#include "proto/util/alloc.h"
#include "store/codec/lines.h"
#include "store/config/spelling.h"
#include "store/os/file.h"

enum { LINE_SIZE = 1024 };

static bool check_setting(const char *name)
{
	char remedy[LINE_SIZE];

	snprintf(remedy, sizeof remedy, "%s", _("See meshd.conf(5) for the available settings."));
	for (unsigned i = 0; config_setting_name(i) != NULL; i++) {
		if (strcmp(name, config_setting_name(i)) == 0)
			return true;
		if (spelling_is_near(name, config_setting_name(i)))
			snprintf(remedy, sizeof remedy, _("Did you mean %s?"), config_setting_name(i));
	}
	fail_as(ERROR_NOT_FOUND, remedy, _("unknown setting \"%s\""), name);
	return false;
}

/* Returns a new array of {"setting", "value"} for each `setting` line in `conf` (all lines if NULL). */
static json_t *find_lines(const char *conf, const char *setting)
{
	struct lines lines = lines_of(text_bytes(conf));
	struct line line;
	json_t *found = json_array();

	while (lines_next(&lines, &line)) {
		if (line.count < 2 || (setting != NULL && !field_is(line.fields[0], setting)))
			continue;
		struct bytes name = line.fields[0];
		struct bytes last =
		        line.fields[(line.count < LINE_FIELDS_MAX ? line.count : LINE_FIELDS_MAX) - 1];
		size_t length = (size_t)(last.data + last.length - line.fields[1].data);

		json_array_append_new(found, json_pack("{s:s%, s:s%}", "setting", name.data, name.length,
		                                     "value", line.fields[1].data, length));
	}
	return found;
}

static const char *line_field(const json_t *lines, size_t index, const char *name)
{
	return json_string_value(json_object_get(json_array_get(lines, index), name));
}

/* Prints settings without validating meshd.conf, so that the operator can inspect an invalid file. */
enum exit_status command_config_get(struct cli *cli)
{
	const char *setting = cli->argv[0];
	struct path path = path_join(cli->paths.etc, config_file_names[FILE_CONF]);

	if (setting != NULL && !check_setting(setting))
		return EXIT_USAGE;
	char *conf = file_read(path.text);

	if (conf == NULL)
		return fail_file(path.text);
	json_t *lines = find_lines(conf, setting);

	for (size_t i = 0; i < json_array_size(lines); i++) {
		if (setting == NULL)
			print("%-15s ", line_field(lines, i, "setting"));
		print("%s\n", line_field(lines, i, "value"));
	}
	if (setting != NULL && json_array_size(lines) == 0 && !cli->is_json)
		fprintf(stderr, _("%s is not set. See meshd.conf(5) for the default.\n"), setting);
	print_json(lines);
	free(conf);
	return EXIT_OK;
}

/* Joins the arguments into one line of meshd.conf. Returns false after printing an error. */
static bool read_line(const struct cli *cli, char line[LINE_SIZE])
{
	size_t used = 0, value_offset = strlen(cli->argv[0]) + 1;

	if (!check_setting(cli->argv[0]))
		return false;
	for (unsigned i = 0; i < cli->argc && used < LINE_SIZE; i++)
		used += (size_t)snprintf(
		        line + used, LINE_SIZE - used, "%s%s", i > 0 ? " " : "", cli->argv[i]);
	if (cli->argc > 1)
		setting_to_ascii(cli->argv[0], line + value_offset, LINE_SIZE - value_offset);
	return setting_check_text(cli->argv[0], line, used < LINE_SIZE);
}

/*
 * Changes meshd.conf in memory. `line` is the command's arguments, joined; `old` has the setting's current
 * lines, from find_lines(). Returns false after printing an error.
 */
typedef bool change_fn(struct edit *edit, const char *line, const json_t *old);

/* Returns the address in `value` whose family differs from that of `wanted`, or one of length 0. */
static struct address other_family_in(const char *value, const struct address *wanted)
{
	struct line words;
	struct address present;

	line_split(value, value + strlen(value), &words);
	for (unsigned i = 0; i < words.count && i < LINE_FIELDS_MAX; i++) {
		struct bytes word = words.fields[i];

		if (address_parse((const char *)word.data, word.length, &present) == RESULT_OK &&
		        present.length != wanted->length)
			return present;
	}
	return (struct address){.length = 0};
}

/*
 * public_address can have an address in each family, on one line or two. A single new address replaces only
 * the one in its own family; anything else replaces both.
 */
static void set_public_address(struct edit *edit, const char *line, const json_t *old)
{
	const char *value = edit->cli->argv[1];
	struct address wanted;
	bool is_address = edit->cli->argc == 2 && address_parse(value, strlen(value), &wanted) == RESULT_OK;
	char start[LINE_SIZE], kept[LINE_SIZE];

	for (size_t i = 0; i < json_array_size(old); i++) {
		const char *old_value = line_field(old, i, "value");
		struct address other =
		        is_address ? other_family_in(old_value, &wanted) : (struct address){.length = 0};

		snprintf(start, sizeof start, "public_address %s", old_value);
		if (other.length > 0)
			snprintf(kept, sizeof kept, "public_address %s", address_text(&other).text);
		edit_line(edit, FILE_CONF, 0, start, other.length > 0 ? kept : NULL);
	}
	edit_line(edit, FILE_CONF, 0, line, line);
}

static bool has_several_values(const json_t *lines)
{
	return json_array_size(lines) > 1 ||
	       (json_array_size(lines) == 1 && strpbrk(line_field(lines, 0, "value"), " \t") != NULL);
}

static bool set_line(struct edit *edit, const char *line, const json_t *old)
{
	const char *setting = edit->cli->argv[0];
	char remedy[LINE_SIZE];

	/* "queue_quota MESSAGES MIB [FRIEND]" replaces only that friend's quota, or only the default. */
	if (strcmp(setting, "queue_quota") == 0) {
		char start[LINE_SIZE];
		struct line words;

		line_split(line, line + strlen(line), &words);
		struct bytes name = words.count > 3 ? words.fields[3] : text_bytes("");

		snprintf(start, sizeof start, "queue_quota * * %.*s #", (int)name.length,
		        (const char *)name.data);
		edit_line(edit, FILE_CONF, 0, start, line);
		return true;
	}
	if (strcmp(setting, "public_address") == 0 && has_several_values(old)) {
		set_public_address(edit, line, old);
		return true;
	}
	if (json_array_size(old) > 1) {
		snprintf(remedy, sizeof remedy,
		        _("To change a single value, remove the old one and add the new one:\n"
		          "  meshctl config unset %s VALUE\n"
		          "  meshctl config add %s VALUE"),
		        setting, setting);
		fail_as(ERROR_CONFLICT, remedy,
		        _("%s has several values, and this would replace all of them"), setting);
		return false;
	}
	edit_line(edit, FILE_CONF, 0, setting, line);
	return true;
}

static bool add_line(struct edit *edit, const char *line, const json_t *old)
{
	char same[LINE_SIZE + sizeof " #"];

	(void)old;
	snprintf(same, sizeof same, "%s #", line);
	edit_line(edit, FILE_CONF, 0, same, line);
	return true;
}

static bool remove_lines(struct edit *edit, const char *line, const json_t *old)
{
	(void)old;
	if (edit_line(edit, FILE_CONF, 0, line, NULL) || edit->cli->argc == 1)
		return true;
	fail_as(ERROR_NOT_FOUND, "meshctl config get", _("meshd.conf has no line \"%s\""), line);
	return false;
}

/* Prints the entries of `lines` that are not in `others`, diff-style. Returns how many it printed. */
static unsigned print_difference(const char *sign, const json_t *lines, const json_t *others)
{
	unsigned count = 0;

	for (size_t i = 0; i < json_array_size(lines); i++) {
		if (list_contains(others, json_array_get(lines, i)))
			continue;
		print("%s %s %s" STYLE_END "\n", sign, line_field(lines, i, "setting"),
		        line_field(lines, i, "value"));
		count++;
	}
	return count;
}

/* Prints which `meshctl setup` command to run, if `setting` has no effect without it. */
static void print_next_step(const char *setting)
{
	static const struct {
		const char *setting, *part;
	} parts[] = {{"relay", "relay"}, {"outbound_limit", "exit"}, {"publish", "publisher"}};

	for (size_t i = 0; i < ARRAY_COUNT(parts); i++) {
		if (strcmp(setting, parts[i].setting) == 0)
			print(_("To finish enabling this, run:\n"
			        "  meshctl setup %s\n"),
			        parts[i].part);
	}
}

static void report_change(
        const struct cli *cli, const struct settings *settings, const json_t *old, const json_t *new)
{
	const char *setting = cli->argv[0];
	unsigned count = print_difference(STYLE_BAD "-", old, new);

	count += print_difference(STYLE_GOOD "+", new, old);
	if (count == 0)
		print("%s", _("Nothing to change.\n"));
	/* The ingress must restart to update the port in its routing rule, even before it has a domain. */
	else if (strcmp(setting, "home") == 0)
		print("%s", _("To apply the change, run:\n"
		              "  meshctl service restart ingress\n"));
	if ((json_array_size(new) > 0 && config_warn_if_unused(cli, settings, setting)) || count == 0)
		return;
	if (json_array_size(new) > 0 && strcmp(setting, "alert_command") == 0)
		print("%s",
		        _("meshd is sending a test alert through this command. If the command fails, the\n"
		          "alert is mailed to alert_to instead. If nothing arrives, run:\n"
		          "  meshctl status\n"));
	else if (json_array_size(new) > 0 && strcmp(setting, "dns_command") == 0)
		print("%s", _("To see which records meshd will change, run:\n"
		              "  meshctl dns\n"));
	else if (json_array_size(new) > 0 && strcmp(setting, "alert_to") == 0 &&
	         strchr(line_field(new, 0, "value"), '@') != NULL)
		print(_("meshd is sending a test alert to %s.\n"
		        "If it doesn't arrive, check your mail server's log and run:\n"
		        "  meshctl status\n"),
		        line_field(new, 0, "value"));
	else if (json_array_size(new) > 0 && strcmp(line_field(new, 0, "value"), "no") != 0)
		print_next_step(setting);
}

/* Parses the files as edited so far. Returns false if they are invalid. Always call config_fini(). */
static bool parse_edit(const struct edit *edit, struct config *config)
{
	struct config_error error;

	return config_parse((const char *const *)edit->texts, config, &error) == RESULT_OK;
}

/* Makes and saves the change, and reports its effects. */
static enum exit_status change_setting(struct edit *edit, change_fn *change, const char *line)
{
	const struct cli *cli = edit->cli;
	json_t *old = find_lines(edit->texts[FILE_CONF], cli->argv[0]);
	struct config before, after;
	bool was_valid = parse_edit(edit, &before);
	bool is_changed = change(edit, line, old);
	bool can_compare = parse_edit(edit, &after) && was_valid;
	enum exit_status status = EXIT_FAILED;

	if (is_changed && (!can_compare || config_confirm_change(cli, &before, &after)))
		status = edit_save(edit);
	if (status == EXIT_OK) {
		json_t *new = find_lines(edit->texts[FILE_CONF], cli->argv[0]);

		report_change(cli, &after.settings, old, new);
		if (can_compare)
			config_print_losses(&before, &after);
		json_decref(new);
	}
	config_fini(&before);
	config_fini(&after);
	json_decref(old);
	return status;
}

static enum exit_status apply(struct cli *cli, change_fn *change)
{
	char line[LINE_SIZE];
	struct edit edit;
	enum exit_status status = EXIT_FAILED;

	if (!read_line(cli, line))
		return EXIT_USAGE;
	if (edit_open_unchecked(&edit, cli))
		status = change_setting(&edit, change, line);
	edit_fini(&edit);
	/* Apply a new lifetime now, or mail could expire before the periodic relay-config run. */
	if (status == EXIT_OK && strcmp(cli->argv[0], "queue_lifetime") == 0)
		status = command_relay_config(cli);
	return status;
}

enum exit_status command_config_set(struct cli *cli)
{
	return apply(cli, set_line);
}

enum exit_status command_config_add(struct cli *cli)
{
	return apply(cli, add_line);
}

enum exit_status command_config_unset(struct cli *cli)
{
	return apply(cli, remove_lines);
}
