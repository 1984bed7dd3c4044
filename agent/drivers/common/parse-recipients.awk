# SPDX-License-Identifier: GPL-3.0-or-later
#
# Validates a home's recipient lists. Input and output both consist of "@DOMAIN" followed by one local part
# per line, with "*" as a catch-all. Invalid domains and lines that could be misread in a relay's lookup table
# are dropped.

BEGIN {
	DOMAIN_LENGTH_MAX = 253
	LOCAL_PART_LENGTH_MAX = 64 # RFC 5321, 4.5.3.1.1
}

/^@/ {
	is_valid_domain = length($0) <= 1 + DOMAIN_LENGTH_MAX && $0 ~ /^@[a-z0-9_][a-z0-9_.-]*$/
	if (is_valid_domain)
		print
	next
}

# Accept lowercase dot-string characters (RFC 5321) except "#", which would start a comment.
is_valid_domain && length($0) <= LOCAL_PART_LENGTH_MAX && /^[a-z0-9!$%&'*+.\/=?^_`{|}~-]+$/
