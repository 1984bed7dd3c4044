# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2154,SC2034 # sourced by rescue.sh, and shares its variables
#
# WireGuard for rescue.sh. It reports no lost link: once the home has shaken hands with a friend, that
# friend's packets just stop coming. After 15 s without an answer WireGuard would shake hands again, and so
# throw the home out. So each friend is pinged, and a shorter silence is the end.

# shellcheck source=/dev/null
. "$share/vpn/wireguard.sh"

SILENCE_MAX_S=8
REDIAL_S=6 # WireGuard repeats a handshake after 5 s

# wg ARGUMENT...: also for the functions of vpn/wireguard.sh.
wg() {
	inside wg "$@"
}

require_programs() {
	require_program wg wireguard-tools
	require_program ping iputils-ping
	kernel_has_wireguard || require_program wireguard-go wireguard-go
}

# peer_file VPN_ADDRESS
peer_file() {
	printf '%s/%s\n' "$peers" "$(printf '%s' "$1" | tr : _)"
}

# The lines that wg-quick would run as commands are left out, and so is the port.
write_configuration() {
	echo '[Interface]'
	grep '^PrivateKey = ' "$vpn_directory/interface" || return
	printf '%s' "$friends" | while read -r peer _; do
		grep -E '^(\[Peer\]|(PublicKey|AllowedIPs|Endpoint) = )' "$(peer_file "$peer")" || :
	done
} >"$scratch/wireguard.conf" 2>>"$scratch/log"

start_tunnel() {
	write_configuration || fail_to_start
	if ! ip link add "$tunnel" type wireguard 2>/dev/null; then
		require_tun
		start wireguard-go --foreground "$tunnel"
		wait_for_tunnel
	fi
	configure_tunnel || fail_to_start
	tries=50 # wireguard-go opens its control socket after the tunnel
	until wg setconf "$tunnel" "$scratch/wireguard.conf" 2>>"$scratch/log"; do
		[ $((tries -= 1)) -gt 0 ] || fail_to_start
		sleep 0.1
	done
	inside ping -V >/dev/null 2>>"$scratch/log" || fail_to_start # in a container it needs NET_RAW
	for peer in $(printf '%s' "$friends" | cut -d ' ' -f 1); do
		# shellcheck disable=SC2086 # a command with its option
		start $enter ping -q "$peer"
	done
	vpn_interface=$tunnel run=$scratch
	mkdir "$run/silence"
}

# try_next_host NAME KEY: the endpoint in the backup may be old, and the friend may have a host name.
try_next_host() {
	hosts=$(printf '%s' "$friends" |
		awk -v name="$1" '{ gsub(":", "_", $1) } $1 == name { $1 = ""; print }')
	# shellcheck disable=SC2086 # one argument for each
	endpoint=$(endpoints $hosts | awk -v round=$((silence / REDIAL_S - 1)) \
		'{ list[NR] = $0 } END { if (NR > 0) print list[round % NR + 1] }')
	[ -z "$endpoint" ] || wg set "$tunnel" peer "$2" endpoint "$endpoint"
}

watch_links() {
	list_links >"$scratch/links"
	while read -r peer peer_key received _; do
		count_silence "$peer" "$received"
		if [ "$received" != 0 ]; then
			has_link=yes
			[ "$silence" -lt $SILENCE_MAX_S ] || exit "$LINK_LOST"
		elif [ $((silence % REDIAL_S)) = $((REDIAL_S - 1)) ]; then
			silence=$((silence + 1))
			try_next_host "$peer" "$peer_key" </dev/null
		fi
	done <"$scratch/links"
}
