# SPDX-License-Identifier: GPL-3.0-or-later
#
# Reads Exim's main log, and prints "ADDRESS MESSAGES" for each SMTP client. The lines of interest are:
#	DATE TIME ID <= SENDER H=[NAME ][(HELO) ][ADDRESS][:PORT] ...

$4 != "<=" && $5 != "<=" { next } # log_selector may add the process ID

{
	line = substr($0, index($0, " <= ") + 4)
	sub(/^"([^"\\]|\\.)*"/, "", line) # a quoted local part may contain anything
	if (!sub(/^[^ ]* H=/, " ", line))
		next
	# The HELO name may be an address literal too, but has no space before its bracket.
	if (match(line, / \[[0-9a-f.:]+\]/))
		count[substr(line, RSTART + 2, RLENGTH - 3)]++
}

END {
	for (address in count)
		print address, count[address]
}
