/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Writes the PROXY protocol header, version 1, which tells a server the client's address. Pure.
 */
#pragma once

#include "proto/types/address.h"

enum { PROXY_HEADER_SIZE = 128 };

/* Writes the line, including its CRLF, as a C string. Both addresses must be in the same family. */
void proxy_header_write(
        const struct endpoint *client, const struct endpoint *server, char out[PROXY_HEADER_SIZE]);
