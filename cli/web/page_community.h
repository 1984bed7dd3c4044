/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The parts of the status page about friends and DNS. `answers` is as for page_write(), and `status` is
 * meshd's answer to that command.
 */
#pragma once

#include <jansson.h>
#include <stdio.h>

/* Writes the section with a row for each friend, and those whom the operator has to trust. */
void page_write_friends(FILE *out, const json_t *answers);

/* Writes the section with the DNS records of our domains, and our decisions as a publisher; or nothing. */
void page_write_dns(FILE *out, const json_t *status);
