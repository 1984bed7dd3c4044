/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Helpers shared by the fuzz targets. There is one target per source of untrusted input:
 *
 *   peer_fuzz.c    documents, handshakes, frames and messages from other members; the ingress, milter,
 *                  IDN filter, rescue server and smarthost port
 *   core_fuzz.c    all core inputs, in any order: messages, jobs, control socket, state DB
 *   server_fuzz.c  name servers, resolvers, probed SMTP servers, clients of the hidden primary
 *   local_fuzz.c   workers, drivers, files, logs, meshd's responses to meshctl, browsers, pasted text
 *
 * Each target has a table of parsers. The first input byte selects a parser, which receives the rest. Parsers
 * that need several inputs split them into sections at "~~". The saved inputs are in corpus/NAME/, and
 * dev/fuzz searches for more.
 *
 * Not fuzzed, because we don't parse them:
 *   - TLS and certificates (OpenSSL), and the DNSSEC chain of trust (libunbound);
 *   - the LMDB file, which a child process reads (store/state/state_db.h), although its values are fuzzed;
 *   - backup archives (tar), although the key and configuration are fuzzed;
 *   - netlink replies, which come from the kernel and have a fixed size.
 * tests/mta/test_mutated_output.py fuzzes the awk and jq programs that parse MTA output.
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

/* The entry point called by libFuzzer and replay.c. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* These consume `input` through the next delimiter and return the part before it. */
struct bytes fuzz_take_until(struct bytes *input, const char *end);
struct bytes fuzz_take_section(struct bytes *input);
struct bytes fuzz_take_line(struct bytes *input);

/* Removes and returns up to `length` bytes. */
struct bytes fuzz_take(struct bytes *input, size_t length);

/* Removes and returns one byte; 0 at the end. */
uint8_t fuzz_take_byte(struct bytes *input);

/* Returns `text` as a string that the caller frees. */
char *fuzz_string(struct bytes text);

/* Returns true if `text` contains only printable ASCII and characters in `also`. */
bool fuzz_is_printable(const char *text, const char *also);

/* Captures stdout and stderr. fuzz_capture_end() returns the output, which the caller frees. */
void fuzz_capture_begin(void);
char *fuzz_capture_end(void);
