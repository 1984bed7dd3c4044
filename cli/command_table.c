/* SPDX-License-Identifier: GPL-3.0-or-later */
#include <string.h>

#include "cli/command.h"

/* clang-format off */
const struct command command_table[] = {
	/* --- Inspect --- */
	{
		.name = "status", .run = command_status, .group = GROUP_INSPECT, .is_plugin = true,
		.summary = N_("show whether mail arrives; if not, why and what to do"),
		.options = {{"--watch", NULL, N_("refresh the screen every two seconds")}},
		.examples = {"status", "status --json"},
	},
	{
		.name = "check", .run = command_check, .group = GROUP_INSPECT, .is_plugin = true,
		.synopsis = N_("[DOMAIN]"), .max_arguments = 1,
		.summary = N_("run the checks now"),
		.examples = {"check", "check luz.example"},
	},
	{
		.name = "doctor", .run = command_doctor, .group = GROUP_INSPECT, .is_plugin = true,
		.summary = N_("check this machine for problems"),
		.options = {{"--mta-sts", NULL, N_("offer an MTA-STS policy to domains that have none")}},
		.examples = {"doctor", "doctor --mta-sts"},
	},
	{
		.name = "why", .run = command_why, .group = GROUP_INSPECT,
		.synopsis = N_("DOMAIN|ADDRESS"), .min_arguments = 1, .max_arguments = 1,
		.summary = N_("explain the delivery path of a domain, step by step"),
		.examples = {"why luz.example"},
	},
	{
		.name = "members", .run = command_members, .group = GROUP_INSPECT,
		.summary = N_("list the members, with address, last contact and version"),
		.examples = {"members"},
	},
	{
		.name = "dnssec", .run = command_dnssec, .group = GROUP_INSPECT,
		.summary = N_("check the pool's signatures; print DS records when they are safe"),
		.details = N_("It also guides the adding and the removing of a publisher."),
		.examples = {"dnssec"},
	},
	{
		.name = "log", .run = command_log, .group = GROUP_INSPECT,
		.synopsis = N_("[WORD]"), .max_arguments = 1,
		.summary = N_("show recent events"),
		.options = {{"--follow", NULL, N_("go on, and print each new event; for short: -f")}},
		.examples = {"log", "log luz.example", "log --follow"},
	},
	{
		.name = "metrics", .run = command_metrics, .group = GROUP_INSPECT,
		.summary = N_("print metrics for Prometheus"),
		.examples = {"metrics"},
	},
	{
		.name = "serve", .run = command_serve, .group = GROUP_INSPECT,
		.synopsis = N_("[PORT]"), .max_arguments = 1,
		.summary = N_("serve the status page and the metrics at 127.0.0.1"),
		.details = N_("The default port is 10656. To keep it running, type: "
			"meshctl setup web"),
		.examples = {"serve", "serve 8080"},
	},

	/* --- Messages --- */
	{
		.name = "trace", .run = command_trace, .group = GROUP_MAIL,
		.synopsis = N_("ADDRESS"), .min_arguments = 1, .max_arguments = 1,
		.summary = N_("find the relayed messages from or to an address"),
		.details = N_("It looks in the queues of your relays, in the log of your ingress and in the "
			"quarantine. A domain stands for all its addresses."),
		.options = {{"--since", N_("TIME"), N_("leave out what came before: 2h, 14:00, 2026-12-26")}},
		.examples = {"trace marta@luz.example --since 14:00", "trace bank.example --since 3d"},
	},
	{
		.name = "queue list", .run = command_queue_list, .group = GROUP_MAIL,
		.summary = N_("show the queued mail, with age, sender and reason"),
		.examples = {"queue"},
	},
	{
		.name = "queue hold", .run = command_queue_hold, .group = GROUP_MAIL,
		.synopsis = N_("MEMBER|DOMAIN"), .min_arguments = 1, .max_arguments = 1,
		.summary = N_("neither deliver nor bounce queued mail"),
		.examples = {"queue hold ana", "queue hold ana.example"},
	},
	{
		.name = "queue release", .run = command_queue_release, .group = GROUP_MAIL,
		.synopsis = N_("MEMBER|DOMAIN"), .min_arguments = 1, .max_arguments = 1,
		.summary = N_("deliver held mail, also that of a blocked member"),
		.options = {{"--yes", NULL, N_("do not ask")}},
		.examples = {"queue release ana"},
	},
	{
		.name = "queue flush", .run = command_queue_flush, .group = GROUP_MAIL,
		.synopsis = N_("MEMBER|DOMAIN"), .min_arguments = 1, .max_arguments = 1,
		.summary = N_("retry queued mail now"),
		.examples = {"queue flush ana"},
	},
	{
		.name = "queue forward", .run = command_queue_forward, .group = GROUP_MAIL,
		.synopsis = N_("NAME"), .min_arguments = 1, .max_arguments = 1,
		.summary = N_("let a former friend's queued mail follow its MX"),
		.details = N_("This is the last resort: the mail fails SPF there, and may bounce."),
		.examples = {"queue forward rosa"},
	},
	{
		.name = "quarantine list", .run = command_quarantine_list, .group = GROUP_MAIL,
		.summary = N_("list relayed messages that your mail server has refused"),
		.examples = {"quarantine"},
	},
	{
		.name = "quarantine show", .run = command_quarantine_show, .group = GROUP_MAIL,
		.synopsis = "ID", .min_arguments = 1, .max_arguments = 1,
		.summary = N_("print a quarantined message"),
		.examples = {"quarantine show ID >message.eml"},
	},
	{
		.name = "quarantine release", .run = command_quarantine_release, .group = GROUP_MAIL,
		.synopsis = "ID...", .min_arguments = 1, .max_arguments = MANY_ARGUMENTS,
		.summary = N_("submit a quarantined message to your mail server again"),
		.details = N_("If the server refuses it again, it is sent as an attachment. If that is "
			"refused too, it stays. Nobody gets a bounce."),
		.examples = {"quarantine release ID"},
	},
	{
		.name = "quarantine delete", .run = command_quarantine_delete, .group = GROUP_MAIL,
		.synopsis = "ID...", .min_arguments = 1, .max_arguments = MANY_ARGUMENTS,
		.summary = N_("delete a quarantined message"),
		.examples = {"quarantine delete ID"},
	},
	{
		.name = "rescue", .run = command_rescue, .group = GROUP_MAIL, .needs_no_net = true,
		.synopsis = N_("[FILE] DIRECTORY"), .min_arguments = 1, .max_arguments = 2,
		.summary = N_("copy your queued mail, while your server is down"),
		.details = N_("It writes unfiltered copies into a Maildir. The originals stay queued. If the "
			"machine is dead, type it on another, with the file of meshctl backup, or - for a "
			"pipe."),
		.options = {{"--to", N_("ADDRESS"), N_("copy only the mail for this recipient")},
			{"--minutes", N_("NUMBER"), N_("end after so many minutes, not after 10")}},
		.examples = {"rescue Maildir", "rescue luz.tar Maildir",
			"rescue --to luz@luz.example luz.tar Maildir"},
	},

	/* --- Set up --- */
	{
		.name = "init", .run = command_init, .group = GROUP_SET_UP, .needs_no_net = true,
		.synopsis = N_("[--SETTING VALUE]... [LINE]"), .max_arguments = MANY_ARGUMENTS,
		.parses_own_options = true,
		.summary = N_("create this server's key and configuration"),
		.details = N_("It asks for a friend's key line and the main settings, and starts meshd. "
			"It takes the pool and the kind of VPN from that line, and adds the friend. Every "
			"setting of meshd.conf(5) is also an option, with - for _."),
		.options = {{"--yes", NULL, N_("do not ask")},
			{"--vpn", "tinc|wireguard", N_("create a VPN with your friends")},
			{"--allow", NULL, N_("let this friend carry your mail")},
			{"--deny", NULL, N_("do not let this friend carry your mail")}},
		.examples = {"init", "init --vpn wireguard --public-address auto",
			"init --yes --name luz --vpn-address 10.66.0.21"},
	},
	{
		.name = "key", .run = command_key, .group = GROUP_SET_UP,
		.summary = N_("print the key line to give to a friend"),
		.examples = {"key"},
	},
	{
		.name = "setup", .run = command_setup, .group = GROUP_SET_UP,
		.synopsis = N_("PART [ARGUMENT...]"), .min_arguments = 1, .max_arguments = 12,
		.summary = N_("configure this machine as a home, relay, exit or publisher"),
		.details = N_("It shows what it would change, and asks. The parts:\n"
			"  home    say to which mail server your relayed mail goes\n"
			"  relay   accept and queue mail for friends\n"
			"  exit    relay, and send friends' own mail: to 200 recipients a day, or LIMIT\n"
			"  outbound  send your mail through friends: all who offer it, or NAME...\n"
			"  publisher  publish the pool zone from this machine's name server\n"
			"  vpn     renew the VPN's firewall, or make your own tinc reconnect at once\n"
			"  web     serve the status page and the metrics at 127.0.0.1\n"
			"  mx-key  change the TLS key that senders see at port 25\n"
			"  certificate  get a CA's certificate for that key, for MTA-STS"),
		.options = {
			{"--dry-run", NULL, N_("only show the changes; exit with 1 if there are any")},
			{"--yes", NULL, N_("do not ask")},
			{"--print", NULL, N_("print the shell script that would make the changes")},
			{"--server", N_("NAME"), N_("for outbound: print the lines for this mail server")},
		},
		.examples = {"setup relay --dry-run", "setup home mail.provider.example 25",
			"setup exit 500", "setup outbound --server mailcow ana rosa"},
	},
	{
		.name = "undo", .run = command_undo, .group = GROUP_SET_UP,
		.synopsis = N_("[PART]"), .max_arguments = 1,
		.summary = N_("revert the changes made by setup"),
		.details = N_("Your own later changes stay. Without PART it reverts all parts, and stops the "
			"VPN that init created."),
		.examples = {"undo relay", "undo"},
	},
	{
		.name = "config get", .run = command_config_get, .group = GROUP_SET_UP,
		.synopsis = N_("[SETTING]"), .max_arguments = 1,
		.summary = N_("print a setting of meshd.conf, or all"),
		.examples = {"config get", "config get pool"},
	},
	{
		.name = "config set", .run = command_config_set, .group = GROUP_SET_UP,
		.synopsis = N_("SETTING VALUE..."), .min_arguments = 2, .max_arguments = MANY_ARGUMENTS,
		.summary = N_("change a setting"),
		.details = N_("An invalid value changes nothing. The settings are in: man meshd.conf"),
		.options = {{"--yes", NULL, N_("do not ask")}},
		.examples = {"config set alert_to luz@another.example", "config set language es",
			"config set -- alert_command /usr/bin/logger -t meshd"},
	},
	{
		.name = "config add", .run = command_config_add, .group = GROUP_SET_UP,
		.synopsis = N_("SETTING VALUE..."), .min_arguments = 2, .max_arguments = MANY_ARGUMENTS,
		.summary = N_("add a line to a setting that can have several"),
		.examples = {"config add pool mx.second.example"},
	},
	{
		.name = "config unset", .run = command_config_unset, .group = GROUP_SET_UP,
		.synopsis = N_("SETTING [VALUE...]"), .min_arguments = 1, .max_arguments = MANY_ARGUMENTS,
		.summary = N_("remove a setting, or one of its lines"),
		.options = {{"--yes", NULL, N_("do not ask")}},
		.examples = {"config unset alert_to", "config unset pool mx.second.example"},
	},
	{
		.name = "backup", .run = command_backup, .group = GROUP_SET_UP,
		.synopsis = N_("FILE"), .min_arguments = 1, .max_arguments = 1,
		.summary = N_("save the keys and the configuration"),
		.details = N_("A leaked backup is a stolen server: whoever has it can copy your mail. With - "
			"it goes to a pipe, for age or gpg. It does not hold your mailboxes."),
		.examples = {"backup /root/luz.tar", "backup - | age -p >luz.tar.age"},
	},
	{
		.name = "restore", .run = command_restore, .group = GROUP_SET_UP, .needs_no_net = true,
		.synopsis = N_("FILE"), .min_arguments = 1, .max_arguments = 1,
		.summary = N_("make this machine the server of a backup"),
		.details = N_("It installs the packages of the VPN, and replaces nothing. Never run two "
			"servers with the same key. With - it reads the backup from a pipe."),
		.options = {{"--yes", NULL, N_("do not ask")}},
		.examples = {"restore /root/luz.tar"},
	},
	{
		.name = "service restart", .run = command_service_restart, .group = GROUP_SET_UP,
		.synopsis = N_("SERVICE..."), .min_arguments = 1, .max_arguments = MANY_ARGUMENTS,
		.summary = N_("start a service anew, and at every boot"),
		.details = N_("The services are meshd, ingress, relay, vpn and web."),
		.examples = {"service restart ingress relay"},
	},
	{
		.name = "service stop", .run = command_service_stop, .group = GROUP_SET_UP,
		.synopsis = N_("SERVICE..."), .min_arguments = 1, .max_arguments = MANY_ARGUMENTS,
		.summary = N_("stop a service, and do not start it at boot"),
		.details = N_("The services are meshd, ingress, relay, vpn and web."),
		.examples = {"service stop web"},
	},
	{
		.name = "service log", .run = command_service_log, .group = GROUP_SET_UP,
		.synopsis = N_("SERVICE..."), .min_arguments = 1, .max_arguments = MANY_ARGUMENTS,
		.summary = N_("show the end of a service's own log"),
		.details = N_("The services are meshd, ingress, relay, vpn and web."),
		.examples = {"service log relay"},
	},

	/* --- Friends and domains --- */
	{
		.name = "friend add", .run = command_friend_add, .group = GROUP_CONFIGURE,
		.synopsis = N_("[LINE | MEMBER [as NAME]]"), .max_arguments = MANY_ARGUMENTS,
		.summary = N_("add a friend, by key line or as a known member"),
		.details = N_("Without an argument it waits for you to paste the line that meshctl key "
			"prints at your friend's server. Your friend has to add you, too. It asks whether "
			"a new friend may carry your mail. Without a terminal, the answer is no."),
		.options = {{"--allow", NULL, N_("let this friend carry your mail")},
			{"--deny", NULL, N_("do not let this friend carry your mail")}},
		.examples = {"friend add", "friend add --allow rosa",
			"friend add kx4t7m2qv5wd3ayz as rosita"},
	},
	{
		.name = "friend allow", .run = command_friend_allow, .group = GROUP_CONFIGURE,
		.synopsis = N_("FRIEND"), .min_arguments = 1, .max_arguments = 1,
		.summary = N_("let a friend carry your mail, in and out"),
		.details = N_("As your relay, a friend can read, change or drop its share of your incoming "
			"mail. As your exit, it can send mail that passes your SPF record."),
		.examples = {"friend allow rosa"},
	},
	{
		.name = "friend deny", .run = command_friend_deny, .group = GROUP_CONFIGURE,
		.synopsis = N_("FRIEND"), .min_arguments = 1, .max_arguments = 1,
		.summary = N_("stop a friend from carrying your mail"),
		.details = N_("You stay friends, and can go on carrying that friend's mail."),
		.examples = {"friend deny rosa"},
	},
	{
		.name = "friend remove", .run = command_friend_remove, .group = GROUP_CONFIGURE,
		.synopsis = N_("FRIEND"), .min_arguments = 1, .max_arguments = 1,
		.summary = N_("stop relaying for each other"),
		.details = N_("Queued mail is still delivered. It stays a member if it has other friends. "
			"For a stolen server, use: meshctl block FRIEND"),
		.examples = {"friend remove rosa"},
	},
	{
		.name = "friend list", .run = command_friend_list, .group = GROUP_CONFIGURE,
		.summary = N_("list your friends, and whom you block"),
		.examples = {"friend list"},
	},
	{
		.name = "block", .run = command_block, .group = GROUP_CONFIGURE,
		.synopsis = N_("MEMBER"), .min_arguments = 1, .max_arguments = 1,
		.summary = N_("shut a member out, and hold its queued mail"),
		.details = N_("MEMBER is a name, a key, or the first 8 characters of a key."),
		.examples = {"block eva"},
	},
	{
		.name = "unblock", .run = command_unblock, .group = GROUP_CONFIGURE,
		.synopsis = N_("MEMBER"), .min_arguments = 1, .max_arguments = 1,
		.summary = N_("end a block"),
		.examples = {"unblock eva"},
	},
	{
		.name = "domain add", .run = command_domain_add, .group = GROUP_CONFIGURE,
		.synopsis = N_("DOMAIN..."), .min_arguments = 1, .max_arguments = MANY_ARGUMENTS,
		.summary = N_("add a domain whose mailboxes are here"),
		.details = N_("Your relays accept its mail as soon as its MX names you."),
		.options = {{"--force", NULL, N_("add it even if its MX names a friend")}},
		.examples = {"domain add luz.example"},
	},
	{
		.name = "domain remove", .run = command_domain_remove, .group = GROUP_CONFIGURE,
		.synopsis = N_("DOMAIN..."), .min_arguments = 1, .max_arguments = MANY_ARGUMENTS,
		.summary = N_("remove one of your domains"),
		.examples = {"domain remove luz.example"},
	},
	{
		.name = "domain list", .run = command_domain_list, .group = GROUP_CONFIGURE,
		.summary = N_("list your domains"),
		.examples = {"domain list"},
	},
	{
		.name = "route add", .run = command_route_add, .group = GROUP_CONFIGURE,
		.synopsis = N_("DOMAIN FRIEND"), .min_arguments = 2, .max_arguments = 2,
		.summary = N_("route a domain to a friend without checking its MX"),
		.details = N_("Only a domain that is not in public DNS needs this. The friend must add the "
			"domain, too."),
		.examples = {"route add lan.ana.example ana"},
	},
	{
		.name = "route remove", .run = command_route_remove, .group = GROUP_CONFIGURE,
		.synopsis = N_("DOMAIN"), .min_arguments = 1, .max_arguments = 1,
		.summary = N_("remove a route that you have added"),
		.examples = {"route remove lan.ana.example"},
	},
	{
		.name = "route list", .run = command_route_list, .group = GROUP_CONFIGURE,
		.summary = N_("list the domains that this server relays"),
		.examples = {"route list"},
	},

	/* --- Stop relaying --- */
	{
		.name = "drain", .run = command_drain, .group = GROUP_STOP,
		.synopsis = "[off]", .max_arguments = 1,
		.summary = N_("stop relaying for a while"),
		.details = N_("With a pool, senders use the other relays after five minutes. Queued mail "
			"is still delivered."),
		.examples = {"drain", "drain off"},
	},
	{
		.name = "leave", .run = command_leave, .group = GROUP_STOP,
		.summary = N_("stop relaying for good, and list the remaining steps"),
		.examples = {"leave"},
	},

	/* --- Hidden --- */
	{
		.name = "complete", .run = command_complete, .group = GROUP_HIDDEN, .needs_no_net = true,
		.synopsis = "-- WORD...", .min_arguments = 1, .max_arguments = MANY_ARGUMENTS,
	},
	{
		.name = "explain", .run = command_explain, .group = GROUP_HIDDEN, .needs_no_net = true,
		.synopsis = "REASON", .min_arguments = 1, .max_arguments = 1,
	},
	{.name = "quarantine-notice", .run = command_quarantine_notice, .group = GROUP_HIDDEN},
	{
		.name = "relay-config", .run = command_relay_config, .group = GROUP_HIDDEN,
		.options = {{"--if-changed", NULL,
			N_("do nothing unless a file has changed, or 15 minutes have passed")}},
	},
	{
		.name = "spf-line", .run = command_spf_line, .group = GROUP_HIDDEN, .needs_no_net = true,
		.synopsis = "DOMAIN RECORD", .min_arguments = 2, .max_arguments = 2,
	},
	{.name = "vpn-monitor", .run = command_vpn_monitor, .group = GROUP_HIDDEN},
	{
		.name = "alert", .run = command_alert, .group = GROUP_HIDDEN,
		.synopsis = "KIND [SUBJECT...]", .min_arguments = 1, .max_arguments = MANY_ARGUMENTS,
	},
	{
		.name = "absence-notice", .run = command_absence_notice, .group = GROUP_HIDDEN,
		.synopsis = "away|expiring NAME SECONDS", .min_arguments = 3, .max_arguments = 3,
	},
	{.name = "codes", .run = command_codes, .group = GROUP_HIDDEN, .needs_no_net = true},
	{.name = NULL},
};
/* clang-format on */

const struct command_option global_options[] = {
        {"--json", NULL, N_("print the result, or the error, as JSON")},
        {"--explain", NULL, N_("add the texts for people to the JSON")},
        {"--net", N_("NET"), N_("choose the net, if this server is in several")},
        {"--version", NULL, N_("print the version")},
        {NULL, NULL, NULL},
};

bool command_has_noun(const struct command *command, const char *noun)
{
	size_t length = strlen(noun);

	return strncmp(command->name, noun, length) == 0 && command->name[length] == ' ';
}

const struct command *command_find(const char *first, const char *second)
{
	for (const struct command *command = command_table; command->name != NULL; command++) {
		if (command_has_noun(command, first) ? strcmp(command->name + strlen(first) + 1, second) == 0
		                                     : strcmp(command->name, first) == 0)
			return strchr(first, ' ') == NULL ? command : NULL;
	}
	return NULL;
}
