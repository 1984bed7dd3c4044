# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Checks that the local mail server is not an open relay on any address. The ingress itself tests only
# addresses where it has detected a port proxy.
: || . "$share/variables.sh" # for shellcheck

is_slow=yes

# should_probe: fails if status already reports an open relay, or a server that external clients cannot use.
should_probe() {
	printf '%s\n' "$status" | jq -e '(.ingress.client | IN("visible", "proxied", "hidden"))
		and (.ingress.server | IN("down", "defers") | not)
		and all(.warnings[]; .code != "open_relay")' >/dev/null
}

run_check() {
	[ -n "$domains" ] && [ "$(id -u)" = 0 ] || return 0
	[ -z "$home_host" ] || is_local_address "$home_host" || return 0
	should_probe || return 0

	server_port=$home_port
	[ "$server_port" != 0 ] || server_port=25
	report=$(test_server "$server_port") || return
	note=$(printf '%s\n' "$report" | describe_vpn_trust "$server_port")
	case $(printf '%s\n' "$report" | jq -r .open_relay.from_vpn) in
	failed) fact vpn_trusted note "$note" ;;
	not_run) fact check_not_run detail advisory test "$note" ;;
	esac
	report=$(printf '%s\n' "$report" | jq -e .open_relay) || return
	case $(printf '%s\n' "$report" | jq -r .result) in
	failed)
		fact open_relay home_port "$server_port" \
			address "$(printf '%s\n' "$report" | jq -r '.addresses | join(", ")')"
		;;
	not_run)
		not_run_because "$(explain "$(printf '%s\n' "$report" | jq -r .reason)")" \
			"Could not check whether your mail server on port %s is an open relay." "$server_port"
		;;
	esac
}
