/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The client's end of meshd's control socket (doc/dev/control-protocol.md). All calls block.
 */
#pragma once

#include <jansson.h>

#include "store/paths.h"

/*
 * Sends one command, and waits `timeout_s` at most for each read or write. An argument that is not UTF-8
 * becomes "?", which matches nothing. Returns the whole response, which the caller json_decref()s, or NULL.
 * Sets errno in both cases: to the cause of the failure, or else to EPROTO.
 */
json_t *control_socket_call(const struct paths *paths, unsigned timeout_s, const char *command,
        unsigned count, char *const *arguments);
