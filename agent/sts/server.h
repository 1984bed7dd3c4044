/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshd --sts-lookup CACHE [ADDRESS...]`: a socketmap_table(5) server for an exit's smtp_tls_policy_maps. It
 * applies the recipient domain's MTA-STS policy (SPEC 8.15). spawn(8) starts one process for each lookup, as
 * a user that can read no keys or configuration, so there is no daemon whose failure could stop mail.
 *
 * Postfix defers mail if a lookup fails, so the server always answers within ten seconds, and its answer
 * after an error of its own is "no policy".
 */
#pragma once

/*
 * Answers one request from standard input, and returns the exit status. `cache` is a directory (cache.h).
 * `vpn_addresses` is a NULL-terminated list of addresses that must not be contacted even if they are public.
 */
int sts_server_main(const char *cache, char *const *vpn_addresses);
