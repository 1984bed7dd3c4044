/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The text of an alert. Its first line is the subject.
 *
 * An alert reaches a pager or a phone, where a quotation is hard to tell from our own words. So it has no
 * text of another party at all (SPEC 12.2). The renderer never sees such text: it gets a copy of the status
 * that has only the strings which alert.c lists as ours. A new field is left out until it is listed there.
 */
#pragma once

#include <jansson.h>
#include <stdio.h>

/*
 * Returns a new view for render_alert(), made from meshd's answer to `status`, which is borrowed. `kind` is
 * "firing", "resolved" or "test". Each of the `count` subjects is an own domain, or the code of a warning.
 */
json_t *alert_view_new(json_t *status, const char *kind, unsigned count, char *const *subjects);

/* Prints the alert; a render_fn (render.h). */
void render_alert(FILE *out, const json_t *view);
