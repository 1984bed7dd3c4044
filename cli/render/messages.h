/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Message templates for findings, looked up by code (proto/health/findings.def).
 *
 * finding_text.c translates each template and fills in these placeholders:
 *
 *   {member}       display name of the member concerned
 *   {handle}       that member as a command argument: its name or a key prefix
 *   {as}           " as OTHER_NAME" if the name is too similar to another member's; otherwise empty
 *   {key}          that member's full key
 *   {domain} {host} {address} {preference} {count}     fields of the finding
 *   {messages} {recipients} {connections} {days}       {count} with its unit, such as "1 message"
 *   {working}      the relays that still receive our mail
 *   {queueing}     a sentence about how long the relays will queue our mail
 *   {pool}         the pool zone; {parent} is the zone that delegates it
 *   {detail}       the finding's detail code, in words
 *   {since}        the finding's age, such as "5min ago"
 *   {expired}      when a signature or message expires, in local time; {time} is the current time
 *   {mx} {vpn_address} {public_address} {port}         this server's MX name, addresses and ingress port
 *   {name}         this server's name
 *   {home}         the `home` setting, without pins; {home_host} and {home_port} are its parts
 *   {mta_unit}     the mail server's systemd unit
 *   {path}         the ingress directory, unless a fact overrides it
 *   {config_error} {config_remedy}                     a configuration error and its fix
 *
 * A line that starts with {if CONDITION} is printed only if the condition holds, so that remedies contain
 * only commands that work on this server:
 *
 *   known_vpn      `meshctl service` can start the VPN; external_vpn is the opposite
 *   shared_vpn     a friend may be able to cut our links: any VPN but the managed WireGuard
 *   suspect        another friend's relay still works, and so could gain from an attack
 *   failing        a connected relay is broken; disconnected: such relays do not account for {count}
 *   working        {working} is not empty
 *   wireguard      the managed VPN is WireGuard
 *   established    the initial setup is over
 *   known_mta      the mail server is Postfix or Exim
 *   undecided      the MX record for {domain} waits for the operator to ask for a move
 *   smarthost      outbound mail is set up
 *   removable      the finding has "is_removable"; keep is the opposite
 *   no_address     meshd does not know this server's public address
 *   count          the finding has this field; likewise domain and pool
 *   redacted       this is an alert, which omits a {domain} that is not ours; named is the opposite
 *   several        {count} is more than one
 *   exit           {member} is one of our exits
 *   no_detail      the finding has no detail
 *   auto_address   `public_address auto` would work: the VPN is managed and this server is not a publisher
 *
 * Text from other parties is never a placeholder; it is printed as a quotation after `quote`. Every string
 * from meshd is sanitized by command_word() before it is substituted.
 */
#pragma once

struct message_template {
	const char *code;
	/* If set, matches only this detail. The code's general entry supplies remedies and unknown_member. */
	const char *detail;
	/* If set, the entry applies to this failure only, and must come before the code's general entry. */
	const char *failure;
	/*
	 * The title for screens, alerts and events, starting in lowercase. It may use only {member}, {domain}
	 * and {pool}, since events record little else. If NULL, the general entry supplies it.
	 */
	const char *headline;
	const char *text;   /* describes the problem */
	const char *caveat; /* follows the text if the finding has a detail; or NULL */
	const char *quote;  /* introduces the finding's quoted `reason`; NULL if it has none */
	const char *impact; /* what happens to mail in the meantime, printed after the quotation; or NULL */
	/* Sentences, with commands on indented lines. NULL if the operator can only wait. */
	const char *remedy;
	/* Replaces the remedy if the finding has "is_removable", meaning that deletion is safe to advise. */
	const char *removal_remedy;
	const char *self_remedy;    /* replaces the remedy if {member} is this server; or NULL */
	const char *unknown_member; /* fallback for {member}; NULL means "a friend" */
};

/* The remedy for any problem with the local relay. */
extern const char local_relay_remedy[];

/* The remedy for a wrong or missing DNS record. Only `meshctl dns` prints a domain's records. */
extern const char dns_remedy[];

/* The remedy for any problem with an MTA-STS policy. */
extern const char sts_remedy[];

/* Defined in *_messages.c. Each table ends with a NULL code. */
extern const struct message_template diagnosis_templates[], warning_templates[], fact_templates[];

/*
 * Returns the template for `code`, `detail` and `failure` ("" for none). The remedy does not depend on the
 * detail. For an unknown code, the result's `code` is NULL.
 */
struct message_template message_template_find(const char *code, const char *detail, const char *failure);
