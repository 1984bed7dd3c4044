# SPDX-License-Identifier: GPL-3.0-or-later
#
# Merges a set-routes request into the stored routes and prints the result.
#
#	awk -v unlisted=FILE input=stored ROUTES input=request REQUEST
#
# Stored lines take one of these forms. Request lines may also use the state "deleted", or "-" for the pins.
#	DOMAIN active|over-quota|expired ADDRESS PORT PIN[,PIN...] [SIZE_LIMIT]
#	DOMAIN on-hold
#	HOST probe KEY
#
# This is the only place where routes are validated. Malformed lines are reported on standard error and
# skipped. Stored routes that the request omits, or lists without pins, are kept and written to FILE as one
# JSON object per line.

BEGIN {
	DOMAIN_LENGTH_MAX = 253
	PIN_LENGTH = 64 # SHA-256 in hexadecimal
}

function is_domain(text) {
	return length(text) <= DOMAIN_LENGTH_MAX &&
	       text ~ /^[a-z0-9_]([a-z0-9_-]*[a-z0-9_])?(\.[a-z0-9_]([a-z0-9_-]*[a-z0-9_])?)+$/
}

# Accepts IP addresses only. A host name would let DNS choose the next hop.
function is_address(text) {
	return length(text) < 46 &&
	       (text ~ /^[0-9]+\.[0-9]+\.[0-9]+\.[0-9]+$/ || text ~ /^[0-9a-f]*:[0-9a-f]*:[0-9a-f:]*$/)
}

function is_port(text) {
	return text ~ /^[1-9][0-9]*$/ && text + 0 < 65536
}

function is_pin_list(text,    pins, count, i) {
	if (text in is_valid_pin_list) # cached: thousands of routes share a few pin lists
		return 1
	count = split(text, pins, ",")
	for (i = 1; i <= count; i++) {
		if (length(pins[i]) != PIN_LENGTH || pins[i] ~ /[^0-9a-f]/)
			return 0
	}
	is_valid_pin_list[text]
	return 1
}

function reject() {
	printf "skipped a malformed route (%s, line %d)\n", input, FNR >"/dev/stderr"
}

# Sets a domain's state and the remaining fields of its stored line.
function set_route(domain, new_state, new_details) {
	state[domain] = new_state
	details[domain] = new_details
	is_requested[domain] = input == "request"
}

function has_next_hop(domain) {
	return domain in state && state[domain] != "on-hold"
}

function list_unlisted(domain,    hop) {
	split(has_next_hop(domain) ? details[domain] : " 0", hop, / /)
	gsub(/[0-9a-f]+/, "\"&\"", hop[3])
	printf "{\"domain\": \"%s\", \"state\": \"%s\", ", domain, state[domain] >unlisted
	printf "\"next_hop\": {\"address\": \"%s\", \"home\": {\"port\": %d, \"pins\": [%s]}}}\n",
	       hop[1], hop[2], hop[3] >unlisted
}

!is_domain($1) {
	reject()
	next
}

$2 == "probe" && $3 ~ /^[a-z0-9]+$/ {
	if (input == "request")
		probe_key[$1] = $3
	next
}

$2 == "on-hold" {
	set_route($1, $2, "")
	next
}

$2 == "deleted" {
	delete state[$1]
	next
}

NF < 5 || NF > 6 || $6 !~ /^[0-9]*$/ || $2 !~ /^(active|over-quota|expired)$/ {
	reject()
	next
}

# Without pins, update only the state, and only if the route already has a next hop.
$5 == "-" {
	if (has_next_hop($1))
		state[$1] = $2
	next
}

{
	if (is_address($3) && is_port($4) && is_pin_list($5))
		set_route($1, $2, $3 " " $4 " " $5 (NF > 5 ? " " $6 : ""))
	else
		reject()
}

END {
	for (domain in state) {
		print domain " " state[domain] (details[domain] == "" ? "" : " " details[domain])
		if (!is_requested[domain])
			list_unlisted(domain)
	}
	for (host in probe_key)
		print host, "probe", probe_key[host]
}
