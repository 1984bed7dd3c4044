# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Checks that each local domain's MTA-STS policy (RFC 8461) and MX records match its relays.
#
# KEY16.POOL resolves to many servers, so it cannot have a CA certificate. Instead, the policy and the MX
# records list each relay that has a certificate for its own host name. This check proposes the policy. Once
# it is served, meshd reads it, and `meshctl dns` lists the MX records. With --mta-sts, the check also
# proposes a policy for domains that have none.
#
# Without a pool, a relay's host name is taken from its certificate.
: || . "$share/variables.sh" # for shellcheck

# Also run as part of `status` if there is no pool and only MTA-STS prevents adding the first MX record.
[ -z "$pools" ] && printf '%s' "$status" | jq -e 'any(.domains[]?; .diagnosis.code == "mx_sts_policy")' \
	>/dev/null || is_slow=yes

MAX_AGE=604800 # a week
RELAYS_MIN=2   # for a new policy; a single relay would receive all MTA-STS mail
NAMES_MAX=8    # names to look up per certificate

# Lists are newline-separated strings. Patterns and host names are untrusted, so globbing is off.

# is_listed ITEM LIST
is_listed() {
	printf '%s\n' "$2" | grep -qxF -e "$1"
}

# sorted ITEM...: prints the items as a sorted list without duplicates.
sorted() {
	printf '%s\n' "$@" | grep . | sort -u
}

# --- Certificates ---

# start_tls ADDRESS [OPTION...]: attempts STARTTLS and prints the output of s_client.
start_tls() (
	address=$1
	shift
	case $address in *:*) address=[$address] ;; esac
	as_meshd timeout 15 openssl s_client -starttls smtp -name "$(helo_name)" -connect "$address:25" \
		"$@" 2>/dev/null
)

# handshake ADDRESS HOST [OPTION...]: succeeds if STARTTLS works with HOST as the SNI name.
handshake() (
	address=$1
	shift
	start_tls "$address" -servername "$@" >/dev/null
)

# certificate_state HOST [VPN_ADDRESS]: prints "valid", "invalid", or "unknown" if HOST is unreachable. Falls
# back to VPN_ADDRESS in case our provider blocks outbound port 25.
certificate_state() {
	for address; do
		if handshake "$address" "$1" -verify_hostname "$1" -verify_return_error; then
			echo valid && return
		elif handshake "$address" "$1"; then
			echo invalid && return
		fi
	done
	echo unknown
}

# resolves_to HOST ADDRESS: succeeds if HOST resolves to this IPv4 address in public DNS.
resolves_to() {
	printf '{"domains": ["%s"]}' "$1" | meshd_job host-lookup 2>/dev/null |
		jq -e --arg address "$2" '.address4 == $address' >/dev/null
}

# test_certificate_names NAME VPN_ADDRESS PUBLIC_ADDRESS: prints "valid HOST" if the relay presents a trusted
# certificate for a name that resolves to it. Otherwise prints "invalid NAME", or "unknown NAME" if TLS fails.
test_certificate_names() {
	if ! session=$(start_tls "$2" -noservername); then
		echo "unknown $1"
		return
	fi
	for own_name in $(printf '%s\n' "$session" | as_meshd openssl x509 -noout -ext subjectAltName \
		2>/dev/null | tr -s ', ' '\n' | sed -n 's/^DNS:\([[:alnum:]][[:alnum:].-]*\)$/\L\1/p' |
		head -n $NAMES_MAX); do
		resolves_to "$own_name" "$3" &&
			handshake "$2" "$own_name" -verify_hostname "$own_name" -verify_return_error &&
			echo "valid $own_name" && return
	done
	echo "invalid $1"
}

# test_relay HOST VPN_ADDRESS PUBLIC_ADDRESS: prints "STATE HOST". Without a pool, pass the member's name as
# HOST.
test_relay() {
	if [ -n "$pools" ]; then
		echo "$(certificate_state "$1" "$2") $1"
	else
		test_certificate_names "$@"
	fi
}

