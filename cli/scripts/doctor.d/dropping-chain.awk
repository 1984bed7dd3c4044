# SPDX-License-Identifier: GPL-3.0-or-later
#
# Reads the output of `nft list ruleset` and `iptables-save`. Prints "FAMILY TABLE CHAIN" of the first input
# chain that drops what no rule accepts. Other chains, such as fail2ban's, accept what they do not know.

/^table/ { table = $2 " " $3 }
/^\tchain/ { chain = $2; is_input = 0 }
/hook input/ { is_input = 1 }

# nftables: the chain's policy, or a last rule without a condition
is_input && /policy drop|^[ \t]*(counter packets [0-9]* bytes [0-9]* )?(drop|reject.*)$/ {
	print table, chain
	exit
}

# iptables-legacy: the same
/^:INPUT DROP|^-A INPUT -j (DROP|REJECT)/ {
	print "ip filter INPUT"
	exit
}
