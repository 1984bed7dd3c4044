# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Inspects this machine's firewall for `meshctl doctor` and `meshctl setup`.
#
# This is a heuristic: a port is considered blocked if a chain drops packets by default and none of its rules
# accepts that port.
: || . "$share/variables.sh" # for shellcheck

# list_rules: prints the nftables and iptables rules, or fails if neither can be listed. nft may be missing,
# since ufw and Docker need only iptables.
list_rules() {
	if nft list ruleset 2>/dev/null; then
		iptables-legacy-save 2>/dev/null || :
	else
		iptables-save 2>/dev/null
	fi
}

# read_firewall: sets $input_rules, or fails. Omits our own tables, which never open a port.
read_firewall() {
	input_rules=$(list_rules) || return
	input_rules=$(printf '%s\n' "$input_rules" | sed '/^table inet meshd_/,/^}/d') || return
	input_rules=$(printf '%s\n' "$input_rules" | awk -f "$share/input-rules.awk")
}

# dropping_chains: prints each default-drop chain as FAMILY/TABLE/CHAIN. IPv6-only chains count only if there
# are no others: front ends like ufw use the same rules for both families unless IPv6 is blocked on purpose.
dropping_chains() (
	chains=$(printf '%s\n' "$input_rules" | cut -f 1 | uniq | tr ' ' /)
	printf '%s\n' "$chains" | grep -v '^ip6/' || printf '%s\n' "$chains"
)

# is_accepted CHAIN PROTOCOL PORT [INTERFACE]: succeeds if a rule accepts the port or the whole interface.
is_accepted() {
	printf '%s\n' "$input_rules" | grep -F "$1$tab" | grep -Eq \
		-e "$2 dport ([^a-z]*[^0-9])?$3([^0-9].*)?accept" \
		-e "-p $2 .*--dports? ([0-9,:]*,)?$3[ ,].*ACCEPT" \
		-e "iifname \"${4:--}\" [^a-z]*(counter [a-z0-9 ]*)?accept" \
		-e "-i ${4:--} -j ACCEPT"
}

# front_end_of CHAIN: prints the name of the tool that manages CHAIN. Goes by the rules where possible, since
# the image cannot run the host's programs.
front_end_of() {
	if printf '%s\n' "$input_rules" | grep -F "$1$tab" | grep -Eq 'ufw6?-user-input'; then
		echo ufw
	elif [ "$1" = "inet filter input" ] && is_yunohost; then
		echo yunohost
	elif [ "${1% *}" = "inet firewalld" ] || firewall-cmd --state >/dev/null 2>&1; then
		echo firewalld
	elif [ "${1#ip* }" = "filter INPUT" ]; then
		echo iptables
	else
		echo nftables
	fi
}

# allow_command CHAIN PROTOCOL PORT: prints the command that opens the port with $front_end.
allow_command() {
	case $front_end in
	ufw) echo "ufw allow $3/$2" ;;
	firewalld) echo "firewall-cmd --permanent --add-port=$3/$2; firewall-cmd --reload" ;;
	yunohost) echo "yunohost firewall open $3 -p $2 meshd" ;;
	iptables)
		rule="-I INPUT -p $2 --dport $3 -j ACCEPT"
		echo "iptables $rule; ip6tables $rule"
		;;
	*) echo "nft insert rule $1 $2 dport $3 accept" ;;
	esac
}

# is_blocked PROTOCOL PORT [INTERFACE]: succeeds if $input_rules probably block the port. If so, sets
# $firewall_fix to the commands that open it and $front_end to the result of front_end_of.
is_blocked() {
	firewall_fix=''
	for chain in $(dropping_chains); do
		chain=$(printf '%s\n' "$chain" | tr / ' ')
		! is_accepted "$chain" "$@" || continue
		front_end=$(front_end_of "$chain")
		firewall_fix="${firewall_fix:+$firewall_fix; }$(allow_command "$chain" "$1" "$2")"
	done
	[ -n "$firewall_fix" ]
}

