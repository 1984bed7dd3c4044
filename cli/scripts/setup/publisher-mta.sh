# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by dns.sh, and shares its variables
#
# If a member has no relay, its MX host name resolves to the publishers (SPEC 10.9). So a publisher's MTA must
# answer 4xx for foreign domains, or that member's mail would bounce. On a relay, `setup relay` ensures this.

# foreign_domain_reply: prints this machine's reply to a foreign recipient, or nothing if no MTA answers.
foreign_domain_reply() {
	address=$public4
	[ -n "$(ip -o address show to "$public4")" ] || # behind NAT
		address=$(ip -4 route get "$public4" 2>/dev/null | sed -n 's/.* src \([^ ]*\).*/\1/p')
	printf '%s\n' "$address 25" 'MAIL FROM:<>' 'RCPT TO:<postmaster@example.com>' |
		meshd_job smtp 2>/dev/null | sed -n 2p
}

# The pool's wildcard has TLSA records for the publishers. Without one, an attacker could accept that mail.
ensure_mx_key

reply=$(foreign_domain_reply)
case $reply in
'' | 4*) ;;
*)
	# A Postfix that says 250 may trust its own address, and still reject others.
	if [ "$mta" = postfix ] && postfix status 2>/dev/null; then
		# shellcheck source=/dev/null
		. "$share/setup/postfix.sh"
		defer_foreign_domains
		reload_postfix
	elif [ "${reply#5}" != "$reply" ]; then
		info "Your mail server rejects mail for other domains: %s
			On a publisher it has to answer 4xx, or members' mail can bounce. Change that, \
			or type: meshctl setup relay" "$reply"
		[ "$check" = no ] || missing=yes
	fi
	;;
esac
