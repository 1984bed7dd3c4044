# SPDX-License-Identifier: GPL-3.0-or-later
#
# Reads the output of `postqueue -j` (postqueue(1), "JSON object format").
#
#	jq -nr -f postfix-queue.jq --rawfile domains FILE --arg output stats|ids|messages
#		[--arg local_names LINES]
#
# Mail for the domains in local_names counts for the first domain of FILE.
# FILE has one domain per line. "stats" prints the lines of list-queue for them, "ids" the queue IDs of their
# messages, "messages" the lines of list-messages. Members may come in any order and unknown ones are ignored.
# If a member that is needed is missing or has another type, jq fails: a listing that is not understood must
# not look like an empty queue.

def checked_message:
	if type == "object"
		and (.queue_name | type) == "string"
		and (.queue_id | type) == "string"
		and (.arrival_time | type) == "number"
		and (.message_size | type) == "number"
		and (.recipients | type) == "array"
		and all(.recipients[]; type == "object" and (.address | type) == "string")
	then .
	else error("unknown format of a queue entry")
	end;

# Postfix looks domains up with Unicode case folding, so these characters match ASCII in relay_domains.
def fold_to_ascii:
	{
		"\u00df": "ss", "\u1e9e": "ss", "\u017f": "s", "\u212a": "k", "\ufb00": "ff", "\ufb01": "fi",
		"\ufb02": "fl", "\ufb03": "ffi", "\ufb04": "ffl", "\ufb05": "st", "\ufb06": "st"
	} as $folded
	| if utf8bytelength == length then . else split("") | map($folded[.] // .) | add end;

# The domain follows the last "@"; a quoted local part may contain others.
def domain_of:
	split("@") | (last // "") | rtrimstr(".") | fold_to_ascii | ascii_downcase;

# Returns a delay reason without Postfix's prefix and without control characters.
def own_words:
	ltrimstr("delivery temporarily suspended: ") | gsub("[[:cntrl:]]"; " ");

# Turns a delay reason into "CAUSE TEXT". Only Postfix's own words at the start decide, never a server's.
def deferral:
	own_words
	| (capture("^host [^ ]+ said: (?<reply>[45][0-9][0-9].*) \\(in reply to [^()]*\\)$")
		| "reply " + .reply)
	// if . == "" then "none"
	elif test("^(route on hold|no-route-yet)") then "local " + .
	else "connection " + .
	end;

# The listing gives only the size of a message's content. The next two functions add the most that the rest of
# its queue file and its defer log can take. An SMTP command has up to 2048 bytes (line_length_limit).
#
# Per message: the sender, the HELO name twice, other attributes, and a partly used block in each file.
def message_bytes:
	.message_size + (.sender // "" | utf8bytelength) + 2 * 2048 + 1024 + 2 * 4096;

# Per recipient, each of the two files has the address as the client wrote it, which comments can make as long
# as a command. They have the plain address five times, and the log has the reason three times. A recipient
# that has been delivered is not listed, although it stays in the queue file.
def recipient_bytes:
	2 * 2048 + 5 * (.address | utf8bytelength) + 3 * (.delay_reason // "" | utf8bytelength) + 256;

($domains | split("\n") | map(select(. != "") | {key: ., value: true}) | from_entries) as $is_wanted
| ($domains | split("\n")[0]) as $first_domain
| ($ARGS.named.local_names // "" | ascii_downcase | split("\n")) as $local_names

# Returns the wanted domain for which a recipient counts, or nothing.
| def counted_domain:
	.address
	| domain_of
	| if $is_wanted[.] then . elif IN($local_names[]) then $first_domain else empty end;

# Yields one entry per message and wanted domain.
def entries:
	inputs
	| checked_message
	| . as $message
	| [.recipients[] | {domain: counted_domain, bytes: recipient_bytes, reason: .delay_reason}]
	| group_by(.domain)[]
	| {
		domain: .[0].domain,
		recipients: length,
		bytes: ((map(.bytes) | add) + ($message | message_bytes)),
		reason: (map(.reason | strings) | last),
		id: $message.queue_id,
		arrival_time: $message.arrival_time,
		is_held: ($message.queue_name == "hold")
	};

# Each recipient counts as a message: the home gets one for each.
def domain_line:
	[
		.[0].domain,
		(map(.recipients) | add),
		(map(.bytes) | add / 1024 | ceil),
		(map(.arrival_time) | min),
		if any(.is_held) then "held" else map(.reason | strings) | (last // "") | deferral end
	]
	| map(tostring)
	| join(" ");

# Makes an address one field of at most 255 characters, and keeps its domain.
def as_field:
	gsub("[^!-~]"; "?") | .[-255:];

def message_lines:
	inputs
	| checked_message
	| . as $message
	| .recipients[]
	| select($is_wanted[.address | domain_of])
	| [
		($message.arrival_time | tostring),
		$message.queue_id,
		"<" + ($message.sender // "" | if . == "MAILER-DAEMON" then "" else as_field end) + ">",
		(.address | as_field),
		if $message.queue_name == "hold" then "held" else .delay_reason // "" | deferral end
	]
	| join(" ");

if $output == "messages" then
	message_lines
elif $output == "ids" then
	[entries | .id] | unique[]
else
	[entries] | group_by(.domain)[] | domain_line
end
