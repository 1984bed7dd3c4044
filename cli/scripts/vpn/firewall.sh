# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# The managed VPN's firewall. Friends can reach only our own services, and nothing behind this machine. As a
# separate table, it can only restrict what the operator's firewall allows.
: || . "$share/variables.sh" # for shellcheck

firewall_table=meshd_$(printf '%s' "$net" | tr - _)

# firewall_rules: prints the input for `nft -f`. Loading it again replaces the table.
#
# Unless our relay is set up, port 25 belongs to the operator's mail server, which may trust VPN addresses.
# "relay yes" does not prove that it is, because a backup restores the setting without the relay.
# A session with that server must not survive just because it began while the ruleset was flushed.
firewall_rules() {
	relay_rule='# Ports 25 and 2587 are open only on a relay.'
	! relay_is_set_up ||
		relay_rule="ip6 daddr $vpn_address tcp dport { 25, 2587 } accept comment \"relay\""
	cat <<END
# Written by meshctl. Open more ports to your friends in firewall-local.nft.
table inet $firewall_table
delete table inet $firewall_table
table inet $firewall_table {
	chain input {
		type filter hook input priority filter; policy accept;
		iifname "$vpn_interface" jump from_vpn
	}
	chain forward {
		type filter hook forward priority filter; policy accept;
		iifname "$vpn_interface" drop
	}
	chain from_vpn {
		meta l4proto != tcp ct state established,related accept
		tcp dport != { 25, 26, 465, 587 } ct state established,related accept
		ip6 daddr $vpn_address icmpv6 type echo-request accept
		ip6 daddr $vpn_address tcp dport { $port, $ingress_port } accept comment "meshd"
		$relay_rule
		include "$vpn_directory/firewall-local.nft"
		drop
	}
}
END
}

# write_firewall DIRECTORY: writes the firewall files for a new VPN.
write_firewall() {
	firewall_rules >"$1/firewall.nft"
	echo '# Your own rules for connections from friends, such as: tcp dport 22 accept' \
		>"$1/firewall-local.nft"
}

# firewall_is_loaded: succeeds if the kernel has the table for this machine's role. Restoring a saved ruleset
# can bring back an older one.
firewall_is_loaded() {
	loaded_rules=$(nft list table inet "$firewall_table" 2>/dev/null) || return
	case $loaded_rules in
	*'comment "relay"'*) relay_is_set_up ;;
	*'comment "meshd"'*) ! relay_is_set_up ;;
	*) false ;;
	esac
}

tunnel_exists() {
	ip link show dev "$vpn_interface" >/dev/null 2>&1
}

# firewall_is_current: succeeds if the file is up to date, and is loaded unless the VPN is stopped.
firewall_is_current() {
	firewall_rules | cmp -s - "$vpn_directory/firewall.nft" && { firewall_is_loaded || ! tunnel_exists; }
}

# closed_mail_ports: prints the ports of the operator's mail server that friends must not reach. It omits
# those that a rule in firewall-local.nft may open: any rule but one for a plain list of other ports.
closed_mail_ports() {
	mail_ports='26 28 465 587'
	grep -qs "^instance$tab" "$journal_dir/relay" || mail_ports="25 $mail_ports"
	own_rules=$(grep -hsE '^[^#]*(accept|return|jump|goto|include)' \
		/etc/tinc/*/firewall-local.nft /etc/wireguard/*.d/firewall-local.nft) || :
	if [ -n "$own_rules" ]; then
		! printf '%s\n' "$own_rules" |
			grep -qvE 'icmp|dport ([0-9{}, ]|ssh|https?|imaps?)+ (counter )?accept' || return 0
	fi
	for mail_port in $mail_ports; do
		case $own_rules in *[!0-9]"$mail_port"[!0-9]*) ;; *) echo "$mail_port" ;; esac
	done
}

# block_server_replies: keeps the mail server from answering friends while the nftables ruleset is flushed,
# which leaves routing rules alone. These come after the ingress's, and all networks share them.
# `ingress-rules.sh --remove` deletes them. "ipproto tcp" would need /etc/protocols.
block_server_replies() {
	set -- pref 32765 to fd42:6d65:7368:1::/64
	closed=$(closed_mail_ports)
	blocked=$(ip -6 rule list "$@" | sed -n 's/.* sport \([0-9]*\) .*prohibit.*/\1/p')
	[ "$blocked" != "$closed" ] || return 0
	for mail_port in $blocked; do
		ip -6 rule del "$@" sport "$mail_port" prohibit || :
	done
	for mail_port in $closed; do
		ip -6 rule add "$@" ipproto 6 sport "$mail_port" prohibit protocol kernel || return
	done
}

# update_firewall: makes the firewall current, if the VPN is managed. The lock keeps the VPN monitor from
# overwriting setup's rules with older ones. Loading comes first, so that it works on a full disk.
update_firewall() (
	[ -n "$vpn" ] || exit 0
	! tunnel_exists || block_server_replies >/dev/null 2>&1 || : # the kernel may lack policy routing
	! firewall_is_current || exit 0
	umask 077
	exec 9>>"$vpn_directory/.firewall.lock"
	flock 9 && rules=$(firewall_rules) || exit
	! tunnel_exists || printf '%s\n' "$rules" | nft -f - || exit
	write_lines "$vpn_directory/firewall.nft" "$rules"
)
