# SPDX-License-Identifier: GPL-3.0-or-later
#
# A VPN by tinc for who has none. `meshctl init` makes it, `meshctl friend` lets friends in.
#	tinc.sh make
#	tinc.sh let-in VPN_ADDRESS TINC_KEY PUBLIC_ADDRESS		PUBLIC_ADDRESS may be empty
#	tinc.sh shut-out VPN_ADDRESS
# Whoever is let in by one member reaches all: tinc tells the others. It calls each server by its address, since two can have
# one name, and would cut each other off.
set -eu
. "$share/lib.sh"
node=$(echo "${2:-$vpn_address}" | tr : _)

case $1 in
make)
	command -v tincd >/dev/null || apt-get install -y tinc || die "Install tinc first."
	new=$tinc.new # a net that is broken off here is none
	rm -rf "$new"
	mkdir -p "$new/hosts"
	cat >"$new/tinc.conf" <<-END
		# Made by meshctl init. meshctl friend adds friends.
		Name = $node
		Interface = $(printf %.15s "$net")
		Mode = router
		MaxTimeout = 30
	END
	cat >"$new/tinc-up" <<-END
		#!/bin/sh
		ip link set dev "\$INTERFACE" up
		ip address add $vpn_address/64 dev "\$INTERFACE" nodad
	END
	chmod 755 "$new/tinc-up"
	printf 'Subnet = %s/128\n' "$vpn_address" >"$new/hosts/$node"
	problem=$(tincd -c "$new" -K2048 </dev/null 2>&1) || die "%s" "$problem"
	mv -T "$new" "$tinc"
	info "tinc makes a VPN. Its port 655 has to be open, for TCP and UDP."
	;;
let-in)
	{
		[ -z "$4" ] || printf 'Address = %s\n' "$4"
		printf 'Subnet = %s/128\n-----BEGIN RSA PUBLIC KEY-----\n' "$2"
		printf '%s\n' "$3" | fold -w 64
		echo "-----END RSA PUBLIC KEY-----"
	} >"$tinc/hosts/$node"
	[ -z "$4" ] || has_line "$tinc/tinc.conf" "ConnectTo = $node" || echo "ConnectTo = $node" >>"$tinc/tinc.conf"
	[ -n "$4$public4" ] || grep -q ^ConnectTo "$tinc/tinc.conf" ||
		info "Neither of you has a public address, so you can't find each other yet. Begin with a friend who has one."
	;;
shut-out)
	[ -e "$tinc/hosts/$node" ] || exit 0
	rm "$tinc/hosts/$node"
	sed -i "/^ConnectTo = $node\$/d" "$tinc/tinc.conf"
	if ! grep -q ^ConnectTo "$tinc/tinc.conf" && { [ -z "$public4$public6" ] || [ "$(ls "$tinc/hosts")" = "$(echo "$vpn_address" | tr : _)" ]; }; then
		info "Now no friend connects this server with the VPN. Exchange keys with another friend who has a public address. Type: meshctl friend"
	fi
	;;
esac

# It isn't restarted for a friend: when tinc 1.0 starts twice in one second, others take its messages for old ones, and can crash.
[ -d /run/systemd/system ] || die "Restart tinc yourself, please: tincd -n %s" "$net"
systemctl enable "tinc@$net" 2>/dev/null
systemctl reload-or-restart "tinc@$net"
