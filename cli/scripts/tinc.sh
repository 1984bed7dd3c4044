# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2154 # lib.sh lists the variables that meshctl sets
#
# The managed VPN (see cli/tinc.h).
#	tinc.sh create
#	tinc.sh add-peer VPN_ADDRESS TINC_KEY PUBLIC_ADDRESS	PUBLIC_ADDRESS may be empty
#	tinc.sh remove-peer VPN_ADDRESS
#
# TunnelServer makes tinc trust only its own host files and forward no routing information. With forwarding
# off, no packet passes through this host. So only friends are linked.
set -eu
# shellcheck source=/dev/null
. "$share/lib.sh"
# shellcheck source=/dev/null
. "$share/tinc-firewall.sh"

# host_name VPN_ADDRESS: prints tinc's name for a host. Members' names aren't unique; addresses are.
host_name() {
	printf '%s\n' "$1" | tr : _
}

# write_scripts DIRECTORY: writes the hook scripts that tinc runs.
write_scripts() {
	cat >"$1/tinc-up" <<-END
		#!/bin/sh
		set -e # no address without the firewall
		nft -f "$tinc/firewall.nft"
		ip link set dev "\$INTERFACE" up
		ip address add $vpn_address/64 dev "\$INTERFACE" nodad
	END
	cat >"$1/tinc-down" <<-END
		#!/bin/sh
		nft delete table inet $firewall_table
	END
	cat >"$1/host-up" <<-END
		#!/bin/sh
		$tinc_hook
		nft -f "$tinc/firewall.nft" # in case another firewall has flushed all rules
	END
	chmod 755 "$1/tinc-up" "$1/tinc-down" "$1/host-up"
}

create() {
	{ command -v tincd && command -v nft; } >/dev/null || apt-get install -y tinc nftables ||
		die "Install the packages tinc and nftables first."
	new=$tinc.new # renamed when complete, so that an interrupted init can be repeated
	own=$(host_name "$vpn_address")
	rm -rf "$new"
	mkdir -p "$new/hosts"
	cat >"$new/tinc.conf" <<-END
		# Made by meshctl init. meshctl friend add adds friends.
		Name = $own
		Interface = $vpn_interface
		Mode = router
		MaxTimeout = 30
		TunnelServer = yes
		Forwarding = off
		Broadcast = no
	END
	write_scripts "$new"
	firewall_rules >"$new/firewall.nft"
	echo '# Your own rules for connections from friends, such as: tcp dport 22 accept' \
		>"$new/firewall-local.nft"
	printf 'Subnet = %s/128\n' "$vpn_address" >"$new/hosts/$own"
	problem=$(tincd -c "$new" -K2048 </dev/null 2>&1) || die "%s" "$problem"
	mv -T "$new" "$tinc"
	info "tinc makes a VPN. Its port 655 has to be open, for TCP and UDP."
}

# add_peer VPN_ADDRESS TINC_KEY PUBLIC_ADDRESS: writes a friend's host file.
add_peer() {
	peer=$(host_name "$1")
	{
		[ -z "$3" ] || printf 'Address = %s\n' "$3"
		printf 'Subnet = %s/128\n-----BEGIN RSA PUBLIC KEY-----\n' "$1"
		printf '%s\n' "$2" | fold -w 64
		echo "-----END RSA PUBLIC KEY-----"
	} >"$tinc/hosts/.new"
	mv "$tinc/hosts/.new" "$tinc/hosts/$peer"
	if [ -n "$3" ]; then
		has_line "$tinc/tinc.conf" "ConnectTo = $peer" || echo "ConnectTo = $peer" >>"$tinc/tinc.conf"
		return
	fi
	sed -i "/^ConnectTo = $peer\$/d" "$tinc/tinc.conf"
	[ -n "$public4$public6" ] ||
		info "Neither of you has a public address, so your servers cannot connect to each other. \
			Each of you needs a friend who has one."
}

# remove_peer VPN_ADDRESS: removes a friend's host file.
remove_peer() {
	peer=$(host_name "$1")
	[ -e "$tinc/hosts/$peer" ] || exit 0
	rm "$tinc/hosts/$peer"
	sed -i "/^ConnectTo = $peer\$/d" "$tinc/tinc.conf"
	! grep -q ^ConnectTo "$tinc/tinc.conf" || return 0
	if [ -z "$public4$public6" ] || [ "$(ls "$tinc/hosts")" = "$(host_name "$vpn_address")" ]; then
		info "Now no friend connects this server with the VPN. Exchange keys with another friend who \
			has a public address. Type: meshctl friend add"
	fi
}

case $1 in
create) create ;;
add-peer) add_peer "$2" "$3" "$4" ;;
remove-peer) remove_peer "$2" ;;
esac

# Reload, never restart: if tinc 1.0 starts twice in one second, its peers discard its messages as old.
[ -d /run/systemd/system ] || die "Restart tinc yourself, please: tincd -n %s" "$net"
if [ "$1" = remove-peer ]; then
	systemctl try-reload-or-restart "tinc@$net"
else
	systemctl enable "tinc@$net" 2>/dev/null
	systemctl reload-or-restart "tinc@$net"
fi
