/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Whatever bytes come in: documents, messages, the start of a session, the operator's files. What was read
 * can be written, and is the same then.
 */
#include <stdlib.h>

#include "cli/keyline.h"
#include "proto/peer/session.h"
#include "store/config_parse.h"
#include "tests/unit/fixtures.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct person self;

static void read_documents(struct bytes bytes)
{
	struct card card, again;
	struct beacon beacon;
	uint8_t *document;
	size_t length;

	beacon_decode(bytes, true, &beacon);
	if (card_decode(bytes, true, &card) != RESULT_OK)
		return;
	card.key = self.key;
	if (card_sign(&card, self.secret, &document, &length) != RESULT_OK)
		return;
	if (card_decode(bytes_of(document, length), false, &again) != RESULT_OK || again.seq != card.seq ||
	        !bytes_equal(again.domains, card.domains))
		abort();
	free(document);
}

static void read_message(struct bytes bytes)
{
	struct message message;
	struct have_entry have;
	struct queue_entry waiting;
	struct accept_entry accept_status;

	if (message_read(bytes, &message) != RESULT_OK)
		return;
	if (message.type == MESSAGE_HAVE || message.type == MESSAGE_WANT) {
		for (struct cursor list = cursor_of(message.list); have_next(&list, &have);)
			;
	} else if (message.type == MESSAGE_QUEUE) {
		for (struct cursor list = cursor_of(message.list); queue_entry_next(&list, &waiting);)
			;
	} else if (message.type == MESSAGE_ACCEPT_STATUS) {
		for (struct cursor list = cursor_of(message.list); accept_entry_next(&list, &accept_status);)
			;
	}
}

static void begin_session(struct bytes bytes, bool initiator)
{
	static const uint8_t drawn[KEY_SIZE] = {1}, ephemeral[KEY_SIZE] = {2};
	struct identity identity;
	struct session session;
	struct bytes message;

	identity_init(&identity, self.secret, drawn);
	if (session_init(&session, initiator, &identity, ephemeral) == RESULT_OK &&
	        session_feed(&session, bytes) == RESULT_OK &&
	        session_next(&session, &identity, &message) == RESULT_OK && message.length > 0)
		abort(); /* nobody has proved anything */
	session_fini(&session);
}

static void read_files(struct bytes bytes)
{
	char *text = malloc(bytes.length + 1);
	struct config config;
	struct keyline keyline;
	struct config_error fault;

	memcpy(text, bytes.data, bytes.length);
	text[bytes.length] = '\0';
	keyline_parse(text, &keyline);
	for (enum file file = 0; file < FILES; file++) {
		const char *texts[CONFIG_FILE_COUNT] = {[FILE_CONF] = "name luz\nvpn_address 10.66.0.1\n"};

		texts[file] = text;
		config_parse(texts, &config, &fault);
		config_fini(&config);
	}
	free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bytes rest = bytes_of(data + 1, size - 1);

	if (size == 0)
		return 0;
	if (self.key[0] == 0)
		person_init(&self, 'l', "luz");
	switch (data[0] % 5) {
	case 0:
		read_documents(rest);
		break;
	case 1:
		read_message(rest);
		break;
	case 2:
	case 3:
		begin_session(rest, data[0] % 5 == 2);
		break;
	default:
		read_files(rest);
	}
	return 0;
}
