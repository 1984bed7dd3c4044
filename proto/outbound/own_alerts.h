/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Recognizes meshd's own alerts and notices in outbound mail, where they appear if the postmaster forwards
 * them. One that is deferred or bounces is not counted as a failure, or each alert would raise the next.
 * No I/O or allocation.
 */
#pragma once

#include "proto/settings.h"

/* The start of the From header in every alert and notice. */
#define ALERT_FROM_PREFIX "From: meshd <"

/*
 * Returns true for the envelope senders of alerts and their bounces: the null sender and a local postmaster.
 * Pass the sender as submitted, because other people's forwarded mail is later rewritten to postmaster.
 */
bool own_alerts_use_sender(const struct settings *settings, const char *sender);

/* Returns true if `message`, whose lines end in LF or CRLF, starts with the header of an alert or notice. */
bool own_alerts_match_header(struct bytes message);
