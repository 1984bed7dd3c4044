/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The wording of every diagnosis and warning, by its code (proto/health/findings.def).
 *
 * Each text is an untranslated template. finding_text.c translates it and replaces these placeholders:
 *
 *   {member}       the member concerned, as a label for people
 *   {handle}       {member} as the argument of a command: its name, or a prefix of its key
 *   {as}           " as OTHER_NAME" if that member's name is too like another's to be used; else nothing
 *   {key}          that member's whole key
 *   {domain} {host} {address} {preference} {count}     the finding's fields of the same meaning
 *   {messages} {recipients} {connections} {days}       {count} with its unit, such as "1 message"
 *   {queueing}     a sentence about how long the relays will queue our mail
 *   {pool}         the pool zone, and {parent} the zone that delegates it
 *   {records}      the A records of a static MX, each with a line feed; nothing if the MX is in a pool
 *   {own_mx}       the MX record for the domain's own address, with a line feed, if that is our server's
 *   {backup}       a preference that puts our name after the MX {preference} {host}
 *   {ttl}          for how long senders may keep the domain's MX records
 *   {spf}          the SPF record that the domain needs for its exits, as a line of a zone file
 *   {detail}       the finding's detail code, in words
 *   {since}        "5 min ago"
 *   {expired}      when a signature or a message expires, as local time; {time} is the present
 *   {mx} {vpn_address} {public_address} {port}         facts about this server
 *   {home}         the setting `home`, without pins; and {home_port} its port
 *   {mta_unit}     the mail server's systemd unit
 *   {path}         the directory of the ingress, unless a fact names another
 *   {config_error} {config_remedy}                     what is wrong in a configuration file
 *
 * A line that begins with {if CONDITION} is left out unless that holds here, so that no remedy has a command
 * which this server would refuse:
 *
 *   known_vpn      `meshctl service` can start the VPN; foreign_vpn is the opposite
 *   no_address     meshd knows no public address of this server
 *   no_detail      the finding has no detail
 *   no_relay       this server does not offer to relay
 *   auto_address   `public_address auto` would work: the VPN is managed, and this server is no publisher
 *
 * Text that another party wrote is never a placeholder: it is printed as a quotation after `quote`. Each
 * string of meshd's that becomes a placeholder passes command_word().
 */
#pragma once

struct message_template {
	const char *code;
	/* If set, the entry only words this case of its code: it has no remedies and no unknown_member. */
	const char *detail;
	const char *failure;  /* it is only for findings with this failure, and precedes the code's other; or
	                         NULL */
	const char *headline; /* first line of `status`; NULL if the code never makes the headline */
	const char *text;     /* describes the problem */
	const char *caveat;   /* follows the text if the finding has a detail; or NULL */
	const char *quote;    /* introduces the finding's quoted `reason`; NULL if it has none */
	const char *impact;   /* what happens to mail in the meantime, printed after the quotation; or NULL */
	/* Sentences, with commands and records on indented lines. NULL if the operator can only wait. */
	const char *remedy;
	/* Replaces the remedy if the finding "is_removable". For advice to delete something. */
	const char *removal;
	const char *own_remedy;     /* replaces the remedy if {member} is this server; or NULL */
	const char *unknown_member; /* stands for {member} if the finding names none; NULL: "a friend" */
};

/* The remedy for any fault of our own relay. */
extern const char own_relay_remedy[];

/* The tables of the three *_messages.c. Each ends with a NULL code. */
extern const struct message_template diagnosis_templates[], warning_templates[], fact_templates[];

/*
 * Returns the template for a finding with `code`, `detail` and `failure` ("": none). It has the remedy of the
 * code, whatever the detail. Its own `code` is NULL if this version does not know the code.
 */
struct message_template message_template_find(const char *code, const char *detail, const char *failure);
