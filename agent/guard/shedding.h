/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Load shedding: resets the connections that proto/relay/overload.h selects. Postfix then ends each session
 * and deletes its unfinished message, as after any lost connection. Needs CAP_NET_ADMIN.
 */
#pragma once

#include "proto/relay/overload.h"

/* One of the relay's ports. Each has its own pool of smtpd processes. */
struct session_pool {
	uint16_t port;
	unsigned waited_s;               /* how long the accept queue has been nonempty */
	struct client_session *previous; /* owned; snapshot from when clients began waiting */
	unsigned previous_count;
};

/* Makes room for clients that have been waiting too long. Call it once a second. */
void shedding_check_sessions(struct session_pool *pool);

/* Frees disk space if the file system of `queue_directory` is so full that Postfix defers all mail. */
void shedding_check_disk(const char *queue_directory);
