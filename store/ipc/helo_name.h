/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The HELO name, used in SMTP greetings and in the headers of messages we generate (SPEC 8.16). Strict
 * receivers defer mail if it does not resolve.
 *
 * JOB_HELO_LOOKUP finds a suitable name and caches it in /var/lib/meshd/NET/helo-name, so it survives reboots
 * and readers need no resolver. meshd and the ingress read the file; root uses the helo-name job instead.
 * Nothing here waits on the network.
 */
#pragma once

#include "proto/settings.h"
#include "store/os/paths.h"

/* Returns the helo_name setting, falling back to the stored name, then helo_name_literal(). Never empty. */
struct domain_name helo_name_get(const struct paths *paths, const struct settings *settings);

/* Returns this machine's address as a literal, such as "[192.0.2.1]" (RFC 5321 4.1.4). */
struct domain_name helo_name_literal(const struct settings *settings);

/* Returns the stored name, which passes domain_check(); "" if there is none. */
struct domain_name helo_name_load(const struct paths *paths);

/* Stores `name` ("" for none). Returns false and sets errno on failure. */
[[nodiscard]] bool helo_name_save(const struct paths *paths, const char *name);
