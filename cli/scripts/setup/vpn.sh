# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2154,SC2034 # lib.sh lists the variables that meshctl sets, and reads `part`
#
# Brings the firewall of the managed VPN up to date. Makes a tinc network of the operator's reconnect soon,
# and tell meshd when a friend is back. Without that, meshd notices within a minute.
part=vpn
set -eu

if [ -n "$vpn" ]; then
	# shellcheck source=/dev/null
	. "$share/vpn/firewall.sh"
	if ! firewall_is_current &&
		plan_change "The firewall of the VPN. It lets friends reach only meshd and the \
			mail server."; then
		firewall_rules >"$vpn_directory/firewall.nft"
		nft -f "$vpn_directory/firewall.nft"
	fi
	finish
	exit
fi

[ -e "$tinc/tinc.conf" ] || die "There is no tinc net %s here, so nothing is to be set up." "$net"

# By default tinc's back-off grows to 15 minutes.
if ! grep -qi '^[[:blank:]]*MaxTimeout' "$tinc/tinc.conf" &&
	plan_change "MaxTimeout = 30 in %s/tinc.conf: tinc tries again every 30 seconds at least." \
		"$tinc"; then
	add_line "$tinc/tinc.conf" "MaxTimeout = 30"
	systemctl reload "tinc@$net" || info "Restart tinc yourself, please."
fi

# Our line directly follows the #! line, so that no `exit` or `exec` of the operator's skips it.
hook=$(readlink -f "$tinc/host-up")
if ! has_line "$hook" "$tinc_hook" && plan_change "%s: %s" "$hook" "$tinc_hook"; then
	case $(head -n 1 "$hook" 2>/dev/null) in
	'')
		write_lines "$hook" "#!/bin/sh
$tinc_hook"
		journal file "$hook"
		;;
	'#!'*sh*)
		journal line "$hook" "$tinc_hook"
		sed -i "1a $tinc_hook" "$hook"
		;;
	*) die "%s is no shell script. Make it run this: %s" "$hook" "$tinc_hook" ;;
	esac
	chmod a+x "$hook"
fi

finish
