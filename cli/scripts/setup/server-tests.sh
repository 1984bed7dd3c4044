# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2016 # jq has variables too
#
# Tests the operator's mail server before and after its move, and then the relay in front of it.
#
# Each test is reported as passed, failed or not tested. A failure stops setup only if mail would bounce or be
# undeliverable, or if the server is an open relay. A server that defers mail is better than a closed port.
: || . "$share/variables.sh" # for shellcheck

report='{}'                # the latest result of test_server
baseline_file=$etc/port-25.json   # the server's behavior on port 25, saved for runs after the move

# result FILTER [OPTION...]: applies a jq(1) filter to $report.
result() {
	filtered=$(printf '%s\n' "$report" | jq -r "$@") || return
	printf '%s\n' "$filtered" | printable
}

has_result() {
	[ "$(result "$1")" = true ]
}

# baseline FILTER: applies a jq(1) filter to $baseline_file, if it exists.
baseline() {
	[ ! -e "$baseline_file" ] || jq -r "$1" "$baseline_file"
}

# passed FORMAT [ARG...]: reports a passed test.
passed() {
	[ -n "${MESHD_IN_DOCTOR:-}" ] || announce "Passed: %s" "$(info "$@")"
}

# failed FORMAT [ARG...]: reports a failure that does not stop setup.
failed() {
	[ -n "${MESHD_IN_DOCTOR:-}" ] || announce "Failed: %s" "$(info "$@")"
}

# untested FORMAT [ARG...]: reports a test that could not run.
untested() {
	[ -n "${MESHD_IN_DOCTOR:-}" ] || announce "Not tested: %s" "$(info "$@")"
}

# run_tests PORT: stores the test results in $report, or an empty object if the tests cannot run.
run_tests() {
	# shellcheck disable=SC2086 # split into words
	report=$(test_server "$1" $domains) || report='{}'
}

# --- Checks used both before and after the move ---

# is_reachable: succeeds if $report shows a usable upstream address. IPv6 is not enough if IPv4 is dropped.
is_reachable() {
	has_result '.ipv4.result == "passed" or (.ipv6.result == "passed" and .ipv4.cause != "silent")' ||
		{ is_proxy_allowed && has_result '.ipv4.cause == "proxy"'; }
}

print_loopback_fix() {
	read_firewall && firewall_fix=$(loopback_allow_commands) && [ -n "$firewall_fix" ] || return 0
	info "If the firewall is dropping packets on lo, add these rules to its saved configuration and run:
		%s" "  $firewall_fix"
}

# explain_unreachable PORT: explains why external clients cannot reach the server on PORT.
explain_unreachable() {
	case $(result .ipv4.cause) in
	proxy)
		info "Your mail server is reachable on port %s only through a port proxy, which hides
			senders' addresses. Docker may have lost its firewall rules. To restore them, run:
			  systemctl restart docker
			If your server never sees senders' addresses, as in a rootless container, run:
			%s" "$1" "  $meshctl setup home localhost $1 hidden"
		;;
	rewritten)
		info "The firewall rewrites senders' addresses on connections to port %s.
			Restrict each MASQUERADE rule to an outgoing interface." "$1"
		;;
	silent)
		info "Your mail server sends no greeting to external clients on port %s.
			Relayed connections arrive on the lo interface, from the sender's original address." \
			"$1"
		print_loopback_fix
		;;
	*) info "Your mail server is not responding on port %s. Make sure that it is running." "$1" ;;
	esac
}

# require_postmaster: exits if the server rejects postmaster, since the ingress would then treat all of its
# rejections as temporary.
require_postmaster() {
	refusal=$(result 'first(.domains[]?
		| select(.postmaster.code >= 500 and .stranger.result != "passed"))
		| "postmaster@\(.domain): \(.postmaster.reason)"')
	[ -n "$refusal" ] || return 0
	die "Your mail server must accept mail for postmaster at each of your domains, but it replied:
		  > %s
		To list your domains, run:
		  meshctl domain list" "$refusal"
}

# open_relay_problem: prints the addresses on which the server is an open relay.
open_relay_problem() {
	info "Your mail server is an open relay on port %s at: %s" "$server_port" \
		"$(result '.open_relay.addresses | join(" ")')"
}

die_open_relay() {
	open_relay_problem >&2
	die "It must not trust external clients or its container's gateway.
		If Docker has lost its firewall rules, run:
		  systemctl restart docker
		To continue setup afterward, run:
		  meshctl setup relay"
}

# --- Before the move ---

