/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Steering: makes the kernel deliver every new port 25 connection to a chosen socket (one per address
 * family), regardless of other listeners. Connections to loopback addresses are not affected.
 *
 * This uses a BPF sk_lookup program (Linux 5.9). The program is tied to a descriptor in this process, so it
 * cannot be left behind by SIGKILL or in a saved firewall ruleset. The chosen sockets still close when their
 * owner exits. The hook runs after the firewall and NAT and affects neither.
 *
 * An nftables `socket cgroupv2` rule would not work: it resets connections that it cannot steer, and if the
 * operator saves the ruleset, the missing cgroup makes the whole ruleset fail to load at the next boot.
 *
 * Needs CAP_BPF and CAP_NET_ADMIN. Nothing here blocks.
 */
#pragma once

#include <stdbool.h>
#include <sys/types.h>

#include "proto/membership/members.h"

struct steering {
	int link_fd;            /* the BPF link, or -1 while not steering */
	int map_fd;             /* the BPF map of chosen sockets, or -1 */
	ino_t inodes[FAMILIES]; /* inode of each chosen socket, or 0 */
};

#define NO_STEERING ((struct steering){.link_fd = -1, .map_fd = -1})

/*
 * Starts steering or switches targets without interruption. `sockets` holds one borrowed listening socket per
 * family, bound to any address and port. Connections are refused if the family's entry is -1 or its socket
 * later closes. Returns false and sets errno if the filter cannot be loaded.
 */
bool steering_set(struct steering *steering, const int sockets[FAMILIES]);

/* Self-test: returns true if the kernel's socket lookup maps external clients to the chosen sockets. */
bool steering_works(const struct steering *steering);

/* Stops steering, if active. */
void steering_close(struct steering *steering);
