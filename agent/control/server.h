/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The control socket, /run/meshd/NET/control.sock: connections, limits and timeouts.
 *
 * A client sends one line of JSON, gets one back, and is disconnected (agent/control/commands.h). The
 * socket's mode is the only access control: it admits root, and meshd's user and group.
 */
#pragma once

#include <uv.h>

struct agent; /* opaque here; passed to control_execute() */
struct control;

/*
 * Listens on `path`, replacing any stale socket. On failure, returns NULL and points `*error` to a static
 * English message.
 */
struct control *control_create(uv_loop_t *loop, const char *path, struct agent *agent, const char **error);

/* Stops listening and disconnects all clients. The memory is freed as the loop runs. NULL is allowed. */
void control_destroy(struct control *control);
