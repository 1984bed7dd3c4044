/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * One connection from Postfix, which is one SMTP session: gives proto/milter/session.h its I/O.
 */
#pragma once

#include "agent/milter/tls_client.h"
#include "store/paths.h"

/* All that outlives a session. */
struct milter {
	struct paths paths;
	struct tls_client tls;
};

/*
 * Serves Postfix at `fd` until it ends the connection or makes no sense, and closes `fd`. Blocks. Nothing of
 * the session's mail stays in this process. Exits if a link needs the key and that cannot be read.
 */
void milter_serve(struct milter *milter, int fd);
