/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshd-ingress --rescue`: the sockets and TLS of the stand-in (proto/ingress/rescue_server.h). meshctl
 * starts it, with a socket as standard input (store/rescue.h). It has no connection to a mail server, no
 * quarantine and no file of its own.
 */
#pragma once

#include "store/paths.h"

/*
 * Runs the stand-in until meshctl closes the socket, or for a little more than `minutes`, in case meshctl
 * hangs. Started as root, it reads the key, binds, and then becomes the ingress' user.
 *
 * `place` is "home", where it admits whom the ingress admits; or "backup", if `paths` is an unpacked backup.
 * `recipient` is the only one whose mail is copied, or "". Returns the exit status.
 */
int rescue_main(const struct paths *paths, const char *place, const char *minutes, const char *recipient);
