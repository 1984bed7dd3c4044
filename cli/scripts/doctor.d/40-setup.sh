# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# What `meshctl setup` writes is in place, and the MTA accepts mail from relays.
findings='setup_missing mta_refuses_friends'

exit_refused=3 # of `setup --check`: nothing is missing, but the MTA refuses mail

# needed_parts: prints the parts of `meshctl setup` that this server's roles need.
needed_parts() {
	if [ "$mta" != other ]; then
		[ "$relay" = no ] || echo relay
		[ -z "$domains" ] || echo home
	fi
	[ "$publish" = no ] || was_reported '.id == "name_server_down"' || echo dns
	! is_managed_vpn "$tinc" || echo tinc
}

last_mta_warning() {
	{
		tail -n 200 "$(postconf -h maillog_file)"
		journalctl -q -n 200 -o cat -u "$mta_unit*"
	} 2>/dev/null | sed -n 's/.*warning: //p' | tail -n 1
}

# report_refusal TEXT
report_refusal() {
	warning=$(last_mta_warning 2>/dev/null)
	remedy=$(translate "does a service not run? Start it. Does a rule refuse your friends? \
		Let the addresses of your VPN pass")
	if [ -n "$warning" ]; then
		set -- "$(printf '%s\n' "$1" && translate "The last warning in its log: %s" "$warning")"
	fi
	emit fault mta_refuses_friends "$remedy" "$1"
}

run_check() {
	[ -n "$vpn_device" ] || return 0 # the parts cannot be checked without the VPN
	for part in $(needed_parts); do
		output=$(translated_meshctl setup "$part" | sh -s -- --check 2>&1)
		case $? in
		0) ;;
		"$exit_refused") report_refusal "$output" ;;
		*)
			# The title, the first missing setting and its purpose.
			summary=$(printf '%s' "$output" | head -n 3)
			emit fault setup_missing "meshctl setup $part | sh" "$summary"
			;;
		esac
	done
}
