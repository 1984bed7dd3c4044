/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl absence-notice away|expiring NAME SECONDS`: prints the subject and body of the mail that a relay
 * sends to a friend's alert address while that friend's home is down. The address may be anybody's, so the
 * mail contains no text that the friend has chosen (SPEC 8.14).
 */
#include <string.h>

#include "cli/cli.h"
#include "cli/render/age.h"
#include "proto/jobs.h"
#include "store/lines.h"

static void print_notice(
        enum notice_kind kind, const struct config *config, const char *friend, const char *duration)
{
	const char *relay = config->settings.name;

	if (kind == NOTICE_HOME_DOWN) {
		print(_("The mail server of %s is away\n\n"), friend);
		print(_("The relay %s has not been able to deliver to it for %s.\n"
		        "While it is down, this relay queues new mail for %u days.\n"
		        "While it answers and defers, senders keep their mail, for some days.\n"),
		        relay, duration, config->queue_lifetime_days);
	} else {
		print(_("Mail for %s will bounce soon\n\n"), friend);
		print(_("The relay %s has queued mail that it cannot deliver.\n"
		        "The oldest message goes back to its sender in %s.\n"),
		        relay, duration);
		if (config->queue_lifetime_days < QUEUE_LIFETIME_MAX_DAYS)
			print("%s", _("To keep it longer, ask each relay's operator to run: meshctl config "
			              "set queue_lifetime 100\n"));
	}
	print("%s", _("\nYou can read the queued mail now. Log in to that server. There, type: meshctl "
	              "rescue Maildir\n"
	              "If it is dead, take its backup to any machine. There, type: meshctl rescue FILE "
	              "Maildir\n"));
	print(_("\nAt the server of %s, type: meshctl status\n\n"
	        "You get this mail because that server has your address as alert_to.\n"),
	        friend);
}

enum exit_status command_absence_notice(struct cli *cli)
{
	enum notice_kind kind = NOTICE_HOME_DOWN;
	struct config config;
	uint64_t seconds;
	bool is_loaded;

	while (kind < NOTICE_KINDS && strcmp(cli->argv[0], notice_kind_names[kind]) != 0)
		kind++;
	if (kind == NOTICE_KINDS || !field_number(text_bytes(cli->argv[2]), INT64_MAX, &seconds))
		return fail_as(
		        ERROR_INVALID_VALUE, "", "%s", _("the kind or the duration is not understood"));
	is_loaded = load_config(cli, &config);
	if (is_loaded)
		print_notice(kind, &config, cli->argv[1], age_text((int64_t)seconds).text);
	config_fini(&config);
	return is_loaded ? EXIT_OK : EXIT_FAILED;
}
