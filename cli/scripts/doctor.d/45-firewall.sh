# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Checks that the firewall allows the ports that this server's roles need.
: || . "$share/variables.sh" # for shellcheck

. "$share/firewall.sh"

# check_port PROTOCOL PORT [INTERFACE]: if the port is blocked, adds it to $ports and its fix to $steps.
check_port() {
	is_blocked "$@" || return 0
	ports="${ports:+$ports, }$2/$1"
	steps="${steps:+$steps; }$firewall_fix"
}

check_ports() {
	[ "$relay" = no ] || check_port tcp 25
	if [ "$publish" = yes ]; then
		check_port udp 53
		check_port tcp 53
	fi
	check_port tcp "$port" "$vpn_device"
	[ -z "$domains" ] || check_port tcp "$ingress_port" "$vpn_device"
	[ "$outbound_limit" = 0 ] || check_port tcp 2587 "$vpn_device"

	[ -n "$public4$public6" ] || return 0
	tinc_name=$(tinc_setting Name tinc.conf)
	if [ "$vpn" = wireguard ]; then
		check_port udp 655
	elif [ -n "$tinc_name" ]; then
		tinc_port=$(tinc_setting Port "hosts/$tinc_name")
		check_port tcp "${tinc_port:-655}"
		check_port udp "${tinc_port:-655}"
	fi
}

run_check() {
	# If neither program is installed, assume that there is no firewall.
	[ "$(id -u)" = 0 ] && { command -v nft || command -v iptables-save; } >/dev/null || return 0
	if ! read_firewall; then
		not_run "The firewall was not checked because neither nft nor iptables could list its rules."
		return 0
	fi
	ports='' steps=''
	check_ports
	[ -z "$ports" ] ||
		fact firewall_blocks detail "$front_end" ports "$ports" steps "$(ask_to_run "$steps")"
}
