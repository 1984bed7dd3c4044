/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What all fuzz targets share. There is one target for each side from which foreign bytes come:
 *
 *   peer_fuzz.c     other members: documents, the handshake, frames, messages, the ingress, the milter;
 *                   the stand-in of meshctl rescue; and the clients of the smarthost port
 *   core_fuzz.c     all inputs of a whole core, in any order: messages, jobs, control socket, state DB
 *   server_fuzz.c   name servers, resolvers, the SMTP servers that jobs probe, clients of the hidden primary
 *   local_fuzz.c    this machine: workers, drivers, files, meshd's answers to meshctl, browsers, pasted text
 *
 * Each has a table of parsers. The first byte of an input is the key of one, and the rest goes to it. A
 * parser that needs several texts takes them as sections, which "~~" separates. corpus/NAME/ has the saved
 * inputs; dev/fuzz looks for more.
 *
 * Not fuzzed, because we don't parse them:
 *   - TLS and certificates (OpenSSL), and the chain of trust of DNSSEC (libunbound);
 *   - the LMDB file, which a child process reads (store/state_db.h). Its values are fuzzed;
 *   - a backup (tar). The key and the configuration in it are fuzzed;
 *   - netlink: only the kernel answers, and we read one field of a struct of fixed size.
 * tests/mta/test_mutated_output.py does the same for the awk and jq programs that read an MTA's output.
 */
#pragma once

#include <stdbool.h>

#include "proto/util/alloc.h"
#include "proto/util/assert.h"
#include "proto/util/buffer.h"

struct fuzz_parser {
	char key;
	void (*run)(struct bytes input); /* aborts if it finds a bug */
};

/* Each target defines this. It ends with an entry whose `run` is NULL. */
extern const struct fuzz_parser fuzz_parsers[];

/* The entry point of libFuzzer, and of replay.c. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Each of these removes the start of `input`, with what ends it, and returns it. */
struct bytes fuzz_take_until(struct bytes *input, const char *end);
struct bytes fuzz_take_section(struct bytes *input);
struct bytes fuzz_take_line(struct bytes *input);

/* Removes and returns up to `length` bytes. */
struct bytes fuzz_take(struct bytes *input, size_t length);

/* Removes and returns one byte; 0 at the end. */
uint8_t fuzz_take_byte(struct bytes *input);

/* Returns `text` as a string that the caller frees. */
char *fuzz_string(struct bytes text);

/* Returns true if `text` has only printable ASCII, and the characters of `also`. */
bool fuzz_is_printable(const char *text, const char *also);

/* Collects all that is written to stdout and stderr. The second returns it, as a string to free. */
void fuzz_capture_begin(void);
char *fuzz_capture_end(void);
