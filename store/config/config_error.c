/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/config/config_error.h"

#include <errno.h>
#include <libintl.h>
#include <stdio.h>
#include <string.h>

#define N_(message) message

const char *const config_file_names[CONFIG_FILE_COUNT] = {"meshd.conf", "friends", "domains", "blocked"};

static const char *const domain_errors[DOMAIN_ERROR_COUNT] = {
        [DOMAIN_EMPTY] = N_("it is empty. Use a domain such as example.org"),
        [DOMAIN_TOO_LONG] = N_("it is longer than 253 characters"),
        [DOMAIN_IS_ADDRESS] = N_("it is an IP address. Use a domain such as example.org"),
        [DOMAIN_UPPER_CASE] = N_("it must be lowercase"),
        [DOMAIN_CONTROL_CHARACTER] = N_("it contains a space or a control character"),
        [DOMAIN_NOT_ASCII] = N_("it is not ASCII. Write it in Punycode (xn--)"),
        [DOMAIN_WILDCARD] = N_("wildcards are not supported. List each domain"),
        [DOMAIN_AT_SIGN] = N_("it contains an @. Use only the part after the @"),
        [DOMAIN_BAD_CHARACTER] = N_("only letters, digits, hyphens and dots are allowed"),
        [DOMAIN_SINGLE_LABEL] = N_("it has only one label. Use a domain such as example.org"),
        [DOMAIN_TRAILING_DOT] = N_("it ends in a dot. Remove the dot"),
        [DOMAIN_NUMERIC_TLD] = N_("it ends in a number, like an IP address"),
        [DOMAIN_EMPTY_LABEL] = N_("it begins with a dot or has two dots in a row"),
        [DOMAIN_LABEL_TOO_LONG] = N_("a label is longer than 63 characters"),
        [DOMAIN_HYPHEN_AT_EDGE] = N_("a label begins or ends with a hyphen"),
        [DOMAIN_RESERVED_HYPHENS] = N_("only xn-- labels may have hyphens in positions 3 and 4"),
        [DOMAIN_BAD_IDN] = N_("it is not valid under IDNA2008. If it exists, use its xn-- spelling"),
};

static const char *const member_name_errors[MEMBER_NAME_ERROR_COUNT] = {
        [MEMBER_NAME_EMPTY] = N_("it is empty"),
        [MEMBER_NAME_TOO_LONG] = N_("it is longer than 32 characters"),
        [MEMBER_NAME_BAD_CHARACTER] = N_("only letters, digits and underscores are allowed"),
};

static const char *const key_errors[KEY_ERROR_COUNT] = {
        [KEY_TRUNCATED] = N_("it is truncated. A key has 58 characters"),
        [KEY_TOO_LONG] = N_("it is too long. A key has 58 characters"),
        [KEY_BAD_CHARACTER] = N_("only a-z and 2-7 are allowed. Copy it again"),
        [KEY_BAD_CHECKSUM] = N_("its checksum is wrong. Copy it again"),
};

/* Returns table[index], translated, or "" if there is no such entry (`index` may come from JSON). */
static const char *look_up(const char *const *table, unsigned count, unsigned index)
{
	return index < count && table[index] != NULL ? gettext(table[index]) : "";
}

const char *domain_error_text(enum domain_error error)
{
	return look_up(domain_errors, DOMAIN_ERROR_COUNT, error);
}

const char *member_name_error_text(enum member_name_error error)
{
	return look_up(member_name_errors, MEMBER_NAME_ERROR_COUNT, error);
}

const char *key_error_text(enum key_error error)
{
	return look_up(key_errors, KEY_ERROR_COUNT, error);
}

#define DELETE_ONE N_("Delete one of the two lines.")