# test_relays: prints "STATE HOST" for each of our relays, except broken ones. Those must not get their own MX
# record, because it would remain even after they are withdrawn from KEY16.POOL.
test_relays() {
	printf '%s' "$status" |
		jq -r '.relay_paths[] | select(.state != "broken")
			| "\(.host // .name) \(.vpn_address) \(.public_address)"' |
		grep -x '[[:alnum:]][[:alnum:]_.-]* [0-9a-f.:]* [0-9.]*' |
		while read -r relay_host relay_address public_address; do
			test_relay "$relay_host" "$relay_address" "$public_address" </dev/null &
		done
}

# relays_with STATE: prints the host names of the relays in STATE.
relays_with() {
	printf '%s\n' "$relay_states" | sed -n "s/^$1 //p" | sort
}

# --- The policy ---

# fetch_policy: prints the domain's policy, or prints an error and fails. Follows no redirects (RFC 8461 3.3).
fetch_policy() {
	as_meshd curl -fsS --max-time 20 --max-filesize 65536 "$policy_url" 2>&1
}

# policy_field NAME: prints each valid value of a field of $policy, in lower case.
policy_field() {
	printf '%s\n' "$policy" | tr -d '\r' |
		sed -n "s/^$1:[[:blank:]]*\([[:alnum:]*.-]*\)[[:blank:]]*$/\L\1/p"
}

# wanted_relays: prints the host names that belong in the policy and MX records. An unreachable relay is
# neither added nor removed.
wanted_relays() {
	relays_with valid
	for relay_host in $(relays_with unknown); do
		! is_listed "$relay_host" "$patterns" || echo "$relay_host"
	done
}

# is_in_pool NAME
is_in_pool() {
	for pool in $pools; do
		case $1 in *."$pool") return 0 ;; esac
	done
	return 1
}

# outside_pool NAME...: prints the names and patterns that are not in a pool.
outside_pool() {
	for each; do is_in_pool "$each" || echo "$each"; done
}

# print_policy MODE PATTERN...
print_policy() {
	translate "Serve this policy, without the indentation, at %s:" "$policy_url"
	printf '  version: STSv1\n  mode: %s\n  max_age: %s\n' "$1" "${max_age:-$MAX_AGE}"
	shift
	printf '  mx: %s\n' "$@"
}

print_txt_record() {
	printf '  _mta-sts.%s. TXT "v=STSv1; id=%s"\n' "$domain" "$(date -u +%Y%m%d%H%M%S)"
}

# --- The steps ---

# report DETAIL STEPS [NAME VALUE]...
report() {
	detail=$1 steps=$2
	shift 2
	fact mta_sts_step detail "$detail" domain "$domain" steps "$steps" "$@"
}

