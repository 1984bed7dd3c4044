/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The status page's diagram of the community: a ring of members, with a chord for each friendship.
 */
#pragma once

#include <jansson.h>
#include <stdio.h>

/* Writes the section for meshd's `members` response. Writes nothing for fewer than three members. */
void page_write_mesh(FILE *out, const json_t *members);
