/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The names of the incidents, for a test that includes meshctl's headers. Those clash with world.h.
 */
#pragma once

#include <stdbool.h>

/* Returns true if --only knows an incident of this name. */
bool simulation_has_incident(const char *name);
