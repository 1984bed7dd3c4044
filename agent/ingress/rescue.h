/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshd-ingress --rescue`: sockets and TLS for the rescue server (proto/ingress/rescue_server.h). meshctl
 * starts it with a socket as standard input (store/ipc/rescue.h). It does not connect to a mail server or
 * store any mail itself.
 */
#pragma once

#include "store/os/paths.h"

/*
 * Runs the rescue server until meshctl closes the socket or, if meshctl hangs, until shortly after `minutes`.
 * When started as root, it drops to the ingress user after reading the key and binding the port.
 *
 * `place` is "home" to admit the same relays as the ingress, or "backup" if `paths` is an unpacked backup. If
 * `recipient` is not "", only that recipient's mail is copied. Returns the exit status.
 */
int rescue_main(const struct paths *paths, const char *place, const char *minutes, const char *recipient);
