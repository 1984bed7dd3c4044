# SPDX-License-Identifier: GPL-3.0-or-later
#
# Generates the source files for Postfix's lookup tables and the milter's table in the current directory. See
# the driver for a description of each.
#
#	awk input=recipients RECIPIENT_LISTS input=pins ROUTES input=routes ROUTES

BEGIN {
	OFS = "\t"
	ON_HOLD = "retry:4.3.0 route on hold: the domain's owner is not confirmed"
	PIN_CONFLICT = "retry:4.7.5 route on hold: the routes to its next hop disagree about the TLS key"
}

# Returns "ab12...,cd34..." as a TLS policy: "fingerprint match=AB:12:...|CD:34:...".
function tls_policy(pins,    text) {
	text = toupper(pins)
	gsub(/[0-9A-F][0-9A-F]/, "&:", text)
	gsub(/:,/, "|", text)
	sub(/:$/, "", text)
	return "fingerprint match=" text
}

input == "recipients" {
	if (/^@/) {
		list_domain = substr($0, 2)
		has_list[list_domain]
	} else if ($0 == "*") {
		has_catch_all[list_domain]
	} else {
		listed[$0 "@" list_domain] = list_domain
	}
	next
}

{
	next_hop = "[" $3 "]:" $4
}

# Postfix has one TLS policy per next hop. A stored route that meshd has not seen yet may have conflicting
# pins, in which case mail to that next hop is deferred until meshd's next request.
input == "pins" {
	if (next_hop in pins_of && pins_of[next_hop] != $5 "")
		has_conflict[next_hop]
	pins_of[next_hop] = $5 ""
	next
}

$2 == "probe" {
	print "mesh-probe@" $1, "550 5.1.1 carried by " $3 >"probe"
	next
}

$2 == "on-hold" {
	print $1, ON_HOLD >"transport"
	next
}

next_hop in has_conflict {
	print $1, PIN_CONFLICT >"transport"
	next
}

!(next_hop in has_policy) {
	has_policy[next_hop]
	print next_hop, tls_policy($5) >"transport"
}

{
	print $1, "mesh:" next_hop >"transport"
}

$2 != "expired" {
	print $1, "relayed" >"relay_domains"
	is_limited[$1] = $1 in has_list && !($1 in has_catch_all)
	printf "%s %s %s %s %s %s%s\n", $1, ($2 == "over-quota" ? $2 : "open"),
	       (is_limited[$1] ? "listed" : "any"), $3, $4, $5, (NF > 5 ? " " $6 : "") >"milter"
}

END {
	for (address in listed) {
		if (is_limited[listed[address]])
			print address >"milter"
	}
}
