/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Marks: what `meshctl relay-config` has found on this machine, and only root can see. Each is an empty file
 * in the relay's queue directory, which only root can write. cli/scripts/instance/configure.sh sets them.
 */
#pragma once

#include "store/paths.h"

#define FLAG_PORT_TAKEN "port-taken"           /* the relay could not bind port 25 */
#define FLAG_PORT_27_TAKEN "port-27-taken"     /* so the relay uses its spare loopback port */
#define FLAG_PORT_2587_TAKEN "port-2587-taken" /* so the relay is no exit */
#define FLAG_HIGH_PORT "high-port"   /* the operator's server uses a port that any local user can bind */
#define FLAG_MAIL_LOOPS "mail-loops" /* the operator's Postfix would bounce its mail for friends */

#define FLAG_CERTIFICATE_UNUSABLE "certificate-unusable" /* the files of the setting `certificate` */
#define FLAG_CERTIFICATE_EXPIRING "certificate-expiring" /* the same; it may have expired already */
#define FLAG_RENEWAL_OVERDUE "renewal-overdue"           /* `meshctl setup certificate` keeps failing */

/* Returns true if the mark is set. */
bool relay_has_flag(const struct paths *paths, const char *flag);
