# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Asks meshd, meshctl and the ingress about DNS and the mail server.

: || . "$share/variables.sh" # for shellcheck

# meshd_job NAME <REQUEST: runs a meshd job as the meshd user. See proto/jobs.c for the JSON fields.
meshd_job() {
	json_as_meshd meshd --net "$net" --job "$1"
}

# mx_of DOMAIN: prints the mx-lookup job's answer for DOMAIN.
mx_of() {
	printf '{"domains": ["%s"]}' "$1" | meshd_job mx-lookup | jq -c '.answers[0]'
}

# dns_records [EXIT...]: prints the records of `meshctl dns`, one JSON object per line.
dns_records() {
	dns_answer=$(LC_ALL=${MESHD_LANGUAGE:-${LANG:-C}} meshctl --net "$net" --json dns "$@") &&
		printf %s "$dns_answer" | jq -c '.dns_records[]'
}

# record_lines CONDITION <RECORDS: prints the records that meet a jq condition, indented, as in a zone file.
record_lines() {
	jq -r "select($1)"' | "  " + .line' | printable
}

# delegation_of POOL: prints the delegation job's result. The answer is in .pools[0].
delegation_of() {
	printf '{"pools": [{"pool": "%s"}]}' "$1" | meshd_job delegation
}

# smtp_check ADDRESS PORT [DOMAIN...]: prints the smtp-check job's result, or the connection error.
smtp_check() {
	jq -n '$ARGS.positional | {address: .[0], port: (.[1] | tonumber), domains: .[2:]}' --args "$@" |
		meshd_job smtp-check 2>&1
}

# test_server PORT [DOMAIN...]: tests the local mail server on PORT using the ingress's own code. Needs root,
# and adds the routing rule for PORT. Prints a JSON object in which each "result" is "passed", "failed" or
# "not_run", and each "reason" is an SMTP reply or an argument for `explain`:
#
#   ipv4, ipv6   the upstream address for external clients: result, address, reason, and cause ("refused",
#                "silent", "no-rule", "rewritten", "proxy", or "" for a direct connection)
#   domains      for each domain, the result, code and reason for RCPT TO postmaster, sent from an external
#                address ("stranger") and from this machine ("postmaster"). For a domain that has not been
#                added, only the first runs, and only if the server sees that address.
#   open_relay   result, reason, the addresses that relay, how many addresses did not reply, and from_vpn:
#                if that passed and the operator manages the VPN, the result of the same test from the VPN
test_server() {
	sh "$share/ingress-rules.sh" "$net" "$1" >/dev/null 2>&1 || : # a failure shows up as "no-rule"
	meshd-ingress --net "$net" --helo "$(helo_name 2>/dev/null)" --test-server "$@"
}

# describe_vpn_trust PORT <REPORT: prints a note if, by test_server's report, the server may trust the VPN.
describe_vpn_trust() {
	from_vpn=$(jq -r .open_relay.from_vpn)
	[ "$from_vpn" != not_run ] ||
		info "Could not check whether your mail server on port %s relays mail for the VPN. A \
			firewall, such as Tailscale's, may have dropped the test. Make sure that the \
			server's trusted networks (mynetworks in Postfix) don't include the VPN." "$1"
	[ "$from_vpn" = failed ] || return 0
	info "Your mail server trusts VPN addresses. Unless a firewall stops them, all machines on the VPN \
		can send mail to any domain through port %s. If you don't want that, remove the VPN from \
		the server's trusted networks (mynetworks in Postfix)." "$1"
}

# announce_vpn_trust PORT: tests the local mail server, if the VPN is the operator's and the ingress has run.
announce_vpn_trust() {
	[ -z "$vpn${MESHD_IN_DOCTOR:-}${MESHD_PLAN:-}" ] || return 0 # the plan has the note already
	[ "$(id -u)" = 0 ] && [ -d "/run/meshd-ingress/$net" ] || return 0
	trust_note=$(test_server "$1" 2>/dev/null | describe_vpn_trust "$1")
	[ -z "$trust_note" ] || announce "%s" "$trust_note"
}

# lacks_zone POOL: succeeds unless the local name server returns an SOA record for POOL.
lacks_zone() {
	! printf '{"zone": "%s"}' "$1" | meshd_job soa-serial | jq .soa_serial | grep -q '^[1-9]'
}

# require_resolver: exits if the resolver is not working, and warns if it could not be tested. Every DNS job
# tests the resolver first, so an empty request is enough.
require_resolver() {
	resolver_failure=$(echo '{"pools": []}' | meshd_job delegation 2>&1) && return
	case $(printf %s "$resolver_failure" | jq -r .failure 2>/dev/null) in
	no-system-resolver)
		die "This machine's DNS resolver is not working.
			Put a working one, such as your provider's, in /etc/resolv.conf:
			  nameserver ADDRESS
			If that file lists 127.0.0.53, set DNS=ADDRESS in /etc/systemd/resolved.conf
			instead and restart systemd-resolved. Then run this command again."
		;;
	no-configured-resolver)
		die "None of the resolvers in meshd.conf is working. To use the system's, run:
			  meshctl config unset resolvers"
		;;
	*) announce "Could not check the DNS resolver:
		%s" "$(quote "$resolver_failure")" ;;
	esac
}
