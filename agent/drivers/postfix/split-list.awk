# SPDX-License-Identifier: GPL-3.0-or-later
#
# Splits the value of a Postfix list parameter into its items, one per line. Commas and white space separate
# items, except within braces (postconf(5)). Fails if the braces do not balance.

{
	for (i = 1; i <= length($0); i++) {
		character = substr($0, i, 1)
		depth += (character == "{") - (character == "}")
		if (depth == 0 && character ~ /[, \t]/)
			end_item()
		else
			item = item character
	}
	if (depth != 0)
		exit 1
	end_item()
}

function end_item() {
	if (item != "")
		print item
	item = ""
}
