# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# This machine has its VPN address.
findings='vpn_down vpn_address_missing'

run_check() {
	[ -z "$vpn_device" ] || return 0
	if [ -e "$vpn_directory" ]; then
		fault vpn_down "systemctl restart $vpn_unit" \
			"The VPN is down: this machine doesn't have the address %s." "$vpn_address"
	else
		remedy=$(translate "start the VPN, or type, with its right address: \
			meshctl config set vpn_address ADDRESS")
		fault vpn_address_missing "$remedy" "This machine doesn't have the address %s." "$vpn_address"
	fi
}
