/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshd-ingress --release ID`, which `meshctl quarantine release` runs beside the daemon.
 *
 * The message is submitted from this machine's own address, which a mail server trusts. It goes by SMTP, not
 * by sendmail(1): so it reaches a server in a container too, and a second refusal causes no bounce.
 */
#pragma once

#include "agent/ingress/ingress.h"

/*
 * Submits a quarantined message, and deletes it if the server accepts it. Otherwise prints one line with the
 * reason to standard error, and returns false. Runs `ingress->loop`.
 */
bool release_message(struct ingress *ingress, const char *id);
