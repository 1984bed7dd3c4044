/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Reads the configuration of the tinc network that `meshctl init` creates, /etc/tinc/NET.
 * cli/scripts/tinc.sh writes it. A network that the operator set up is never read or changed.
 */
#pragma once

#include "store/config_files.h"

/* Returns true if tinc has a network with the instance's name, whoever created it. */
bool tinc_config_exists(const struct paths *paths);

/* Returns true if `meshctl init` created that network. */
bool tinc_config_is_managed(const struct paths *paths);

/*
 * Reads the public key of the host with this VPN address. Returns false, and leaves *out empty, if the
 * network is not managed or the host file has no RSA key of 2048 bits.
 */
bool tinc_config_read_key(const struct paths *paths, const struct address *host, struct tinc_key *out);
