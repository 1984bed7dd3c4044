# SPDX-License-Identifier: GPL-3.0-or-later
#
# Reads the mail log, and prints "ADDRESS MESSAGES" for each client of one smtpd service.
#
#	awk -v syslog_name=NAME
#
# smtpd logs a queue ID for a recipient probe too, so a message counts once cleanup has logged its header.
# Only the first "PROGRAM[PID]: " of a line is read; a sender can put text like it into later fields.

!match($0, / [^ \[]+\[[0-9]+\]: /) { next }

{
	program = substr($0, RSTART + 1, RLENGTH - 1)
	sub(/\[.*/, "", program)
	split(substr($0, RSTART + RLENGTH), field, " ")
	queue_id = field[1]
}

program ~ /\/smtpd$/ && field[2] ~ /^client=/ {
	delete client_of[queue_id] # queue IDs are reused
	if (program == syslog_name "/smtpd" && match(field[2], /\[[0-9a-f.:]+\]/))
		client_of[queue_id] = substr(field[2], RSTART + 1, RLENGTH - 2)
}

program ~ /\/cleanup$/ && field[2] ~ /^message-id=/ && queue_id in client_of {
	count[client_of[queue_id]]++
	delete client_of[queue_id]
}

END {
	for (address in count)
		print address, count[address]
}
