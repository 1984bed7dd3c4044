# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# The SPF record of each own domain still holds once its MX names the relays.
findings='spf_mx'

# The mechanism "mx" (RFC 7208 5.4) now matches the relays, and us only if we are a relay.
check_spf() {
	[ "$relay" = no ] && [ "$dynamic" = no ] && [ -n "$public4" ] || return 0
	record=$(echo "$domain" | meshd_job txt-lookup 2>/dev/null | grep -i '^v=spf1')
	case " $record " in
	*" ip4:$public4 "*) ;;
	*" mx "* | *" +mx "*)
		fault spf_mx "$(translate "add to it: ip4:%s" "$public4")" \
			"The SPF record of %s says \"mx\". Without the old MX that means your relays, \
			and others refuse the mail that you send." "$domain"
		;;
	esac
}

run_check() {
	for domain in $domains; do
		hosts=$(echo "$domain" | meshd_job mx-lookup 2>/dev/null | sed -n 's/.* mx [0-9]* //p')
		! printf '%s\n' "$hosts" | grep -qxF "$(member_name)" || check_spf
	done
}
