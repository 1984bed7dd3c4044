/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The control socket, /run/meshd/NET/control.sock. A client sends one line: the language, "text" or "json",
 * and a command with its words, parted by tabs. It gets "0" or "1" (it failed) and a line end, then the
 * answer, until the end of the stream. The socket's rights say who is served: root, meshd's own user, and its
 * group.
 */
#pragma once

#include "agent/report/report.h"

/* NULL: it can't be; *words says why, static storage. */
struct control *control_create(struct agent *agent, const char **words);
void control_destroy(struct control *control);

/* Writes the answer; false: what was asked for isn't there, or is wrong. */
bool control_answer(struct agent *agent, const struct request *request, FILE *out);
