# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# The managed VPN's firewall, used by vpn.sh and setup/vpn.sh. Friends can reach only meshd and the mail
# ports, and nothing behind this machine. As a separate table, it can only restrict what the operator's
# firewall allows.
: || . "$share/variables.sh" # for shellcheck

firewall_table=meshd_$(printf '%s' "$net" | tr - _)

# firewall_rules: prints the input for `nft -f`. Loading it again replaces the table. Any edit to this text,
# even the comment, makes doctor report existing installations as out of date.
firewall_rules() {
	ports="25, $port, $ingress_port"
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
		ct state established,related accept
		icmpv6 type echo-request accept
		tcp dport { $ports, 2587 } accept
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

firewall_is_loaded() {
	nft list table inet "$firewall_table" >/dev/null 2>&1
}

# firewall_is_current: succeeds if the file matches meshd.conf and the table is loaded.
firewall_is_current() {
	firewall_rules | cmp -s - "$vpn_directory/firewall.nft" && firewall_is_loaded
}
