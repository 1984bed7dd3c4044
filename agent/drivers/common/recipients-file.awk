# SPDX-License-Identifier: GPL-3.0-or-later
#
# Turns the operator's file `recipients` into the input of parse-recipients.awk, for the requested domains.
#
#	awk input=domains DOMAINS input=file RECIPIENTS
#
# The file has one address per line; "@DOMAIN" is a catch-all, and "#" begins a comment. The rest of a line is
# ignored, so the source of a Postfix table will do. Each list gets postmaster, which relays probe.

input == "domains" {
	is_requested[$1]
	next
}

$1 !~ /^#/ && split(tolower($1), part, /[@\r]/) >= 2 && part[2] != "" && part[2] in is_requested {
	local_parts[part[2], ++count[part[2]]] = part[1] == "" ? "*" : part[1]
}

END {
	for (domain in count) {
		print "@" domain "\npostmaster"
		for (i = 1; i <= count[domain]; i++) {
			if (local_parts[domain, i] != "postmaster")
				print local_parts[domain, i]
		}
	}
}
