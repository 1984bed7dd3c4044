# SPDX-License-Identifier: GPL-3.0-or-later
#
# Reads the output of `exim4 -bpr`, which has no structured form.
#
#	awk -v output=stats|ids|others|messages input=domains FILE input=queue LISTING
#
# FILE has one domain per line. "ids" prints the IDs of their messages. "stats" prints for each domain
# "DOMAIN MESSAGES KIB OLDEST_ARRIVAL OLDEST_ID HAS_FROZEN", and "others" the same for all domains that are
# not in FILE. "messages" prints "ARRIVAL ID <SENDER> RECIPIENT IS_FROZEN" for each recipient in them.
# The grammar, after queue_list() in Exim's queue.c:
#
#	AGE SIZE ID <SENDER> [(LOGIN)] [*** frozen ***]
#	          RECIPIENT
#	        D DELIVERED_RECIPIENT
#	(an empty line)
#
# A message with a damaged spool file has a line "*** spool ... error ***", and may lack age, size and
# recipients. Any other line fails the program: a listing that is not understood must not look like an empty
# queue.

BEGIN {
	BASE62 = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	ID = "^[0-9A-Za-z]+-[0-9A-Za-z]+-[0-9A-Za-z]+$" # 6-6-2 characters, since Exim 4.97 6-11-4
}

# Returns the time of arrival, which is the first six characters of the ID in base 62.
function arrival_of(id,    seconds, i) {
	for (i = 1; i <= 6; i++)
		seconds = seconds * 62 + index(BASE62, substr(id, i, 1)) - 1
	return seconds
}

function kib_of(size) {
	return size * (size ~ /K$/ ? 1 : size ~ /M$/ ? 1024 : 1 / 1024)
}

# Makes an address one field of at most 255 characters, and keeps its domain.
function as_field(address) {
	gsub(/[^!-~]/, "?", address)
	return length(address) > 255 ? substr(address, length(address) - 254) : address
}

function count_message(domain) {
	last_id[domain] = id
	messages[domain]++
	kib[domain] += message_kib
	has_frozen[domain] = has_frozen[domain] || is_frozen
	if (!(domain in oldest_id) || id < oldest_id[domain]) # IDs sort by time
		oldest_id[domain] = id
	is_selected[id]
}

function reject() {
	printf "line %d of the queue listing is not understood\n", FNR >"/dev/stderr"
	has_failed = 1
	exit 1
}

input == "domains" {
	is_wanted[$0]
	next
}

NF == 0 {
	id = ""
	next
}

id != "" && /^        D / { next }

id != "" && /^          [^ ]/ {
	domain = tolower($0)
	sub(/.*@/, "", domain) # the last "@"; a quoted local part may contain others
	if (output == "messages" && domain in is_wanted)
		printf "%.0f %s <%s> %s %d\n", arrival_of(id), id, sender, as_field(substr($0, 11)), is_frozen
	is_counted = (domain in is_wanted) != (output == "others") && domain ~ /^[a-z0-9_.-]+$/
	if (is_counted && last_id[domain] != id)
		count_message(domain)
	next
}

id != "" && /^    \*\*\* spool (read|format) error/ { next }

# The first line of a message. Its size is missing if the data file is.
$1 ~ /^-?[0-9]+[mhd]$/ && ($2 ~ ID || ($2 ~ /^[0-9.]+[KM]?$/ && $3 ~ ID)) {
	id = $2 ~ ID ? $2 : $3
	message_kib = $2 ~ ID ? 0 : kib_of($2)
	is_frozen = / \*\*\* frozen \*\*\*$/
	sender = match($0, /<.*>/) ? as_field(substr($0, RSTART + 1, RLENGTH - 2)) : ""
	next
}

# The first line of a message whose envelope cannot be read.
NF == 1 && $1 ~ ID {
	id = $1
	sender = ""
	next
}

{ reject() }

END {
	if (has_failed)
		exit 1
	if (output == "messages")
		exit
	if (output == "ids") {
		for (id in is_selected)
			print id
		exit
	}
	for (domain in messages) {
		printf "%s %d %d %.0f %s %d\n", domain, messages[domain], kib[domain] + 0.999,
		       arrival_of(oldest_id[domain]), oldest_id[domain], has_frozen[domain]
	}
}
