/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/smtp/proxy_header.h"

#include <stdio.h>

void proxy_header_write(
        const struct endpoint *client, const struct endpoint *server, char out[PROXY_HEADER_SIZE])
{
	snprintf(out, PROXY_HEADER_SIZE, "PROXY TCP%d %s %s %u %u\r\n",
	        client->address.length == ADDRESS_V4_BYTES ? 4 : 6, address_text(&client->address).text,
	        address_text(&server->address).text, client->port, server->port);
}
