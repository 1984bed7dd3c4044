/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * An exit's MTA-STS cache: one file for each domain that has announced a policy, shared by all lookups. The
 * names reveal who our friends write to, so the directory must be private and in memory.
 *
 * The cache is best effort. If a call fails, the policy is simply fetched again.
 */
#pragma once

#include "proto/outbound/sts.h"

/*
 * Opens and locks the file for `domain`, which must pass sts_name_is_safe(), and reads it into `entry`. Waits
 * while another lookup holds the lock, so that a burst of mail causes one fetch. Returns the descriptor, or
 * -1. If there is no valid file, `entry` is zeroed. Makes `directory` the working directory.
 */
int sts_cache_open(const char *directory, const char *domain, bool may_create, struct sts_entry *entry);

/* Writes `entry` to the open file. Beyond 1,000 domains or 12 MiB, deletes the least recently used files. */
void sts_cache_put(int file, const struct sts_entry *entry);
