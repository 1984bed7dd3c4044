/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * /run/meshd/NET/public-address passes a dynamic public address (SPEC 4.6) from meshd to its workers, which
 * need it to recognize this server behind NAT. Root never reads this file.
 */
#pragma once

#include "proto/settings.h"
#include "store/os/paths.h"

/* Writes the public addresses of `settings` to the file, if they are dynamic and changed. Ignores errors. */
void current_address_save(const struct paths *paths, const struct settings *settings);

/* Sets the public addresses of `settings` from the file, unless they are fixed. */
void current_address_load(const struct paths *paths, struct settings *settings);
