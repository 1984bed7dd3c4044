# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# What `meshctl setup` writes is in place.
findings='setup_missing'

# needed_parts: prints the parts of `meshctl setup` that this server's roles need.
needed_parts() {
	[ "$relay" = no ] || was_reported '.id == "relay_down"' || echo relay
	[ "$publish" = no ] || was_reported '.id == "name_server_down"' || echo dns
	[ -z "$vpn" ] || echo vpn
}

run_check() {
	[ -n "$vpn_device" ] || return 0 # the parts cannot be checked without the VPN
	for part in $(needed_parts); do
		output=$(translated_meshctl setup "$part" --dry-run 2>&1) && continue
		# The title, the first missing setting and its purpose.
		emit fault setup_missing "meshctl setup $part" "$(printf '%s' "$output" | head -n 3)"
	done
}
