/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Parses the operator's `recipients` file (meshd.conf(5)). No I/O; aborts when out of memory.
 *
 * An address that is missed loses the relays' queue. The parser therefore takes every address on a line,
 * whatever punctuation surrounds it, and rejects a line whose meaning is in doubt instead of skipping it.
 *
 * The source of a Postfix table is valid too. Its right-hand side may forward to another local domain, whose
 * other recipients the file does not know, so an address there extends a list but never starts one.
 *
 * An address at a domain that is not local may be left over, or a typo. It extends the list of any local
 * domain with nearly the same name.
 */
#pragma once

#include "proto/jobs.h"

#define RECIPIENTS_FILE "recipients"

/*
 * Returns a sorted list, including postmaster, for each of `domains` that the text mentions. If the text is
 * invalid, the result has a problem and no lists. The caller frees `listed` and `other_domains`.
 */
struct recipients_result recipients_file_parse(struct bytes text, const struct domain_list *domains);
