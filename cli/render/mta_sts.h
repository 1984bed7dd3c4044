/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Turns a domain's "mta_sts" object from meshd (proto/health/mta_sts.h) into instructions. Everything is
 * sanitized, since the text of a fact is trusted.
 */
#pragma once

#include <jansson.h>

/*
 * Returns a new mta_sts_step or check_not_run fact for `domain`, an entry in the "domains" of `status`.
 * Returns NULL if there is nothing to do.
 */
json_t *mta_sts_fact_new(const json_t *status, const json_t *domain);
