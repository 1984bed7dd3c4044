/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What the relays do for us in an outage, as the screen, the alerts and the page say it. `view` is meshd's
 * answer to `status`. The sentences have only numbers, and the operator's own names for members.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

/* A string returned by value; "" if there is nothing to say. */
struct outage_sentence {
	char text[512];
};

/* Returns a sentence such as "12 messages wait at ana and rosa." */
struct outage_sentence waiting_sentence(const json_t *view);

/* Returns a sentence such as "ana and rosa kept 12 messages for you.", and when the last one came. */
struct outage_sentence kept_sentence(const json_t *view);

/* Returns the sentence that names `meshctl rescue`, if mail waits or the home's server is down. */
struct outage_sentence rescue_sentence(const json_t *view);

/* Prints each of the three that applies, on a line of its own. Returns false if none does. */
bool print_outage(FILE *out, const json_t *view);
