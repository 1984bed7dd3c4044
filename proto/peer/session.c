/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/peer/session.h"

#include <stdlib.h>

#include <sodium.h>

#include "proto/util/alloc.h"
#include "proto/util/assert.h"

static const char prologue[] = "correomesh 2", proof_kind[] = "correomesh session";

enum {
	LENGTH_SIZE = 2,
	PART_MAX =
	        16 * 1024 - 1, /* of a message in one frame that we send; a frame may be NOISE_MESSAGE_MAX */
	/* One whole frame and the read after it: nothing is fed before the last one was used up. */
	INPUT_MAX = 4 * (LENGTH_SIZE + NOISE_MESSAGE_MAX),
	OUTPUT_MAX = 64 * 1024 * 1024, /* the real bound is the shell's queue */
};

/* What the signature of an identity is over. */
static void signed_bytes(const uint8_t session_key[KEY_SIZE], uint8_t out[sizeof proof_kind + KEY_SIZE])
{
	memcpy(out, proof_kind, sizeof proof_kind);
	memcpy(out + sizeof proof_kind, session_key, KEY_SIZE);
}

void identity_init(struct identity *identity, const uint8_t secret[64], const uint8_t drawn[KEY_SIZE])
{
	uint8_t session_key[KEY_SIZE], bytes[sizeof proof_kind + KEY_SIZE];

	memcpy(identity->session_secret, drawn, KEY_SIZE);
	crypto_scalarmult_base(session_key, drawn);
	signed_bytes(session_key, bytes);
	memcpy(identity->proof, secret + 32, KEY_SIZE);
	crypto_sign_detached(identity->proof + KEY_SIZE, NULL, bytes, sizeof bytes, secret);
}

static enum result put_frame(struct session *session, const uint8_t *frame, size_t length)
{
	uint8_t prefix[LENGTH_SIZE] = {(uint8_t)(length >> 8), (uint8_t)length};

	writer_raw(&session->output, prefix, sizeof prefix);
	writer_raw(&session->output, frame, length);
	return session->output.error;
}

static enum result handshake_write(struct session *session, struct bytes payload)
{
	uint8_t frame[PROOF_SIZE + NOISE_OVERHEAD_MAX];
	size_t length;

	TRY(noise_write(session->handshake, payload, frame, &length));
	return put_frame(session, frame, length);
}

enum result session_init(struct session *session, bool initiator, const struct identity *identity,
        const uint8_t ephemeral[KEY_SIZE])
{
	*session = (struct session){.state = SESSION_HANDSHAKE,
	        .initiator = initiator,
	        .message.max = MESSAGE_SIZE_MAX,
	        .output.max = OUTPUT_MAX};
	session->handshake = allocate(1, sizeof *session->handshake);
	noise_init(session->handshake, initiator, bytes_of(prologue, sizeof prologue - 1),
	        identity->session_secret, ephemeral);
	return initiator ? handshake_write(session, bytes_of(NULL, 0)) : RESULT_OK;
}

static void handshake_drop(struct session *session)
{
	if (session->handshake == NULL)
		return;
	noise_fini(session->handshake);
	free(session->handshake);
	session->handshake = NULL;
}

void session_fini(struct session *session)
{
	handshake_drop(session);
	noise_cipher_fini(&session->send);
	noise_cipher_fini(&session->recv);
	if (session->input != NULL)
		sodium_memzero(session->input, session->input_capacity);
	free(session->input);
	writer_fini(&session->message);
	writer_fini(&session->output);
	session->input = NULL;
	session->state = SESSION_DEAD;
}

enum result session_feed(struct session *session, struct bytes bytes)
{
	size_t needed = session->input_length + bytes.length;

	if (session->state == SESSION_DEAD)
		return RESULT_UNSOLICITED;
	if (needed > INPUT_MAX)
		return RESULT_TOO_LARGE;
	buffer_reserve(&session->input, &session->input_capacity, needed);
	if (bytes.length > 0)
		memcpy(session->input + session->input_length, bytes.data, bytes.length);
	session->input_length = needed;
	return RESULT_OK;
}

/* The next whole frame at the front of the input; false when it isn't all there. */
static bool input_frame(struct session *session, uint8_t **frame, size_t *length)
{
	if (session->input_length < LENGTH_SIZE)
		return false;
	*length = (size_t)session->input[0] << 8 | session->input[1];
	*frame = session->input + LENGTH_SIZE;
	return session->input_length - LENGTH_SIZE >= *length;
}

