/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Marks: what `meshctl relay-config` has found on this machine, and only root can see. Each is an empty file
 * in the relay's queue directory, which only root can write. cli/scripts/instance/configure.sh sets them.
 */
#pragma once

#include "store/paths.h"

#define MARK_PORT_TAKEN "port-taken"           /* the relay could not bind port 25 */
#define MARK_PORT_27_TAKEN "port-27-taken"     /* so the relay uses its spare loopback port */
#define MARK_PORT_2587_TAKEN "port-2587-taken" /* so the relay is no exit */
#define MARK_HIGH_PORT "high-port"   /* the operator's server uses a port that any local user can bind */
#define MARK_MAIL_LOOPS "mail-loops" /* the operator's Postfix would bounce its mail for friends */

#define MARK_CERTIFICATE_UNUSABLE "certificate-unusable" /* the files of the setting `certificate` */
#define MARK_CERTIFICATE_EXPIRING "certificate-expiring" /* the same; it may have expired already */
#define MARK_RENEWAL_OVERDUE "renewal-overdue"           /* `meshctl setup certificate` keeps failing */

/* Returns true if the mark is set. */
bool relay_has_mark(const struct paths *paths, const char *mark);
