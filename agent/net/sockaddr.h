/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Between struct address and the socket addresses of the system.
 */
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>
#include <time.h>

#include "proto/types/address.h"

void sockaddr_of(const struct address *address, uint16_t port, struct sockaddr_storage *out);

/* "10.66.0.21:25", "[fd66::21]:25". */
struct endpoint_text {
	char text[ADDRESS_TEXT_BYTES + 16];
};
struct endpoint_text endpoint_text(const struct address *address, unsigned port);

/* RESULT_MALFORMED: of another family. */
enum result sockaddr_address(const struct sockaddr_storage *from, struct address *address, uint16_t *port);

/* Whether this machine has the address now, so that it can be bound. */
bool sockaddr_is_here(const struct address *address);

/* From which address of this machine the way to that one begins; length 0: there is no way. Nothing is sent.
 */
struct address sockaddr_source(const struct address *to);

/* What an errno of a connection means, for people. */
const char *sockaddr_error(int error);

/* A TCP connection, for whoever may block: each step takes timeout_s at most. from: length 0 is any address
 * of ours. -1: there is none. */
int sockaddr_connect(const struct address *from, const struct address *to, uint16_t port, time_t timeout_s);
