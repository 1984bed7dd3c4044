# SPDX-License-Identifier: GPL-3.0-or-later
#
# Turns the stored routes into the sources of Postfix's lookup tables: one file per table, in the current
# directory. Runs after common/recipient-policy.awk. The driver describes the tables.
#
# Before the routes it reads all next hops (input=next_hops), as next-hops.awk prints them. Given these, the
# entries of a route depend on no other route, so the driver can pass only the routes that have changed.
#
# Homes that are down share the transport mesh-away, where their timeouts delay no other mail.

BEGIN {
	OFS = "\t"
	VERIFY = "permit_mynetworks, permit_sasl_authenticated, reject_unverified_recipient"
	# The last rule is for an smtpd process that remembers the address from when its domain was relayed.
	CLOSED = "permit_mynetworks, permit_sasl_authenticated, defer_unauth_destination, defer"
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

{ print "dsn:" $1, "minimal" >"transport" }

$2 == "deleted" { next }

$2 == "on-hold" || $2 == "expired" { print $1, CLOSED >"access" }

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

# In `access` too, for an smtpd process that remembers the address.
$2 == "over-quota" {
	print $1, OVER_QUOTA >"over_quota"
	print $1, OVER_QUOTA >"access"
}

$2 == "active" || $2 == "unverified" {
	is_relayed[$1]
	print $1, "relayed" >"relay_domains"
	print $1, (accepts_any_recipient($1, $2) ? "DUNNO" : VERIFY) >"access"
}

END {
	for (address in listed) {
		if (listed[address] in is_relayed)
			print address, "DUNNO listed" >"recipients"
	}
}
