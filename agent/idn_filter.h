/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshd --idn-filter`: a socketmap_table(5) server for the relay's smtpd_command_filter, run by spawn(8). It
 * converts the Unicode domain in a MAIL or RCPT command to ASCII (SPEC 8.7), and needs no files or daemon.
 *
 * Each process serves one request, so that an idle SMTP session cannot hold on to it. Postfix reconnects for
 * the next one.
 */
#pragma once

#include <stdbool.h>
#include <stdio.h>

/* Answers one request. Returns false if writing fails, or without a reply if the request is malformed. */
bool idn_filter_serve(FILE *in, FILE *out);
