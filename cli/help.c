/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl --help` and `meshctl COMMAND --help`, from the table of commands.
 */
#include <string.h>

#include "cli/command.h"
#include "cli/render/text.h"

enum { NAME_COLUMNS = 19 }; /* width of the column with the name of a command or option */

/* `--help` lists these first and last, instead of with their groups. */
static const char *const everyday_commands[] = {"status", "check", "doctor", "why", "dns", "trace",
        "queue list", "quarantine list", "quarantine release", "log", NULL};
static const char *const pool_commands[] = {"dnssec", "zone", NULL};

static const char *const group_titles[GROUP_HIDDEN] = {
        [GROUP_INSPECT] = N_("Monitoring:"),
        [GROUP_MAIL] = N_("Queue and quarantine:"),
        [GROUP_SET_UP] = N_("Setup and maintenance:"),
        [GROUP_CONFIGURE] = N_("Friends and domains:"),
        [GROUP_STOP] = N_("Taking a relay out of service:"),
};

static void print_entry(const char *name, const char *value, const char *description)
{
	struct label label;

	snprintf(label.text, sizeof label.text, "%s%s%s", name, value != NULL ? " " : "",
	        value != NULL ? translate(value) : "");
	int padding = NAME_COLUMNS - text_width(label.text, strlen(label.text));

	if (padding > 0)
		printf("  %s%*s", label.text, padding, "");
	else /* the label fills its column, so the description begins on the next line */
		printf("  %s\n  %*s", label.text, NAME_COLUMNS, "");
	print_wrapped(stdout, 2 + NAME_COLUMNS, translate(description));
}

static void print_title(const char *title)
{
	print("\n" STYLE_STRONG "%s" STYLE_END "\n", title);
}

void help_print_usage(FILE *out, const struct command *command)
{
	fprintf(out, "%s meshctl %s", _("usage:"), command->name);
	for (unsigned i = 0; i < COMMAND_OPTIONS_MAX && command->options[i].name != NULL; i++) {
		const struct command_option *option = &command->options[i];

		if (option->value != NULL)
			fprintf(out, " [%s %s]", option->name, translate(option->value));
		else
			fprintf(out, " [%s]", option->name);
	}
	if (command->synopsis != NULL)
		fprintf(out, " %s", translate(command->synopsis));
	fputc('\n', out);
}

void help_print_usages(FILE *out, const char *noun)
{
	for (const struct command *command = command_table; command->name != NULL; command++) {
		if (command_has_noun(command, noun))
			help_print_usage(out, command);
	}
}

static void print_examples(const struct command *command)
{
	for (unsigned i = 0; i < COMMAND_EXAMPLES_MAX && command->examples[i] != NULL; i++)
		printf("  meshctl %s\n", command->examples[i]);
}

static void print_noun(const char *noun)
{
	help_print_usages(stdout, noun);
	putchar('\n');
	for (const struct command *command = command_table; command->name != NULL; command++) {
		if (command_has_noun(command, noun))
			print_entry(command->name, NULL, command->summary);
	}
	print_title(_("Examples:"));
	for (const struct command *command = command_table; command->name != NULL; command++) {
		if (command_has_noun(command, noun))
			print_examples(command);
	}
}

static void print_named(const char *title, const char *const *names)
{
	print_title(title);
	for (const struct command *command = command_table; command->name != NULL; command++) {
		if (words_contain(names, command->name))
			print_entry(command->name, NULL, command->summary);
	}
}

void help_print_list(const char *noun)
{
	if (noun != NULL) {
		print_noun(noun);
		return;
	}
	printf("%s meshctl %s\n", _("usage:"), _("[OPTION]... COMMAND [ARGUMENT]..."));
	printf("\n%s\n", _("To get started, run \"meshctl init\". Each command names the next one."));
	print_named(_("Everyday commands:"), everyday_commands);
	for (enum command_group group = 0; group < GROUP_HIDDEN; group++) {
		print_title(_(group_titles[group]));
		for (const struct command *command = command_table; command->name != NULL; command++) {
			if (command->group == group && !words_contain(everyday_commands, command->name) &&
			        !words_contain(pool_commands, command->name))
				print_entry(command->name, NULL, command->summary);
		}
	}
	print_named(_("With a pool:"), pool_commands);
	print_title(_("Options:"));
	for (const struct command_option *option = global_options; option->name != NULL; option++)
		print_entry(option->name, option->value, option->help);
	printf("\n%s\n", _("Run \"meshctl COMMAND --help\" for details and examples."));
}

void help_print_command(const struct command *command)
{
	help_print_usage(stdout, command);
	if (command->group == GROUP_HIDDEN)
		return;
	putchar('\n');
	print_wrapped(stdout, 0, translate(command->summary));
	if (command->details != NULL) {
		const char *details = translate(command->details);

		putchar('\n');
		if (strchr(details, '\n') != NULL) /* already formatted, so do not wrap it */
			puts(details);
		else
			print_wrapped(stdout, 0, details);
	}
	if (command->options[0].name != NULL)
		print_title(_("Options:"));
	for (unsigned i = 0; i < COMMAND_OPTIONS_MAX && command->options[i].name != NULL; i++)
		print_entry(command->options[i].name, command->options[i].value, command->options[i].help);
	print_title(_("Examples:"));
	print_examples(command);
}
