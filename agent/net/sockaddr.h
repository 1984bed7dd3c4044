/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Socket address helpers: conversion to and from struct address, local address tests and connection error
 * reasons. Nothing here blocks.
 */
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>

#include "proto/types/address.h"
#include "proto/util/reason.h"

enum { SMTP_PORT = 25 };

/* Converts an address and a port (in host byte order) to a socket address. */
void sockaddr_of(const struct address *address, uint16_t port, struct sockaddr_storage *out);

/* Get one end of a socket. Return false unless it has an IPv4 or a native IPv6 address. */
bool socket_local_endpoint(int fd, struct endpoint *out);
bool socket_remote_endpoint(int fd, struct endpoint *out);

struct endpoint_text {
	char text[ADDRESS_TEXT_BYTES + sizeof "[]:65535"];
};

/* Returns "10.66.0.21:25" or "[fd66::21]:25". */
struct endpoint_text endpoint_text(const struct address *address, uint16_t port);

/*
 * Returns true if `address` is assigned to this machine. Also true if we are out of file descriptors, and so
 * cannot test it.
 */
bool sockaddr_is_local(const struct address *address);

/*
 * Returns the local address that receives packets sent to `public`: that address itself or, behind NAT, the
 * source address of the route to it. Returns length 0 if `public` is empty or there is no route.
 */
struct address sockaddr_behind_nat(const struct address *public);

/* Maps a connection errno to a failure code, falling back to strerror(). */
struct reason sockaddr_error(int error);
