/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The wording that `meshctl dnssec` shares with the findings.
 */
#pragma once

#include "cli/render/text.h"

/* Describes each problem that a name server's copy of the pool zone can have (proto/pool/ds_guard.h). */
extern const struct code_text copy_verdict_texts[];
