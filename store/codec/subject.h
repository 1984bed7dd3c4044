/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Extracts the Subject of an untrusted message as one line that is safe to display. No I/O.
 *
 * UTF-8 and Latin-1 encoded words (RFC 2047) are decoded; for other character sets, only ASCII is kept.
 * iconv(3) is avoided because it would load modules chosen by the sender.
 */
#pragma once

#include "proto/util/bytes.h"

enum { SUBJECT_SIZE = 160 }; /* including the NUL */

/*
 * Finds the Subject in `start`, the beginning of a message with LF line ends; "" if there is none. The result
 * is valid UTF-8, cut to fit. Control and formatting characters, and invalid bytes, become "?".
 */
void subject_extract(struct bytes start, char out[SUBJECT_SIZE]);
