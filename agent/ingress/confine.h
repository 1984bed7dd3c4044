/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The ingress has CAP_NET_RAW for IP_TRANSPARENT. That capability also allows raw sockets, which systemd
 * cannot forbid, because it does not filter by socket type. This module forbids them with seccomp.
 */
#pragma once

#include <stdbool.h>

/* Permanently forbids raw and packet sockets. Returns false and sets errno on failure. */
bool confine_forbid_raw_sockets(void);
