/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/peer/session.h"

#include <stdlib.h>

#include <sodium.h>

#include "proto/util/alloc.h"
#include "proto/util/assert.h"

static const char prologue[] = "correomesh";
static const char proof_kind[] = "correomesh session";

enum {
	LENGTH_SIZE = 2,
	PART_MAX = 16 * 1024 - 1, /* message bytes per frame when sending; we accept larger frames */
	/* The caller processes all input before it feeds more, so one frame and one read would be enough. */
	INPUT_MAX = 4 * (LENGTH_SIZE + NOISE_MESSAGE_MAX),
	OUTPUT_MAX = 64 * 1024 * 1024, /* bytes; in practice the transport's send queue is the lower limit */
};
enum { FLAG_LAST_PART = 0, FLAG_MORE_PARTS = 1 };

/* Writes the bytes that the signature in a proof covers (SPEC 5.2). */
static void write_signed_bytes(
        const uint8_t instance_key[KEY_SIZE], uint8_t out[sizeof proof_kind + KEY_SIZE])
{
	memcpy(out, proof_kind, sizeof proof_kind);
	memcpy(out + sizeof proof_kind, instance_key, KEY_SIZE);
}

void identity_init(struct identity *identity, const uint8_t secret[64], const uint8_t random[KEY_SIZE])
{
	uint8_t instance_key[KEY_SIZE];
	uint8_t bytes[sizeof proof_kind + KEY_SIZE];

	memcpy(identity->instance_secret, random, KEY_SIZE);
	crypto_scalarmult_base(instance_key, random);
	write_signed_bytes(instance_key, bytes);
	memcpy(identity->proof, secret + crypto_sign_SEEDBYTES, KEY_SIZE);
	crypto_sign_detached(identity->proof + KEY_SIZE, NULL, bytes, sizeof bytes, secret);
	identity->hello = hello_local(bytes_of(NULL, 0));
}

static enum result write_frame(struct session *session, const uint8_t *frame, size_t length)
{
	uint8_t prefix[LENGTH_SIZE] = {(uint8_t)(length >> 8), (uint8_t)length};

	buffer_append(&session->output, prefix, sizeof prefix);
	buffer_append(&session->output, frame, length);
	return session->output.error;
}

static enum result handshake_write(struct session *session, struct bytes payload)
{
	uint8_t frame[PROOF_SIZE + HELLO_SIZE_MAX + NOISE_OVERHEAD_MAX];
	size_t length;

	TRY(noise_write(session->handshake, payload, frame, &length));
	return write_frame(session, frame, length);
}

/* Writes the handshake message that carries our proof and our hello. */
static enum result handshake_write_identity(struct session *session, const struct identity *identity)
{
	struct buffer payload = {.max = PROOF_SIZE + HELLO_SIZE_MAX};

	buffer_append(&payload, identity->proof, PROOF_SIZE);
	hello_write(&payload, &identity->hello);
	INVARIANT(payload.error == RESULT_OK);
	enum result result = handshake_write(session, buffer_bytes(&payload));

	buffer_fini(&payload);
	return result;
}

enum result session_init(struct session *session, bool is_initiator, const struct identity *identity,
        const uint8_t ephemeral[KEY_SIZE])
{
	*session = (struct session){
	        .state = SESSION_HANDSHAKE, .message.max = MESSAGE_SIZE_MAX, .output.max = OUTPUT_MAX};
	session->handshake = allocate(1, sizeof *session->handshake);
	noise_init(session->handshake, is_initiator, bytes_of(prologue, sizeof prologue - 1),
	        identity->instance_secret, ephemeral);
	return is_initiator ? handshake_write(session, bytes_of(NULL, 0)) : RESULT_OK;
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
	buffer_fini(&session->message);
	buffer_fini(&session->output);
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
	array_reserve(&session->input, &session->input_capacity, needed);
	if (bytes.length > 0)
		memcpy(session->input + session->input_length, bytes.data, bytes.length);
	session->input_length = needed;
	return RESULT_OK;
}

/* Finds the first frame in the input. Returns false if it is not complete yet. */
static bool peek_frame(struct session *session, uint8_t **frame, size_t *length)
{
	if (session->input_length < LENGTH_SIZE)
		return false;
	*length = (size_t)session->input[0] << 8 | session->input[1];
	*frame = session->input + LENGTH_SIZE;
	return session->input_length - LENGTH_SIZE >= *length;
}

static void consume_frame(struct session *session, size_t length)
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

