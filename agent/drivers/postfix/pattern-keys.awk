# SPDX-License-Identifier: GPL-3.0-or-later
#
# Reads a regexp or pcre table, and prints a key LOCAL_PART@DOMAIN that covers each pattern. Either half is
# "*" unless the pattern spells it out, so that a pattern for one domain costs only that domain its list.

# Ignoring a condition only adds addresses. A line that begins with white space continues the previous one.
/^([ \t#]|$)/ || tolower($1) ~ /^(if|endif)$/ {
	next
}

{
	local_part = domain = "*"
	pattern = match($0, /^\/[^\/]*[^\/\\]\/i?([ \t]|$)/) ? tolower(substr($0, 2, RLENGTH - 1)) : ""
	sub(/\/.*/, "", pattern)

	# An alternative outside parentheses could match anything.
	outline = pattern
	while (gsub(/\\.|\[[^]]*\]|\([^()\\[]*\)/, "", outline))
		continue
	if (outline ~ /\|/)
		pattern = ""

	gsub(/\\@/, "@", pattern)
	if (match(pattern, /^\^([a-z0-9'=_-]|\\[.+])+@/))
		local_part = substr(pattern, 2, RLENGTH - 2)
	if (match(pattern, /@([a-z0-9.-]|\\[.-])+\$$/))
		domain = substr(pattern, RSTART + 1, RLENGTH - 2)
	key = local_part "@" domain
	gsub(/\\/, "", key)
	print key
}
