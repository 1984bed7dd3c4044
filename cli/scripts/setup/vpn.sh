# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Updates the managed VPN's firewall and sandbox. For the operator's own tinc network, shortens the delay
# between reconnection attempts.
: || . "$share/variables.sh" # for shellcheck
part=vpn
set -eu

if [ -n "$vpn" ]; then
	. "$share/vpn/firewall.sh"
	if ! firewall_is_current &&
		plan_change "Update the VPN firewall, which lets friends reach only meshd and the \
			mail ports."; then
		update_firewall
	fi
	if [ "$vpn" = tinc ] && tinc_needs_sandbox &&
		plan_change "Install %s to run tincd in a sandbox, without root privileges." \
			"$tinc_drop_in"; then
		sh "$share/vpn/confine-tinc.sh" "$net"
	fi
	finish
	exit
fi

[ -n "$home_host" ] || announce_vpn_trust $((home_port == 0 ? 25 : home_port))
[ -e "$tinc/tinc.conf" ] || die "Nothing to set up: this machine has no tinc network named %s." "$net"

# By default tinc's back-off grows to 15 minutes.
if ! grep -qi '^[[:blank:]]*MaxTimeout' "$tinc/tinc.conf" &&
	plan_change "Set \"MaxTimeout = 30\" in %s/tinc.conf so that tinc tries to reconnect at least every \
		30 seconds." \
		"$tinc"; then
	mark_stale "tinc@$net"
	add_line "$tinc/tinc.conf" "MaxTimeout = 30"
fi
if plan_refresh "tinc@$net"; then
	systemctl reload "tinc@$net" || info "Could not reload tinc. Restart it manually."
	mark_current "tinc@$net"
fi

finish
