/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/wire/canary.h"

#include <sodium.h>

static const char line_start[] = CANARY_LOCAL_PART " ";

enum {
	LINE_START_LENGTH = sizeof line_start - 1,
	HEX_LENGTH = 2 * CANARY_TOKEN_SIZE,
};

const char *const canary_outcome_names[CANARY_OUTCOMES] = {
        [CANARY_UNREACHABLE] = "unreachable",
        [CANARY_WRONG_TLS_KEY] = "wrong_tls_key",
        [CANARY_DEFERRED] = "deferred",
        [CANARY_REFUSED] = "refused",
        [CANARY_ACCEPTED] = "accepted",
        [CANARY_MTA_DOWN] = "mta_down",
};

struct canary_line canary_line_of(const uint8_t token[CANARY_TOKEN_SIZE])
{
	struct canary_line line;

	memcpy(line.text, line_start, LINE_START_LENGTH);
	sodium_bin2hex(line.text + LINE_START_LENGTH, HEX_LENGTH + 1, token, CANARY_TOKEN_SIZE);
	return line;
}

bool canary_find_token(struct bytes message, uint8_t token[CANARY_TOKEN_SIZE])
{
	for (size_t i = 0; i + LINE_START_LENGTH + HEX_LENGTH <= message.length; i++) {
		const char *line = (const char *)message.data + i;

		if ((i == 0 || line[-1] == '\n') && memcmp(line, line_start, LINE_START_LENGTH) == 0 &&
		        sodium_hex2bin(token, CANARY_TOKEN_SIZE, line + LINE_START_LENGTH, HEX_LENGTH, NULL,
		                NULL, NULL) == 0)
			return true;
	}
	return false;
}

enum canary_kind canary_kind_of(const char *mailbox)
{
	static const char live[] = CANARY_LOCAL_PART "@", queued[] = CANARY_QUEUED_LOCAL_PART "@";

	if (strncmp(mailbox, live, sizeof live - 1) == 0)
		return CANARY_KIND_LIVE;
	return strncmp(mailbox, queued, sizeof queued - 1) == 0 ? CANARY_KIND_QUEUED : CANARY_KIND_NONE;
}
