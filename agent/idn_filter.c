/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/idn_filter.h"

#include "agent/net/socketmap.h"
#include "proto/smtp/smtp_command.h"

bool idn_filter_serve(FILE *in, FILE *out)
{
	char request[COMMAND_LINE_MAX], converted[COMMAND_LINE_MAX];
	const char *command = socketmap_read_key(in, request, sizeof request);

	return command != NULL &&
	       socketmap_reply(out, command_to_ascii(command, converted) ? converted : NULL);
}
