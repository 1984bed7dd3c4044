/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Takes from the ingress what CAP_NET_RAW allows beyond IP_TRANSPARENT. systemd can't filter by socket type.
 */
#pragma once

#include <stdbool.h>

/* Forbids raw and packet sockets for good, by seccomp. Returns false, with errno, if the kernel refuses. */
bool confine_forbid_raw_sockets(void);
