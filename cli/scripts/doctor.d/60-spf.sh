# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# The SPF record of each own domain still holds once its MX names the relays.
is_slow=yes

# The mechanism "mx" (RFC 7208 5.4) now matches the relays, and us only if we are a relay.
check_spf() {
	[ "$relay" = no ] && [ "$dynamic" = no ] && [ -n "$public4" ] || return 0
	record=$(printf '{"domain": "%s"}' "$domain" | meshd_job txt-lookup 2>/dev/null |
		jq -r '.records[]' | grep -i '^v=spf1')
	case " $record " in
	*" ip4:$public4 "*) ;;
	*" mx "* | *" +mx "*) fact spf_mx domain "$domain" public_address "$public4" ;;
	esac
}

run_check() {
	for domain in $domains; do
		hosts=$(mx_of "$domain" 2>/dev/null | jq -r '.records[].host')
		! printf '%s\n' "$hosts" | grep -q "^$(printf %.16s "$key")[.]" || check_spf
	done
}
