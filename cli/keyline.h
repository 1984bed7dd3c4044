/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The key line, which two operators exchange to become friends (SPEC 3.7). No I/O.
 *
 *   correomesh1 NAME KEY ADDRESS PORT [TINC_ADDRESS TINC_KEY]
 *
 * ADDRESS and PORT are where the member's meshd listens in the VPN. The last two fields are present if
 * `meshctl init` made the VPN: tinc's public address ("-": none), and its 2048-bit RSA key in base64.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "proto/types/address.h"
#include "proto/types/domain.h"
#include "proto/types/key.h"

#define KEYLINE_BYTES_MAX 640 /* a valid line has 563 bytes at most; the rest lets us see trailing text */
#define TINC_KEY_LENGTH 360

struct keyline {
	char name[MEMBER_NAME_BYTES];
	uint8_t key[KEY_SIZE];
	struct address address;
	uint16_t port;
	struct address tinc_address;        /* length 0: none */
	char tinc_key[TINC_KEY_LENGTH + 1]; /* "": the VPN is the operator's own */
};

/* Shown as "FIELD: WHAT". Both are translated, and in static storage. */
struct keyline_fault {
	const char *field; /* "key line", "NAME", "KEY", ... */
	const char *what;  /* NULL: the line is valid */
};

/* Parses a pasted key line, also one that a mail client has wrapped or quoted with ">". */
struct keyline_fault keyline_parse(const char *pasted, struct keyline *out);

/* Writes the line as a string without a newline. `line` must be one that keyline_parse() could return. */
void keyline_render(const struct keyline *line, char out[KEYLINE_BYTES_MAX]);
