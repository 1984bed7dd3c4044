# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# tinc support for rescue.sh. When the home reconnects, the friend closes our link. tinc would then reconnect
# and displace the home, so the host-down hook stops us first.
: || . "$share/variables.sh" # for shellcheck

require_programs() {
	require_program tincd tinc
}

# copy_host VPN_ADDRESS: copies the tinc host file from the backup, if present, and prints its name.
copy_host() {
	host_name=$(printf '%s' "$1" | tr : _)
	cat "$tinc/hosts/$host_name" 2>>"$scratch/log" >"$directory/hosts/$host_name" && echo "$host_name"
}

# Port 0 picks any free port, in case this machine already runs tinc.
write_configuration() {
	mkdir -p "$directory/hosts"
	cat "$tinc/rsa_key.priv" 2>>"$scratch/log" >"$directory/rsa_key.priv" || fail_to_start
	own=$(copy_host "$vpn_address") || fail_to_start
	cat >"$directory/tinc.conf" <<-END
		Name = $own
		Interface = $tunnel
		Port = 0
		Mode = router
		MaxTimeout = 10
		TunnelServer = yes
		Forwarding = off
		Broadcast = no
	END
	printf '%s' "$friends" | while read -r peer _; do
		peer=$(copy_host "$peer") || continue
		! grep -q ^Address "$directory/hosts/$peer" || echo "ConnectTo = $peer"
	done >>"$directory/tinc.conf"
	# Use symlinks, since /dev/shm may be mounted noexec.
	ln -s "$share/rescue/tinc-hook" "$directory/host-up"
	ln -s "$share/rescue/tinc-hook" "$directory/host-down"
}

start_tunnel() {
	directory=$scratch/tinc
	require_tun
	write_configuration
	trap 'has_link=yes' USR1
	trap 'exit $LINK_LOST' USR2
	start env RESCUE_PID=$$ tincd --config="$directory" --pidfile="$directory/pid" --no-detach
	tincd_pid=$!
	wait_for_tunnel ip link show dev "$tunnel"
	configure_tunnel || fail_to_start
}

watch_links() {
	kill -0 "$tincd_pid" 2>/dev/null || fail_to_start
}
