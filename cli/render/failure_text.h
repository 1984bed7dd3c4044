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

/* Returns the translated text if a logged `reply` is one of our failure codes, or else `reply` itself. */
const char *logged_reply_text(const char *reply);
