# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Reports each domain whose SPF record needs this server's address, according to meshd's list of records.
: || . "$share/variables.sh" # for shellcheck
is_slow=yes # so that only doctor reports it: the server may send through a smarthost

run_check() {
	# One jq prints all the facts, since a thousand calls of `fact` take half a minute.
	printf %s "$status" | jq -c '(env.domains | split(" ")) as $local
		| [.dns_records[]? | select(.note == "own_server").zone] | unique[]
		| select(IN($local[])) | {code: "spf_mx", domain: .}'
}
