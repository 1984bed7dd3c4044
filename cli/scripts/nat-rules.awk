# SPDX-License-Identifier: GPL-3.0-or-later
#
# Reads the output of `nft list ruleset` or `iptables-save`, and follows a TCP connection from the Internet
# through the prerouting NAT chains. Prints "ADDRESS PORT RULE" for the rule that redirects it, if any.
# ADDRESS and PORT are the new destination. These variables describe the connection:
#
#   family     ip or ip6
#   interface  the interface on which it arrives
#   address    its destination address
#   port       its destination port
#
# The client is assumed to be in no list of source addresses, and to have no mark. Other conditions that are
# not understood count as met.

BEGIN {
	SET_LENGTH_MAX = 4000 # characters; a longer set is a blocklist, and joining it would take minutes
	actual["iif"] = actual["iifname"] = actual["-i"] = interface
	actual["daddr"] = actual["-d"] = address
	actual["dport"] = actual["--dport"] = actual["--dports"] = port
	actual["l4proto"] = actual["protocol"] = actual["nexthdr"] = actual["-p"] = "tcp"
	actual["nfproto"] = family == "ip" ? "ipv4" : "ipv6"
	actual["type"] = "local"
	actual["--dst-type"] = "LOCAL"
	actual["state"] = "new"
	actual["--state"] = actual["--ctstate"] = "NEW"
	split("saddr -s --src-range --match-set sport --sport --sports mark --mark", names)
	for (name in names)
		actual[names[name]] = "other"
}

# --- Values ---

function ipv4_number(text,    byte) {
	split(text, byte, ".")
	return ((byte[1] * 256 + byte[2]) * 256 + byte[3]) * 256 + byte[4]
}

# IPv6 prefixes are compared as text, which is exact only if they end with a whole group.
function in_prefix(value, network, bits) {
	if (network ~ /:/)
		return value == network || (sub(/::$/, ":", network) && index(value, network) == 1)
	return int(ipv4_number(value) / 2 ^ (32 - bits)) == int(ipv4_number(network) / 2 ^ (32 - bits))
}

# Compares a value with a literal, a port range, an address prefix or an interface wildcard.
function is_match(value, pattern,    part) {
	if (pattern ~ /^[0-9]+[-:][0-9]+$/ && split(pattern, part, /[-:]/))
		return part[1] + 0 <= value + 0 && value + 0 <= part[2] + 0
	if (split(pattern, part, "/") == 2)
		return in_prefix(value, part[1], part[2])
	return sub(/[*+]$/, "", pattern) ? index(value, pattern) == 1 : value == pattern
}

# Like is_match, for each "~"-separated part of a concatenation.
function all_match(values, patterns,    value, pattern, i) {
	split(patterns, pattern, "~")
	for (i = split(values, value, "~"); i > 0; i--) {
		if (!is_match(value[i], pattern[i]))
			return 0
	}
	return 1
}

# Returns true if a list, set or map has the value. For a map, also sets `mapped`.
function contains(list, value,    count, items, entry, i) {
	count = split(list ~ /^@/ ? elements[table, substr(list, 2)] : list, items, ",")
	for (i = 1; i <= count; i++) {
		split(items[i], entry, "=")
		if (all_match(value, entry[1])) {
			mapped = entry[2]
			return 1
		}
	}
	return 0
}

# Rewrites a rule so that each operand is one word: "{ 25 : 10.0.0.2 . 26, 80 : goto a }" becomes
# "25=10.0.0.2~26,80=goto~a". Also moves iptables' "!" behind the option, as in nftables.
function normalize(text,    before, after, inside) {
	gsub(/ [-a-z]*(comment|prefix) "[^"]*"| --comment [^" ]+/, "", text)
	gsub(/ counter packets [0-9]+ bytes [0-9]+/, "", text)
	gsub(/"/, "", text)
	sub(/fib daddr( [.] iif)?/, "fib", text)
	while (match(text, /! -[-a-z]+/))
		text = substr(text, 1, RSTART - 1) substr(text, RSTART + 2, RLENGTH - 2) " !=" \
			substr(text, RSTART + RLENGTH)
	while (match(text, /[{][^}]*[}]/)) {
		before = substr(text, 1, RSTART - 1)
		inside = substr(text, RSTART + 1, RLENGTH - 2)
		after = substr(text, RSTART + RLENGTH)
		gsub(/^ | $/, "", inside)
		gsub(/, /, ",", inside)
		gsub(/ : /, "=", inside)
		gsub(/ ([.] )?/, "~", inside)
		text = before inside after
	}
	return text
}

