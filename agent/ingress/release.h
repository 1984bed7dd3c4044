/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshd-ingress --release ID`, which `meshctl quarantine release` runs beside the daemon.
 *
 * The message is submitted from this machine's own address. It goes by SMTP, not by sendmail(1): so it
 * reaches a server in a container too, and a second refusal causes no bounce.
 *
 * The original sender would fail SPF from here, and may be forged. So the sender is postmaster, who also gets
 * the bounce if the server accepts an unknown recipient; or else it is the null sender. If the server refuses
 * both, the message goes as an attachment. That is base64, because header and body checks look into
 * message/rfc822, and would refuse it again.
 */
#pragma once

#include "agent/ingress/ingress.h"

/*
 * Submits a quarantined message to each of its recipients; prints "attached" for each time that it goes as an
 * attachment. Deletes it if all have got it. Otherwise keeps it for the others, prints a line with the reason
 * for each to standard error, and returns false. Runs `ingress->loop`.
 */
bool release_message(struct ingress *ingress, const char *id);
