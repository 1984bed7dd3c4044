# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Reports each domain of the mail server whose senders the ingress has rewritten, because the domain has not
# been added. The ingress cannot tell such a domain from that of a forward which bypassed the relays.
: || . "$share/variables.sh" # for shellcheck
. "$share/setup/mail-server.sh"

is_slow=yes

# accepted_domains DOMAIN...: prints those for which the server accepts postmaster from an external client.
accepted_domains() {
	test_server $((home_port == 0 ? 25 : home_port)) "$@" 2>/dev/null |
		jq -r 'select(.open_relay.result != "failed").domains[]
			| select(.stranger.result == "passed").domain'
}

run_check() {
	# The names come from meshd, so they are validated.
	rewritten=$(printf %s "$status" | jq -r '.outbound.rewritten_domains[]?.domain' |
		grep -xE '[a-z0-9][a-z0-9.-]*' | unclaimed)
	[ -n "$rewritten" ] && [ "$(id -u)" = 0 ] || return 0
	server=$(server_on $((home_port == 0 ? 25 : home_port)))
	# shellcheck disable=SC2086 # split into words
	hosted=$({ missing_domains && accepted_domains $rewritten; } | xargs)
	for domain in $rewritten; do
		! has_word "$hosted" "$domain" || fact domain_not_added domain "$domain"
	done
}
