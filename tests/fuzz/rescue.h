/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What `meshctl rescue` reads: a relay's SMTP at the stand-in, and the stand-in's reports at meshctl.
 */
#pragma once

#include "proto/util/bytes.h"

/* Sections: the only recipient, or nothing; then what a relay sends, one connection after the other. */
void fuzz_rescue_server(struct bytes input);

/* The bytes of one report. */
void fuzz_rescue_report(struct bytes input);
