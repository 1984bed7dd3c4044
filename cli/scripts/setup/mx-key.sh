# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Rolls over the relay's TLS key for port 25 without breaking DANE (SPEC 8.7). The first run creates the next
# key, which meshd publishes. The second run activates it, once DNS caches have caught up.
: || . "$share/variables.sh" # for shellcheck
set -eu
part=mx-key
next=$etc/mx-next.pem

# How long a new key must be in DNS before use. The TTL is one minute, but some resolvers cache longer.
ANNOUNCE_S=3600

pin_of() {
	openssl x509 -in "$1" -noout -pubkey | openssl pkey -pubin -outform DER | openssl dgst -sha256 -r |
		cut -d ' ' -f 1
}

announce_next_key() {
	plan_change "Create a new key, %s, and publish it in DNS without using it yet." "$next" || return 0
	create_mx_key "$next"
	info "To switch to the new key, wait an hour and then run:
		  meshctl setup mx-key"
}

require_published() {
	known_s=$(($(stat -c %Y "$next") + ANNOUNCE_S))
	[ "$(date +%s)" -ge $known_s ] ||
		die "The new key is less than an hour old, so senders may not have seen it in DNS yet.
			Run this command again after %s." "$(date -d "@$known_s" +%H:%M)"
	for pool in $pools; do
		answers=$(printf '{"domain": "%s", "pin": "%s"}' "$host.$pool" "$(pin_of "$next")" |
			meshd_job tlsa-check 2>&1) ||
			die "Cannot query the name servers for %s: %s" "$pool" "$answers"
		lacking=$(printf '%s\n' "$answers" | jq -r '.lacking | join(" ")')
		[ -z "$lacking" ] || die "These name servers for %s are not serving the new key yet: %s
			Nothing was changed. To see why, run:
			  meshctl status" "$pool" "$lacking"
	done
}

activate_next_key() {
	plan_change "Switch the relay to the new key and delete the old one." || return 0
	mv "$next" "$etc/mx.pem"
	meshctl --net "$net" relay-config
}

[ -e "$etc/mx.pem" ] || die "This server has no key to replace. To set up a relay with a key, run:
	  meshctl setup relay"
if [ -e "$next" ]; then
	require_published
	[ ! -e "$acme_options" ] || has_valid_certificate "$next" 0 2>/dev/null ||
		die "The new key has no valid certificate yet. To get one, run:
			  meshctl setup certificate"
	activate_next_key
else
	announce_next_key
fi
finish
