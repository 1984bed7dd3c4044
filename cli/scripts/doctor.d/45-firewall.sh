# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# The firewall lets through the ports that this server's roles need.
#
# A rule set cannot be evaluated by reading it. But if it drops what no rule accepts, and no rule accepts a
# port, then that port is probably blocked.

# read_rules: prints the rules of nftables and iptables. Omits our own tables, which only narrow them.
read_rules() {
	nft list ruleset 2>/dev/null | sed '/^table inet meshd_/,/^}/d'
	iptables-legacy-save 2>/dev/null
}

# is_accepted PROTOCOL PORT [INTERFACE]: succeeds if a rule accepts that port, or all of that interface.
is_accepted() {
	printf '%s\n' "$rules" | grep -Eq \
		-e "$1 dport ([^a-z]*[^0-9])?$2([^0-9].*)?accept" \
		-e "-p $1 .*--dports? ([0-9,:]*,)?$2[ ,].*ACCEPT" \
		-e "iifname \"${3:--}\" [^a-z]*(counter [a-z0-9 ]*)?accept" \
		-e "-i ${3:--} -j ACCEPT"
}

# allow_command PROTOCOL PORT: prints the command that opens the port, for the firewall in use.
allow_command() {
	case $front_end in
	ufw) echo "ufw allow $2/$1" ;;
	firewalld) echo "firewall-cmd --permanent --add-port=$2/$1; firewall-cmd --reload" ;;
	iptables)
		rule="-I INPUT -p $1 --dport $2 -j ACCEPT"
		echo "iptables $rule; ip6tables $rule"
		;;
	*) echo "nft insert rule $dropping_chain $1 dport $2 accept" ;;
	esac
}

find_front_end() {
	if ufw status 2>/dev/null | grep -q '^Status: active'; then
		echo ufw
	elif firewall-cmd --state >/dev/null 2>&1; then
		echo firewalld
	elif [ "${dropping_chain#ip* }" = "filter INPUT" ]; then
		echo iptables
	else
		echo nftables
	fi
}

# check_port PROTOCOL PORT [INTERFACE]: adds a port that is blocked to $ports, and its remedy to $steps.
check_port() {
	! is_accepted "$@" || return 0
	front_end=${front_end:-$(find_front_end)}
	ports="${ports:+$ports, }$2/$1"
	steps="${steps:+$steps; }$(allow_command "$1" "$2")"
}

check_ports() {
	[ "$relay" = no ] || check_port tcp 25
	if [ "$publish" = yes ]; then
		check_port udp 53
		check_port tcp 53
	fi
	check_port tcp "$port" "$vpn_device"
	[ -z "$domains" ] || check_port tcp "$ingress_port" "$vpn_device"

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
	rules=$(read_rules)
	dropping_chain=$(printf '%s\n' "$rules" | awk -f "$share/doctor.d/dropping-chain.awk")
	[ -n "$dropping_chain" ] || return 0

	front_end='' ports='' steps=''
	check_ports
	! in_image || steps="$(translate "On the host, type:") $steps"
	[ -z "$ports" ] || fact firewall_blocks detail "$front_end" ports "$ports" steps "$steps"
}
