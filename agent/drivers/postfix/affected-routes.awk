# SPDX-License-Identifier: GPL-3.0-or-later
#
# Prints the routes (input=routes) that lead to one of some next hops (input=hops), or whose domain's
# recipient list differs between two stored files (input=old_lists, input=new_lists).

input == "hops" { is_changed_hop[$1 " " $2] }

input == "old_lists" || input == "new_lists" {
	if (/^@/)
		domain = substr($0, 2)
	is_listed[input, domain, $0]
}

input == "routes" {
	if (FNR == 1)
		find_changed_lists()
	if ($1 in has_changed_list || ($3 " " $4) in is_changed_hop)
		print
}

function find_changed_lists(    entry, part, other) {
	for (entry in is_listed) {
		split(entry, part, SUBSEP)
		other = part[1] == "old_lists" ? "new_lists" : "old_lists"
		if (!((other, part[2], part[3]) in is_listed))
			has_changed_list[part[2]]
	}
}
