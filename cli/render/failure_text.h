/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The wording of failures (proto/util/failure.h), and of the reasons in meshd's answers.
 */
#pragma once

#include <jansson.h>

/* Use it at once: reason_label(finding).text. */
struct reason_label {
	char text[512];
};

/* Returns the translated text for the failure with this name, after `subject` unless that is "". */
struct reason_label failure_label(const char *name, const char *subject);

/* Returns the "reason" of `object` as it is, or else its "failure" and "subject" in words, or else "". */
struct reason_label reason_label(const json_t *object);
