/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The lines of `meshctl status` about our relays: for each, whether it is in DNS, its state, its last canary
 * and its share of real mail.
 */
#pragma once

#include <jansson.h>
#include <stdio.h>

/* Prints a table of the "relay_paths" in the answer to `status`; nothing if there are none. */
void print_relay_lines(FILE *out, const json_t *view);

/* Prints "Queue lifetime: ana 30d, rosa 14d" for the relays that have reported one. */
void print_queue_lifetimes(FILE *out, const json_t *view);

/* Returns the translated text for a publisher's decision; an unknown `listing` as it is. */
const char *listing_text(const char *listing);

/* Prints the "listings" in the answer to `status` or `why`: our decisions as a publisher. */
void print_listing_lines(FILE *out, const json_t *view);

/* Returns the state to show for an entry of "relay_paths". An earlier canary proves no relay that is down. */
const char *relay_state(const json_t *relay);
