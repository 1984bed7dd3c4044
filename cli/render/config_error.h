/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Formats the "config_error" object in meshd's responses, using the messages in store/config/config_error.h.
 */
#pragma once

#include <jansson.h>

#include "store/config/config_error.h"

struct rendered_config_error {
	struct config_message message; /* "PATH, line N: REASON" */
	struct config_message remedy;  /* may be "" */
};

/* Returns the translated message and remedy. `net` is the network name. An unknown code is shown as is. */
struct rendered_config_error render_config_error(const json_t *object, const char *net);
