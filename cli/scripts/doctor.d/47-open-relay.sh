# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# The operator's mail server on this machine relays for no stranger, at any address. The ingress itself asks
# only where it has met a port proxy.

is_slow=yes

run_check() {
	[ -n "$domains" ] && [ "$(id -u)" = 0 ] || return 0
	[ -z "$home_host" ] || is_own_address "$home_host" || return 0
	! printf '%s\n' "$status" | jq -e 'any(.warnings[]?; .code == "open_relay")' >/dev/null || return 0

	server_port=$home_port
	[ "$server_port" != 0 ] || server_port=25
	report=$(test_server "$server_port" | jq -e .open_relay) || return
	case $(printf '%s\n' "$report" | jq -r .result) in
	failed)
		fact open_relay home_port "$server_port" \
			address "$(printf '%s\n' "$report" | jq -r '.addresses | join(", ")')"
		;;
	esac
}
