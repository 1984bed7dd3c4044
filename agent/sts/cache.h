/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * An exit's MTA-STS cache: one file for each domain that has announced a policy, shared by all lookups. The
 * names reveal who our friends write to, so the directory must be private and in memory.
 *
 * Files are replaced atomically, so reading needs no lock, and a failed write keeps the previous policy. Each
 * `domain` must pass sts_name_is_safe().
 */
#pragma once

#include "proto/outbound/sts.h"

/* Reads the file for `domain`, and marks it as used. Leaves `entry` unchanged if there is no valid file. */
void sts_cache_get(int directory, const char *domain, struct sts_entry *entry);

/*
 * Waits for another lookup's fetch, so that a burst of mail causes only one. Returns a descriptor that holds
 * the lock until it is closed, or -1 after an error or at the deadline (blocking_now_ms()).
 */
int sts_cache_lock(int directory, const char *domain, int64_t deadline_ms);

/*
 * Stores `entry`, if it can. Beyond 1,000 domains or 12 MiB, deletes the least recently used of the other
 * files, starting with those that have no policy.
 */
void sts_cache_put(int directory, const char *domain, const struct sts_entry *entry);
