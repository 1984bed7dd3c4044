/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Client for meshd's control socket (agent/control/commands.h). All calls block.
 */
#pragma once

#include <jansson.h>

#include "store/os/paths.h"

/*
 * Sends one command, with a timeout of `timeout_s` per read or write. Arguments that are not UTF-8 become
 * "?", which matches nothing. Returns a new reference to the whole response, or NULL with errno set. On
 * success, errno is preset to EPROTO in case the caller finds the response malformed.
 */
json_t *control_socket_call(const struct paths *paths, unsigned timeout_s, const char *command,
        unsigned count, char *const *arguments);
