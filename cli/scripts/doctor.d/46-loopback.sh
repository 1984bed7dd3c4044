# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# If the ingress gets no greeting when it connects from an external client's address, suggests firewall rules
# that allow such connections. Their packets use lo in both directions.
: || . "$share/variables.sh" # for shellcheck

. "$share/firewall.sh"

run_check() {
	[ "$(printf '%s\n' "$status" | jq -r .ingress.client)" = blocked ] || return 0
	steps=$(loopback_allow_commands)
	[ -n "$steps" ] || return 0
	fact loopback_filtered steps "$(ask_to_run "$steps")"
}
