# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# The MTA answers at the VPN address, if this server is a relay or a home.
findings='mta_loopback_only mta_down other_mta_down'

# listens_on_loopback_only: succeeds if port 25 has listeners, and all are on a loopback address.
listens_on_loopback_only() {
	listeners=$(ss -Hlnt 'sport = :25' | awk '{ print $4 }')
	[ -n "$listeners" ] && ! printf '%s\n' "$listeners" | grep -qv '^127\.\|^\[::1\]'
}

# report_down ID REMEDY
report_down() {
	fault "$1" "$2" "Your mail server doesn't answer: %s.%s" "$reason" "$(last_error "$mta_unit*")"
}

run_check() {
	[ "$relay" = yes ] || [ -n "$domains" ] || return 0
	probe=$(meshd_job mta-probe 2>&1)
	if printf '%s\n' "$probe" | grep -qx up && ! printf '%s\n' "$probe" | grep -q '^driver-failed'; then
		return 0
	fi
	reason=$(printf '%s\n' "$probe" | sed -n 's/^down //p; s/^driver-failed //; $p' | head -n 1)

	if [ "$mta" != other ] && listens_on_loopback_only; then
		if [ -n "$domains" ]; then part=home; else part=relay; fi
		fault mta_loopback_only "meshctl setup $part | sh" \
			"Your mail server listens on the loopback address only: %s" "$reason"
	elif [ -z "$vpn_device" ]; then
		return 0 # without the VPN address the probe proves nothing
	elif [ "$mta" = other ]; then
		report_down other_mta_down "$(translate "let it accept mail at %s, port 25. Is it Postfix? \
			Write into %s/meshd.conf: mta postfix" "$vpn_address" "$etc")"
	else
		report_down mta_down "systemctl restart $mta_unit"
	fi
}
