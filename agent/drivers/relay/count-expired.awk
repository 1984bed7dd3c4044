# SPDX-License-Identifier: GPL-3.0-or-later
#
# Sums up the expiry log that minimal-dsn.awk writes, and prints the array `expired` of list-queue.
#
#	awk -f count-expired.awk input=domains DOMAINS input=log EXPIRY_LOG

input == "domains" { is_requested[$0] }

# A power cut can leave a damaged line.
input == "log" && NF == 2 && $1 ~ /^[1-9][0-9]*$/ && $1 < 2 ^ 32 && ($2 in is_requested) {
	if (count[$2]++ == 0)
		first[$2] = $1
	last[$2] = $1
}

END {
	printf "["
	for (domain in count) {
		printf "%s{\"domain\": \"%s\", \"count\": %d, \"first_s\": %s, \"last_s\": %s}",
		       separator, domain, count[domain], first[domain], last[domain]
		separator = ", "
	}
	print "]"
}
