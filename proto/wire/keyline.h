/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The key line, which one member gives to another to become friends (SPEC.md 3.7). Pure.
 *
 *	correomesh1 NAME KEY ADDRESS PORT [TINC_ADDRESS TINC_KEY]
 *
 * NAME as member_name_check(), KEY as key_parse(), ADDRESS an IP literal of a usable host (a hint
 * where to dial first), PORT 1 to 65535. Who has a VPN that `meshctl init` made adds what tinc needs: where
 *the Internet finds it
 * ("-": nowhere), and its RSA key of 2048 bits in base64, without its frame.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "proto/types/address.h"
#include "proto/types/domain.h"
#include "proto/types/key.h"

/* What keyline_render() makes has 563 bytes at most; the rest is for what shouldn't be there. */
#define KEYLINE_BYTES_MAX 640
#define TINC_KEY_LENGTH 360

struct keyline {
	char name[MEMBER_NAME_BYTES]; /* NUL-terminated */
	uint8_t key[KEY_SIZE];
	struct address address;
	uint16_t port;
	struct address tinc_address;        /* length 0: nowhere */
	char tinc_key[TINC_KEY_LENGTH + 1]; /* "": another VPN than that of `meshctl init` */
};

/* For "FIELD: WHAT": "KEY: it is cut. It has 58 characters when whole". Static storage. */
struct keyline_fault {
	const char *field; /* "key line", "NAME", "KEY", "ADDRESS", ... */
	const char *what;
};

/* Reads a key line as it was pasted, also one that a mail program has wrapped or quoted with ">". Its check
 * bytes prove that KEY was put together well. `what` is NULL if the line is good. */
struct keyline_fault keyline_parse(const char *pasted, struct keyline *out);

/* The line with single blanks and no line end, NUL-terminated; line must be one that
 * keyline_parse() could have given. */
void keyline_render(const struct keyline *line, char out[KEYLINE_BYTES_MAX]);
