/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What this machine says of itself, so that `init` has to ask less. All of it is a guess that the operator
 * may change.
 */
#pragma once

#include "store/config_files.h"

/* The net of the only tinc that is set up here, or "mesh". */
void autodetect_net(struct paths *paths);

/* A value for that setting; "": nothing is known. */
void autodetect_setting(const char *net, const char *setting, char *out, size_t size);

/* The one that is installed. */
enum mta autodetect_mta(void);
