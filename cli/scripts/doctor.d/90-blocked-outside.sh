# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# If `meshctl status` says that others cannot reach this machine, and nothing here explains it, then
# something in between blocks them. Without this check, status and doctor would refer to each other.
findings='home_port_blocked public_port_blocked'

# The faults that have no bearing on whether this machine can be reached.
unrelated='"tinc_address_stale", "parent_zone_down", "spf_mx", "certificate_expires", "ntp_off",
	"ntp_missing"'

# status_text CODES: prints the text of the first finding of `status` with one of these codes, given as JSON.
# A relay that has had a reply is not blocked.
status_text() {
	printf '%s' "$status" |
		jq -r "first(.domains[].diagnosis, .warnings[] |
			select((.code | IN($1)) and .detail != \"replied\")).text"
}

run_check() {
	! was_reported ".severity == \"fault\" and (.id | IN($unrelated) or test(\"^mta_sts\") | not)" ||
		return 0
	status=$(translated_meshctl --json status 2>/dev/null)

	text=$(status_text '"home_unreachable", "relay_cannot_deliver"')
	if [ -n "$text" ]; then
		remedy=$(translate "let the addresses of your VPN reach port %s. Does a firewall \
			block or redirect them?" "$ingress_port")
		fault home_port_blocked "$remedy" \
			"This machine is in order, but relays can't deliver to it. %s" "$text"
	elif [ -n "$(status_text '"port25_unreachable", "canaries_cannot_connect", "own_ns_down"')" ]; then
		remedy=$(translate "is this your public address? Then let port 25 through at your router, \
			and ask whether your provider blocks it. A publisher needs port 53, too")
		fault public_port_blocked "$remedy" \
			"This machine is in order, but the Internet doesn't reach it at %s." "$public4"
	fi
}
