/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Human-readable text for the failure codes (proto/util/reason.h) in meshd's responses.
 */
#pragma once

#include <jansson.h>

/* A string returned by value. `reason_label(finding).text` lives until the end of the full expression. */
struct reason_label {
	char text[512];
};

/*
 * Returns the translated "failure" field of `object`, prefixed with its "subject" if any. Without a
 * "failure", returns the "reason" field unchanged, or "".
 */
struct reason_label reason_label(const json_t *object);
