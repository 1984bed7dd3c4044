/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/jobs/smtp/canary_message.h"

#include <sodium.h>

#include "agent/jobs/smtp/alert_message.h"
#include "proto/util/buffer.h"

enum { MESSAGE_ID_BYTES = 12 };

/* The From domain. It is reserved (RFC 2606), so replies go nowhere. */
static const char author_domain[] = "correomesh.invalid";

char *canary_message_format(const struct canary_request *canary, time_t date)
{
	struct buffer w = {.max = SIZE_MAX};
	uint8_t id[MESSAGE_ID_BYTES];
	char id_text[2 * sizeof id + 1];

	randombytes_buf(id, sizeof id);
	sodium_bin2hex(id_text, sizeof id_text, id, sizeof id);
	message_put_date(&w, date);
	buffer_append_texts(&w, "From: Mail path test <" CANARY_LOCAL_PART "@", author_domain, ">\r\n");
	buffer_append_texts(&w, "To: <" CANARY_LOCAL_PART "@", canary->domain, ">\r\n");
	buffer_append_texts(&w, "Subject: Test of the mail path\r\n");
	buffer_append_texts(&w, "Message-ID: <", id_text, "@", author_domain, ">\r\n");
	buffer_append_texts(&w, "Auto-Submitted: auto-generated\r\n");
	buffer_append_texts(&w, "MIME-Version: 1.0\r\n");
	buffer_append_texts(&w, "Content-Type: text/plain; charset=us-ascii\r\n\r\n");
	buffer_append_texts(&w, "This message tests a relay. It is not delivered to any mailbox.\r\n");
	buffer_append_texts(&w, "See meshd-ingress(8) for details.\r\n\r\n");
	buffer_append_texts(&w, canary_line_of(canary->token).text, "\r\n");
	return buffer_take_text(&w);
}
