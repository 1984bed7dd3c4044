/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The relay sections of the status page. `status` is meshd's status response.
 */
#pragma once

#include <jansson.h>
#include <stdio.h>

/*
 * Writes the section with the diagram of the mail path: senders, relays and home, joined by bands. A band's
 * width shows that relay's share of the mail.
 */
void page_write_mail_path(FILE *out, const json_t *status);

/* Writes a chart of each relay's messages and canaries over the past week, if there are any relays. */
void page_write_relay_week(FILE *out, const json_t *status);
