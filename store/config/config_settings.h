/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The settings of meshd.conf(5), as a table. Private to config_*.c.
 */
#pragma once

#include "store/config/config_values.h"

/* Applies the parser's current line, which comes from meshd.conf. Returns false if the line has an error. */
bool parse_setting_line(struct parser *p);
