# SPDX-License-Identifier: GPL-3.0-or-later
#
# Reads a message's log (`exim4 -Mvl`), and prints why its delivery to one domain was last deferred, as
# "CAUSE TEXT" for list-queue.
#
#	awk -v domain=DOMAIN
#
# The lines of interest are:
#	DATE TIME H=HOST [ADDRESS] TEXT
#	DATE TIME RECIPIENT [<AS_GIVEN>] R=ROUTER [T=TRANSPORT] defer (ERRNO)[ H=HOST [ADDRESS]]: TEXT

BEGIN {
	result = "none"
	ERRNO_RETRY_TIME = "^-5[2-4]$"   # no attempt was made
	GUARD_HOST = "H=255.255.255.255" # see MESHD_GUARD_HOST in Exim's configuration
	# Exim sends these commands only after it has checked the pin.
	REPLY = "^SMTP error from remote mail server after (pipelined )?(MAIL|RCPT|DATA|BDAT|end of|sending)"
}

# The guard host is tried while the home's retry time has not come. That says nothing about the home.
$3 ~ /^H=/ { is_at_guard_host = $3 == GUARD_HOST }

# The local part is the sender's choice and is not quoted here, so parsing begins after it.
{
	line = tolower($0)
	start = index(line, "@" domain " r=")
	if (!start)
		start = index(line, "@" domain "> r=")
	rest = substr($0, start)
}

!start || !match(rest, / defer \(-?[0-9]+\)/) { next }

{
	has_transport = substr(rest, 1, RSTART) ~ / T=/
	errno = substr(rest, RSTART + length(" defer ("), RLENGTH - length(" defer ()"))
	text = substr(rest, RSTART + RLENGTH)
	text = substr(text, index(text, ": ") + 2)
}

is_at_guard_host || errno ~ ERRNO_RETRY_TIME {
	is_at_guard_host = 0
	next
}

{
	if (!has_transport)
		result = "local " text
	else if (text ~ REPLY && match(text, /: [45][0-9][0-9]([ -]|$)/))
		result = "reply " substr(text, RSTART + 2)
	else if (text ~ /^failed to expand authenticated_sender/)
		result = "connection the server's TLS key is not the pinned one"
	else
		result = "connection " text
}

END { print result }
