# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# If the ingress finds that its server greets no foreign client, this works out the commands that let such
# clients pass the firewall. Their packets come in and go out by lo.

# filtering_chains: prints "FAMILY TABLE CHAIN HOOK" for each chain of nftables that may drop IPv4 on lo.
# Those of fail2ban are left out: its bans should hold for relayed mail too.
filtering_chains() {
	nft -j list ruleset 2>/dev/null | jq -r '[.nftables[].rule // empty] as $rules | .nftables[].chain // empty
		| select(.type == "filter" and (.hook | IN("input", "output")) and (.family | IN("ip", "inet")))
		| select(.table | test("^(meshd_|f2b)") | not) | . as $chain
		| select(.policy == "drop" or any($rules[];
			[.family, .table, .chain] == [$chain.family, $chain.table, $chain.name]))
		| "\(.family) \(.table) \(.name) \(.hook)"'
}

# iptables_command PROGRAM CHAIN
iptables_command() {
	case $2 in INPUT) echo "$1 -I INPUT -i lo -j ACCEPT" ;; *) echo "$1 -I OUTPUT -o lo -j ACCEPT" ;; esac
}

accept_commands() {
	filtering_chains | while read -r family table chain hook; do
		case "$family $table $chain/$hook" in
		'ip filter INPUT/'* | 'ip filter OUTPUT/'*) iptables_command iptables "$chain" ;;
		*/input) echo "nft insert rule $family $table $chain iif lo accept" ;;
		*) echo "nft insert rule $family $table $chain oif lo accept" ;;
		esac
	done
	for chain in INPUT OUTPUT; do
		! iptables-legacy-save 2>/dev/null | grep -Eq "^(:$chain DROP|-A $chain )" ||
			iptables_command iptables-legacy $chain
	done
}

run_check() {
	[ "$(printf '%s\n' "$status" | jq -r .ingress.client)" = blocked ] || return 0
	steps=$(accept_commands | paste -sd ';' | sed 's/;/; /g')
	[ -n "$steps" ] || return 0
	! in_image || steps="$(translate "On the host, type:") $steps"
	fact loopback_filtered steps "$steps"
}
