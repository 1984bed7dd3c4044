/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * I/O for proto/milter/session.h. Each connection from Postfix corresponds to one SMTP session.
 */
#pragma once

#include "agent/milter/tls_client.h"
#include "store/os/paths.h"

/* State that persists across sessions. */
struct milter {
	struct paths paths;
	struct tls_client tls;
};

/*
 * Serves Postfix on `fd` until EOF or a protocol error, then closes `fd` and wipes the session's mail from
 * memory. Blocks. Exits if the TLS key is needed but unreadable.
 */
void milter_serve(struct milter *milter, int fd);
