/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Keeps our advice from turning off a wildcard that a local domain depends on (SPEC 9.13).
 *
 * The other changes wait for the copies instead of merely following them, because some screens show only
 * part of the list, and an operator told to change a record that is the wildcard's would edit the wildcard.
 *
 * Pure.
 */
#pragma once

#include "proto/health/dns_advice/dns_record.h"
#include "proto/jobs/wildcard.h"

/*
 * The records from `first` on are those of one domain. If they ask for a change, puts copies of the
 * wildcard's records in front of them, and holds the changes back.
 */
void wildcard_copies_insert(struct dns_records *records, unsigned first, const struct wildcard *wildcard);
