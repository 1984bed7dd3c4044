/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A VPN for who has none: a tinc net that `init` makes, and to which `friend` adds friends. Nobody hands out
 * addresses, since each is made from a KEY. A net of the operator's own isn't touched. The work is done by
 * the shell file tinc.sh.
 */
#pragma once

#include "cli/cli.h"
#include "proto/wire/keyline.h"

/* The address in such a VPN: fd42:6d65:7368:1::/64 and the first 8 bytes of KEY. */
struct address vpn_address_of(const uint8_t key[KEY_SIZE]);

/* Can one be made for this net? Not where tinc has a net of this name. */
bool vpn_is_missing(const struct paths *paths);

/* This server has an address in such a VPN, but `init` was broken off before the VPN was made. */
bool vpn_is_unfinished(const struct paths *paths, const struct config *config);

enum status vpn_make(const struct cli *cli, const struct config *config);

/* Prints the line with which friends find this server, see proto/wire/keyline.h. They can come in by it, if
 * this net's VPN is such a one. */
void vpn_print_line(const struct cli *cli, const struct config *config, const uint8_t key[KEY_SIZE]);

#define LINE_IS_CUT _("ask your friend for the line that meshctl key prints there. Copy all of it")

/* Are this server and the friend in one VPN? False: that was said. */
bool vpn_is_shared(const struct cli *cli, const struct config *config, const struct keyline *line);

/* Lets a friend in, if this net's VPN is such a one, and his too. */
enum status vpn_let_in(const struct cli *cli, const struct config *config, const struct keyline *line);

/* Takes that back. Who isn't let in by anybody any more is out. */
enum status vpn_shut_out(const struct cli *cli, const struct config *config, const uint8_t key[KEY_SIZE]);
