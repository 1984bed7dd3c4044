# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# The managed VPN with tinc. TunnelServer makes tinc trust only its own host files and forward no routing
# information. Packet forwarding is off too, so only direct friends can reach each other.
: || . "$share/variables.sh" # for shellcheck

peers=$tinc/hosts
lock=$tinc/.lock
start_command="install -d -o meshd-tinc $run/seen && tincd -n $net -U meshd-tinc"

# tinc 1.1 manages its keys, reloads and control socket differently.
check_requirements() {
	require_tun
	case $(tincd --version 2>/dev/null) in 'tinc version 1.1'*)
		die "This machine has tinc 1.1, but the VPN that meshctl creates needs tinc 1.0.
			Install tinc 1.0, or start your own tinc network first. For a new community,
			you can use WireGuard instead:
			  meshctl init --vpn wireguard"
		;;
	esac
}

install_programs() {
	require_program tincd tinc
	install_missing
}

# write_hooks DIRECTORY: writes the scripts that tinc runs. Only tinc-up runs as root, so the service
# runs tinc-down again after tincd has exited. host-up also runs for any node that a friend invents.
write_hooks() {
	cat >"$1/tinc-up" <<-END
		#!/bin/sh
		set -e # no address without the firewall
		nft -f "$tinc/firewall.nft"
		ip link set dev "\$INTERFACE" up
		$(address_command "$vpn_interface")
	END
	cat >"$1/tinc-down" <<-END
		#!/bin/sh
		[ "\$(id -u)" != 0 ] || nft delete table inet $firewall_table
	END
	cat >"$1/host-up" <<-END
		#!/bin/sh
		umask 022
		mkdir -p $run/seen
		[ ! -e "$tinc/hosts/\$NODE" ] || echo "\$REMOTEADDRESS" >"$run/seen/\$NODE"
	END
	cat >"$1/host-down" <<-END
		#!/bin/sh
		rm -f "$run/seen/\$NODE"
	END
	chmod 755 "$1/tinc-up" "$1/tinc-down" "$1/host-up" "$1/host-down"
}

create() {
	new=$tinc.new # renamed when complete, so that an interrupted init can be repeated
	own=$(host_name "$vpn_address")
	rm -rf "$new"
	mkdir -p "$new/hosts"
	cat >"$new/tinc.conf" <<-END
		# Made by meshctl init. meshctl friend add adds friends.
		Name = $own
		Interface = $vpn_interface
		Mode = router
		PingInterval = 15
		MaxTimeout = 30
		TunnelServer = yes
		Forwarding = off
		Broadcast = no
	END
	write_hooks "$new"
	write_firewall "$new"
	printf 'Subnet = %s/128\n' "$vpn_address" >"$new/hosts/$own"
	problem=$(tincd -c "$new" -K2048 </dev/null 2>&1) || die "%s" "$problem"
	sync_tree "$new"
	replace_file "$new" "$tinc"
	info "Created a tinc VPN. Either you or your friend must open port 655 (TCP and UDP)."
}

prepare() {
	sh "$share/vpn/confine-tinc.sh" "$net"
}

destroy() {
	rm -rf "$tinc" "$tinc_drop_in" "$run/seen"
}

# tinc identifies hosts by name, so a host with a duplicate key cannot affect another link.
check_peer() {
	:
}

reload_tinc() {
	systemctl try-reload-or-restart "$vpn_unit" 2>/dev/null || tincd -n "$net" -kHUP 2>/dev/null || :
}

# address_lines HOST...: prints Address lines. tinc tries them in order and resolves names on each attempt.
address_lines() {
	for host; do
		[ -z "$host" ] || echo "Address = $host"
	done
}

# update_connect_to NAME: keeps a ConnectTo line for this host only if its host file has an address.
update_connect_to() {
	sed "/^ConnectTo = $1\$/d" "$tinc/tinc.conf" >"$tinc/.new"
	! matches ^Address "$peers/$1" || echo "ConnectTo = $1" >>"$tinc/.new"
	replace_file "$tinc/.new" "$tinc/tinc.conf"
}

# write_host NAME TEXT: replaces a host file. tinc then drops the link and reconnects if it has an address.
write_host() {
	printf '%s\n' "$2" >"$peers/.new"
	replace_file "$peers/.new" "$peers/$1"
	update_connect_to "$1"
	reload_tinc
}

add_peer() {
	peer=$1 peer_key=$2
	shift 2
	peer_name=$(host_name "$peer")
	text=$(
		address_lines "$@"
		printf 'Subnet = %s/128\n-----BEGIN RSA PUBLIC KEY-----\n' "$peer"
		printf '%s\n' "$peer_key" | fold -w 64
		echo "-----END RSA PUBLIC KEY-----"
	)
	write_host "$peer_name" "$text"
}

remove_peer() {
	peer_name=$(host_name "$1")
	rm "$peers/$peer_name"
	update_connect_to "$peer_name"
	reload_tinc
}

follow() {
	while read -r peer hosts; do
		file=$peers/$(host_name "$peer")
		if [ ! -e "$file" ] || [ -z "$hosts" ]; then continue; fi
		# shellcheck disable=SC2086 # split into words
		text=$(address_lines $hosts && grep -v ^Address "$file")
		[ "$text" != "$(cat "$file")" ] || continue
		echo "looking for $peer at $hosts"
		write_host "${file##*/}" "$text" </dev/null
	done
}
