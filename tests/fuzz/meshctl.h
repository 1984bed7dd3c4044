/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Runs commands of meshctl, which is often root, against a meshd and an ingress that are hostile. Each
 * request at the control socket is answered with the next JSON of the input; see local_take_json().
 */
#pragma once

#include "proto/util/bytes.h"

/*
 * The input is the name of a command, which may be followed by " --json", and a newline; then the responses.
 * No control character may reach the terminal, and metrics keep their format.
 */
void fuzz_meshctl(struct bytes input);

/* The input is the JSON of a message record. The commands that show the quarantine and the log get it. */
void fuzz_message_records(struct bytes input);

/*
 * The first section is an HTTP request to `meshctl serve`; then come the responses. No text may become
 * markup, and only a request for loopback gets an answer.
 */
void fuzz_web(struct bytes input);