# report_few_certificates DETAIL [NAME VALUE]...: reports that too few relays have a certificate. If the only
# obstacle is unreachable relays, reports an inconclusive check instead.
report_few_certificates() {
	untested=$(relays_with unknown | paste -sd ' ')
	if [ -n "$untested" ] && [ -z "$(relays_with invalid)" ]; then
		not_run "MTA-STS for %s was not checked. Could not start a TLS session with: %s" "$domain" \
			"$untested"
		return
	fi
	detail=$1
	shift
	remedy=$(translate "On each of your relays, run:
		  {remote}meshctl setup certificate")
	[ -n "$pools" ] || remedy=$(translate "Get a certificate for a host name that points to one of your \
		relays, for example with certbot. Then, on that relay, run:
		  {remote}meshctl config set certificate KEY_FILE CHAIN_FILE")
	report "$detail" "$remedy" "$@"
}

# shellcheck disable=SC2046,SC2086 # split into words
offer_policy() {
	relays=$(relays_with valid)
	if [ "$(echo "$relays" | grep -c .)" -lt $RELAYS_MIN ]; then
		report_few_certificates too_few_certificates least $RELAYS_MIN
		return
	fi
	own_hosts=$(for mx_host in $(outside_pool $hosts); do
		[ "$(certificate_state "$mx_host")" != valid ] || echo "$mx_host"
	done)
	remedy=$(
		print_policy testing $(sorted $own_hosts $relays)
		translate "Then add this record:"
		print_txt_record
		translate "To see the MX records that the policy needs, run:
			  meshctl dns
			Once they have been in DNS for one TTL, set the mode to \"enforce\" and change \
			the id."
	)
	report offer "$remedy"
}

# shellcheck disable=SC2046,SC2086 # split into words
check_policy() {
	relays=$(sorted $(wanted_relays))
	wanted=$(sorted $(outside_pool $patterns) $relays)
	if [ -z "$relays" ] && { [ "$sts_mode" = enforce ] || [ "$mx_points_to_us" = yes ]; }; then
		report_few_certificates no_certificate
	elif [ -n "$relays" ] && [ "$wanted" != "$patterns" ]; then
		remedy=$(
			print_policy "$sts_mode" $wanted
			translate "Then replace the TXT record with:"
			print_txt_record
			translate "To see the next step, run:
				  meshctl doctor"
		)
		report policy "$remedy"
	else
		check_records
	fi
}

# check_records: reports a fact if the list of DNS records has changes that follow from the policy.
check_records() {
	if [ "$mx_points_to_us" = yes ]; then
		listed=$(dns_records) || exit
		printf %s "$listed" | jq -es --arg zone "$domain" \
			'any(.zone == $zone and .note == "mta_sts")' >/dev/null || return 0
	else # unless MTA-STS is the obstacle, the domain's own diagnosis points to the list
		printf %s "$status" | jq -e --arg domain "$domain" \
			'any(.domains[]; .domain == $domain and .diagnosis.code == "mx_sts_policy")' \
			>/dev/null || return 0
	fi
	report mx "$(translate "To see what to change in DNS, run:
		  meshctl dns")"
}

# shellcheck disable=SC2046 # split into words
check_domain_with_policy() {
	if ! command -v curl >/dev/null; then
		not_run "The MTA-STS policy for %s was not checked because curl is missing. To install it, \
			run:
			  %s" "$domain" "$(install_command curl)"
		return
	fi
	policy=$(fetch_policy) && [ "$(policy_field version)" = stsv1 ] && sts_mode=$(policy_field mode)
	max_age=$(policy_field max_age | grep -x -m 1 '[0-9]*')
	patterns=$(sorted $(policy_field mx))
	case $sts_mode in
	enforce | testing) check_policy ;;
	none) check_records ;;
	*)
		remedy=$(translate "Serve the policy at %s. If it has been gone for longer than its max_age, \
			you can delete the TXT record _mta-sts.%s instead." "$policy_url" "$domain")
		report unreadable "$remedy" reason "$(printf '%s\n' "$policy" | head -n 1 | cut -c -200)"
		;;
	esac
}

# may_advise: succeeds if the MX already points to us, or if only MTA-STS or our MX record is outstanding.
# Fails while an earlier status stage is broken, because the relays' states are then meaningless.
may_advise() {
	printf '%s' "$status" | jq -e --arg domain "$domain" --arg named "$mx_points_to_us" '.domains[]
		| select(.domain == $domain)
		| IN(.diagnosis.code; "mx_sts_policy", "mx_elsewhere", "mx_absent")
		or ($named == "yes" and
			all(.stages[] | select(.stage | IN("mta", "relays", "dns")); .state != "broken"))
		' >/dev/null
}

run_check() {
	set -f
	relay_states=''
	for domain in $domains; do
		sts_mode='' max_age='' mx_points_to_us=no
		policy_url=https://mta-sts.$domain/.well-known/mta-sts.txt
		answer=$(mx_of "$domain" 2>/dev/null)
		case $(printf %s "$answer" | jq -r '.status + " " + .sts') in
		'ok present') has_policy=yes ;;
		'ok absent') has_policy=no ;;
		*)
			not_run "MTA-STS for %s was not checked because a DNS lookup failed." "$domain"
			continue
			;;
		esac
		[ "$has_policy" = yes ] || [ "$depth" = offer-mta-sts ] || continue

		hosts=$(printf %s "$answer" | jq -r '.records[].host' | sort -u)
		! printf '%s\n' "$hosts" | grep -q "^$(printf %.16s "$key")\." || mx_points_to_us=yes
		if ! may_advise; then
			not_run "MTA-STS for %s was not checked because another problem must be fixed first. \
				To see it, run:
				  meshctl status" \
				"$domain"
			continue
		fi
		[ -n "$relay_states" ] || relay_states=$(test_relays)
		if [ "$has_policy" = yes ]; then check_domain_with_policy; else offer_policy; fi
	done
}
