# SPDX-License-Identifier: GPL-3.0-or-later
#
# Reads Postfix recipient table entries and prints the local parts for one domain, or "*" for a catch-all.
#
#	awk -v domain=DOMAIN -v has_bare_users=0|1
#
# has_bare_users: also include keys without a domain, as Postfix does for mydestination.

{
	key = tolower($1)
	sub(/:$/, "", key) # aliases(5) keys end in a colon
	at = index(key, "@")
	if (key == "@" domain)
		print "*"
	else if (at > 1 && substr(key, at + 1) == domain)
		print substr(key, 1, at - 1)
	else if (at == 0 && has_bare_users && key != "*")
		print key
}
