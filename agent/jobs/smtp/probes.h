/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Time limits that the SMTP probes share: relay_probe.c, home_probe.c, mta_probe.c and local_port.c. None of
 * them sends a message. Results depend on reply codes, enhanced status codes, host names and keys, never on
 * reply wording.
 */
#pragma once

enum {
	REMOTE_TIMEOUT_MS = 50000,
	LOCAL_GREETING_TIMEOUT_MS = 8000,
};