# --- NAT rules that forward a port elsewhere, such as into a tunnel ---

SWITCH_MANUAL=$datadir/doc/meshd/doc/how-to/switch.md

# follow_nat <RULES: runs nat-rules.awk on the connection that redirections describes.
follow_nat() {
	awk -f "$share/nat-rules.awk" -v family="$family" -v interface="$interface" -v address="$address" \
		-v port="$nat_port"
}

# redirections ip|ip6 ADDRESS PORT: prints "ADDRESS PORT PROGRAM: RULE" for the rules that redirect
# connections from the Internet to this local address. nft also lists iptables' rules, but not as their owner
# wrote them, so it comes last.
redirections() (
	family=$1 address=$2 nat_port=$3
	[ -n "$address" ] || return 0
	interface=$(ip -o address show to "$address" | awk '{ print $2; exit }')
	for program in "${family}tables" "${family}tables-legacy" "${family}tables-nft" nft; do
		if [ "$program" = nft ]; then nft list ruleset; else "$program-save"; fi 2>/dev/null |
			follow_nat | sed "s/^[^ ]* [^ ]*/& $program:/"
	done | awk '!is_seen[$1, $2]++'
)

# is_own_container ADDRESS: succeeds if ADDRESS may be our mail server's container, which meshd monitors. It
# must be on a bridge or veth device without a default route. Without mailboxes, a container is a tunnel.
is_own_container() (
	[ -n "$domains" ] || return
	device=$(ip -json route get "$1" 2>/dev/null | jq -r '.[0] | select(.gateway == null).dev')
	[ -n "$device" ] && [ -z "$(ip route show default dev "$device")" ] &&
		ip -details -json link show dev "$device" |
		jq -e '.[0].linkinfo.info_kind | IN("bridge", "veth")' >/dev/null
)

# forwarding_rules PORT: prints the NAT rules that send this public port to another machine or another port.
# An old MX name may have an IPv6 address even if the relay has none, so all of them count.
forwarding_rules() {
	{
		redirections ip "$(local_address_for "${public4:-192.0.2.1}")" "$1"
		ip -6 -o address show to 2000::/3 | awk -F '[ /]+' '{ print $4 }' | while read -r own; do
			redirections ip6 "$own" "$1"
		done
	} | while read -r new_address new_port rule; do
		[ "$new_port" != "$1" ] || ! (has_address "$new_address" 2>/dev/null) || continue
		is_own_container "$new_address" || printf '%s\n' "$rule"
	done | sort -u
}

# describe_forwarding RULES
describe_forwarding() {
	info "A NAT rule forwards port 25 past the relay, so no mail is queued in an outage:"
	quote "$1"
}

print_forwarding_fix() {
	[ -z "$vpn" ] || [ -z "$(forwarding_rules 655)" ] ||
		info "Port 655 is forwarded too. The VPN needs it, so exempt it now, for TCP and UDP."
	info "Keep forwarding port 25 until the relay routes every domain that uses the rule, and any TLSA \
		record or MTA-STS policy for the old MX name accepts the relay's certificate. To see the \
		routes, run:
		  meshctl route list
		Then take only port 25 out of the rule, and out of the file that restores it at boot. For \
		the steps, see %s" "$SWITCH_MANUAL"
}

# --- The lo interface, which the ingress uses to connect from external clients' addresses ---

# filtering_chains: prints "FAMILY TABLE CHAIN HOOK" for each nftables chain that may drop IPv4 on lo. Skips
# fail2ban's chains, because its bans should apply to relayed mail too.
filtering_chains() {
	nft -j list ruleset 2>/dev/null | jq -r '[.nftables[].rule // empty] as $rules
		| .nftables[].chain // empty | select(.type == "filter" and (.hook | IN("input", "output")))
		| select(.family | IN("ip", "inet"))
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

# loopback_allow_commands: prints one line of commands that allow all traffic on lo, if any are needed.
loopback_allow_commands() {
	accept_commands | paste -sd ';' | sed 's/;/; /g'
}
