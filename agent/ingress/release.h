/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshd-ingress --release ID [-]` and `--resend ID [-]`, which `meshctl quarantine release` runs alongside
 * the daemon.
 *
 * The message is submitted from a local address. Using SMTP instead of sendmail(1) works for servers in
 * containers and avoids a bounce if the message is rejected again.
 *
 * The original sender may be forged and would fail SPF, so we send as postmaster (who receives any bounce)
 * and fall back to the null sender. If both are rejected, the message is sent as an attachment, in base64
 * because header and body checks also inspect message/rfc822 parts.
 */
#pragma once

#include "agent/ingress/ingress.h"
#include "store/state/quarantine.h"

/*
 * Submits a message in `area` to each of `recipients` (one per line), or to all if that is NULL. Those who
 * get it move to AREA_RELEASED. If a delivery fails, prints the reason to standard error and
 * returns false. Prints "attached" whenever the message is sent as an attachment, and "no-reply" whenever the
 * server does not respond. Runs `ingress->loop`.
 */
bool release_message(
        struct ingress *ingress, enum quarantine_area area, const char *id, const char *recipients);
