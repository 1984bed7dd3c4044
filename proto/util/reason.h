/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Reasons: text that another party or a tool wrote, such as an SMTP reply, made safe for one line of a screen
 * or a log. A reason is for display only; no decision depends on its text. If there is no text to quote, as
 * after a timeout, the reason names a failure (failure.h). No I/O.
 */
#pragma once

#include "proto/util/bytes.h"

enum { REASON_SIZE = 200 }; /* with the NUL */

/* Copies as much of `text` as fits, and replaces each byte that is not printable ASCII by "?". */
void sanitize_text(struct bytes text, char out[REASON_SIZE]);
