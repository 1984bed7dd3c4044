# SPDX-License-Identifier: GPL-3.0-or-later
#
# Reads the output of `postqueue -j`, and prints only the last line for each queue ID. A line without an ID is
# kept, so that postfix-queue.jq can refuse it. No string can contain the pattern, since JSON escapes quotes.

{
	id = match($0, /"queue_id": *"[^"]*"/) ? substr($0, RSTART, RLENGTH) : $0
	if (!(id in position))
		position[id] = ++count
	lines[position[id]] = $0
}

END {
	for (i = 1; i <= count; i++)
		print lines[i]
}
