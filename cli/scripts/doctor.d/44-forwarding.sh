# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Checks that no NAT rule, such as an old tunnel's, takes port 25 away from the relay. meshd cannot test this,
# because connections from this machine skip the prerouting chains.
: || . "$share/variables.sh" # for shellcheck

. "$share/firewall.sh"

run_check() {
	[ "$relay" = yes ] && [ "$(id -u)" = 0 ] || return 0
	rules=$(forwarding_rules 25)
	[ -z "$rules" ] ||
		fact port25_forwarded note "$(describe_forwarding "$rules")" steps "$(print_forwarding_fix)"
}
