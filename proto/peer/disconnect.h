/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Why a connection to a peer ended, or never came about.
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
	DISCONNECT_STALLED,          /* the other side does not read what we send */
	DISCONNECT_NETWORK_ERROR,    /* any other error of the socket */

	/* Decided here */
	DISCONNECT_SILENT,          /* no keepalive (SPEC 5.5) */
	DISCONNECT_PROTOCOL_ERROR,  /* bad handshake, frame, message or signature */
	DISCONNECT_WRONG_KEY,       /* another key answers at the friend's address */
	DISCONNECT_NOT_A_FRIEND,    /* our `friends` file does not name the peer */
	DISCONNECT_BLOCKED,         /* we block the peer */
	DISCONNECT_VERSION,         /* no protocol version in common; also if the peer says so in REFUSE */
	DISCONNECT_OTHER_COMMUNITY, /* no pool in common; also if the peer says so in REFUSE */
	DISCONNECT_DUPLICATE,       /* another session with the peer stays (SPEC 5.7) */
	DISCONNECT_EVICTED,         /* too many handshakes at once */

	/* Said by the peer, in REFUSE */
	DISCONNECT_UNKNOWN_TO_PEER, /* the peer's `friends` file does not name us */
	DISCONNECT_BLOCKED_BY_PEER,
	DISCONNECT_PEER_STOPPED,    /* the peer has shut down cleanly */
	DISCONNECT_ERROR_AT_PEER,   /* the peer has found a protocol error of ours */
	DISCONNECT_REFUSED_BY_PEER, /* for a reason that this version does not know */

	DISCONNECTS
};

/* Returns true if one side has decided to end the session, and will probably do so again. */
bool disconnect_is_refusal(enum disconnect cause);

/* Returns the name of `cause` in logs and JSON, such as "no-route". Static storage. */
const char *disconnect_name(enum disconnect cause);
