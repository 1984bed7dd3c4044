/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/smtp/dsn.h"

#include "proto/smtp/smtp_command.h"
#include "proto/util/alloc.h"

/* Removes and returns the next line together with its continuation lines. */
static struct bytes take_field(struct bytes *text)
{
	struct bytes field = command_take_word(text, '\n');

	while (field.length > 0 && text->length > 0 && (text->data[0] == ' ' || text->data[0] == '\t'))
		field.length += 1 + command_take_word(text, '\n').length;
	return field;
}

/* Copies the VALUE of "TYPE; VALUE", with a single space between words. */
static void copy_typed_value(struct bytes value, char out[REASON_SIZE])
{
	uint8_t unfolded[REASON_SIZE] = {0};
	size_t length = 0;

	command_take_word(&value, ';');
	for (size_t i = 0; i < value.length && length < sizeof unfolded; i++) {
		if (value.data[i] > ' ')
			unfolded[length++] = value.data[i];
		else if (length > 0 && unfolded[length - 1] != ' ')
			unfolded[length++] = ' ';
	}
	sanitize_text(bytes_of(unfolded, length), out);
}

/* Returns true if a word of `text` starts one of the `phrases`, ignoring case. The list ends with NULL. */
static bool mentions(const char *text, const char *const *phrases)
{
	for (; *phrases != NULL; phrases++) {
		for (size_t i = 0; text[i] != '\0'; i++) {
			struct bytes rest = text_bytes(text + i);

			if ((i == 0 || text[i - 1] == ' ' || text[i - 1] == '-') &&
			        command_skip(&rest, *phrases))
				return true;
		}
	}
	return false;
}

/* Checked first, because a rejected sender can also be an "unknown user" or have status 5.1.1. */
static const char *const about_sender[] = {"sender", "verification failed for", "spam", "blacklist",
        "blocklist", "block list", "blocked", "listed", "reputation", "policy", "spf", NULL};

/* Exim, qmail and several large providers send no enhanced status code, or a generic one. */
static const char *const about_recipient[] = {"no such user", "no such recipient", "no such mailbox",
        "no such person", "no mailbox", "unknown user", "unknown recipient", "unknown local", "user unknown",
        "recipient unknown", "user not found", "recipient not found", "mailbox not found",
        "user does not exist", "mailbox does not exist", "account does not exist", "user doesn't have",
        "invalid recipient", "invalid mailbox", "unrouteable address", "mailbox unavailable",
        "mailbox is disabled", "mailbox is full", "mailbox full", "over quota", NULL};

/* Returns true if `status` (RFC 3463) or `text` blames the recipient or the message, not the sender. */
static bool is_routine(struct bytes status, const char *text, bool is_remote_reply)
{
	static const char *const statuses[] = {
	        "5.1.1", "5.1.3", "5.1.6",           /* no such mailbox */
	        "5.4.1",                             /* the same, at Microsoft 365 */
	        "5.2.1", "5.2.2", "4.2.2",           /* the mailbox is disabled or full */
	        "5.1.2", "5.1.10", "5.4.4", "5.4.6", /* the domain has no mail server */
	        "4.4.1", "4.4.3", "4.4.4",           /* its servers never answered */
	        "5.2.3", "5.3.4"                     /* the message is too large */
	};

	if (is_remote_reply && mentions(text, about_sender))
		return false;
	if (mentions(text, about_recipient))
		return true;
	for (size_t i = 0; i < ARRAY_COUNT(statuses); i++) {
		if (command_is(status, statuses[i]))
			return true;
	}
	/* Postfix reports a null MX as 5.1.0, but receivers use that status to reject senders. */
	return command_is(status, "5.1.0") && !is_remote_reply;
}

struct bytes dsn_find_report(struct bytes message)
{
	struct bytes report = {NULL, 0};

	while (message.length > 0) {
		struct bytes line = command_take_word(&message, '\n');

		if (report.data != NULL) {
			report.length = (size_t)(line.data - report.data);
			if (command_skip(&line, "--"))
				break;
		} else if (command_skip(&line, "Content-Type: message/delivery-status") ||
		           command_skip(&line, "Content-Type: message/global-delivery-status")) {
			report.data = message.data;
		}
	}
	return report;
}

struct bytes dsn_find_returned(struct bytes message)
{
	struct bytes report = dsn_find_report(message);

	if (report.data == nullptr)
		return report;
	size_t used = (size_t)(report.data - message.data) + report.length;
	struct bytes rest = bytes_of(message.data + used, message.length - used);

	while (command_take_word(&rest, '\n').length > 0)
		continue; /* the boundary and the part's own header */
	return rest;
}

struct bytes dsn_queue_id(struct bytes report)
{
	while (report.length > 0) {
		struct bytes field = take_field(&report);

		if (command_skip(&field, "X-Postfix-Queue-ID: "))
			return field;
	}
	return text_bytes("");
}

bool dsn_next_failure(struct bytes *report, struct dsn_failure *failure)
{
	while (report->length > 0) {
		bool has_failed = false, is_remote_reply = false;
		struct bytes field, status = text_bytes("");

		*failure = (struct dsn_failure){.is_routine = false};
		while ((field = take_field(report)).length > 0) {
			if (command_skip(&field, "Final-Recipient:"))
				copy_typed_value(field, failure->recipient);
			else if (command_skip(&field, "Diagnostic-Code:"))
				copy_typed_value(field, failure->diagnostic.text);
			else if (command_skip(&field, "Status: "))
				status = field;
			else if (command_skip(&field, "Remote-MTA:"))
				is_remote_reply = true;
			else if (command_is(field, "Action: failed"))
				has_failed = true;
		}
		failure->is_routine = is_routine(status, failure->diagnostic.text, is_remote_reply);
		if (has_failed && reason_is_set(&failure->diagnostic))
			return true;
	}
	return false;
}
