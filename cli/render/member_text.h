/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Describes the entries of meshd's `members` response, for both the terminal and the status page.
 *
 * Only friends have a connection that we can observe. Any other member is never called up or down: its beacon
 * shows only that its daemon was running, and silence may be a partition or a friend withholding gossip.
 */
#pragma once

#include "cli/render/text.h"

enum contact {
	CONTACT_SELF,
	CONTACT_CONNECTED,     /* a friend */
	CONTACT_NOT_CONNECTED, /* a friend */
	CONTACT_HEARD,         /* any other member */
	CONTACT_NO_NEWS,       /* any other member, if its beacons are not arriving */
	CONTACTS,
};

enum contact member_contact(const json_t *member);

/* Returns a phrase such as "connected", "heard 40s ago" or "no news for 3h". */
struct label contact_label(const json_t *member);

/* Returns a phrase such as "draining" if the member's beacon reports a problem with its relay; else NULL. */
const char *relay_problem(const json_t *member);

/* Returns a list such as "relay, exit, DNS", or `none` if the member has no role. */
struct label roles_label(const json_t *member, const char *none);

/* Tests whether the key of `other` is in the member's `list`, which is "friends" or "relays". */
bool member_lists(const json_t *member, const char *list, const json_t *other);

/* Orders members for display: this server, its friends, then all others, each by name. */
int member_compare(const json_t *a, const json_t *b);

/* Sorts a JSON array in place. Ignores any other value. */
void list_sort(json_t *list, int (*compare)(const json_t *a, const json_t *b));
