# SPDX-License-Identifier: GPL-3.0-or-later
#
# Turns a home's recipients into lists (SPEC 8.10). For each domain, the input has "@DOMAIN DELIMITERS" and
# then one local part per line, with "*" as a catch-all. The output has "@DOMAIN" and then the lines of its
# list. Invalid domains are dropped, as are names that could be misread in a relay's lookup table.

BEGIN {
	DOMAIN_LENGTH_MAX = 253
	LOCAL_PART_LENGTH_MAX = 64 # RFC 5321, 4.5.3.1.1
}

# Accepts lowercase dot-string characters (RFC 5321) except "#", which starts a statement.
function fits_in_list(text) {
	return length(text) <= LOCAL_PART_LENGTH_MAX && text ~ /^[a-z0-9!$%&'*+.\/=?^_`{|}~-]*$/
}

function end_list() {
	if (is_valid_domain && is_complete)
		print "#complete"
}

/^@/ {
	end_list()
	is_complete = 1
	is_valid_domain = length($1) <= 1 + DOMAIN_LENGTH_MAX && $0 ~ /^@[a-z0-9_][a-z0-9_.-]*( |$)/
	if (!is_valid_domain)
		next
	print $1
	delimiters = substr($0, length($1) + 2)
	if (fits_in_list(delimiters))
		print "#delimiters=" delimiters
	next
}

is_valid_domain && $0 != "" {
	if (fits_in_list($0))
		print
	else
		is_complete = 0
}

END {
	end_list()
}
