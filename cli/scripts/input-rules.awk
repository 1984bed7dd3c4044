# SPDX-License-Identifier: GPL-3.0-or-later
#
# Reads the output of `nft list ruleset` and `iptables-save`. For each input chain that drops by default,
# prints "FAMILY TABLE CHAIN<tab>RULE" for every rule in that chain or reachable from it. Other rules cannot
# open a local port; Docker's, for example, apply only to forwarded packets.

function add_rule(chain,    i) {
	rules[chain, ++rule_count[chain]] = $0
	for (i = 1; i < NF; i++) {
		if ($i ~ /^(jump|goto|-j|-g)$/) {
			targets[chain, ++target_count[chain]] = table " " $(i + 1)
			sub(/,$/, "", targets[chain, target_count[chain]])
		}
	}
}

function add_dropping(chain) {
	if (!(chain in is_dropping))
		dropping[++dropping_count] = chain
	is_dropping[chain] = 1
}

function print_rules(input, chain,    i) {
	if ((input, chain) in is_printed)
		return
	is_printed[input, chain] = 1
	for (i = 1; i <= rule_count[chain]; i++)
		print input "\t" rules[chain, i]
	for (i = 1; i <= target_count[chain]; i++)
		print_rules(input, targets[chain, i])
}

# --- nftables ---

/^table/ { table = $2 " " $3 }
/^\t[^\t]/ { chain = $1 == "chain" ? table " " $2 : ""; is_input = 0 }
/hook input/ { is_input = 1 }
/^\t\t/ && chain != "" { $1 = $1; add_rule(chain) }

# A chain drops by default through its policy or an unconditional rule. fail2ban's chains do neither.
is_input && /policy drop|^(counter packets [0-9]* bytes [0-9]* )?(drop|reject.*)$/ { add_dropping(chain) }

# --- iptables-save ---

/^[*]/ { table = "ip " substr($1, 2) }
/^:INPUT/ { add_rule(table " INPUT") }
/^-A / { add_rule(table " " $2) }
/^:INPUT DROP|^-A INPUT -j (DROP|REJECT)/ { add_dropping(table " INPUT") }

END {
	for (i = 1; i <= dropping_count; i++)
		print_rules(dropping[i], dropping[i])
}