static void input_used(struct session *session, size_t length)
{
	size_t used = LENGTH_SIZE + length;

	session->input_length -= used;
	memmove(session->input, session->input + used, session->input_length);
	if (session->input_length == 0) {
		free(session->input);
		session->input = NULL;
		session->input_capacity = 0;
	}
}

/* The identity in a handshake's payload must have signed the session key that Noise has proved. What later
 * versions have added stands behind it. */
static enum result handshake_authenticate(struct session *session, struct bytes payload)
{
	const uint8_t *proved = noise_remote(session->handshake);
	uint8_t bytes[sizeof proof_kind + KEY_SIZE];

	if (payload.length < PROOF_SIZE || proved == NULL)
		return RESULT_TRUNCATED;
	signed_bytes(proved, bytes);
	if (crypto_sign_verify_detached(payload.data + KEY_SIZE, bytes, sizeof bytes, payload.data) != 0)
		return RESULT_BAD_SIGNATURE;
	memcpy(session->peer_key, payload.data, KEY_SIZE);
	memcpy(session->instance_key, proved, KEY_SIZE);
	return RESULT_OK;
}

static void handshake_complete(struct session *session)
{
	noise_split(session->handshake, &session->send, &session->recv);
	session->state = SESSION_AUTHENTICATED;
	handshake_drop(session);
}

/* An initiator reads message 2; a responder message 1, where only later versions say something, and 3. */
static enum result handshake_read(
        struct session *session, const struct identity *identity, const uint8_t *frame, size_t length)
{
	uint8_t payload[NOISE_MESSAGE_MAX];
	size_t payload_length;

	TRY(noise_read(session->handshake, bytes_of(frame, length), payload, &payload_length));
	if (noise_remote(session->handshake) != NULL)
		TRY(handshake_authenticate(session, bytes_of(payload, payload_length)));
	if (noise_is_writer(session->handshake))
		TRY(handshake_write(session, bytes_of(identity->proof, PROOF_SIZE)));
	if (noise_is_complete(session->handshake))
		handshake_complete(session);
	return RESULT_OK;
}

/* Decrypts one frame in place and adds it to the message. */
static enum result frame_read(struct session *session, uint8_t *frame, size_t length)
{
	TRY(noise_decrypt(&session->recv, bytes_of(frame, length), frame));
	if (length < NOISE_TAG_SIZE + 2 || frame[0] > 1)
		return RESULT_MALFORMED;
	writer_raw(&session->message, frame + 1, length - NOISE_TAG_SIZE - 1);
	session->message_whole = frame[0] == 0;
	return session->message.error;
}

static enum result session_step(
        struct session *session, const struct identity *identity, struct bytes *message)
{
	uint8_t *frame;
	size_t length;
	enum result result = RESULT_OK;

	if (session->message_whole) {
		writer_fini(&session->message);
		session->message.max = MESSAGE_SIZE_MAX;
		session->message_whole = false;
	}
	while (result == RESULT_OK && !session->message_whole && input_frame(session, &frame, &length)) {
		bool handshaking = session->state == SESSION_HANDSHAKE;

		result = handshaking ? handshake_read(session, identity, frame, length)
		                     : frame_read(session, frame, length);
		input_used(session, length);
		if (handshaking && session->state == SESSION_AUTHENTICATED)
			return result;
	}
	if (result == RESULT_OK && session->message_whole)
		*message = writer_bytes(&session->message);
	return result;
}

enum result session_next(struct session *session, const struct identity *identity, struct bytes *message)
{
	enum result result = RESULT_UNSOLICITED;

	*message = bytes_of(NULL, 0);
	if (session->state != SESSION_DEAD)
		result = session_step(session, identity, message);
	if (result != RESULT_OK)
		session->state = SESSION_DEAD;
	return result;
}

enum result session_send(struct session *session, struct bytes message)
{
	uint8_t frame[1 + PART_MAX + NOISE_TAG_SIZE];

	INVARIANT(session->state == SESSION_AUTHENTICATED && message.length > 0);
	while (message.length > 0) {
		size_t part = message.length < PART_MAX ? message.length : PART_MAX;

		frame[0] = part < message.length;
		memcpy(frame + 1, message.data, part);
		TRY(noise_encrypt(&session->send, bytes_of(frame, part + 1), frame));
		TRY(put_frame(session, frame, part + 1 + NOISE_TAG_SIZE));
		message = bytes_of(message.data + part, message.length - part);
	}
	return RESULT_OK;
}
