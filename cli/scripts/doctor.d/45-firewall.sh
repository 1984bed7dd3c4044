# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# The firewall lets through the ports that this server's roles need.
#
# A rule set cannot be evaluated by reading it. But if it drops what no rule accepts, and no rule accepts a
# port, then that port is probably blocked.
findings='firewall_ufw firewall_firewalld firewall_iptables firewall_nftables'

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

# report_front_end ID REMEDY PROTOCOL PORT: for a front end, which saves its rules.
report_front_end() {
	fault "$1" "$2" "The firewall probably blocks %s port %s." "$3" "$4"
}

# report_plain ID REMEDY PROTOCOL PORT: for a rule that lasts only until the next boot.
report_plain() {
	fault "$1" "$2" "The firewall probably blocks %s port %s. Add the same rule to your firewall's \
		file, too. Otherwise it is lost at the next boot." "$3" "$4"
}

# check_port PROTOCOL PORT [INTERFACE]
check_port() {
	! is_accepted "$@" || return 0
	if ufw status 2>/dev/null | grep -q '^Status: active'; then
		report_front_end firewall_ufw "ufw allow $2/$1" "$@"
	elif firewall-cmd --state >/dev/null 2>&1; then
		report_front_end firewall_firewalld \
			"firewall-cmd --permanent --add-port=$2/$1; firewall-cmd --reload" "$@"
	elif [ "${dropping_chain#ip* }" = "filter INPUT" ]; then
		rule="-I INPUT -p $1 --dport $2 -j ACCEPT"
		report_plain firewall_iptables "iptables $rule; ip6tables $rule" "$@"
	else
		report_plain firewall_nftables "nft insert rule $dropping_chain $1 dport $2 accept" "$@"
	fi
}

run_check() {
	rules=$(read_rules)
	dropping_chain=$(printf '%s\n' "$rules" | awk -f "$share/doctor.d/dropping-chain.awk")
	[ -n "$dropping_chain" ] || return 0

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
