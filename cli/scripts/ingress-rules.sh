#!/bin/sh
# SPDX-License-Identifier: GPL-3.0-or-later
#
# ingress-rules.sh NET [PORT]: adds the routing rules that let meshd-ingress connect to the local mail server
# from the original client's address. Runs as root before the ingress starts, is idempotent, and works without
# IPv6. PORT overrides the port in the `home` setting. See agent/ingress/upstream/transparent.h for the ports
# and proto/upstream/upstream_addr.h for the addresses.
#
# ingress-rules.sh --remove: deletes the rules, which all networks share. Keeps the IPv4 address while any
# network has a smarthost password, because a container would otherwise send that password to the gateway.
set -eu
TABLE=109
TCP=6 # ip(8) knows the name only from /etc/protocols, which minimal systems lack
TARGET4=169.254.25.25/32
TARGET6=fd42:6d65:7368:ffff::25/128

# rule -4|-6 add|del SOURCE_PORT
rule() {
	ip "$1" rule "$2" ipproto $TCP sport "$3" dport 954-988 lookup $TABLE protocol kernel
}

# add_rules -4|-6 TARGET SAMPLE_CLIENT
#
# A rule without a preference is inserted ahead of the existing ones, so a tunnel that starts later can
# override ours. The ingress then exits, and this script moves our rules to the front again. Preference 0
# would always win, but later rules would then get 0 too, which reverses their order and breaks wg-quick.
add_rules() {
	ip "$1" address replace "$2" dev lo || return
	ip "$1" route replace local default dev lo table $TABLE || return
	# A container's replies are routed before NAT, while their source port is still 25.
	for source_port in "$port" 25; do
		if ! ip "$1" route get "$3" ipproto $TCP sport "$source_port" dport 954 2>/dev/null |
			grep -q '^local '; then
			rule "$1" del "$source_port" 2>/dev/null || :
			rule "$1" add "$source_port" || return
		fi
	done
}

# remove_rules -4|-6 TARGET|""
remove_rules() {
	while ip "$1" rule del lookup $TABLE; do :; done
	ip "$1" route del local default dev lo table $TABLE || :
	[ -z "$2" ] || ip "$1" address del "$2" dev lo || :
}

if [ "$1" = --remove ]; then
	! ls /etc/meshd/*/smarthost-password >/dev/null 2>&1 || TARGET4=
	remove_rules -4 "$TARGET4" 2>/dev/null
	remove_rules -6 $TARGET6 2>/dev/null
	# See block_server_replies in vpn/firewall.sh.
	while ip -6 rule del pref 32765 to fd42:6d65:7368:1::/64 prohibit 2>/dev/null; do :; done
else
	port=${2:-$(meshd-ingress --net "$1" --server-port)}
	add_rules -4 $TARGET4 192.0.2.1
	add_rules -6 $TARGET6 2001:db8::1 2>/dev/null || :
fi
