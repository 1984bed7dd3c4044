/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/guard/steering.h"

#include <fcntl.h>
#include <linux/bpf.h>
#include <stddef.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "agent/net/sockaddr.h"
#include "agent/net/socket_table.h"
#include "store/os/file.h"

/* Without steering, each lookup picks one of two sockets at random: a 1 in 65,536 chance of a false pass. */
enum { TEST_LOOKUPS = 16 };

/* --- The program --- */

#define INSTRUCTION(code, target, source, offset, value) {code, target, source, offset, value}
#define SET(target, value) INSTRUCTION(BPF_ALU64 | BPF_MOV | BPF_K, target, 0, 0, value)
#define COPY(target, source) INSTRUCTION(BPF_ALU64 | BPF_MOV | BPF_X, target, source, 0, 0)
#define ADD(target, value) INSTRUCTION(BPF_ALU64 | BPF_K, target, 0, 0, value) /* BPF_ADD is 0 */
#define PUSH(source) INSTRUCTION(BPF_STX | BPF_MEM | BPF_W, BPF_REG_10, source, -4, 0)
#define SKIP_IF(test, value, count) INSTRUCTION(BPF_JMP | (test), BPF_REG_0, 0, count, value)
#define CALL(helper) INSTRUCTION(BPF_JMP | BPF_CALL, 0, 0, 0, helper)
#define RETURN(verdict) SET(BPF_REG_0, verdict), INSTRUCTION(BPF_JMP | BPF_EXIT, 0, 0, 0, 0)
/* Sets `target` to the map; BPF_IMM is 0. */
#define SET_MAP(target, fd) INSTRUCTION(BPF_LD | BPF_DW, target, BPF_PSEUDO_MAP_FD, 0, fd), {0}
/* Loads the first bytes of a struct bpf_sk_lookup field into register 0. */
#define READ(size, field)                                                                                    \
	INSTRUCTION(BPF_LDX | BPF_MEM | (size), BPF_REG_0, LOOKUP, offsetof(struct bpf_sk_lookup, field), 0)
/* Conditional returns on register 0. RETURN is two instructions long. */
#define RETURN_IF(value, verdict) SKIP_IF(BPF_JNE, value, 2), RETURN(verdict)
#define RETURN_UNLESS(value, verdict) SKIP_IF(BPF_JEQ, value, 2), RETURN(verdict)

/* Callee-saved registers. */
enum { LOOKUP = BPF_REG_6, FAMILY = BPF_REG_7, SOCKET = BPF_REG_8 };

static int bpf(enum bpf_cmd command, union bpf_attr *attributes)
{
	return (int)syscall(SYS_bpf, command, attributes, sizeof *attributes);
}

/* Returns the program's descriptor, or -1. SK_PASS with no socket assigned falls back to normal lookup. */
static int load_program(int map_fd)
{
	/* clang-format off */
	const struct bpf_insn program[] = {
		COPY(LOOKUP, BPF_REG_1),
		READ(BPF_W, protocol),   RETURN_UNLESS(IPPROTO_TCP, SK_PASS),
		READ(BPF_W, local_port), RETURN_UNLESS(SMTP_PORT, SK_PASS),

		/* local_ip6 is zero for IPv4 and starts with zeros for ::1. Both take the IPv4 path. */
		SET(FAMILY, FAMILY_IPV6),
		READ(BPF_W, local_ip6), SKIP_IF(BPF_JNE, 0, 8), /* skip the IPv4 checks */
		SET(FAMILY, FAMILY_IPV4),
		READ(BPF_B, local_ip4), RETURN_IF(0, SK_PASS), RETURN_IF(IN_LOOPBACKNET, SK_PASS),

		/* socket = map[family] */
		PUSH(FAMILY),
		SET_MAP(BPF_REG_1, map_fd), COPY(BPF_REG_2, BPF_REG_10), ADD(BPF_REG_2, -4),
		CALL(BPF_FUNC_map_lookup_elem),
		RETURN_IF(0, SK_DROP),
		COPY(SOCKET, BPF_REG_0),

		/* The flag stops the kernel from picking another socket in the SO_REUSEPORT group. */
		COPY(BPF_REG_1, LOOKUP), COPY(BPF_REG_2, SOCKET),
		SET(BPF_REG_3, BPF_SK_LOOKUP_F_NO_REUSEPORT),
		CALL(BPF_FUNC_sk_assign),
		COPY(BPF_REG_1, SOCKET),
		CALL(BPF_FUNC_sk_release),
		RETURN(SK_PASS),
	};
	/* clang-format on */
	union bpf_attr attributes;

	memset(&attributes, 0, sizeof attributes);
	attributes.prog_type = BPF_PROG_TYPE_SK_LOOKUP;
	attributes.expected_attach_type = BPF_SK_LOOKUP;
	attributes.insns = (uintptr_t)program;
	attributes.insn_cnt = sizeof program / sizeof *program;
	attributes.license = (uintptr_t)"GPL";
	memcpy(attributes.prog_name, "meshd_port_25", sizeof "meshd_port_25");
	return bpf(BPF_PROG_LOAD, &attributes);
}

