/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Sentences about mail queued at our relays during an outage, shared by `status`, alerts and the web page.
 * `view` is meshd's `status` response. They contain no untrusted text, only numbers and the operator's own
 * names for members.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

/* A string returned by value; "" if there is nothing to say. */
struct outage_sentence {
	char text[512];
};

/* Returns a sentence such as "12 messages are waiting at ana and rosa." */
struct outage_sentence waiting_sentence(const json_t *view);

/* Returns a sentence such as "ana delivered 12 queued messages, most recently 3h ago." */
struct outage_sentence backlog_sentence(const json_t *view);

/* Suggests `meshctl rescue` if the mail server is down, or if mail is queued and no longer arriving. */
struct outage_sentence rescue_sentence(const json_t *view);

/* Prints a blank line, then whichever of the waiting, rescue and backlog sentences apply. */
void print_outage(FILE *out, const json_t *view);

/* A string returned by value. */
struct name_list {
	char text[320];
};

/* Formats an array of members as "ana, paz and rosa". */
struct name_list relay_names(const json_t *relays);
