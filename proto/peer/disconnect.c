/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/peer/disconnect.h"

bool disconnect_is_refusal(enum disconnect cause)
{
	return cause >= DISCONNECT_PROTOCOL_ERROR && cause != DISCONNECT_PEER_STOPPED;
}

const char *disconnect_name(enum disconnect cause)
{
	static const char *const names[DISCONNECTS] = {
	        [DISCONNECT_NONE] = "none",
	        [DISCONNECT_CLOSED] = "closed",
	        [DISCONNECT_NO_LISTENER] = "connection-refused",
	        [DISCONNECT_TIMEOUT] = "timeout",
	        [DISCONNECT_NO_ROUTE] = "no-route",
	        [DISCONNECT_NO_LOCAL_ADDRESS] = "no-local-address",
	        [DISCONNECT_STALLED] = "stalled",
	        [DISCONNECT_NETWORK_ERROR] = "network-error",
	        [DISCONNECT_SILENT] = "silent",
	        [DISCONNECT_PROTOCOL_ERROR] = "protocol-error",
	        [DISCONNECT_WRONG_KEY] = "wrong-key",
	        [DISCONNECT_NOT_A_FRIEND] = "not-a-friend",
	        [DISCONNECT_BLOCKED] = "blocked",
	        [DISCONNECT_VERSION] = "no-common-version",
	        [DISCONNECT_OTHER_COMMUNITY] = "other-community",
	        [DISCONNECT_DUPLICATE] = "duplicate",
	        [DISCONNECT_EVICTED] = "evicted",
	        [DISCONNECT_UNKNOWN_TO_PEER] = "unknown-to-peer",
	        [DISCONNECT_BLOCKED_BY_PEER] = "blocked-by-peer",
	        [DISCONNECT_PEER_STOPPED] = "stopped",
	        [DISCONNECT_ERROR_AT_PEER] = "protocol-error-at-peer",
	        [DISCONNECT_REFUSED_BY_PEER] = "refused-by-peer",
	};

	return names[cause];
}
