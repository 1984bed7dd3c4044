/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The two text files from which the relay's lookup tables are generated. No I/O.
 *
 * `routes`, in any order. Root's copy and root's scripts use the same format.
 *   DOMAIN active|over-quota|expired ADDRESS PORT PIN[,PIN...] [SIZE_LIMIT]
 *   DOMAIN on-hold
 *   HOST probe KEY
 *
 * `recipient_lists`: for each list, "@DOMAIN" and then its lines (SPEC 8.10).
 */
#pragma once

#include "proto/relay/lookup_tables.h"
#include "store/codec/lines.h"

/* Parses `routes`, skipping malformed lines. Modifies `text`, which must outlive the result. */
struct stored_routes route_lines_parse(struct buffer *text);

/* Parses `recipient_lists`. Free the result with recipient_lists_fini(). */
struct recipient_lists route_lines_parse_recipients(struct bytes text);

/* Return the text of each file, which the caller frees. */
char *route_lines_render(const struct stored_routes *routes);
char *route_lines_render_recipients(const struct recipient_lists *lists);

/*
 * Parses the end of a line, from ADDRESS in field `first`, into the zeroed `hop` and `size_limit`. The
 * milter's table ends its lines in the same way. Returns false if it is malformed.
 */
bool route_lines_parse_next_hop(
        const struct line *line, unsigned first, struct next_hop *hop, uint32_t *size_limit);
