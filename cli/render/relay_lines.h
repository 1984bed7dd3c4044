/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The relay table in `meshctl status`, and the relay details in `meshctl why`.
 */
#pragma once

#include <jansson.h>
#include <stdio.h>

/* Prints a table of the "relay_paths" in a `status` or `why` response, if there are any. */
void print_relay_lines(FILE *out, const json_t *view);

/* Prints "Queue lifetime: ana 30d, rosa 14d" for the relays that have reported one. */
void print_queue_lifetimes(FILE *out, const json_t *view);

/* Describes a publisher's decision to list or omit a relay. An unknown `listing` is returned unchanged. */
const char *listing_text(const char *listing);

/* Prints which relays this publisher lists for each member, from a `status` or `why` response. */
void print_listing_lines(FILE *out, const json_t *view);
