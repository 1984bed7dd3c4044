/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The friends and DNS sections of the status page. `answers` is as for page_write(), and `status` is meshd's
 * status response.
 */
#pragma once

#include <jansson.h>
#include <stdio.h>

/* Writes the table of friends and the list of trusted parties. */
void page_write_friends(FILE *out, const json_t *answers);

/* Writes the local domains' DNS records and, on a publisher, each member's relay listings. */
void page_write_dns(FILE *out, const json_t *status);
