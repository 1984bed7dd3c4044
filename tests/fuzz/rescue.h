/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Fuzzes `meshctl rescue`: SMTP from a relay to the rescue server, and that server's reports to meshctl.
 */
#pragma once

#include "proto/util/bytes.h"

/* Sections: an optional recipient filter, then the relay's commands, one section per connection. */
void fuzz_rescue_server(struct bytes input);

/* The bytes of one report. */
void fuzz_rescue_report(struct bytes input);
