/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The hello: what each side says about itself in the handshake, after the proof of its key (SPEC 5.3). Pure.
 */
#pragma once

#include "proto/wire/card.h"

enum {
	PROTOCOL_VERSION = 1,
	HELLO_SIZE_MAX = 1024, /* bytes that we send at most; a later version's hello may be longer */
};

#define SOFTWARE_NAME "meshd " CORREOMESH_VERSION

struct hello {
	uint32_t version_min, version_max; /* of the protocol: the range that the sender speaks */
	uint64_t features;                 /* bit N: the sender handles messages of type N */
	char software[SOFTWARE_SIZE];      /* name and version; not sanitized */
	char pools[POOLS_TEXT_MAX + 1];    /* names of the sender's pool zones, encoded as in a card */
};

/* Returns the hello of this program, in a community with these `pools` (as in the card). */
struct hello hello_local(struct bytes pools);

/* Appends the encoded hello. */
void hello_write(struct buffer *out, const struct hello *hello);

/* Decodes a hello, which must fill `input`. Returns RESULT_OK, or an error of the reader. */
enum result hello_read(struct bytes input, struct hello *out);

/* Returns true if this program speaks a version in the hello's range. */
bool hello_is_compatible(const struct hello *hello);
