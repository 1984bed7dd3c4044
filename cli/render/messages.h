/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The wording of every diagnosis and warning, by its code (proto/health/finding.h).
 *
 * Each text is an untranslated template. finding_text.c translates it and replaces these placeholders:
 *
 *   {member}       the member concerned, as a label for people
 *   {witness}      the member that sent the canary whose reply is quoted
 *   {handle}       {member} as the argument of a command: its name, or a prefix of its key
 *   {as}           " as OTHER_NAME" if that member's name is too like another's to be used; else nothing
 *   {key}          that member's whole key
 *   {ask}          "ask MEMBER to type: ", or nothing if the member is this server
 *   {domain} {host} {address} {preference} {count}     the finding's fields of the same meaning
 *   {pool}         the pool zone, and {parent} the zone that delegates it
 *   {detail}       the finding's detail code, in words
 *   {since}        "5 min ago"
 *   {time} {friends_time}                              our clock and our friends', as local time
 *   {expired}      when a signature expired, as local time
 *   {net} {mx} {vpn_address} {public_address} {port}   facts about this server
 *   {vpn_unit}     the name of the VPN's systemd unit, before the "@"
 *   {config_error} {config_remedy}                     what is wrong in a configuration file
 *
 * Text that another party wrote is never a placeholder: it is printed as a quotation after `quote`.
 */
#pragma once

struct message_template {
	const char *code;
	const char *failure;  /* it is only for findings with this failure, and precedes the code's other; or
	                         NULL */
	const char *headline; /* first line of `status`; NULL if the code never makes the headline */
	const char *text;     /* describes the problem */
	const char *caveat;   /* follows the text if the finding has a detail; or NULL */
	const char *quote;    /* introduces the finding's quoted `reason`; NULL if it has none */
	const char *remedy;   /* one step per line; NULL if the operator can only wait */
	const char *unknown_member; /* stands for {member} if the finding names none; NULL: "a friend" */
};

/* The tables of diagnosis_messages.c and warning_messages.c. Each ends with a NULL code. */
extern const struct message_template diagnosis_templates[], warning_templates[];

/*
 * Returns the template (static storage) for a finding with `code` and `failure` ("": none), or NULL if this
 * version does not know the code.
 */
const struct message_template *message_template_find(const char *code, const char *failure);
