/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Session: the handshake, encryption and framing for one connection (SPEC 5.2, 5.4).
 *
 * A frame is a 2-byte big-endian length followed by a Noise message. After the handshake, a frame's plaintext
 * is a flag byte (1: more follows, 0: last) and a message fragment. Buffers grow as data arrives, never based
 * on a length announced by the peer.
 *
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/peer/noise.h"
#include "proto/util/buffer.h"
#include "proto/wire/hello.h"
#include "proto/wire/message.h"

enum { PROOF_SIZE = KEY_SIZE + 64 };

/*
 * This process's credentials. Noise authenticates the instance key, which is regenerated at every start. The
 * proof is a signature that binds the instance key to the member's key.
 */
struct identity {
	uint8_t instance_secret[KEY_SIZE]; /* X25519 */
	uint8_t proof[PROOF_SIZE];         /* the member's key, then its signature over the instance key */
	struct hello hello;                /* sent after the proof; peers.c keeps its `pools` up to date */
};

/* Sets up `identity` from the member's Ed25519 `secret` and 32 random bytes. The hello lists no pools yet. */
void identity_init(struct identity *identity, const uint8_t secret[64], const uint8_t random[KEY_SIZE]);

enum session_state {
	SESSION_HANDSHAKE,
	SESSION_AUTHENTICATED, /* the peer's key is verified and messages can be exchanged */
	SESSION_DEAD,          /* after any error; nothing more is read */
};

struct session {
	enum session_state state;
	struct noise_handshake *handshake; /* owned; NULL once authenticated */
	struct noise_cipher send;
	struct noise_cipher recv;
	uint8_t peer_key[KEY_SIZE];     /* valid once authenticated */
	uint8_t instance_key[KEY_SIZE]; /* the peer's instance key; changes when it restarts */
	struct hello hello;             /* the peer's hello; valid once authenticated */
	/* A handshake payload decrypted successfully, so the peer is not just a port scanner. */
	bool speaks_protocol;
	uint8_t *input; /* received, not yet processed */
	size_t input_length;
	size_t input_capacity;
	struct buffer message;    /* the parts of the incoming message so far */
	bool is_message_complete; /* session_next() has returned `message`; its next call starts a new one */
	struct buffer output;     /* data for the caller to send */
};

/*
 * Starts a session; an initiator's first frame is then in `output`. `ephemeral` is 32 random bytes. Returns
 * RESULT_OK or RESULT_BAD_KEY. Call session_fini() in either case.
 */
enum result session_init(struct session *session, bool is_initiator, const struct identity *identity,
        const uint8_t ephemeral[KEY_SIZE]);

/* Frees the buffers and wipes the secrets. A zeroed session is allowed. */
void session_fini(struct session *session);

/*
 * Copies received `bytes` into the input buffer. Returns RESULT_TOO_LARGE if more than four frames of the
 * largest size would be waiting, RESULT_UNSOLICITED if the session is dead.
 */
enum result session_feed(struct session *session, struct bytes bytes);

/*
 * Processes buffered input; handshake replies go to `output`. Sets `*message`, which is borrowed until the
 * next call. It is empty if more bytes are needed, or if the state has just become SESSION_AUTHENTICATED.
 * After any result but RESULT_OK the session is dead.
 */
enum result session_next(struct session *session, const struct identity *identity, struct bytes *message);

/*
 * Returns true once the handshake is complete. A dead session can still send, to tell the peer what the error
 * was (SPEC 5.8).
 */
bool session_can_send(const struct session *session);

/* Encrypts a non-empty `message` into `output`. Requires session_can_send(). */
enum result session_send(struct session *session, struct bytes message);
