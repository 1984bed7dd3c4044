/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Checks that the simulator exercises every meshctl command that changes state. A new command needs a row
 * here, giving either the incident that runs it or the reason it is not simulated.
 */
#include <string.h>

#include "cli/command.h"
#include "tests/simulation/incident_names.h"
#include "tests/unit/support/unit.h"

#define COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))

#define ONLY_READS "read-only"
#define ONLY_MAILS "only formats a notice; jobs.c models the job"
#define NO_QUARANTINE "the quarantine is not modeled"

static const struct use {
	const char *command;
	const char *incident; /* name, as passed to --only */
	const char *reason;   /* if there is no incident */
} uses[] = {
        {"check", .incident = "check"},
        {"queue hold", .incident = "hold-queue"},
        {"queue release", .incident = "release-blocked"},
        {"queue flush", .incident = "flush-queue"},
        {"queue delete", .reason = "outbound mail is not modeled"},
        {"queue forward", .incident = "forward-queue"},
        {"quarantine show", .reason = ONLY_READS},
        {"quarantine release", .reason = NO_QUARANTINE},
        {"quarantine delete", .reason = NO_QUARANTINE},
        {"rescue", .reason = "the rescue server has no core, signs nothing and defers all mail"},

        {"init", .reason = "runs once per member as a setup step"},
        {"key", .reason = ONLY_READS},
        /*
         * Covers only `setup relay` and `setup mx-key`. The other subcommands don't affect the core or, like
         * outbound mail, are not modeled.
         */
        {"setup", .incident = "leave"},
        {"undo", .incident = "leave"},
        {"config get", .reason = ONLY_READS},
        {"config set", .incident = "lower-quota"},
        {"config add", .incident = "add-pool"},
        {"config unset", .incident = "add-pool"},
        {"backup", .incident = "make-backup"},
        {"restore", .incident = "lose-disk"},
        {"service restart", .incident = "restart-service"},
        {"service stop", .incident = "stop-service"},
        {"service log", .reason = ONLY_READS},

        {"friend add", .incident = "add-friend"},
        {"friend allow", .incident = "deny-friend"},
        {"friend deny", .incident = "deny-friend"},
        {"friend remove", .incident = "remove-friend"},
        {"block", .incident = "block"},
        {"unblock", .incident = "block"},
        {"domain add", .incident = "move-domain"},
        {"domain remove", .incident = "remove-domain"},
        {"route add", .incident = "add-route"},
        {"route remove", .incident = "add-route"},
        {"drain", .incident = "drain"},
        {"leave", .incident = "leave"},

        {"complete", .reason = ONLY_READS},
        {"explain", .reason = ONLY_READS},
        {"next-step", .reason = ONLY_READS},
        {"read-file", .reason = ONLY_READS},
        {"codes", .reason = ONLY_READS},
        {"relay-config", .reason = ONLY_READS},
        {"dns", .reason = "changes only the advice on DNS records"},
        {"vpn-monitor", .incident = "remove-friend"},
        {"alert", .reason = ONLY_MAILS},
        {"absence-notice", .reason = ONLY_MAILS},
        {"quarantine-notice", .reason = NO_QUARANTINE},
};

static bool only_inspects(const struct command *command)
{
	const char *verb = strchr(command->name, ' ');

	return command->group == GROUP_INSPECT || strcmp(command->name, "trace") == 0 ||
	       (verb != NULL && strcmp(verb, " list") == 0);
}

static bool has_row(const struct command *command)
{
	for (const struct use *use = uses; use < uses + COUNT_OF(uses); use++) {
		if (strcmp(use->command, command->name) == 0)
			return true;
	}
	return false;
}

static bool is_command(const char *name)
{
	for (const struct command *command = command_table; command->name != NULL; command++) {
		if (strcmp(command->name, name) == 0)
			return true;
	}
	return false;
}

static void each_command_that_changes_state_has_a_row(void **state)
{
	(void)state;
	for (const struct command *command = command_table; command->name != NULL; command++) {
		if (!only_inspects(command) && !has_row(command))
			fail_msg("meshctl %s needs a row in " __FILE__, command->name);
	}
}

static void each_row_has_a_command_and_an_incident_or_a_reason(void **state)
{
	(void)state;
	for (const struct use *use = uses; use < uses + COUNT_OF(uses); use++) {
		if (!is_command(use->command))
			fail_msg("meshctl has no command %s", use->command);
		if (use->incident != NULL ? !simulation_has_incident(use->incident) : use->reason == NULL)
			fail_msg("meshctl %s has neither an incident nor a reason", use->command);
	}
}

UNIT_MAIN(T(each_command_that_changes_state_has_a_row), T(each_row_has_a_command_and_an_incident_or_a_reason))