# --- Rules ---

function is_met(value, operator, operand) {
	if (operator ~ /^[<>]=?$/)
		return value == operand ? operator ~ /=/ : (value + 0 < operand + 0) == (operator ~ /</)
	if (operator == "!=")
		return !contains(operand, value)
	return contains(operator ~ /^v?map$/ ? operand : operator, value)
}

# nft prints "xt" or "#" for a part of an iptables rule that it cannot translate.
function applies(rule,    count, word, values, i) {
	if (rule ~ /(udp|sctp) [sd]port|xt match|#/ || rule ~ (family == "ip" ? "(^| )ip6 " : "(^| )ip "))
		return 0
	count = split(rule, word, " ")
	for (i = 1; i < count; i++) {
		if (!(word[i] in actual))
			continue
		if (word[i + 1] == ".")
			values = values actual[word[i]] "~"
		else if (is_met(values actual[word[i]], word[i + 1], word[i + 2]))
			values = ""
		else
			return 0
	}
	return 1
}

# Returns the word after `keyword`, a regular expression, or "".
function word_after(rule, keyword) {
	if (!sub("^(.* )?(" keyword ")[ ~]", "", rule))
		return ""
	sub(/ .*/, "", rule)
	return rule
}

function print_redirection(rule, original,    target, new_port) {
	target = rule ~ / map / ? mapped : word_after(rule, "to|--to-destination|--to-ports")
	new_port = port
	if (target ~ /^[-0-9]+$/)
		target = ":" target
	if (target ~ /^[^:]*:[^:]*$|\]:|~/ && match(target, /[:~][-0-9]+$/)) {
		new_port = substr(target, RSTART + 1)
		target = substr(target, 1, RSTART - 1)
	}
	gsub(/\[|\]/, "", target)
	print (target == "" ? address : target), new_port, original
}

# Returns true if the chain reaches a final verdict. The kernel forbids loops between chains.
function follow(chain,    i, rule, next_chain) {
	for (i = 1; i <= rule_count[table, chain]; i++) {
		rule = normalize(rules[table, chain, i])
		if (!applies(rule))
			continue
		if (rule ~ / vmap /)
			rule = mapped
		if (rule ~ /(^| )(dnat|redirect|-j DNAT|-j REDIRECT)( |$)/) {
			print_redirection(rule, rules[table, chain, i])
			return 1
		}
		if (rule ~ /(^| )(accept|drop|-j ACCEPT)( |$)/)
			return 1
		if (rule ~ /(^| )(return|-j RETURN)( |$)/)
			return 0
		if ((next_chain = word_after(rule, "goto|-g")) != "")
			return follow(next_chain)
		if ((next_chain = word_after(rule, "jump|-j")) != "" && follow(next_chain))
			return 1
	}
	return 0
}

function add_rule(chain) {
	sub(/counter packets [0-9]+ bytes [0-9]+/, "counter")
	rules[table, chain, ++rule_count[table, chain]] = $0
}

function add_hook(chain) {
	hook_tables[++hook_count] = table
	hook_chains[hook_count] = chain
}

# --- nftables ---

/^table/ { table = $2 " " $3; is_relevant = ($2 == family || $2 == "inet") && $3 !~ /^meshd_/ }
/^\t[^\t]/ { kind = $1; name = $2 }
/^\t\t/ && is_relevant {
	while (/,$/ && length($0) < SET_LENGTH_MAX && (getline rest) > 0)
		$0 = $0 " " rest
	$1 = $1
	if (/^type nat hook prerouting/)
		add_hook(name)
	else if (kind == "chain")
		add_rule(name)
	else if (sub(/^elements = /, ""))
		elements[table, name] = normalize($0)
}

# --- iptables-save ---

/^[*]/ { table = $1 }
/^:PREROUTING/ && table == "*nat" { add_hook("PREROUTING") }
/^-A / { add_rule($2) }

END {
	for (hook = 1; hook <= hook_count; hook++) {
		table = hook_tables[hook]
		follow(hook_chains[hook])
	}
}
