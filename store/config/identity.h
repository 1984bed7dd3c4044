/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The key file /etc/meshd/NET/key: the member's Ed25519 seed as 64 hexadecimal digits and a newline.
 * Root and the group meshd-keys can read it. No other code parses or writes it.
 */
#pragma once

#include <stdint.h>
#include <sys/types.h>

#include "proto/types/key.h"
#include "store/os/paths.h"

#define IDENTITY_FILE "key"

enum { IDENTITY_SECRET_SIZE = 64 }; /* libsodium secret key: seed plus public key */

/*
 * Reads the key pair. `secret` may be NULL; otherwise the caller wipes it.
 * Returns RESULT_OK, RESULT_IO (errno is set), or RESULT_BAD_KEY if the file holds something else.
 */
enum result identity_load(const struct paths *paths, uint8_t public_key[KEY_SIZE], uint8_t *secret);

/*
 * Creates a random key in the open directory, readable by `group` ((gid_t)-1: the current group). Never
 * replaces an existing key. Returns false and sets errno on failure.
 */
[[nodiscard]] bool identity_create(int directory, gid_t group);
