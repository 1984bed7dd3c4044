# SPDX-License-Identifier: GPL-3.0-or-later
#
# Copies the lines "ARRIVAL ID <SENDER> RECIPIENT ..." whose sender or recipient is the address in the
# environment variable WANTED. An empty one selects all, and "@DOMAIN" a whole domain. Case is ignored, and
# so is an extension ("+...") unless the wanted address has one. cli/commands/trace.c does the same.

BEGIN { wanted = tolower(ENVIRON["WANTED"]) }

function is_wanted(address) {
	address = tolower(address)
	if (wanted ~ /^@/)
		sub(/.*@/, "@", address)
	else if (wanted !~ /\+/)
		sub(/\+[^@]*@/, "@", address)
	return address == wanted
}

wanted == "" || is_wanted(substr($3, 2, length($3) - 2)) || is_wanted($4)
