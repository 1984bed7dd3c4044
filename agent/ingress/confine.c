/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/ingress/confine.h"

#include <errno.h>
#include <sys/socket.h>

#include <seccomp.h>

#include "proto/util/alloc.h"
#include "proto/util/assert.h"

enum { SOCKET_TYPE_MASK = 0xf }; /* strips SOCK_NONBLOCK and SOCK_CLOEXEC */

/*
 * Adds a rule that makes socket(2) fail for this family and type. Both arguments are compared under a mask:
 * the kernel ignores the upper 32 bits of their registers, so an exact comparison could be evaded.
 */
static int forbid_socket(scmp_filter_ctx filter, unsigned family, unsigned type_mask, unsigned type)
{
	return seccomp_rule_add(filter, SCMP_ACT_ERRNO(EPERM), SCMP_SYS(socket), 2,
	        SCMP_A0(SCMP_CMP_MASKED_EQ, UINT32_MAX, family),
	        SCMP_A1(SCMP_CMP_MASKED_EQ, type_mask, type));
}

bool confine_forbid_raw_sockets(void)
{
	static const struct {
		unsigned family, type_mask, type;
	} forbidden[] = {
	        {AF_INET, SOCKET_TYPE_MASK, SOCK_RAW},
	        {AF_INET6, SOCKET_TYPE_MASK, SOCK_RAW},
	        {AF_INET, SOCKET_TYPE_MASK, SOCK_PACKET},
	        {AF_PACKET, 0, 0},
	};
	scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ALLOW);
	int error;

	MEMORY(filter != NULL);
	/* Forbid io_uring too, because it can open sockets without socket(2). libuv works without it. */
	error = seccomp_rule_add(filter, SCMP_ACT_ERRNO(ENOSYS), SCMP_SYS(io_uring_setup), 0);
	for (size_t i = 0; i < ARRAY_COUNT(forbidden) && error == 0; i++)
		error = forbid_socket(filter, forbidden[i].family, forbidden[i].type_mask, forbidden[i].type);
	if (error == 0)
		error = seccomp_load(filter);
	seccomp_release(filter);
	errno = -error;
	return error == 0;
}
