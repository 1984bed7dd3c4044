/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshd --sts-lookup CACHE [ADDRESS...]`: a socketmap_table(5) server for an exit's smtp_tls_policy_maps. It
 * applies the recipient domain's MTA-STS policy (SPEC 8.15). spawn(8) starts one process for each lookup, as
 * a user that can read no keys or configuration, so there is no daemon whose failure could stop mail.
 *
 * The answer "no policy" lets mail leave in clear text, so it is never given for a failure of this machine,
 * such as a lack of memory. The process then ends without answering, and Postfix defers the mail.
 */
#pragma once

/*
 * Answers one request from standard input, and returns the exit status. `cache` is a directory (cache.h).
 * `vpn_addresses` is a NULL-terminated list of addresses that must not be contacted even if they are public.
 */
int sts_server_main(const char *cache, char *const *vpn_addresses);
