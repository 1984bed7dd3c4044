# SPDX-License-Identifier: GPL-3.0-or-later
#
# Prints the addresses in the stored recipient lists, up to a size that postmap looks up within seconds.

BEGIN { BYTES_MAX = 4000000 }

/^@/ {
	at_domain = $0
	next
}

$0 != "*" {
	bytes += length($0 at_domain)
	if (bytes > BYTES_MAX)
		exit
	print $0 at_domain
}
