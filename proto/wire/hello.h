/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The hello: the versions, features and pools that each side sends after its key proof (SPEC 5.3). Pure.
 */
#pragma once

#include "proto/wire/card.h"

enum {
	PROTOCOL_VERSION = 1,
	HELLO_SIZE_MAX = 1024, /* the most we send, in bytes; later versions may send more */
};

#define SOFTWARE_NAME "meshd " CORREOMESH_VERSION

struct hello {
	uint32_t version_min, version_max; /* protocol versions that the sender supports */
	uint64_t features;                 /* bit N: the sender handles messages of type N */
	char software[SOFTWARE_SIZE];      /* name and version; not sanitized */
	char pools[POOLS_TEXT_MAX + 1];    /* names of the sender's pool zones, encoded as in a card */
};

/* Returns our hello, advertising `pools` (encoded as in a card). */
struct hello hello_local(struct bytes pools);

/* Appends the encoded hello. */
void hello_write(struct buffer *out, const struct hello *hello);

/* Decodes a hello, which must fill `input`. Returns RESULT_OK, or a reader error. */
enum result hello_read(struct bytes input, struct hello *out);

/* Returns true if this program speaks a version in the hello's range. */
bool hello_is_compatible(const struct hello *hello);
