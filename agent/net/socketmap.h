/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The server side of Postfix's socketmap_table(5) protocol. Blocking.
 */
#pragma once

#include <stdbool.h>
#include <stdio.h>

/*
 * Reads one request into `request`, which has `size` bytes. Returns its key, which points into `request`, or
 * NULL if the request is malformed or too long.
 */
char *socketmap_read_key(FILE *in, char *request, size_t size);

/* Replies with `value`, or with "not found" if it is NULL. Returns false if writing fails. */
bool socketmap_reply(FILE *out, const char *value);
