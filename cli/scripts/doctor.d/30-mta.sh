# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# The relay answers at the VPN address. A home's server answers its ingress.
findings='relay_down mta_down other_mta_down'

# report_down ID REMEDY
report_down() {
	fault "$1" "$2" "Your mail server doesn't answer: %s.%s" \
		"$(explain "$reason")" "$(last_error "$mta_unit*")"
}

# check_relay: a relay that was never set up, or whose port is taken, is a matter for 40-setup.sh.
check_relay() {
	[ -n "$vpn_device" ] && [ -d "$relay_queue" ] && [ -z "$(foreign_programs_at_port_25)" ] || return 0
	reason=$(meshd_job mta-probe 2>&1 | sed -n 's/^down //p')
	[ -z "$reason" ] || fault relay_down "systemctl restart $relay_unit" \
		"The relay doesn't answer: %s.%s" "$(explain "$reason")" "$(last_error "$relay_unit")"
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
	[ "$relay" = no ] || check_relay
	[ -z "$domains" ] || check_home_server
}
