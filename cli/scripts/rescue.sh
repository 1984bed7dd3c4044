# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# rescue.sh SCRATCH PID FRIENDS: runs the managed VPN from a backup for `meshctl rescue`
# (cli/rescue/helpers.h). Uses only the backup's keys and addresses, and never runs its hooks.
#
#	SCRATCH	private directory with the unpacked backup; removed on exit
#	PID	move the tunnel into this process's network namespace; 0 keeps it here, behind a firewall
#	FRIENDS	one "VPN_ADDRESS HOST..." line per friend
#
# Writes one byte when the tunnel is up, and exits at the end of its input. Also exits when a link drops: the
# home may be back online, and two machines with the same VPN address would steal each other's links.
#
# rescue/KIND.sh defines require_programs, start_tunnel (creates $tunnel) and watch_links (called once a
# second; sets has_link or exits with LINK_LOST).
set -eu
scratch=$1 namespace_pid=$2 friends=$3
tunnel=rescue$$ children='' has_link=no

LINK_LOST=10 NO_LINK=11 # exit statuses; see enum vpn_end in cli/rescue/helpers.h
LINK_WAIT_S=40

clean_up() {
	set +e
	trap '' TERM USR1 USR2
	# shellcheck disable=SC2086 # split into words
	kill $children
	wait
	inside ip link delete "$tunnel" || ip link delete "$tunnel"
	[ "$namespace_pid" != 0 ] || nft delete table inet "meshd_$tunnel"
	rm -rf "$scratch"
} >/dev/null 2>&1

# inside COMMAND...: runs a command in the tunnel's network namespace.
inside() {
	$enter env "$@"
}

# start COMMAND...: runs a background process until we exit. It must not inherit our sockets, because meshctl
# waits for them to close.
start() {
	"$@" </dev/null >>"$scratch/log" 2>&1 3<&- &
	children="$children $!"
}

# require_program PROGRAM PACKAGE: adds PACKAGE to $packages if PROGRAM is missing. Rescue never installs
# anything.
require_program() {
	command -v "$1" >/dev/null || packages="${packages:+$packages }$2"
}

require_tun() {
	(: </dev/net/tun) 2>/dev/null ||
		die "The VPN needs /dev/net/tun.
			If this is a container, start it with --device /dev/net/tun. Otherwise, run:
			  modprobe tun"
}

fail_to_start() {
	die "Could not start the VPN from the backup:
		%s" "$(quote "$(grep . "$scratch/log" | tail -n 2)")"
}

# wait_for_tunnel COMMAND...: retries the command until it succeeds, while the VPN's process is running.
wait_for_tunnel() {
	tries=100
	until "$@" >/dev/null 2>&1; do
		[ $((tries -= 1)) -gt 0 ] || fail_to_start
		kill -0 "${children##* }" 2>/dev/null || fail_to_start
		sleep 0.1
	done
}

load_firewall() {
	nft -f - <<-END
		table inet meshd_$tunnel {
			chain input {
				type filter hook input priority filter; policy accept;
				iifname "$tunnel" ip6 daddr $vpn_address tcp dport $ingress_port accept
				iifname "$tunnel" icmpv6 type { echo-reply, packet-too-big } accept
				iifname "$tunnel" drop
			}
			chain forward {
				type filter hook forward priority filter; policy accept;
				iifname "$tunnel" drop
			}
		}
	END
}

configure_tunnel() {
	if [ "$namespace_pid" = 0 ]; then
		load_firewall || return
	else
		ip link set dev "$tunnel" netns "$namespace_pid" && inside ip link set dev lo up || return
	fi
	inside ip link set dev "$tunnel" mtu 1280 up && inside sh -c "$(address_command "$tunnel")"
} >>"$scratch/log" 2>&1

enter=''
trap clean_up EXIT
trap '' PIPE
trap 'sleep 0.3; exit 0' TERM # let the rescue server's connections finish closing
if [ "$namespace_pid" != 0 ]; then
	exec 4<"/proc/$namespace_pid/ns/net" # keeps the namespace alive after the rescue server exits
	enter="nsenter --net=/proc/$$/fd/4"
fi
. "$share/lib.sh"
. "$share/vpn/ipv6.sh"
# shellcheck source=/dev/null
. "$share/rescue/$vpn.sh"
umask 077

packages=''
[ "$namespace_pid" != 0 ] || require_program nft nftables
require_programs
[ -z "$packages" ] || die "Install these packages first: %s" "$packages"
# In our own namespace, we can enable IPv6 as long as the kernel supports it.
if [ "$namespace_pid" = 0 ] || [ ! -d "$ipv6_conf" ]; then require_ipv6; fi
start_tunnel
printf .

exec 3<&0
{ read -r _ || kill $$; } <&3 >/dev/null 2>&1 &
children="$children $!"

seconds=0
while :; do
	watch_links
	[ $has_link = yes ] || [ $((seconds += 1)) -le $LINK_WAIT_S ] || exit $NO_LINK
	sleep 1 >/dev/null &
	wait $! || : # a signal ends the wait
done
