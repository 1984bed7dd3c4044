# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# The SPF record of each own domain still holds once its MX names the relays. The mechanism "mx" (RFC 7208
# 5.4) then matches the relays, and this server only if it is one of them, or while its old MX stays.
is_slow=yes

# missing_mechanisms RECORD: prints those that this server's addresses need.
missing_mechanisms() {
	for mechanism in ${public4:+ip4:$public4} ${public6:+ip6:$public6}; do
		case " $1 " in
		*[+\ ]"$mechanism"[/\ ]*) ;;
		*) echo "$mechanism" ;;
		esac
	done
}

# check_record RECORD
check_record() {
	case " $1 " in
	*[+\ ]mx[/\ ]* | *[+\ ]mx:"$domain"[/\ ]*) ;;
	*) return 0 ;;
	esac
	if [ "$dynamic" = no ] && [ -n "$public4$public6" ]; then
		mechanisms=$(missing_mechanisms "$1" | paste -sd ' ')
		[ -z "$mechanisms" ] || fact spf_mx domain "$domain" mechanisms "$mechanisms"
	elif ! printf '%s\n' "$hosts" | grep -qv "$own_name"; then
		not_run "The SPF record of %s says \"mx\", which now means your relays. Whether it \
			covers the mail that you send was not tested: this server has no fixed public \
			address." "$domain"
	fi
}

check_domain() {
	answer=$(mx_of "$domain" 2>/dev/null)
	[ "$(printf %s "$answer" | jq -r .status)" = ok ] || return
	hosts=$(printf %s "$answer" | jq -r '.records[].host')
	printf '%s\n' "$hosts" | grep -q "$own_name" || return 0
	answer=$(printf '{"domain": "%s"}' "$domain" | meshd_job txt-lookup 2>/dev/null) || return
	check_record "$(printf %s "$answer" | jq -r '.records[] | ascii_downcase' | grep '^v=spf1')"
}

run_check() {
	[ "$relay" = no ] || return 0
	[ -z "$(named_exits)" ] || return 0 # the mail leaves from their addresses, which meshd looks for
	own_name="^$(printf %.16s "$key")[.]"
	for domain in $domains; do
		check_domain ||
			not_run "The SPF record of %s was not tested, because a DNS lookup failed." "$domain"
	done
}
