# SPDX-License-Identifier: GPL-3.0-or-later
#
# Reads the output of `postqueue -j` (postqueue(1), "JSON object format").
#
#	jq -nr -f queue.jq --rawfile domains FILE --arg output stats|ids|messages [--arg relayhost HOST]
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

# Tests whether a delay reason says that no TCP connection to another machine was made.
def is_unconnected:
	type == "string"
	and (own_words | test("^connect to [^ ]+\\[(?!127[.]|::1\\])[0-9a-f.:]+\\]:[0-9]+: "));

# Turns a delay reason into "CAUSE TEXT". Only Postfix's own words at the start decide, never a server's.
def deferral:
	own_words
	| (capture("^host [^ ]+ said: (?<reply>[45][0-9][0-9].*) \\(in reply to [^()]*\\)$")
		| "reply " + .reply)
	// if . == "" then "none"
	elif test("^(route on hold|no-route-yet)") then "local " + .
	else "connection " + .
	end;

($domains | split("\n") | map(select(. != "") | {key: ., value: true}) | from_entries) as $is_wanted
| ($domains | split("\n")[0]) as $first_domain
| ($ARGS.named.local_names // "" | ascii_downcase | split("\n")) as $local_names

# Yields one entry per message and wanted domain. All other recipients make one entry with the domain "".
| def entries:
	inputs
	| checked_message
	| . as $message
	| reduce .recipients[] as $recipient ({};
		($recipient.address | domain_of
			| if ($is_wanted[.] | not) and IN($local_names[]) then $first_domain else . end
		) as $domain
		| if $is_wanted[$domain] then .[$domain] = ($recipient.delay_reason // .[$domain])
		elif $recipient.delay_reason | is_unconnected then .[""] = $recipient.delay_reason
		else .
		end)
	| to_entries[]
	| {domain: .key, reason: .value, message: $message};

def domain_line:
	[
		.[0].domain,
		length,
		(map(.message_size) | add / 1024 | ceil),
		(map(.arrival_time) | min),
		if any(.is_held) then "held" else map(.reason | strings) | (last // "") | deferral end
	];

def outbound_line:
	[
		"outbound",
		length,
		if ($ARGS.named.relayhost // "") == "" then "direct" else "smarthost" end,
		(max_by(.arrival_time).reason | own_words)
	];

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
	[entries | select(.domain != "") | .message.queue_id] | unique[]
else
	[
		entries
		| {domain, reason, is_held: (.message.queue_name == "hold")}
			+ (.message | {message_size, arrival_time})
	]
	| group_by(.domain)[]
	| if .[0].domain == "" then outbound_line else domain_line end
	| map(tostring)
	| join(" ")
end
