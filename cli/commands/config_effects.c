/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/commands/config_effects.h"

#include <string.h>

#include "cli/host/control_client.h"
#include "cli/render/summary.h"
#include "cli/render/text.h"
#include "proto/util/alloc.h"
#include "store/config/config_files.h"

/* --- Changes that endanger stored mail --- */

static bool has_relay(const struct cli *cli, const struct settings *settings)
{
	return settings->relay || config_has_relay_queue(&cli->paths);
}

static bool confirm_lifetime(const struct cli *cli, const struct config *old, unsigned days)
{
	unsigned old_days = old->queue_lifetime_days;

	if (days >= old_days || !has_relay(cli, &old->settings))
		return true;
	print(_("This lowers the queue lifetime from %u to %u days, even for mail that is already queued.\n"
	        "Older messages will bounce if their next delivery attempt fails. To see their age, run:\n"
	        "  meshctl queue\n"),
	        old_days, days);
	return cli_confirm(cli, _("Lower the queue lifetime?"));
}

/* A retention period of 0 days means forever. */
static bool confirm_retention(const struct cli *cli, unsigned old_days, unsigned days)
{
	unsigned count;

	if (days == 0 || (old_days != 0 && days >= old_days) ||
	        (count_quarantined(cli, &count) && count == 0))
		return true;
	print(ngettext("This deletes quarantined mail that is more than %u day old. To see it, run:\n"
	               "  meshctl quarantine list\n",
	              "This deletes quarantined mail that is more than %u days old. To see it, run:\n"
	              "  meshctl quarantine list\n",
	              days),
	        days);
	return cli_confirm(cli, _("Shorten the retention period?"));
}

bool config_confirm_change(const struct cli *cli, const struct config *old, const struct config *new)
{
	return confirm_lifetime(cli, old, new->queue_lifetime_days) &&
	       confirm_retention(cli, old->settings.quarantine_days, new->settings.quarantine_days);
}

/* --- Changes that stop something --- */

bool config_accepts_outbound(const struct settings *settings)
{
	return settings_is_exit(settings) && !settings->drain;
}

void config_print_exit_stopped(void)
{
	print("%s", _("This exit now defers new outbound mail. If a friend has no other exit, their\n"
	              "mail will wait on their server and bounce after a few days.\n"));
}

static bool is_relaying(const struct settings *settings)
{
	return settings->relay && !settings->observe;
}

static bool is_publishing(const struct settings *settings)
{
	return settings->publish && !settings->observe;
}

static bool sends_alerts(const struct settings *settings)
{
	return settings_have_alert_destination(settings) || settings_alert_postmaster(settings);
}

static void print_losses_for_friends(const struct settings *old, const struct settings *new)
{
	if (config_accepts_outbound(old) && !config_accepts_outbound(new))
		config_print_exit_stopped();
	if (is_relaying(old) && !is_relaying(new))
		print("%s", _("This server no longer offers to relay. A friend who has no other relay may\n"
		              "stop receiving mail.\n"));
	if (is_publishing(old) && !is_publishing(new))
		print("%s", _("This server no longer updates the pool zone. If an NS record still points\n"
		              "here, senders may get outdated addresses or none.\n"));
	if (new->friend_count > 0 && (old->vpn.port != new->vpn.port ||
	                                     address_compare(&old->vpn.address, &new->vpn.address) != 0))
		print("%s", _("Your friends still have your old VPN address and port, so they may not reach\n"
		              "this server. Send them your new key line:\n"
		              "  meshctl key\n"));
}

void config_print_losses(const struct config *old, const struct config *new)
{
	const struct settings *before = &old->settings, *after = &new->settings;

	print_losses_for_friends(before, after);
	for (unsigned i = 0; i < before->pool_count && after->domain_count > 0; i++) {
		if (!domain_names_contain(after->pools, after->pool_count, before->pools[i].text))
			print(_("Mail may stop arriving if an MX record still points into %s.\n"
			        "To see the records that you need now, run:\n"
			        "  meshctl dns\n"),
			        before->pools[i].text);
	}
	if (before->exit_count > 0 && after->exit_count == 0)
		print("%s", _("You have no exit left. Mail sent through the smarthost will wait on your\n"
		              "server and bounce after a few days. To stop using the smarthost, run:\n"
		              "  meshctl undo outbound\n"));
	if (sends_alerts(before) && !sends_alerts(after))
		print("%s", _("This server will no longer alert you when mail stops arriving.\n"));
	if (old->is_relay_log_on_disk && !new->is_relay_log_on_disk)
		print("%s", _("The relay's log will be deleted from the disk within a minute.\n"));
}

/* --- Settings that this server does not use --- */

enum need { NEEDS_RELAY, NEEDS_EXIT, NEEDS_DOMAIN };

/* Settings that are not listed apply to every server, or config_parse() rejects them where they don't. */
static const struct {
	const char *setting;
	enum need need;
} needs[] = {
        {"certificate", NEEDS_RELAY},
        {"drain", NEEDS_RELAY},
        {"outbound_bounces", NEEDS_EXIT},
        {"outbound_limit", NEEDS_RELAY},
        {"queue_lifetime", NEEDS_RELAY},
        {"queue_quota", NEEDS_RELAY},
        {"relay_log", NEEDS_RELAY},
        {"dns_command", NEEDS_DOMAIN},
        {"exit", NEEDS_DOMAIN},
        {"home", NEEDS_DOMAIN},
        {"ingress_port", NEEDS_DOMAIN},
        {"mta", NEEDS_DOMAIN},
        {"quarantine", NEEDS_DOMAIN},
};

/* Returns why a setting has no effect here, with %s in place of its name, or NULL if `need` is met. */
static const char *unmet_text(const struct cli *cli, const struct settings *settings, enum need need)
{
	if (need == NEEDS_RELAY && !has_relay(cli, settings))
		return _("%s has no effect here, because this server is not a relay.");
	if (need == NEEDS_EXIT && settings->outbound_limit == 0)
		return _("%s has no effect here, because this server is not an exit.");
	if (need == NEEDS_DOMAIN && settings->domain_count == 0)
		return _("%s has no effect here until you add a domain. It belongs on the server that has "
		         "the mailboxes.");
	return NULL;
}

/* Names this server's relays or exits. Prints nothing if it has none, or meshd does not answer. */
static void print_where(const struct cli *cli, enum need need)
{
	json_t *view;

	if (need == NEEDS_DOMAIN)
		return;
	client_call(cli, "status", 0, NULL, &view);
	const json_t *servers = need == NEEDS_EXIT ? json_object_get(field_object(view, "outbound"), "exits")
	                                           : json_object_get(view, "relays");

	if (json_array_size(servers) > 0)
		print_wrapped_with(stderr, 0, _("To apply it to your mail, run the same command on %s."),
		        list_names(servers, "name").text);
	json_decref(view);
}

bool config_warn_if_unused(const struct cli *cli, const struct settings *settings, const char *setting)
{
	for (size_t i = 0; i < ARRAY_COUNT(needs); i++) {
		if (strcmp(setting, needs[i].setting) != 0)
			continue;
		const char *text = unmet_text(cli, settings, needs[i].need);

		if (text == NULL)
			return false;
		fflush(stdout);
		print_wrapped_with(stderr, 0, text, setting); /* even with --json */
		print_where(cli, needs[i].need);
		return true;
	}
	return false;
}
