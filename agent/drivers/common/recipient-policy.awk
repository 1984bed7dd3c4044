# SPDX-License-Identifier: GPL-3.0-or-later
#
# The first half of each driver's maps.awk: reads the stored recipient lists (input=recipients), and decides
# which recipients a relay accepts without asking the home (SPEC 8.9).
#
# For the second half it provides `listed`, the set of listed addresses, with their domains as values.

# Returns whether every recipient of a domain is accepted without verification: the home has a catch-all, or
# it is away and has sent no list.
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
