/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Parts of `meshctl friend remove` that other commands share (SPEC 7.6).
 */
#pragma once

#include "cli/host/config_edit.h"
#include "proto/types/domain_list.h"

/* The routes and queued mail that depend on a friend, according to meshd. */
struct dependents {
	bool is_known;             /* false if meshd did not respond */
	json_t *friend_removal;    /* meshd's report on removing the friend, or NULL */
	struct domain_list routed; /* the friend's domains that we relay */
	long long queued_here;     /* messages in our queue for the friend, excluding canaries */
	long long queued_there;    /* messages for us at the friend's relay */
};

/* Adds the domains routed to the member `key` to `out`. Adds nothing if meshd does not respond. */
void add_routed_domains(const struct cli *cli, const uint8_t key[KEY_SIZE], struct domain_list *out);

/* Like add_routed_domains(), given meshd's `routes` response and the key as text. */
void add_domains_of(const json_t *routes, const char *key, struct domain_list *out);

/* Queries meshd. Call this before editing the configuration. Free the result with dependents_fini(). */
struct dependents dependents_get(const struct cli *cli, const uint8_t key[KEY_SIZE]);
void dependents_fini(struct dependents *dependents);

/* Prints how losing this friend affects our mail: DNS records, queued mail and access to publishers. */
void dependents_print_local_impact(const struct dependents *dependents, const char *name);

/*
 * Removes the friend's static routes and queue quota. Replaces its entry in `friends` with `line`, or deletes
 * the entry if `line` is NULL, for a blocked friend. Saves the files and prints what was removed.
 */
enum exit_status friend_removal_save(struct edit *edit, const struct friend *friend, const char *line);

/* Tests whether the VPN link to this former friend is no longer needed. Works even if meshd is down. */
bool friend_removal_is_over(const struct cli *cli, const struct former_friend *former);

/* If `friend` was one of our exits, prints when to update SPF. `settings` must predate the removal. */
void print_exit_removal(const struct settings *settings, const struct friend *friend, bool is_blocked);

/* If a local domain may have an MTA-STS policy, prints a reminder to take the relay `name` out of it. */
void print_mta_sts_removal(const struct edit *edit, const char *name);
