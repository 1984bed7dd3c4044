/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Incident lookup for command_coverage.c, which cannot include world.h because it clashes with meshctl's
 * headers.
 */
#pragma once

#include <stdbool.h>

/* Returns true if `name` is a valid incident for --only. */
bool simulation_has_incident(const char *name);
