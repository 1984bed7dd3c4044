# SPDX-License-Identifier: GPL-3.0-or-later
#
# Turns the stored routes into Exim's lsearch files: one per table, in the current directory. Runs after
# common/recipient-policy.awk. The driver describes the tables.

$2 == "probe" {
	print "mesh-probe@" $1 ": 550 5.1.1 carried by " $3 >"probe"
	next
}

{ print $1 ":" >"recent_domains" }

$2 == "deleted" { next }

$2 == "on-hold" {
	print $1 ": accept=no" >"routes"
	next
}

{
	if ($2 == "expired")
		accept = "no"
	else if ($2 == "over-quota")
		accept = "over-quota"
	else
		accept = accepts_any_recipient($1, $2) ? "any" : "verified"
	is_routed[$1]
	print $1 ": accept=" accept " next_hop=[" $3 "]:" $4 " pins=" $5 >"routes"
}

END {
	for (address in listed) {
		if (listed[address] in is_routed)
			print "\"" address "\":" >"recipients"
	}
}