# test_before_move: exits if the server cannot work behind the relay, and warns about what will change.
test_before_move() {
	(require_resolver) 2>&1 || : # only friends' routes need DNS, and they can wait
	run_tests 25
	if has_result '.open_relay.result == "failed"'; then
		if ! is_container || ! relays_only_by_ipv6; then die_open_relay; fi
		open_relay_problem
		info "The cause is Docker's port proxy. The change below fixes this."
	fi
	if is_container && has_result '.ipv4.cause == "proxy"' && ! is_proxy_allowed &&
		bindings_on 25 | grep -q '^127[.]'; then
		info "Your mail server cannot see senders' addresses on a loopback port, so the change below
			publishes the new port on all IPv4 addresses. This also exposes it to the Internet."
	elif has_result '.ipv4.cause // "refused" | IN("refused", "no-rule")' && ! is_reachable; then
		untested "Your mail server on port 25, because it is not responding."
	elif ! is_reachable; then
		die "%s
			To continue setup afterward, run:
			  meshctl setup relay" "$(explain_unreachable 25)"
	fi
	require_postmaster
	[ -z "$public6" ] || ! has_result '.ipv6.result == "failed"' ||
		info "Your mail server cannot see the addresses of IPv6 senders.
			The relay will defer their mail so that they retry over IPv4."
}

# served_certificate ADDRESS OPTION...: prints the certificate that the server presents to s_client(1).
served_certificate() (
	endpoint=$1:$server_port
	shift
	as_meshd timeout 15 openssl s_client -starttls smtp -name "$(helo_name)" -connect "$endpoint" "$@" \
		</dev/null 2>/dev/null | sed -n '/^-----BEGIN CERTIFICATE-/,/^-----END /p' | grep .
)

# has_name HOST <CERTIFICATE
has_name() {
	openssl x509 -noout -checkhost "$1" 2>/dev/null | grep -q 'does match'
}

# mx_names: prints the MX hosts of $domains. A domain without MX records is its own host.
mx_names() {
	echo "$domains" | jq -Rc '{domains: split(" ")}' | meshd_job mx-lookup 2>/dev/null |
		jq -r '.answers[] | .records[]?.host // .domain' | grep -x '[a-z0-9][a-z0-9.-]*' | sort -u
}

# sni_names: if the server chooses among several certificates by SNI, prints the MX hosts that they cover.
sni_names() (
	for address in 127.0.0.1 $public4 $home_host; do
		default=$(served_certificate "$address" -noservername) && break
	done
	[ -n "$default" ] || exit 0
	names='' has_several=no
	for mx_name in $(mx_names); do
		served=$(served_certificate "$address" -servername "$mx_name") || continue
		printf '%s\n' "$served" | has_name "$mx_name" || continue
		names="$names $mx_name"
		[ "$served" = "$default" ] || has_several=yes
	done
	[ $has_several = no ] || echo "${names# }"
)

# save_baseline: writes $baseline_file. Once the relay is set up, an existing baseline is kept.
save_baseline() {
	! relay_is_set_up || [ ! -e "$baseline_file" ] || return 0
	transport=''
	[ "$server" != Postfix ] || in_image || transport=$(postconf -h best_mx_transport 2>/dev/null)
	has_line "$journal_dir/$part" "file$tab$baseline_file" || journal file "$baseline_file"
	bindings=$(bindings_on 25)
	baseline_json=$(result --arg bindings "$bindings" --arg transport "$transport" \
		'{domains, bindings: ($bindings | split("\n")), best_mx_transport: $transport}')
	write_lines "$baseline_file" "$baseline_json"
}

# --- After the move ---

# require_safe_bindings: exits if the server is an open relay or a container port mapping needs to change.
require_safe_bindings() {
	moves=''
	! is_container || moves=$(moves_between "$server_port" "$server_port")
	if [ -n "$moves" ]; then
		if has_result '.open_relay.result == "failed"'; then
			open_relay_problem >&2
		else
			info "Your mail server cannot see senders' addresses on a loopback port." >&2
		fi
		print_moves "$server_port" "$server_port" "$moves" >&2
		die "To continue setup afterward, run:
			  meshctl setup relay"
	fi
	case $(result .open_relay.result) in
	passed) passed "Your mail server is not an open relay on any of this machine's addresses." ;;
	failed) die_open_relay ;;
	*) untested "Whether your mail server is an open relay. It did not reply on some addresses." ;;
	esac
}

