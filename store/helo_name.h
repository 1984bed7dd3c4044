/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The HELO name: what this machine calls itself in SMTP greetings, and in the headers of its own messages
 * (SPEC 8.16). Strict receivers defer mail from a name that is not in DNS.
 *
 * JOB_HELO_LOOKUP finds a name that is, and stores it in /var/lib/meshd/NET/helo-name. So nobody else needs
 * a resolver, and the name outlasts a reboot. meshd and the ingress read the file; root asks the job
 * helo-name for it. Nothing here waits for the network.
 */
#pragma once

#include "proto/settings.h"
#include "store/paths.h"

/* Returns the setting helo_name, or else the stored name, or else helo_name_literal(). It is never empty. */
struct domain_name helo_name_get(const struct paths *paths, const struct settings *settings);

/* Returns this machine's address as a literal, such as "[192.0.2.1]" (RFC 5321 4.1.4). */
struct domain_name helo_name_literal(const struct settings *settings);

/* Returns the stored name, which passes domain_check(); "" if there is none. */
struct domain_name helo_name_load(const struct paths *paths);

/* Stores `name`, or with "" that there is none. Returns false, and sets errno, if it cannot. */
bool helo_name_save(const struct paths *paths, const char *name);
