/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What the operator has to do with a DNS record. Acting on the state alone must be safe, since people skip
 * notes.
 */
#pragma once

enum dns_state {
	DNS_STATE_OK,
	DNS_STATE_MISSING, /* add it now */
	DNS_STATE_CHANGE,  /* it replaces the record that serves the same purpose */
	DNS_STATE_LATER,   /* not safe to publish yet */
	DNS_STATE_KEEP,    /* published and not needed by us, but not to be deleted */
	DNS_STATE_REMOVE,
	DNS_STATE_UNTESTED, /* we cannot tell whether it is published, or needed */
	DNS_STATE_OPTIONAL, /* listed only on request */
	DNS_STATES
};
