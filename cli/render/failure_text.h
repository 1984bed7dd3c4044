/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The wording of failures (proto/util/failure.h), and of the reasons in meshd's answers.
 */
#pragma once

#include <jansson.h>

/* A string returned by value. `reason_label(finding).text` lives until the end of the full expression. */
struct reason_label {
	char text[512];
};

/* Returns the translated text for the failure `name`, prefixed with "SUBJECT: " unless `subject` is "". */
struct reason_label failure_label(const char *name, const char *subject);

/*
 * Returns failure_label() of the fields "failure" and "subject" of `object`. If it has no "failure", returns
 * its "reason" unchanged, or "".
 */
struct reason_label reason_label(const json_t *object);
