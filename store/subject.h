/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The Subject of a stranger's message, made safe for one line of a screen. No I/O.
 *
 * Encoded words (RFC 2047) are decoded if they are in UTF-8 or Latin-1; of other character sets only ASCII is
 * kept. iconv(3) would load code chosen by the sender.
 */
#pragma once

#include "proto/util/bytes.h"

enum { SUBJECT_SIZE = 160 }; /* with the NUL */

/*
 * Finds the Subject in `start`, the beginning of a message with LF line ends; "" if there is none. The result
 * is valid UTF-8, cut to fit. Control and formatting characters, and invalid bytes, become "?".
 */
void subject_extract(struct bytes start, char out[SUBJECT_SIZE]);
