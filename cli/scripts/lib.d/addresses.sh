# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# This machine's public and local addresses.

: || . "$share/variables.sh" # for shellcheck

# has_address ADDRESS: succeeds if ADDRESS is assigned to a local interface. Exits if ip(8) fails.
has_address() {
	[ -n "$1" ] || return
	address_listing=$(ip -o address show to "$1") || exit
	[ -n "$address_listing" ]
}

# is_behind_nat: succeeds if the public IPv4 address is known but not assigned to a local interface.
is_behind_nat() {
	[ -n "$public4" ] && ! has_address "$public4"
}

# is_local_address HOST: succeeds if this name or address refers to this machine.
is_local_address() {
	for address in $(getent ahosts "$1" | cut -d ' ' -f 1 | sort -u); do
		[ "$address" != "$public4" ] || return 0
		! ip route get "$address" 2>/dev/null | grep -q '^local ' || return 0
	done
	return 1
}

# require_public_address: exits unless this server has a public IPv4 address or is still discovering a dynamic
# one.
require_public_address() {
	[ "$dynamic" = no ] || [ -n "$public6" ] || return 0
	[ -n "$public4" ] || [ -e "$etc/meshd.conf" ] ||
		die "This role needs a public IPv4 address, but none was found on this machine.
			If it is behind NAT, repeat the command with its external address:
			  --public-address ADDRESS"
	[ -n "$public4" ] || [ -z "$public6" ] ||
		die "This server has only IPv6, which many senders cannot use.
			It can be a home, but not a relay or a publisher.
			If it does have a public IPv4 address, run:
			  meshctl config add public_address ADDRESS"
	[ -n "$public4" ] || die "This role needs a public IPv4 address. To set one, run:
		  meshctl config add public_address ADDRESS"
}

# local_address_for ADDRESS: prints this public address if it is local, or else our address behind the NAT.
local_address_for() {
	if has_address "$1"; then
		echo "$1"
	else
		ip -json route get "$1" 2>/dev/null | jq -r '.[0].prefsrc // empty'
	fi
}

# name_server_addresses: prints the addresses for a publisher's name server to listen on, one per line. Omits
# 127.0.0.1 if a resolver is using it.
name_server_addresses() {
	ss -Hlnup 'src 127.0.0.1:53' | grep -qvE '"(nsd|knotd|named|pdns_server)' || echo 127.0.0.1
	local_address_for "$public4"
	[ -z "$public6" ] || [ ! -d /proc/sys/net/ipv6 ] || echo "$public6"
}