static const struct description {
	const char *name;
	const char *reason; /* format with up to two %s: the subject and second_argument() */
	const char *remedy; /* NULL if there is none or config_error_remedy() generates it */
} descriptions[CONFIG_ERROR_COUNT] = {
        [CONFIG_OK] = {"ok", N_("no error"), NULL},
        [CONFIG_FILE_MISSING] = {"file_missing", N_("the file is missing"), NULL},
        [CONFIG_UNREADABLE] = {"unreadable", "%s%s", NULL},
        [CONFIG_PUNCTUATION] = {"punctuation",
                N_("the character %s is not allowed. Separate the values with spaces only"), NULL},
        [CONFIG_INVISIBLE_CHARACTER] = {"invisible_character",
                N_("the line contains an invisible character or a curly quote"),
                N_("Delete the line and retype it.")},
        [CONFIG_UTF16] = {"utf16", N_("the file is encoded in UTF-16"), N_("Save the file as UTF-8.")},

        [CONFIG_UNKNOWN_SETTING] = {"unknown_setting", N_("unknown setting \"%s\""),
                N_("See meshd.conf(5) for the available settings.")},
        [CONFIG_MISSPELLED_SETTING] = {"misspelt_setting", N_("unknown setting \"%s\". Did you mean %s?"),
                NULL},
        [CONFIG_NO_VALUE] = {"no_value", N_("%s has no value"), N_("Add a value or delete the line.")},
        [CONFIG_TOO_MANY_VALUES] = {"too_many_values", N_("%s has too many values. The maximum is %s"), NULL},
        [CONFIG_ONE_PER_LINE] = {"one_per_line", N_("%s has too many values"),
                N_("Put each value on its own line.")},
        [CONFIG_DUPLICATE] = {"duplicate", N_("%s appears twice"), DELETE_ONE},
        [CONFIG_BAD_CHOICE] = {"bad_choice", N_("%s must be one of: %s"), NULL},
        [CONFIG_BAD_PORT] = {"bad_port", N_("\"%s\" is not a port. Use a number from 1 to 65535"), NULL},
        [CONFIG_BAD_ADDRESS] = {"bad_address",
                N_("\"%s\" is not a valid host IP address (examples: 10.66.0.21, fd42::1)"), NULL},
        [CONFIG_UNUSABLE_ADDRESS] = {"unusable_address",
                N_("%s is a loopback, link-local or reserved address, which other servers cannot reach"),
                NULL},
        [CONFIG_BAD_NETWORK] = {"bad_network", N_("\"%s\" is not a network (example: 198.51.100.0/24)"),
                NULL},
        [CONFIG_BAD_MAIL_ADDRESS] = {"bad_mail_address",
                N_("\"%s\" is not an email address (example: luz@another.example)"), NULL},
        [CONFIG_BAD_PIN] = {"bad_pin", N_("\"%s\" is not an SPKI pin (64 hexadecimal digits)"), NULL},
        [CONFIG_BAD_DATE] = {"bad_date", N_("\"%s\" is not a date (example: 2026-12-21)"), NULL},
        [CONFIG_BAD_DOMAIN] = {"bad_domain", N_("invalid domain \"%s\": %s"), NULL},
        [CONFIG_BAD_NAME] = {"bad_name", N_("invalid name \"%s\": %s"), NULL},
        [CONFIG_BAD_KEY] = {"bad_key", "KEY: %s%s", NULL},
        [CONFIG_BAD_LIMIT] = {"bad_limit", N_("%s must be \"no\" or a number up to %s"), NULL},
        [CONFIG_BAD_QUOTA] = {"bad_quota",
                N_("expected: queue_quota MESSAGES MIB [NAME], with 1 to 10000000 messages and 1 to 1048576 "
                   "MiB"),
                N_("Example: queue_quota 10000 4096")},
        [CONFIG_BAD_LIFETIME] = {"bad_lifetime", N_("queue_lifetime must be a number of days from 30 to 100"),
                N_("Example: queue_lifetime 60")},
        [CONFIG_BAD_CERTIFICATE] = {"bad_certificate",
                N_("certificate needs absolute paths to a TLS key and its chain, or \"none\""),
                N_("Example: certificate /etc/ssl/mail/key.pem /etc/ssl/mail/fullchain.pem")},
        [CONFIG_BAD_QUARANTINE] = {"bad_quarantine",
                N_("expected: quarantine DAYS MIB, with 1 to 3650 days or \"forever\", and 1 to 1048576 MiB"),
                N_("See meshd.conf(5) for the available settings.")},
        [CONFIG_BAD_COMMAND] = {"bad_command",
                N_("expected a command as /PATH/PROGRAM [ARGUMENT...], without shell syntax"),
                N_("Put the command in a script and use the script's path.")},
        [CONFIG_BAD_HOME] = {"bad_home",
                N_("expected: home HOST PORT [pin HEX] [proxy] [container] [hidden]"),
                N_("See meshd.conf(5) for the available settings.")},
        [CONFIG_BAD_PUBLIC_ADDRESS] = {"bad_public_address",
                N_("\"%s\" is not an IP address, a lowercase host name or \"auto\""), NULL},
        [CONFIG_MIXED_PUBLIC_ADDRESS] = {"mixed_public_address",
                N_("public_address takes IP addresses, one host name or \"auto\", but not a mix"), NULL},
        [CONFIG_SECOND_PUBLIC_ADDRESS] = {"second_public_address",
                N_("there is already a public_address for %s"), DELETE_ONE},
        [CONFIG_TOO_MANY_POOLS] = {"too_many_pools", N_("at most two pools are allowed"),
                N_("Delete one of the lines.")},

        [CONFIG_BAD_FRIEND_LINE] = {"bad_friend_line",
                N_("expected: NAME KEY ADDRESS [PORT [HOST...]] [allowed]"),
                N_("Delete this line, then run:\n"
                   "  meshctl friend add")},
        [CONFIG_BAD_DOMAIN_LINE] = {"bad_domain_line",
                N_("expected one domain per line: DOMAIN, or DOMAIN from NAME"), NULL},
        [CONFIG_BAD_BLOCKED_LINE] = {"bad_blocked_line", N_("expected: KEY NAME [YYYY-MM-DD [released]]"),
                N_("Delete this line, then run:\n"
                   "  meshctl block NAME")},
        [CONFIG_OWN_ADDRESS] = {"own_address", N_("%s has the same VPN address as this server"),
                N_("Use the key line from your friend's server.")},
        [CONFIG_SAME_NAME_OR_KEY] = {"same_name_or_key", N_("%s and %s have the same name or key"),
                DELETE_ONE},
        [CONFIG_SAME_ADDRESS] = {"same_address", N_("%s and %s have the same VPN address"),
                N_("Ask both friends for their current key lines.")},
        [CONFIG_UNKNOWN_FRIEND] = {"unknown_friend", N_("%s is not in the friends file"), NULL},
        [CONFIG_FRIEND_IS_BLOCKED] = {"friend_is_blocked", N_("%s is also in the friends file"), DELETE_ONE},
        [CONFIG_TOO_MANY_FRIENDS] = {"too_many_friends", N_("a server can have at most %s%s friends"),
                N_("For each friend that you can do without, run:\n"
                   "  meshctl friend remove NAME")},
        [CONFIG_TOO_MANY_DOMAINS] = {"too_many_domains",
                N_("the names of a server's domains can total at most %s%s KiB"),
                N_("For each domain that you can do without, run:\n"
                   "  meshctl domain remove DOMAIN")},
        [CONFIG_TOO_MANY_EXITS] = {"too_many_exits", N_("a relay can have at most %s%s exits"),
                N_("To stop using an exit, run:\n"
                   "  meshctl config unset exit NAME")},

        [CONFIG_NO_NAME] = {"no_name", N_("the \"name\" setting is missing"),
                N_("Add a line such as: name luz")},
        [CONFIG_NO_VPN_ADDRESS] = {"no_vpn_address", N_("the \"vpn_address\" setting is missing"),
                N_("Add a line such as: vpn_address 10.66.0.21")},
        [CONFIG_NO_POOL] = {"no_pool", N_("\"publish yes\" requires a pool"),
                N_("Add a line such as: pool mx.libre.example")},
        [CONFIG_NO_PUBLIC_ADDRESS] = {"no_public_address", N_("\"%s yes\" requires a public IPv4 address"),
                N_("Add a line such as: public_address 203.0.113.21")},
        [CONFIG_DYNAMIC_PUBLISHER] = {"dynamic_publisher",
                N_("a publisher needs a fixed public_address for its glue record in the parent zone"),
                N_("Set a fixed IP address, or let a friend publish the zone.")},
        [CONFIG_PUBLISHER_NOT_RELAY] = {"publisher_not_relay", N_("a publisher must also be a relay"),
                N_("Set either \"relay yes\" or \"publish no\".")},
        [CONFIG_ADDRESS_NOT_PUBLIC] = {"address_not_public",
                N_("public_address %s is private or reserved, so it is not reachable from the Internet"),
                N_("Use your router's public address. If it doesn't have one, omit the setting.\n"
                   "For a trial on a local network, see test_networks in meshd.conf(5).")},
        [CONFIG_POOL_IS_CLAIMED] = {"pool_is_claimed", N_("%s is the pool zone, so it cannot have mailboxes"),
                N_("Use a different domain or rename the pool.")},
        [CONFIG_ALERT_TO_LOCAL_DOMAIN] = {"alert_to_own_domain",
                N_("alert_to is in your own domain %s, so alerts would not arrive during an outage"),
                N_("Use a mailbox on another server.")},
        [CONFIG_HOME_IS_RELAY] = {"home_is_relay",
                N_("the relay uses port %s%s on this machine, so mail for your domains would loop"),
                N_("Move your mail server to another port, such as 26, then run:\n"
                   "  meshctl config set home localhost 26")},
        [CONFIG_PORT_CONFLICT] = {"port_conflict",
                N_("port and ingress_port must differ, and neither can be 25, 2527 or 2587"),
                N_("See meshd.conf(5) for the available settings.")},
};

