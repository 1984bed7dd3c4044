# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Rolls over the relay's TLS key for port 25 without breaking DANE (SPEC 8.7). The first run creates the next
# key, which meshd publishes. A later run activates it, once proto/relay/key_rollover.h allows that. --force
# skips all waiting, for a stolen key.
: || . "$share/variables.sh" # for shellcheck
set -eu
part=mx-key
next=$etc/mx-next.pem
published=$etc/mx-next.published # created when every static MX was first seen to have the next key

SLEEP_MAX_S=60

pin_of() {
	openssl x509 -in "$1" -noout -pubkey | openssl pkey -pubin -outform DER | openssl dgst -sha256 -r |
		cut -d ' ' -f 1
}

# age_of FILE: prints its age in whole seconds, or 0 if it does not exist or is dated in the future.
age_of() {
	age_s=0
	[ ! -e "$1" ] || age_s=$(($(date +%s) - $(stat -c %Y "$1") - 1))
	echo $((age_s > 0 ? age_s : 0))
}

# check_request <ROUTES: prints the request for mx-key-check. A key that doesn't exist matches nothing.
check_request() {
	next_pin=$(printf %064d 0)
	[ ! -e "$next" ] || next_pin=$(pin_of "$next")
	jq --arg pin "$(pin_of "$etc/mx.pem")" --arg next_pin "$next_pin" --arg host "$host" \
		--arg pools "$pools" --argjson key_age_s "$(age_of "$next")" \
		--argjson published_s "$(age_of "$published")" '{
			routes: map({domain, "label": .member.key[:16]}),
			pool_hosts: ($pools | split(" ") | map("\($host).\(.)")),
			$pin, $next_pin, $key_age_s, $published_s}'
}

# obstacles STEP FIELD: prints that field for each name that is waiting for STEP.
obstacles() {
	printf %s "$answer" | jq -r --arg step "$1" ".obstacles[] | select(.step == \$step).$2" |
		grep -x '[[:alnum:]_. -]*' | sort -u
}

# rollover FIELD PATTERN: prints a field of the verdict. It comes from an unprivileged process.
rollover() {
	printf %s "$answer" | jq -r ".rollover.$1" | grep -m 1 -xE "$2"
}

# check_dns: sets $step, $wait_s and $ttl_s, and lists the $affected and $unchecked domains.
check_dns() {
	if ! routes=$(meshctl --net "$net" --json route list 2>/dev/null) ||
		! answer=$(printf %s "$routes" | check_request | meshd_job mx-key-check); then
		step=unchecked affected=''
		unchecked=$(translate "all domains, because meshd is not responding")
		return
	fi
	step=$(rollover step '[a-z_]+')
	wait_s=$(rollover wait_s '[0-9]+')
	ttl_s=$(rollover ttl_s '[0-9]+')
	affected=$(obstacles domain_lacks domain | paste -sd ' ')
	unchecked=$(obstacles unchecked domain | paste -sd ' ')
}

print_new_records() {
	[ -n "$affected" ] || return 0
	info "These domains use DANE without a pool: %s
		Their owners must add these records, alongside the present ones:" "$affected"
	obstacles domain_lacks record | sed 's/^/  /'
	info "Each owner can see the full list with:
		  {remote}meshctl dns"
}

announce_next_key() {
	plan_change "Create a new key, %s, and announce it without using it yet." "$next" || return 0
	rm -f "$published"
	create_mx_key "$next"
	check_dns
	print_new_records
	info "To switch to the new key, wait an hour and then run:
		  meshctl setup mx-key"
}

# require_published: exits unless the next key is in DNS everywhere.
require_published() {
	case $step in
	ready | cached) ;;
	too_new)
		die "The new key is less than an hour old, so senders may not have seen it in DNS yet.
			Run this command again after %s." "$(date -d "+$wait_s seconds" +%H:%M)"
		;;
	pool_lacks)
		servers=$(obstacles pool_lacks server | paste -sd ' ')
		die "These name servers for %s are not serving the new key yet: %s
			Nothing was changed. To see why, run:
			  meshctl status" "$pools" "${servers:-?}"
		;;
	*)
		[ -z "$affected" ] || rm -f "$published"
		print_new_records
		[ -z "$unchecked" ] || info "Could not check the TLSA records for: %s" "$unchecked"
		die "Nothing was changed, because senders that check DANE could reject the new key.
			If the old key was stolen, switch anyway:
			  meshctl setup mx-key --force"
		;;
	esac
}

# wait_for_caches: sits out a short wait. For a longer one, notes when it began and exits.
wait_for_caches() {
	if [ "$wait_s" -le $SLEEP_MAX_S ]; then
		[ "$check" = yes ] || sleep "$wait_s"
		return
	fi
	if [ ! -e "$published" ]; then
		plan_change "Start waiting for the old TLSA records to expire from caches." || return
		touch "$published" || exit
	fi
	die "The new TLSA records are in DNS, but senders may have cached the old ones.
		Run this command again after %s." "$(date -d "+$wait_s seconds" '+%F %H:%M')"
}

switch_keys() {
	mv "$next" "$etc/mx.pem"
	rm -f "$published"
	meshctl --net "$net" relay-config
}

activate_next_key() {
	plan_change "Switch the relay to the new key and delete the old one." || return 0
	switch_keys
	[ "$ttl_s" = 0 ] ||
		info "The old key's TLSA records can go now. Each domain's owner can see them with:
			  {remote}meshctl dns"
}

force_new_key() {
	check_dns
	[ -z "$affected" ] ||
		announce "Until their TLSA records are updated, senders that check DANE cannot deliver
			through this relay to: %s" "$affected"
	[ -z "$unchecked" ] || announce "Could not check the TLSA records for: %s" "$unchecked"
	[ -z "$pools" ] || announce "Mail for domains in the pool may be deferred for a few minutes."
	[ ! -e "$next" ] ||
		announce "This uses the key that is already waiting. If that was stolen too, repeat this."
	plan_change "Switch the relay to the new key and delete the old one." || return 0
	if [ ! -e "$next" ]; then
		create_mx_key "$next"
		[ -z "$affected" ] || check_dns
	fi
	print_new_records
	switch_keys
	[ ! -e "$acme_options" ] || has_valid_certificate "$etc/mx.pem" 0 2>/dev/null ||
		info "The new key has no valid certificate yet. To get one, run:
			  meshctl setup certificate"
}

[ "$check" = no ] || shift
[ -e "$etc/mx.pem" ] || die "This server has no key to replace. To set up a relay with a key, run:
	  meshctl setup relay"
[ "$check" = yes ] || meshctl --net "$net" relay-config # in case the last switch was interrupted
if [ "${1:-}" = --force ]; then
	force_new_key
elif [ -e "$next" ]; then
	check_dns
	require_published
	[ ! -e "$acme_options" ] || has_valid_certificate "$next" 0 2>/dev/null ||
		die "The new key has no valid certificate yet. To get one, run:
			  meshctl setup certificate"
	! wait_for_caches || activate_next_key
else
	announce_next_key
fi
finish