# worse_reply CLASS: prints the first reply in CLASS (4 or 5) to an external client that is worse than the
# baseline. Greylisting and client name checks give the same reply before and after, so they don't count.
# "Authentication required" (530 in RFC 4954, 503 in Stalwart) ranks worst.
worse_reply() {
	saved_file=$baseline_file # with many domains, its content is too long for an argument
	[ -e "$saved_file" ] || saved_file=/dev/null
	result --slurpfile saved "$saved_file" --argjson class "$1" '
		def rank: if IN(503, 530) then 6 else . / 100 | floor end;
		first(.domains[]? | .domain as $domain | .stranger
			| select(.result != "passed" and (.code / 100 | floor) == $class)
			| [$saved[].domains[]? | select(.domain == $domain).stranger.code | select(. > 0)]
				as $codes
			| ($codes[0] // 550) as $old
			| select((.code | rank) > ($old | rank)) | "postmaster@\($domain): \(.reason)")'
}

# compare_replies: exits if the server now rejects external mail that it did not reject on port 25.
compare_replies() {
	refusal=$(worse_reply 5)
	deferral=$(worse_reply 4)
	if [ -n "$refusal" ]; then
		info "Your mail server rejects external clients on port %s, so mail would bounce:
			  > %s
			Configure it to treat that port like port 25, with no login required." \
			"$server_port" \
			"$refusal" >&2
		[ "$server" != Stalwart ] || print_stalwart_rules 25 "$server_port" >&2
		die "To continue setup afterward, run:
			  meshctl setup relay"
	elif [ -n "$deferral" ]; then
		failed "Your mail server defers external clients, which it did not do on port 25:
			  > %s" "$deferral"
	elif has_result 'any(.domains[]?; .stranger.result == "not_run")' ||
		[ "$(baseline 'any(.domains[]?; .stranger.code > 0)')" != true ]; then
		untested "Whether your server replies as it did on port 25. The old or new reply is missing."
	else
		passed "Your mail server treats external clients as it did on port 25."
	fi
	[ "$server" != Stalwart ] || untested "Whether Stalwart still checks SPF and DMARC.
		Look for an Authentication-Results header in the next message you receive."
}

# test_mail_server: exits unless the server on $server_port will work behind the relay.
test_mail_server() {
	run_tests "$server_port"
	while can_ask && has_result '.ipv4.cause == "refused"' && ! is_reachable; do # may be starting
		port_25_is_open || print_closed_port
		explain_unreachable "$server_port"
		ask '' "Press Enter to test again, or Ctrl-C for rollback instructions."
		run_tests "$server_port"
	done
	update_rollback
	require_safe_bindings
	if [ "$report" = '{}' ]; then
		die "Setup cannot test your mail server. To see why, run:
			  meshctl doctor"
	elif ! is_reachable; then
		die "%s
			To continue setup afterward, run:
			  meshctl setup relay" "$(explain_unreachable "$server_port")"
	elif is_proxy_allowed; then
		passed "Your mail server responds on port %s." "$server_port"
	else
		passed "Your mail server responds on port %s and sees the sender's address." "$server_port"
	fi
	compare_replies
	require_postmaster
}

# retest_mail_server: rechecks the bindings of a server already behind the relay. `status` covers the rest.
retest_mail_server() {
	[ -z "${MESHD_IN_DOCTOR:-}" ] || return 0
	run_tests "$server_port"
	[ "$check" = yes ] || update_rollback
	require_safe_bindings
}

# --- Mail from the server to friends ---

# require_best_mx_transport: without this setting, Postfix bounces mail as a loop when a friend's MX resolves
# to this machine.
require_best_mx_transport() {
	postfix_may_see_mx_loop || return 0
	[ "$(postconf -hx best_mx_transport 2>/dev/null)" = "$BEST_MX_TRANSPORT" ] ||
		die "Your Postfix would bounce mail to your friends as a loop.
			%s" "$(print_best_mx_change)"
}

# probe_domain: prints a domain, if any, that Postfix will resolve to our public address. An address literal
# works unless Postfix knows that the address is its own.
probe_domain() {
	if is_behind_nat && [ -z "$(postconf -hx proxy_interfaces 2>/dev/null)" ]; then
		echo "[$public4]"
	elif [ -n "$pools" ] && [ -n "$public4" ] &&
		getent ahostsv4 "$(relay_host_name)" | grep -qwF "$public4"; then
		relay_host_name
	fi
}

# probes_at_relay SINCE: prints how many probes the relay has logged on its loopback port.
probes_at_relay() {
	journalctl --namespace=meshd-relay --quiet --since "@$1" -u "$relay_unit" |
		grep -c '/own-server/.* to=<mesh-probe@' || :
}

# probe_postfix ADDRESS: makes Postfix verify ADDRESS, which sends no mail. Succeeds if it contacts the relay.
probe_postfix() {
	since=$(date +%s)
	before=$(probes_at_relay "$since")
	sendmail -bv -f '<>' "$1" >/dev/null 2>&1 || return 1
	tries=$WAIT_TRIES
	until [ "$(probes_at_relay "$since")" -gt "$before" ]; do
		[ $((tries -= 1)) -gt 0 ] || return 1
		sleep 0.2
	done
}

# test_mail_to_friends: exits if mail from the server to friends does not reach the relay.
test_mail_to_friends() {
	! is_behind_nat || nft list table ip "$HAIRPIN_TABLE" >/dev/null 2>&1 ||
		die "This machine is behind NAT, and the nftables rules that redirect your mail for friends
			to the relay could not be loaded. To see why, run:
			  meshctl relay-config"
	! has_system_postfix || postfix_may_see_mx_loop || return 0
	if ! postfix_may_see_mx_loop || ! has_systemd; then # detecting the probe requires the journal
		untested "Sending to your friends. Once you relay for one, send them a message."
		return 0
	fi
	probed_domain=$(probe_domain)
	if [ -z "$probed_domain" ] || ! postfix status 2>/dev/null; then
		untested "Sending to your friends. The settings are correct.
			Once you relay for a friend, send them a message."
	elif probe_postfix "mesh-probe@$probed_domain"; then
		passed "Mail from your server to your friends reaches the relay."
	else
		info "A probe from your Postfix did not reach the relay, so mail to your friends may bounce.
			Search the Postfix log for %s." "mesh-probe@$probed_domain" >&2
		print_loopback_fix >&2
		exit 1
	fi
}

# --- Port 25 ---

# has_local_route: succeeds once the relay has an active route for the first of $domains.
has_local_route() {
	as_meshd cut -d ' ' -f 1,2 "$var/tables/routes" </dev/null 2>/dev/null |
		grep -qFx "${domains%% *} active"
}

# test_through_relay: tries RCPT TO postmaster on port 25. Returns 1 if that fails even though $report shows
# that the server accepts it directly.
test_through_relay() {
	if ! has_result '.domains[0].stranger.result == "passed"'; then
		untested "Delivery through the relay. Your mail server did not accept the test client,
			perhaps because of greylisting. Send yourself a message from another provider."
		return 0
	fi
	tries=$WAIT_TRIES
	until has_local_route; do
		if [ $((tries -= 1)) = 0 ]; then
			untested "Delivery through the relay, which has no routes for your domains yet. To \
				see why, run:
				  meshctl status"
			return 0
		fi
		sleep 0.2
	done
	for pause in 0 2 5 10; do # the ingress has just been restarted
		sleep $pause
		report=$(test_server 25 "${domains%% *}") || report='{}'
		has_result '.domains[0] | any(.stranger, .postmaster; .result == "passed")' || continue
		passed "The relay accepts mail for your server on port 25."
		return 0
	done
	info "The relay is not accepting mail for %s:
		  > %s
		To see why, run:
		  meshctl check" "${domains%% *}" \
		"$(result '.domains[0].stranger.reason // ""')" >&2
	return 1
}

# firewall_blocks_port_25: a heuristic. Sets $firewall_fix and $front_end, like is_blocked.
firewall_blocks_port_25() {
	read_firewall && is_blocked tcp 25
}

# print_firewall_fix: explains how to open port 25.
print_firewall_fix() {
	info "The firewall probably blocks port 25 for the relay."
	! is_container || info "A container's published ports bypass the firewall, but the relay's port does \
		not."
	case $front_end in
	iptables | nftables)
		info "Also save the rule below in your firewall's configuration, or it will be lost on \
			reboot."
		;;
	esac
	ask_to_run "$firewall_fix"
}

# test_firewall: returns 1 if the firewall blocks port 25 for IPv4 now that a container no longer bypasses it.
test_firewall() {
	if ! read_firewall; then
		untested "The firewall, because neither nft nor iptables could list its rules."
	elif is_container && (public6='' && is_blocked tcp 25 && print_firewall_fix >&2); then
		return 1
	elif is_blocked tcp 25; then
		announce "%s" "$(print_firewall_fix)"
	elif [ "$is_undecided" = yes ]; then
		untested "The firewall has a rule for %s that could not be evaluated." 25/tcp
	elif [ -z "$(forwarding_rules 25)" ]; then
		passed "The firewall appears to allow port 25."
	fi
	[ -n "$friend_addresses" ] || return 0 # the next steps test the port
	untested "Port 25 from the Internet. Your friends' servers will test it. For the result, run:
		  meshctl status"
}

# test_forwarding: names the NAT rules that bypass the relay. They still deliver mail, so setup goes on.
test_forwarding() {
	rules=$(forwarding_rules 25)
	[ -z "$rules" ] || announce "%s" "$(describe_forwarding "$rules" && print_forwarding_fix)"
}