/* Checks that the proof in `payload` covers the key that Noise has authenticated, and reads the hello. */
static enum result handshake_authenticate(struct session *session, struct bytes payload)
{
	const uint8_t *instance_key = noise_remote(session->handshake);
	uint8_t bytes[sizeof proof_kind + KEY_SIZE];

	if (payload.length < PROOF_SIZE || instance_key == NULL)
		return RESULT_TRUNCATED;
	write_signed_bytes(instance_key, bytes);
	if (crypto_sign_verify_detached(payload.data + KEY_SIZE, bytes, sizeof bytes, payload.data) != 0)
		return RESULT_BAD_SIGNATURE;
	memcpy(session->peer_key, payload.data, KEY_SIZE);
	memcpy(session->instance_key, instance_key, KEY_SIZE);
	return hello_read(bytes_of(payload.data + PROOF_SIZE, payload.length - PROOF_SIZE), &session->hello);
}

static void handshake_complete(struct session *session)
{
	noise_split(session->handshake, &session->send, &session->recv);
	session->state = SESSION_AUTHENTICATED;
	handshake_drop(session);
}

/* Reads one handshake message and writes the reply if there is one. The payload of the first is ignored. */
static enum result handshake_read(
        struct session *session, const struct identity *identity, const uint8_t *frame, size_t length)
{
	uint8_t payload[NOISE_MESSAGE_MAX];
	size_t payload_length;

	TRY(noise_read(session->handshake, bytes_of(frame, length), payload, &payload_length));
	session->speaks_protocol = noise_remote(session->handshake) != NULL;
	if (session->speaks_protocol)
		TRY(handshake_authenticate(session, bytes_of(payload, payload_length)));
	if (noise_is_writer(session->handshake))
		TRY(handshake_write_identity(session, identity));
	if (noise_is_complete(session->handshake))
		handshake_complete(session);
	return RESULT_OK;
}

/* Decrypts one frame in place, and appends its part to the incoming message. */
static enum result read_frame(struct session *session, uint8_t *frame, size_t length)
{
	TRY(noise_decrypt(&session->recv, bytes_of(frame, length), frame));
	if (length < NOISE_TAG_SIZE + 2 || frame[0] > FLAG_MORE_PARTS)
		return RESULT_MALFORMED;
	buffer_append(&session->message, frame + 1, length - NOISE_TAG_SIZE - 1);
	session->is_message_complete = frame[0] == FLAG_LAST_PART;
	return session->message.error;
}

static enum result process_input(
        struct session *session, const struct identity *identity, struct bytes *message)
{
	uint8_t *frame;
	size_t length;
	enum result result = RESULT_OK;

	if (session->is_message_complete) {
		buffer_fini(&session->message);
		session->message.max = MESSAGE_SIZE_MAX;
		session->is_message_complete = false;
	}
	while (result == RESULT_OK && !session->is_message_complete && peek_frame(session, &frame, &length)) {
		bool was_handshaking = session->state == SESSION_HANDSHAKE;

		result = was_handshaking ? handshake_read(session, identity, frame, length)
		                         : read_frame(session, frame, length);
		consume_frame(session, length);
		if (was_handshaking && session->state == SESSION_AUTHENTICATED)
			return result;
	}
	if (result == RESULT_OK && session->is_message_complete)
		*message = buffer_bytes(&session->message);
	return result;
}

enum result session_next(struct session *session, const struct identity *identity, struct bytes *message)
{
	enum result result = RESULT_UNSOLICITED;

	*message = bytes_of(NULL, 0);
	if (session->state != SESSION_DEAD)
		result = process_input(session, identity, message);
	if (result != RESULT_OK)
		session->state = SESSION_DEAD;
	return result;
}

bool session_can_send(const struct session *session)
{
	return session->send.has_key;
}

enum result session_send(struct session *session, struct bytes message)
{
	uint8_t frame[1 + PART_MAX + NOISE_TAG_SIZE];

	INVARIANT(session_can_send(session) && message.length > 0);
	while (message.length > 0) {
		size_t part = message.length < PART_MAX ? message.length : PART_MAX;

		frame[0] = part < message.length ? FLAG_MORE_PARTS : FLAG_LAST_PART;
		memcpy(frame + 1, message.data, part);
		TRY(noise_encrypt(&session->send, bytes_of(frame, part + 1), frame));
		TRY(write_frame(session, frame, part + 1 + NOISE_TAG_SIZE));
		message = bytes_of(message.data + part, message.length - part);
	}
	return RESULT_OK;
}
