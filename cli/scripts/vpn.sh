# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2154,SC2034,SC2030,SC2031 # lib.sh lists the variables that meshctl sets
#
# The managed VPN (see cli/vpn.h). PEER is a friend's VPN address, and each HOST a name or an address at which
# the Internet may find that friend; empty ones are ignored.
#	vpn.sh check tinc|wireguard		fails if this machine cannot run it; changes nothing
#	vpn.sh create tinc|wireguard yes|ask	whether missing packages may be installed
#	vpn.sh install tinc|wireguard		installs its packages, for a restored backup
#	vpn.sh check-peer PEER KEY		fails if add-peer would harm another link
#	vpn.sh add-peer PEER KEY HOST...
#	vpn.sh remove-peer PEER
#	vpn.sh follow				reads a line "PEER HOST..." for each unconnected friend
#
# vpn/KIND.sh has a function for each of these, and also `destroy` and `needs_tun`. It keeps
# one file for each peer in $peers. For each live link, it records the address from which the packets come in
# $run/seen (store/vpn_config.h).
# It names in $lock a path that only root can open, since whoever opens it can lock it.
set -eu
verb=$1
shift
former=$vpn
case $verb in check | create | install) vpn=$1 ;; esac
# shellcheck source=/dev/null
. "$share/lib.sh"
# shellcheck source=/dev/null
. "$share/vpn/firewall.sh"
# shellcheck source=/dev/null
. "$share/vpn/ipv6.sh"

run=/run/meshd-vpn/$net

# host_name VPN_ADDRESS: prints the name of a host and of its files. Members' names aren't unique.
host_name() {
	printf '%s\n' "$1" | tr : _
}

# has_peers: succeeds if the VPN has any friend.
has_peers() {
	peer_files=$(find "$peers" -type f ! -name "$(host_name "$vpn_address")") || exit
	[ -n "$peer_files" ]
}

# require_program PROGRAM PACKAGE: notes PACKAGE for install_packages, if PROGRAM is missing.
require_program() {
	command -v "$1" >/dev/null || packages="${packages:+$packages }$2"
}

install_packages() {
	[ -n "$packages" ] || return 0
	if [ "$may_install" != yes ] && [ -t 0 ]; then
		translate "The VPN needs these packages: %s. Install them? [Y/n]" "$packages" | tr '\n' ' '
		read -r answer
		case $answer in '' | [YySs]*) may_install=yes ;; esac
	fi
	[ "$may_install" = yes ] || die "Install these packages first: %s" "$packages"
	# What wireguard-tools recommends is a kernel.
	# shellcheck disable=SC2086 # one argument for each
	apt-get install -y --no-install-recommends $packages ||
		die "Install these packages first: %s" "$packages"
}

# require_tun: exits unless the device for tunnels opens. Containers often lack it, or may not use it.
require_tun() {
	! (: </dev/net/tun) 2>/dev/null || return 0
	die "The VPN needs /dev/net/tun, which is not available.
		On a VPS, enable TUN/TAP in your provider's control panel.
		In a container, pass the device in from the host. Otherwise, run:
		  modprobe tun"
}

check_machine() {
	require_ipv6
	! needs_tun || require_tun
}

# install_all yes|ask
install_all() {
	check_machine
	packages='' may_install=$1
	require_program nft nftables
	install_programs
}

# destroy_previous_vpn: deletes the managed VPN of the other kind, which an earlier init has made.
destroy_previous_vpn() (
	vpn=$former
	# shellcheck source=/dev/null
	. "$share/lib.sh"
	# shellcheck source=/dev/null
	. "$share/vpn/$vpn.sh"
	! has_peers || die "This server still has friends on its %s VPN. Remove them first." "$vpn"
	systemctl disable --now "$vpn_unit" 2>/dev/null || :
	destroy
)

# with_lock COMMAND...: runs a command that changes the peers. `follow` can come at any time, and would else
# mix its files with those of an operator's command, or bring back a peer that was just removed.
with_lock() (
	[ -e "$lock" ] || (umask 077 && : >>"$lock")
	exec 9<"$lock"
	flock 9
	"$@"
)

start_vpn() {
	if ! has_systemd; then
		[ -n "$(ip -o address show to "$vpn_address")" ] ||
			info "Without systemd, you must start the VPN yourself:
				  %s" "$start_command"
		return 0
	fi
	systemctl enable "$vpn_unit" 2>/dev/null
	systemctl start "$vpn_unit"
	ensure_loopback_ipv6
}

# shellcheck source=/dev/null
. "$share/vpn/$vpn.sh"
case $verb in
check) check_machine ;;
create)
	install_all "$2"
	[ -z "$former" ] || [ "$former" = "$vpn" ] || destroy_previous_vpn
	[ "$former" = "$vpn" ] || create
	[ "$vpn" != tinc ] || sh "$share/vpn/confine-tinc.sh" "$net"
	start_vpn
	;;
install) install_all yes ;;
check-peer) check_peer "$@" ;;
add-peer)
	with_lock add_peer "$@"
	start_vpn
	;;
remove-peer)
	[ -e "$peers/$(host_name "$1")" ] || exit 0
	with_lock remove_peer "$1"
	has_peers || info "This server has no friends left on the VPN.
		To reconnect, exchange key lines with a friend who has a public address and run:
		  meshctl friend add"
	;;
follow)
	ensure_vpn_address
	[ -n "$(ip -o address show to "$vpn_address")" ] || exit 0 # the VPN is stopped
	firewall_is_loaded || nft -f "$vpn_directory/firewall.nft" # another firewall has flushed all rules
	with_lock follow
	;;
esac
