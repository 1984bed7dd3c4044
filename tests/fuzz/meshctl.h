/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Runs meshctl commands, which often run as root, against a hostile meshd and ingress. Each control request
 * is answered with the next JSON value in the input; see local_take_json().
 */
#pragma once

#include "proto/util/bytes.h"

/*
 * Input: a line with a command name and optionally " --json", then meshd's responses. No control character
 * may reach the terminal, and metrics must stay well-formed.
 */
void fuzz_meshctl(struct bytes input);

/* Feeds a JSON message record to `quarantine list` and `trace`. */
void fuzz_message_records(struct bytes input);

/*
 * Input: a line of text, which must not change an outcome in `trace` from any field of the log. The rest is
 * a relay's log.
 */
void fuzz_relay_log(struct bytes input);

/*
 * Sections: an HTTP request to `meshctl serve`, then meshd's responses. Checks that no markup is injected and
 * that only requests with a loopback Host succeed.
 */
void fuzz_web(struct bytes input);
