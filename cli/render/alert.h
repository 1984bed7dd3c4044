/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Alert text. The first line is the subject.
 *
 * On a pager or phone, quoted text is hard to tell from our own, so alerts never include text written by
 * another party (SPEC 12.2). To enforce this, the renderer gets a copy of the status with only the string
 * fields on the allowlist in alert.c.
 */
#pragma once

#include <jansson.h>
#include <stdio.h>

/*
 * Returns a new view for render_alert(), built from meshd's `status` response (borrowed). `kind` is "firing",
 * "reminder", "resolved" or "test". Each of the `count` subjects is a local domain or a warning code.
 */
json_t *alert_view_new(json_t *status, const char *kind, unsigned count, char *const *subjects);

/*
 * Prints the alert; a render_fn (render.h). If the view has an `offline` object, with `from_s`, `until_s` and
 * `outages`, a firing alert reports that period instead of any findings, and a recovery notice mentions it.
 */
void render_alert(FILE *out, const json_t *view);
