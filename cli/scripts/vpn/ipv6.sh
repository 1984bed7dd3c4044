# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# The managed VPN uses IPv6 addresses, but many operators set the disable_ipv6 sysctl. In that case we enable
# IPv6 only on the tunnel and on lo, which a relay needs to reach its own ingress. We remove ::1 from lo so
# that other programs don't start using it for "localhost".
: || . "$share/variables.sh" # for shellcheck

ipv6_conf=/proc/sys/net/ipv6/conf

# ipv6_is_off INTERFACE|all|default
ipv6_is_off() {
	has_line "$ipv6_conf/$1/disable_ipv6" 1
}

# require_ipv6: exits if the VPN's IPv6 address could not be assigned on this machine.
require_ipv6() {
	[ -d $ipv6_conf ] || die "The kernel was booted without IPv6, which the VPN uses inside its tunnel.
		In /etc/default/grub, replace ipv6.disable=1 with ipv6.disable_ipv6=1,
		which still keeps IPv6 off your network. Then run:
		  update-grub; reboot
		If you would rather use your own IPv4 VPN, run:
		  meshctl init --vpn-address ADDRESS"
	ipv6_is_off default || ipv6_is_off lo || return 0
	[ ! -w $ipv6_conf/lo/disable_ipv6 ] || return 0
	file=/etc/sysctl.d/zz-meshd.conf
	die "IPv6 is disabled, and this container cannot enable it for the VPN. On the host, run:
		  %s" "printf 'net.ipv6.conf.%s.disable_ipv6=0\\n' default lo >$file; sysctl -p $file"
}

# address_command INTERFACE: prints the command that assigns the tunnel's address, for use in VPN hooks.
address_command() {
	printf '%s' "echo 0 2>/dev/null >$ipv6_conf/$1/disable_ipv6 || :; " \
		"ip address replace $vpn_address/64 dev $1 nodad"
}

# ensure_loopback_ipv6: enables IPv6 on lo. Also restores ::1 if the operator later enables IPv6 globally,
# since the kernel then sees no change on lo and does not add it.
ensure_loopback_ipv6() {
	if ipv6_is_off lo; then
		echo 0 >$ipv6_conf/lo/disable_ipv6 || return 0
		ip address del ::1/128 dev lo
		! ipv6_is_off all || install -D -m 644 /dev/null "$run/loopback-removed"
	elif [ -e "$run/loopback-removed" ] && ! ipv6_is_off all; then
		ip address replace ::1/128 dev lo
		rm "$run/loopback-removed"
	fi
}

# ensure_vpn_address: restores a running tunnel's address, which is lost whenever `sysctl --system` disables
# IPv6.
ensure_vpn_address() {
	[ -n "$(ip -o link show dev "$vpn_interface" up 2>/dev/null)" ] || return 0
	ensure_loopback_ipv6
	[ -z "$(ip -o address show to "$vpn_address")" ] || return 0
	update_firewall || firewall_is_loaded || return # the firewall must come first
	sh -c "$(address_command "$vpn_interface")"
}
