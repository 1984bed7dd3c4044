# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Checks that each local domain's SPF record is still correct after its MX moves to the relays. The "mx"
# mechanism (RFC 7208 5.4) then matches this server only if it is a relay or its old MX record remains.
: || . "$share/variables.sh" # for shellcheck
is_slow=yes

# look_up_spf: runs the spf-lookup job for this server's addresses.
look_up_spf() {
	jq -n --arg domain "$domain" '{$domain, senders: [{address: ($ARGS.positional - [""])[]}]}' \
		--args "$public4" "$public6" | meshd_job spf-lookup 2>/dev/null
}

# check_record RESULT
check_record() {
	[ "$(printf %s "$1" | jq .uses_mx)" = true ] || return 0
	if [ "$(printf %s "$1" | jq .has_duplicate)" = true ]; then
		not_run "%s has more than one SPF record, so SPF fails for all of its mail. Merge \
			them into one." "$domain"
	elif [ "$dynamic" = no ] && [ -n "$public4$public6" ]; then
		mechanisms=$(printf %s "$1" | jq -r '[.senders[] | select(.is_listed | not) | .address
			| if contains(":") then "ip6:" + . else "ip4:" + . end] | join(" ")')
		[ -z "$mechanisms" ] || fact spf_mx domain "$domain" mechanisms "$mechanisms"
	elif ! printf '%s\n' "$hosts" | grep -qv "$own_name"; then
		not_run "The SPF record for %s contains \"mx\", which now matches your relays. This server \
			has no static public address, so check for yourself that the record still covers \
			your outbound mail." "$domain"
	fi
}

check_domain() {
	answer=$(mx_of "$domain" 2>/dev/null)
	[ "$(printf %s "$answer" | jq -r .status)" = ok ] || return
	hosts=$(printf %s "$answer" | jq -r '.records[].host')
	printf '%s\n' "$hosts" | grep -q "$own_name" || return 0
	answer=$(look_up_spf) || return
	check_record "$answer"
}

run_check() {
	[ "$relay" = no ] || return 0
	[ -z "$(configured_exits)" ] || return 0 # meshd checks SPF for the exits' addresses
	own_name="^$(printf %.16s "$key")[.]"
	for domain in $domains; do
		check_domain ||
			not_run "The SPF record for %s was not checked because a DNS lookup failed." "$domain"
	done
}
