/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Reasons why a peer connection ended or could not be established.
 */
#pragma once

#include <stdbool.h>

enum disconnect {
	DISCONNECT_NONE,

	/* Reported by the transport, through core_closed() */
	DISCONNECT_CLOSED,           /* the other side closed or reset it */
	DISCONNECT_NO_LISTENER,      /* ECONNREFUSED */
	DISCONNECT_TIMEOUT,          /* no answer to the dial or the handshake */
	DISCONNECT_NO_ROUTE,         /* EHOSTUNREACH, ENETUNREACH */
	DISCONNECT_NO_LOCAL_ADDRESS, /* our own VPN address is missing */
	DISCONNECT_STALLED,          /* the peer is not reading our data */
	DISCONNECT_NETWORK_ERROR,    /* any other socket error */

	/* Detected locally */
	DISCONNECT_SILENT,          /* no keepalive (SPEC 5.5) */
	DISCONNECT_PROTOCOL_ERROR,  /* bad handshake, frame, message or signature */
	DISCONNECT_WRONG_KEY,       /* the host at the friend's address has a different key */
	DISCONNECT_NOT_A_FRIEND,    /* the peer is not in our `friends` file */
	DISCONNECT_BLOCKED,         /* we block the peer */
	DISCONNECT_VERSION,         /* no common protocol version (detected by either side) */
	DISCONNECT_OTHER_COMMUNITY, /* no common pool (detected by either side) */
	DISCONNECT_DUPLICATE,       /* another session with the peer takes precedence (SPEC 5.7) */
	DISCONNECT_EVICTED,         /* too many concurrent handshakes */

	/* Reported by the peer in REFUSE */
	DISCONNECT_UNKNOWN_TO_PEER, /* we are not in the peer's `friends` file */
	DISCONNECT_BLOCKED_BY_PEER,
	DISCONNECT_PEER_STOPPED,    /* the peer has shut down cleanly */
	DISCONNECT_ERROR_AT_PEER,   /* the peer reported that we violated the protocol */
	DISCONNECT_REFUSED_BY_PEER, /* for a reason that this version does not know */

	DISCONNECTS
};

/* Returns true if either side ended the session deliberately and is likely to do so again. */
bool disconnect_is_refusal(enum disconnect cause);

/* Returns the name of `cause` in logs and JSON, such as "no-route". Static storage. */
const char *disconnect_name(enum disconnect cause);
