# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Rolls over the relay's TLS key for port 25 without breaking DANE (SPEC 8.7). The first run creates the next
# key, which meshd publishes. The second run activates it, once DNS caches have caught up. The owners
# of static MX hosts publish the key by hand (SPEC 9.10). --force skips all waiting, for a stolen key.
: || . "$share/variables.sh" # for shellcheck
set -eu
part=mx-key
next=$etc/mx-next.pem
published=$etc/mx-next.published # created when every static MX was first seen to have the next key

# How long a new key must be in DNS before use. The TTL is one minute, but some resolvers cache longer.
ANNOUNCE_S=3600
SLEEP_MAX_S=60

pin_of() {
	openssl x509 -in "$1" -noout -pubkey | openssl pkey -pubin -outform DER | openssl dgst -sha256 -r |
		cut -d ' ' -f 1
}

# check_pin HOST: prints the tlsa-check result for the next key. A key that doesn't exist matches nothing.
check_pin() {
	pin=$(printf %064d 0)
	[ ! -e "$next" ] || pin=$(pin_of "$next")
	printf '{"domain": "%s", "pin": "%s"}' "$1" "$pin" | meshd_job tlsa-check 2>&1
}

# check_static_hosts DOMAIN: adds the domain to the results of find_affected. Fails if DNS does not answer.
check_static_hosts() {
	answer=$(mx_of "$1" 2>/dev/null)
	[ "$(printf %s "$answer" | jq -r .status)" = ok ] || return
	hosts=$(printf %s "$answer" | jq -r '.records[].host' | grep -xE "($labels)[.][a-z0-9.-]+")
	for mx_host in $hosts; do
		case " $pools " in *" ${mx_host#*.} "*) continue ;; esac
		answer=$(check_pin "$mx_host") || return
		[ "$(printf %s "$answer" | jq .has_tlsa)" = true ] || continue
		ttl_s=$(printf %s "$answer" | jq "[.ttl_s | numbers, $ttl_s] | max")
		[ "$(printf %s "$answer" | jq -c .lacking)" = '[]' ] ||
			affected="$affected $1" affected_hosts="$affected_hosts $mx_host"
	done
}

# find_affected: sets $affected and $affected_hosts to the relayed domains and static MX hosts whose TLSA
# records lack the next key, $unchecked to the domains without an answer, and $ttl_s to the longest TLSA TTL.
find_affected() {
	affected='' affected_hosts='' unchecked='' ttl_s=0
	if ! routes=$(meshctl --net "$net" --json route list 2>/dev/null); then
		unchecked=" $(translate "all domains, because meshd is not responding")"
		return
	fi
	labels=$(printf %s "$routes" | jq -r '.[].member.key[:16]' | grep -x '[a-z2-7]*' | paste -sd '|')
	for domain in $(printf %s "$routes" | jq -r '.[].domain' | grep -x '[a-z0-9.-]*'); do
		check_static_hosts "$domain" || unchecked="$unchecked $domain"
	done
}

print_new_records() {
	[ -n "$affected" ] || return 0
	info "These domains use DANE without a pool: %s
		Their owners must add these records, alongside the present ones:" "${affected# }"
	for mx_host in $affected_hosts; do
		echo "  _25._tcp.$mx_host. TLSA 3 1 1 $(pin_of "$next")"
	done | sort -u
}

announce_next_key() {
	plan_change "Create a new key, %s, and announce it without using it yet." "$next" || return 0
	rm -f "$published"
	create_mx_key "$next"
	find_affected
	print_new_records
	info "To switch to the new key, wait an hour and then run:
		  meshctl setup mx-key"
}

require_published() {
	known_s=$(($(stat -c %Y "$next") + ANNOUNCE_S))
	[ "$(date +%s)" -ge $known_s ] ||
		die "The new key is less than an hour old, so senders may not have seen it in DNS yet.
			Run this command again after %s." "$(date -d "@$known_s" +%H:%M)"
	for pool in $pools; do
		answers=$(check_pin "$host.$pool") ||
			die "Cannot query the name servers for %s: %s" "$pool" "$answers"
		lacking=$(printf '%s\n' "$answers" | jq -r '.lacking | join(" ")')
		[ -z "$lacking" ] || die "These name servers for %s are not serving the new key yet: %s
			Nothing was changed. To see why, run:
			  meshctl status" "$pool" "$lacking"
	done
}

require_static_records() {
	find_affected
	[ -n "$affected$unchecked" ] || return 0
	[ -z "$affected" ] || rm -f "$published"
	print_new_records
	[ -z "$unchecked" ] || info "Could not check the TLSA records for: %s" "${unchecked# }"
	die "Nothing was changed, because senders that check DANE could reject the new key.
		If the old key was stolen, switch anyway:
		  meshctl setup mx-key --force"
}

# wait_for_caches: succeeds once the static records have been in DNS for one TTL. We cannot know when they
# were added, so the wait starts when we first see them.
wait_for_caches() {
	if [ "$ttl_s" -le $SLEEP_MAX_S ]; then
		[ "$check" = yes ] || sleep "$ttl_s"
		return
	fi
	if [ ! -e "$published" ]; then
		plan_change "Start waiting for the old TLSA records to expire from caches." || return
		touch "$published" || exit
	fi
	known_s=$(($(stat -c %Y "$published") + ttl_s))
	[ "$(date +%s)" -ge $known_s ] ||
		die "The new TLSA records are in DNS, but senders may have cached the old ones.
			Run this command again after %s." "$(date -d "@$known_s" '+%F %H:%M')"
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
	find_affected
	[ -z "$affected" ] ||
		announce "Until their TLSA records are updated, senders that check DANE cannot deliver
			through this relay to: %s" "${affected# }"
	[ -z "$unchecked" ] || announce "Could not check the TLSA records for: %s" "${unchecked# }"
	[ -z "$pools" ] || announce "Mail for domains in the pool may be deferred for a few minutes."
	[ ! -e "$next" ] ||
		announce "This uses the key that is already waiting. If that was stolen too, repeat this."
	plan_change "Switch the relay to the new key and delete the old one." || return 0
	[ -e "$next" ] || create_mx_key "$next"
	print_new_records
	switch_keys
	[ ! -e "$acme_options" ] || has_valid_certificate "$etc/mx.pem" 0 2>/dev/null ||
		info "The new key has no valid certificate yet. To get one, run:
			  meshctl setup certificate"
}

[ "$check" = no ] || shift
[ -e "$etc/mx.pem" ] || die "This server has no key to replace. To set up a relay with a key, run:
	  meshctl setup relay"
if [ "${1:-}" = --force ]; then
	force_new_key
elif [ -e "$next" ]; then
	require_static_records
	require_published
	[ ! -e "$acme_options" ] || has_valid_certificate "$next" 0 2>/dev/null ||
		die "The new key has no valid certificate yet. To get one, run:
			  meshctl setup certificate"
	! wait_for_caches || activate_next_key
else
	announce_next_key
fi
finish