const char *config_error_name(enum config_error_code code)
{
	return descriptions[code].name;
}

enum config_error_code config_error_from_name(const char *name)
{
	enum config_error_code code = 0;

	while (code < CONFIG_ERROR_COUNT && strcmp(descriptions[code].name, name) != 0)
		code++;
	return code;
}

/* Returns the message's second argument: `other`, or `detail` as text. `number` is scratch space. */
static const char *second_argument(const struct config_error *error, char *number, size_t size)
{
	if (error->code == CONFIG_UNREADABLE)
		return strerror(error->detail);
	if (error->code == CONFIG_BAD_DOMAIN)
		return domain_error_text((enum domain_error)error->detail);
	if (error->code == CONFIG_BAD_NAME)
		return member_name_error_text((enum member_name_error)error->detail);
	if (error->code == CONFIG_BAD_KEY)
		return key_error_text((enum key_error)error->detail);
	if (error->code == CONFIG_TOO_MANY_VALUES || error->code == CONFIG_BAD_LIMIT ||
	        error->code == CONFIG_HOME_IS_RELAY || error->code == CONFIG_TOO_MANY_FRIENDS ||
	        error->code == CONFIG_TOO_MANY_DOMAINS || error->code == CONFIG_TOO_MANY_EXITS) {
		snprintf(number, size, "%d", error->detail);
		return number;
	}
	return error->other;
}

