# SPDX-License-Identifier: GPL-3.0-or-later
#
# Reads a lookup table, and succeeds if one of its entries has one of the given actions (access(5),
# header_checks(5)). An entry is a key or a /pattern/, and then its action; indented lines continue it.
#
#	awk -v actions='BCC|DISCARD'

function end_entry(    delimiter, i) {
	sub(/^!/, "", entry)
	delimiter = substr(entry, 1, 1)
	if (delimiter ~ /[\/|#%~]/) {
		for (i = 2; i <= length(entry) && substr(entry, i, 1) != delimiter; i++)
			i += substr(entry, i, 1) == "\\"
		entry = substr(entry, i)
	}
	sub(/^[^ \t]*[ \t]+/, "", entry)
	is_found = is_found || toupper(entry) ~ "^(" actions ")([ \t]|$)"
	entry = ""
}

/^[ \t]*(#|$)/ { next }

/^[^ \t]/ { end_entry() }

{ entry = entry $0 }

END {
	end_entry()
	exit !is_found
}
