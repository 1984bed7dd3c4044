# SPDX-License-Identifier: GPL-3.0-or-later
#
# Totals the expiry log written by minimal-dsn.awk and prints the `expired` array for list-queue.
#
#	awk -f count-expired.awk input=domains DOMAINS input=log EXPIRY_LOG

input == "domains" { is_requested[$0] }

# Skip malformed lines, which a power failure can leave behind.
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