struct config_message config_error_reason(const struct config_error *error)
{
	struct config_message message;
	char number[sizeof "-2147483648"];

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
	snprintf(message.text, sizeof message.text, gettext(descriptions[error->code].reason), error->subject,
	        second_argument(error, number, sizeof number));
#pragma GCC diagnostic pop
	return message;
}

struct config_message config_error_text(const struct paths *paths, const struct config_error *error)
{
	struct config_message message, reason = config_error_reason(error);
	struct path path = path_join(paths->etc, config_file_names[error->file]);

	if (error->line > 0)
		snprintf(message.text, sizeof message.text, gettext("%s, line %u: %.1024s"), path.text,
		        error->line, reason.text);
	else
		snprintf(message.text, sizeof message.text, "%s: %.1024s", path.text, reason.text);
	return message;
}

struct config_message config_error_remedy(const struct paths *paths, const struct config_error *error)
{
	struct config_message message = {""};
	struct path path = path_join(paths->etc, config_file_names[error->file]);
	const char *remedy = descriptions[error->code].remedy;
	const char *intro = gettext("To fix this, run:");

	if (error->code == CONFIG_FILE_MISSING && error->file == FILE_CONF)
		snprintf(message.text, sizeof message.text, "%s\n  meshctl init", intro);
	else if (error->code == CONFIG_FILE_MISSING)
		snprintf(message.text, sizeof message.text, "%s\n  touch %s", intro, path.text);
	else if (error->code == CONFIG_UNREADABLE && error->detail == EACCES)
		snprintf(message.text, sizeof message.text, "%s\n  chgrp meshd %s; chmod g+r %s", intro,
		        path.text, path.text);
	else if (remedy != NULL)
		snprintf(message.text, sizeof message.text, "%s", gettext(remedy));
	return message;
}
