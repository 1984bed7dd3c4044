/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/smtp/dsn.h"

#include "proto/smtp/smtp_command.h"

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

/* See RFC 3463. 5.1.10 is a null MX (RFC 7505), and Postfix reports an unknown domain as 5.4.4. */
static bool is_bad_address(struct bytes status)
{
	return command_is(status, "5.1.1") || command_is(status, "5.1.2") || command_is(status, "5.1.10") ||
	       command_is(status, "5.4.4");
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

bool dsn_next_failure(struct bytes *report, struct dsn_failure *failure)
{
	while (report->length > 0) {
		bool has_failed = false;
		struct bytes field;

		*failure = (struct dsn_failure){.is_bad_address = false};
		while ((field = take_field(report)).length > 0) {
			if (command_skip(&field, "Final-Recipient:"))
				copy_typed_value(field, failure->recipient);
			else if (command_skip(&field, "Diagnostic-Code:"))
				copy_typed_value(field, failure->diagnostic.text);
			else if (command_skip(&field, "Status: "))
				failure->is_bad_address = is_bad_address(field);
			else if (command_is(field, "Action: failed"))
				has_failed = true;
		}
		if (has_failed && reason_is_set(&failure->diagnostic))
			return true;
	}
	return false;
}
