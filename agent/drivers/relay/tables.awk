# SPDX-License-Identifier: GPL-3.0-or-later
#
# Turns the stored files into the sources of Postfix's lookup tables: one file per table, in the current
# directory. The driver describes both.
#
#	awk input=recipients RECIPIENT_LISTS input=next_hops NEXT_HOPS input=routes ROUTES
#
# Homes that are down share the transport mesh-away, where their timeouts delay no other mail.

BEGIN {
	OFS = "\t"
	OVER_QUOTA = "452 4.2.2 The queue quota for this domain is used up at this relay"
	ON_HOLD = "retry:4.3.0 route on hold: the domain's owner is not confirmed"
	PIN_CONFLICT = "retry:4.7.5 route on hold: its next hop now has another TLS key"
}

# Returns "ab12...,cd34..." as a TLS policy: "fingerprint match=AB:12:...|CD:34:...".
function tls_policy(pins,    text) {
	text = toupper(pins)
	gsub(/[0-9A-F][0-9A-F]/, "&:", text)
	gsub(/:,/, "|", text)
	sub(/:$/, "", text)
	return "fingerprint match=" text
}

function share_a_pin(pins, other_pins,    list, i) {
	for (i = split(pins, list, ","); i > 0; i--) {
		if (index(other_pins, list[i]))
			return 1
	}
	return 0
}

# Returns whether every recipient of a domain is accepted without verification (SPEC 8.9): the home has a
# catch-all, or it is away and has sent no list.
function accepts_any_recipient(domain, state) {
	return domain in has_catch_all || (state == "unverified" && !(domain in has_list))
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

input == "next_hops" {
	next_hop = "[" $1 "]:" $2
	pins_of[next_hop] = $3
	transport_of[next_hop] = "mesh-" $4
	print next_hop, tls_policy($3) >"transport"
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

# Postfix has one TLS policy per next hop. The first route sets it. A route with unrelated pins is left over
# from an earlier owner of that address, and its mail must not go to the present one.
{
	next_hop = "[" $3 "]:" $4
	if (pins_of[next_hop] != $5 && !share_a_pin($5, pins_of[next_hop])) {
		print $1, PIN_CONFLICT >"transport"
		next
	}
	print $1, "mesh-verify:" next_hop >"verify"
	print $1, ($2 == "unverified" ? "mesh-away" : transport_of[next_hop]) ":" next_hop >"transport"
}

$2 == "over-quota" { print $1, OVER_QUOTA >"over_quota" }

$2 == "active" || $2 == "unverified" {
	is_relayed[$1]
	print $1, "relayed" >"relay_domains"
	print $1, (accepts_any_recipient($1, $2) ? "DUNNO" : "reject_unverified_recipient") >"access"
}

END {
	for (address in listed) {
		if (listed[address] in is_relayed)
			print address, "DUNNO listed" >"recipients"
	}
}
