/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Keeps our advice from turning off a wildcard that a local domain depends on (SPEC 9.13).
 *
 * The other changes wait for the copies instead of merely following them, because some screens show only
 * part of the list, and an operator told to change a record that is the wildcard's would edit the wildcard.
 *
 * The first copy turns the wildcard off, so it is the one that keeps the domain's mail arriving. No order
 * also protects SPF and the neighboring names, so the operator is asked to add all copies together.
 *
 * An unfinished set is a domain that has only copies, but not all of them. A domain that was set up that way
 * on purpose looks the same, so the rest must be safe for it too, and is optional unless mail depends on it.
 *
 * Pure.
 */
#pragma once

#include "proto/health/dns_advice/dns_record.h"
#include "proto/jobs/domain_audit.h"

/*
 * The records from `first` on are those of one domain. If they ask for a change, puts the missing copies of
 * the wildcard's records in front of them. Holds the changes back unless the copies are optional.
 */
void wildcard_copies_insert(struct dns_records *records, unsigned first, const struct domain_audit *audit);
