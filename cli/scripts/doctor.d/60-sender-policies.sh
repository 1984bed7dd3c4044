# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# The SPF record and the MTA-STS policy of each own domain still hold once its MX names the relays.
findings='spf_mx mta_sts_policy'

# ipv4_addresses HOST...: prints their addresses, one a line.
ipv4_addresses() {
	as_meshd getent ahostsv4 "$@" | cut -d ' ' -f 1
}

# The mechanism "mx" (RFC 7208 5.4) now matches the relays, and us only if we are a relay.
check_spf() {
	[ "$relay" = no ] && [ -n "$public4" ] || return 0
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

# policy_names_a_relay POLICY: succeeds if one of its patterns matches an MX host that is a friend's relay.
policy_names_a_relay() {
	# shellcheck disable=SC2086 # one host a word
	relay_addresses=$(ipv4_addresses $pool_hosts | grep -vxF "$public4")
	for pattern in $(printf '%s\n' "$1" | sed -n 's/^mx: *//p'); do
		for host in $other_hosts; do
			# shellcheck disable=SC2254 # a pattern may begin with "*." (RFC 8461 4.1)
			case $host in
			$pattern) ! ipv4_addresses "$host" | grep -qxF "$relay_addresses" || return 0 ;;
			esac
		done
	done
	return 1
}

# Names in the pool have no certificate. So an enforced policy needs a relay in the MX under its own name.
check_mta_sts() {
	policy=$(as_meshd curl -fsS --max-time 10 "https://mta-sts.$domain/.well-known/mta-sts.txt" \
		2>/dev/null | tr -d '\r')
	printf '%s\n' "$policy" | grep -q '^mode: *enforce' || return 0
	! policy_names_a_relay "$policy" || return 0
	remedy=$(translate "name your friends' mail servers by their own names, such as mail.ana.example, \
		in the policy and in the MX, before the MX that you have")
	fault mta_sts_policy "$remedy" "The MTA-STS policy of %s says \"enforce\", and names none of your \
		relays. Without the old MX large providers can't deliver to you." "$domain"
}

# is_in_pool HOST
is_in_pool() {
	for pool in $pools; do
		case $1 in *."$pool") return 0 ;; esac
	done
	return 1
}

run_check() {
	set -f # no globbing: host names and patterns come from DNS and from the web
	for domain in $domains; do
		pool_hosts='' other_hosts=''
		hosts=$(echo "$domain" | meshd_job mx-lookup 2>/dev/null | sed -n 's/.* mx [0-9]* //p')
		for host in $hosts; do
			if is_in_pool "$host"; then
				pool_hosts="$pool_hosts $host"
			else
				other_hosts="$other_hosts $host"
			fi
		done
		[ -n "$pool_hosts" ] || continue
		check_spf
		check_mta_sts
	done
}
