/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Says whether receivers can authenticate outbound mail: DKIM signatures, the records for an exit's name, and
 * rewritten senders. `view` is meshd's `status` or `why` response.
 */
#pragma once

#include <jansson.h>
#include <stdio.h>

/* Prints what recent mail has shown, for `meshctl why`. Prints nothing if outbound mail is not set up. */
void print_sent_mail(FILE *out, const json_t *view);

/* Prints what is "Still missing" before strict receivers accept bounces and auto-replies. */
void print_bounce_steps(FILE *out, const json_t *view);
