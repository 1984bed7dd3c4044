/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Flag files through which `meshctl relay-config` reports conditions that only root can detect. Each is an
 * empty file in the relay's root-owned queue directory, set by cli/scripts/instance/configure.sh.
 */
#pragma once

#include "store/os/paths.h"

#define FLAG_PORT_TAKEN "port-taken"           /* the relay could not bind port 25 */
#define FLAG_PORT_27_TAKEN "port-27-taken"     /* the relay uses its spare loopback port */
#define FLAG_PORT_2587_TAKEN "port-2587-taken" /* the relay cannot act as an exit */
#define FLAG_HIGH_PORT "high-port"   /* the operator's server uses a port that any local user can bind */
#define FLAG_MAIL_LOOPS "mail-loops" /* the operator's Postfix would bounce its mail for friends */

#define FLAG_CERTIFICATE_UNUSABLE "certificate-unusable" /* the `certificate` files cannot be loaded */
#define FLAG_CERTIFICATE_EXPIRING "certificate-expiring" /* the certificate expired or soon will */
#define FLAG_RENEWAL_OVERDUE "renewal-overdue"           /* `meshctl setup certificate` keeps failing */

/* Returns true if the flag file exists. */
bool relay_has_flag(const struct paths *paths, const char *flag);
