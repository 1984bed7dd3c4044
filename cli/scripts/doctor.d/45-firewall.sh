# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Checks that the firewall neither blocks nor diverts the connections that this server's roles need.
: || . "$share/variables.sh" # for shellcheck

. "$share/firewall.sh"

# check_forwarding: looks for a NAT rule, such as an old tunnel's, that takes port 25 away from the relay.
# meshd cannot test this, because connections from this machine skip the prerouting chains.
check_forwarding() {
	rules=$(forwarding_rules 25)
	[ -z "$rules" ] ||
		fact port25_forwarded note "$(describe_forwarding "$rules")" steps "$(print_forwarding_fix)"
}

# check_loopback: suggests rules for lo if the ingress gets no greeting when it uses a client's address.
check_loopback() {
	[ "$(printf '%s\n' "$status" | jq -r .ingress.client)" = blocked ] || return 0
	steps=$(loopback_allow_commands)
	[ -z "$steps" ] || fact loopback_filtered steps "$(ask_to_run "$steps")"
}

# check_port PROTOCOL PORT [TEST]: if the port is blocked, adds it to $ports and its fix to $steps.
check_port() {
	if "${3:-is_blocked}" "$1" "$2"; then
		ports="${ports:+$ports, }$2/$1"
		steps="${steps:+$steps; }$firewall_fix"
	elif [ "$is_undecided" = yes ]; then
		undecided="${undecided:+$undecided, }$2/$1"
	fi
}

check_ports() {
	[ "$relay" = no ] || check_port tcp 25
	if [ "$publish" = yes ]; then
		check_port udp 53
		check_port tcp 53
	fi
	check_port tcp "$port" is_blocked_on_vpn
	[ -z "$domains" ] || check_port tcp "$ingress_port" is_blocked_on_vpn
	[ "$outbound_limit" = 0 ] || check_port tcp 2587 is_blocked_on_vpn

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
	[ "$relay" = no ] || check_forwarding
	ports='' steps='' undecided=''
	check_ports
	[ -z "$ports" ] ||
		fact firewall_blocks detail "$front_end" ports "$ports" steps "$(ask_to_run "$steps")"
	[ -z "$undecided" ] || [ "$depth" = quick ] ||
		not_run "The firewall has a rule for %s that could not be evaluated." "$undecided"
	check_loopback
}
