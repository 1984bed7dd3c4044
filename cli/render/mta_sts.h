/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Turns a domain's "mta_sts" object from meshd (proto/health/dns_advice/mta_sts.h) into instructions.
 * Everything is sanitized, since operators paste it.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>

/* Returns true if any domain in `status` has an MTA-STS policy, or might have one. */
bool mta_sts_is_used(const json_t *status);

/* Returns a new string that warns about the "first_relays" of a step or DNS record, or NULL if none. */
json_t *mta_sts_first_relays_new(const json_t *advice);

/* Returns a new string with the next step for `domain`, which is the remedy for all mx_sts_* findings. */
json_t *mta_sts_remedy_new(const json_t *status, const char *domain);

/* Adds the steps that no problem in `status` shows, and the checks that could not run, for `doctor`. */
void mta_sts_add_facts(json_t *facts, const json_t *status, bool wants_offer);
