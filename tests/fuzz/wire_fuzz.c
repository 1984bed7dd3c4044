/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Fuzzes the parsers of what peers send and what operators write. Each input goes to all of them: documents,
 * messages, the start of a session, key lines and the configuration files.
 */
#include <sodium.h>
#include <stdlib.h>

#include "cli/keyline.h"
#include "proto/peer/session.h"
#include "proto/util/alloc.h"
#include "store/config_parse.h"
#include "tests/fuzz/fuzz.h"
#include "tests/unit/fixtures.h"

static struct person self;

/* A card that was decoded can be signed, and then decodes to the same. */
static void decode_documents(struct bytes input)
{
	struct card card, again;
	struct beacon beacon;
	uint8_t *document;
	size_t length;

	beacon_decode(input, true, &beacon);
	if (card_decode(input, true, &card) != RESULT_OK)
		return;
	card.key = self.key;
	if (card_sign(&card, self.secret, &document, &length) != RESULT_OK)
		return;
	INVARIANT(card_decode(bytes_of(document, length), false, &again) == RESULT_OK);
	INVARIANT(again.seq == card.seq && bytes_equal(again.domains, card.domains));
	free(document);
}

static void decode_message(struct bytes input)
{
	struct message message;
	struct have_entry have;
	struct queue_entry queue;
	struct accept_entry accept;
	struct cursor list;
	bool has_entry = true;

	if (message_read(input, &message) != RESULT_OK)
		return;
	list = cursor_of(message.list);
	while (has_entry) {
		if (message.type == MESSAGE_HAVE || message.type == MESSAGE_WANT)
			has_entry = have_next(&list, &have);
		else if (message.type == MESSAGE_QUEUE)
			has_entry = queue_entry_next(&list, &queue);
		else
			has_entry =
			        message.type == MESSAGE_ACCEPT_STATUS && accept_entry_next(&list, &accept);
	}
}

/* No input can complete a handshake, so none may yield a message. */
static void start_session(struct bytes input, bool is_initiator)
{
	static const uint8_t session_secret[KEY_SIZE] = {1}, ephemeral[KEY_SIZE] = {2};
	static struct identity identity;
	static bool has_identity;
	struct session session;
	struct bytes message;

	if (!has_identity)
		identity_init(&identity, self.secret, session_secret);
	has_identity = true;
	if (session_init(&session, is_initiator, &identity, ephemeral) == RESULT_OK &&
	        session_feed(&session, input) == RESULT_OK &&
	        session_next(&session, &identity, &message) == RESULT_OK)
		INVARIANT(message.length == 0);
	session_fini(&session);
}

static void parse_text(struct bytes input)
{
	char *text = array_copy(input.data, input.length, 1);
	struct config_error error;
	struct keyline keyline;
	struct config config;

	keyline_parse(text, &keyline);
	for (unsigned file = 0; file < CONFIG_FILE_COUNT; file++) {
		const char *texts[CONFIG_FILE_COUNT] = {"name luz\nvpn_address 10.66.0.1\n", "", "", ""};

		texts[file] = text;
		config_parse(texts, &config, &error);
		config_fini(&config);
	}
	free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bytes input = bytes_of(data, size);

	if (self.card.key == NULL) {
		INVARIANT(sodium_init() >= 0);
		person_init(&self, 'l', "luz");
	}
	decode_documents(input);
	decode_message(input);
	start_session(input, true);
	start_session(input, false);
	parse_text(input);
	return 0;
}
