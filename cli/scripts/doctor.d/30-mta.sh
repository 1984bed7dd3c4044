# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# A relay's MTA answers at the VPN address. A home's server answers its ingress.
findings='mta_loopback_only mta_down other_mta_down'

# listens_on_loopback_only: succeeds if port 25 has listeners, and all are on a loopback address.
listens_on_loopback_only() {
	listeners=$(ss -Hlnt 'sport = :25' | awk '{ print $4 }')
	[ -n "$listeners" ] && ! printf '%s\n' "$listeners" | grep -qv '^127\.\|^\[::1\]'
}

# report_down ID REMEDY
report_down() {
	fault "$1" "$2" "Your mail server doesn't answer: %s.%s" \
		"$(explain "$reason")" "$(last_error "$mta_unit*")"
}

# check_relay_mta: fails if it finds the MTA down.
check_relay_mta() {
	probe=$(meshd_job mta-probe 2>&1)
	if printf '%s\n' "$probe" | grep -qx up && ! printf '%s\n' "$probe" | grep -q '^driver-failed'; then
		return 0
	fi
	case $probe in "defers "*) return 0 ;; esac # it runs, and meshctl status quotes its reply
	reason=$(printf '%s\n' "$probe" | sed -n 's/^down //p; s/^driver-failed //; $p' | head -n 1)
	if listens_on_loopback_only; then
		fault mta_loopback_only "meshctl setup relay" \
			"Your mail server listens on the loopback address only: %s" "$(explain "$reason")"
	elif [ -n "$vpn_device" ]; then # without the VPN address the probe proves nothing
		report_down mta_down "systemctl restart $mta_unit"
	fi
	return 1
}

# check_home_server: repeats what the ingress has found. A stopped ingress leaves an old report.
check_home_server() {
	! was_reported '.id | test("^(ingress|tls_key)_")' || return 0
	reason=$(meshd_job ingress-status 2>/dev/null | sed -n 's/^server down //p')
	if [ -z "$reason" ]; then
		return 0
	elif [ "$mta" = other ] || [ -n "$home_host" ]; then
		report_down other_mta_down "$(translate "start it. Is it not at port 25 of this machine? \
			Check the setting home in %s/meshd.conf" "$etc")"
	else
		report_down mta_down "systemctl restart $mta_unit"
	fi
}

run_check() {
	[ "$relay" = no ] || [ "$mta" = other ] || check_relay_mta || return 0
	[ -z "$domains" ] || check_home_server
}
