# SPDX-License-Identifier: GPL-3.0-or-later
#
# Assigns a transport to each home. Reads its own last output (input=old) and the sorted next hops
# (input=new), as "ADDRESS PORT PINS". Prints these with the number N of their transport, mesh-N.
#
# The ingress takes one recipient per transaction. With that limit, Postfix counts concurrency per recipient
# instead of per next hop, so one home that stalls could occupy all processes of a transport. Hence there are
# several transports with few processes each. Up to eight homes each have their own. A home keeps its
# transport unless that has more than its share, so a new friend changes no other route.

BEGIN { TRANSPORT_COUNT = 8 }

function assign(address, transport) {
	transport_of[address] = transport
	load[transport]++
}

function least_loaded(    transport, best) {
	best = 1
	for (transport = 2; transport <= TRANSPORT_COUNT; transport++) {
		if (load[transport] + 0 < load[best] + 0)
			best = transport
	}
	return best
}

input == "old" && $4 ~ /^[1-9]$/ && $4 <= TRANSPORT_COUNT { old_transport_of[$1] = $4 }

input == "new" {
	hop[++hop_count] = $0
	address_of[hop_count] = $1
	if (!seen[$1]++)
		home[++home_count] = $1
}

END {
	for (i = 1; i <= home_count; i++) {
		if (home[i] in old_transport_of &&
			load[old_transport_of[home[i]]] < home_count / TRANSPORT_COUNT)
			assign(home[i], old_transport_of[home[i]])
	}
	for (i = 1; i <= home_count; i++) {
		if (!(home[i] in transport_of))
			assign(home[i], least_loaded())
	}
	for (i = 1; i <= hop_count; i++)
		print hop[i], transport_of[address_of[i]]
}
