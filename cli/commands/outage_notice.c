/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl absence-notice away|expiring NAME SECONDS`: prints the subject and body of the outage notice that
 * a relay sends to a friend's alert address. The friend could point that address at a third party, so the
 * notice contains no text under the friend's control (SPEC 8.14).
 */
#include <string.h>

#include "cli/common/cli.h"
#include "cli/render/age.h"
#include "proto/jobs.h"
#include "store/codec/lines.h"

static void print_notice(
        enum notice_kind kind, const struct config *config, const char *friend, const char *duration)
{
	const char *relay = config->settings.name;

	if (kind == NOTICE_HOME_DOWN) {
		print(_("Mail server %s is down\n"
		        "\n"),
		        friend);
		print(_("Relay %s has been unable to deliver mail to your server for %s.\n"
		        "If the server is unreachable, the relay queues new mail for up to %u days.\n"
		        "If it is up but deferring mail, senders keep retrying for only a few days.\n"),
		        relay, duration, config->queue_lifetime_days);
	} else {
		print(_("Mail for %s will bounce soon\n\n"), friend);
		print(_("Relay %s has queued mail that it cannot deliver.\n"
		        "The oldest message will be returned to its sender in %s.\n"),
		        relay, duration);
		if (config->queue_lifetime_days < QUEUE_LIFETIME_MAX_DAYS)
			print("%s", _("To keep it longer, run this on each relay:\n"
			              "  {remote}meshctl config set queue_lifetime 100\n"));
	}
	print("%s", _("\n"
	              "To read the queued mail now, log in to your server and run:\n"
	              "  {remote}meshctl rescue Maildir\n"
	              "If you can't log in, copy its backup to another machine and run:\n"
	              "  {remote}meshctl rescue FILE Maildir\n"));
	print(_("\n"
	        "To diagnose the problem, run this on %s:\n"
	        "  {remote}meshctl status\n"
	        "\n"
	        "You received this notice because that server's alert_to is set to your address.\n"),
	        friend);
}

enum exit_status command_outage_notice(struct cli *cli)
{
	enum notice_kind kind = NOTICE_HOME_DOWN;
	struct config config;
	uint64_t seconds;
	bool is_loaded;

	while (kind < NOTICE_KINDS && strcmp(cli->argv[0], notice_kind_names[kind]) != 0)
		kind++;
	if (kind == NOTICE_KINDS || !field_number(text_bytes(cli->argv[2]), INT64_MAX, &seconds))
		return fail_as(ERROR_INVALID_VALUE, "", "%s", _("invalid notice type or duration"));
	is_loaded = load_config(cli, &config);
	if (is_loaded)
		print_notice(kind, &config, cli->argv[1], age_text((int64_t)seconds).text);
	config_fini(&config);
	return is_loaded ? EXIT_OK : EXIT_FAILED;
}