/* --- Map and link --- */

/* Stores a family's socket in the map, or deletes its entry if `socket_fd` is -1. */
static void put_socket(int map_fd, uint32_t family, int socket_fd)
{
	uint64_t value = (uint64_t)socket_fd;
	union bpf_attr attributes;

	memset(&attributes, 0, sizeof attributes);
	attributes.map_fd = (uint32_t)map_fd;
	attributes.key = (uintptr_t)&family;
	if (socket_fd >= 0)
		attributes.value = (uintptr_t)&value;
	bpf(socket_fd >= 0 ? BPF_MAP_UPDATE_ELEM : BPF_MAP_DELETE_ELEM, &attributes);
}

/* Creates an empty BPF map from address family to socket. Returns its descriptor, or -1. */
static int create_map(void)
{
	union bpf_attr attributes;

	memset(&attributes, 0, sizeof attributes);
	attributes.map_type = BPF_MAP_TYPE_SOCKMAP;
	attributes.key_size = sizeof(uint32_t);
	attributes.value_size = sizeof(uint64_t);
	attributes.max_entries = FAMILIES;
	return bpf(BPF_MAP_CREATE, &attributes);
}

/* Attaches the program to our network namespace. Returns a descriptor of the link, or -1. */
static int attach(int program_fd)
{
	int network_fd = open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC);
	union bpf_attr attributes;
	int link_fd;

	if (network_fd < 0)
		return -1;
	memset(&attributes, 0, sizeof attributes);
	attributes.link_create.prog_fd = (uint32_t)program_fd;
	attributes.link_create.target_fd = (uint32_t)network_fd;
	attributes.link_create.attach_type = BPF_SK_LOOKUP;
	link_fd = bpf(BPF_LINK_CREATE, &attributes);
	close_if_open(network_fd);
	return link_fd;
}

bool steering_set(struct steering *steering, const int sockets[FAMILIES])
{
	if (steering->map_fd < 0)
		steering->map_fd = create_map();
	if (steering->map_fd < 0)
		return false;
	for (unsigned family = 0; family < FAMILIES; family++) {
		struct stat status;
		ino_t inode =
		        sockets[family] >= 0 && fstat(sockets[family], &status) == 0 ? status.st_ino : 0;

		if (inode != steering->inodes[family])
			put_socket(steering->map_fd, family, sockets[family]);
		steering->inodes[family] = inode;
	}
	if (steering->link_fd < 0) {
		int program_fd = load_program(steering->map_fd);

		steering->link_fd = program_fd >= 0 ? attach(program_fd) : -1;
		close_if_open(program_fd); /* the link holds a reference */
	}
	return steering->link_fd >= 0;
}

bool steering_works(const struct steering *steering)
{
	/* Documentation addresses (RFC 5737, RFC 3849). The lookup works for nonlocal addresses too. */
	static const struct address examples[FAMILIES] = {
	        [FAMILY_IPV4] = {ADDRESS_V4_BYTES, {192, 0, 2, 1}},
	        [FAMILY_IPV6] = {ADDRESS_V6_BYTES, {0x20, 0x01, 0x0d, 0xb8, [15] = 1}},
	};

	for (unsigned family = 0; family < FAMILIES; family++) {
		const struct endpoint server = {examples[family], SMTP_PORT};

		for (unsigned port = 1; port <= TEST_LOOKUPS; port++) {
			const struct endpoint client = {examples[family], (uint16_t)port};

			if (socket_table_find_listener(&client, &server) != steering->inodes[family])
				return false;
		}
	}
	return true;
}

void steering_close(struct steering *steering)
{
	close_if_open(steering->link_fd);
	close_if_open(steering->map_fd);
	*steering = NO_STEERING;
}
