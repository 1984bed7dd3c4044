/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/outbound/own_alerts.h"

#include "proto/smtp/smtp_command.h"

bool own_alerts_use_sender(const struct settings *settings, const char *sender)
{
	static const char prefix[] = "postmaster@";

	if (strncmp(sender, prefix, strlen(prefix)) == 0)
		return settings_claims(settings, mail_address_domain(sender).text);
	return sender[0] == '\0';
}

bool own_alerts_match_header(struct bytes message)
{
	while (message.length > 0 && message.data[0] != '\n' && message.data[0] != '\r') {
		struct bytes line = command_take_word(&message, '\n');

		if (command_skip(&line, ALERT_FROM_PREFIX))
			return true;
	}
	return false;
}
