# SPDX-License-Identifier: GPL-3.0-or-later
#
# Reads the recipient tables of Postfix's address classes. Prints "DOMAIN" for each domain, and
# "DOMAIN LOCAL_PART" for each of its recipients, unsorted. "*" is a catch-all.
#
#	awk -v origin=MYORIGIN
#
# Each input line begins with a keyword:
#
#	class CLASS DOMAIN	the domain is in this class, or possibly in several
#	entry CLASS KEY		a table's key, which may contain spaces. LOCAL_PART@* applies to
#				every domain of the class
#	unlistable CLASS	the entries are incomplete, so the class's domains are left out
#
# Postfix tries a key without a domain for the domains in mydestination, and for myorigin.

function add(class, domain, local_part) {
	local_parts[class, domain, ++count[class, domain]] = local_part
}

function print_local_parts(domain, class, key_domain,    i) {
	for (i = 1; i <= count[class, key_domain]; i++)
		print domain, local_parts[class, key_domain, i]
}

$1 == "class" {
	is_member[$2, $3]
}

$1 == "unlistable" {
	for (pair in is_member) {
		split(pair, part, SUBSEP)
		if (part[1] == $2)
			is_left_out[part[2]]
	}
}

$1 == "entry" {
	key = tolower($0)
	sub(/^entry [^ ]* /, "", key)
	gsub(/"|:$/, "", key) # aliases(5) keys end in a colon
	at = index(key, "@")
	if (at == 0 && key != "*")
		add($2, "", key)
	else if (at > 0 && key != "@") # postalias(1) adds "@" to mark a table as complete
		add($2, substr(key, at + 1), at == 1 ? "*" : substr(key, 1, at - 1))
}

END {
	for (pair in is_member) {
		split(pair, part, SUBSEP)
		class = part[1]
		domain = part[2]
		if (domain in is_left_out)
			continue
		print domain
		print_local_parts(domain, class, domain)
		print_local_parts(domain, class, "*")
		if (class == "mydestination" || domain == origin)
			print_local_parts(domain, class, "")
	}
}
