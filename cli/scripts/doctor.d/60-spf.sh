# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Reports each domain whose SPF record needs this server's address, according to meshd's list of records.
: || . "$share/variables.sh" # for shellcheck
is_slow=yes # so that only doctor reports it: the server may send through a smarthost

run_check() {
	unlisted=$(printf %s "$status" | jq -r '.dns_records[]? | select(.note == "own_server").zone')
	for domain in $domains; do
		! printf '%s\n' "$unlisted" | grep -qFx "$domain" || fact spf_mx domain "$domain"
	done
}
