# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# return-outbound.sh VPN_ADDRESS <DOMAINS: expires a blocked friend's queued outbound mail (SPEC 8.15), so
# that Postfix bounces it instead of retrying. If it were merely held, `meshctl queue release` could later
# send spam from a compromised server.
#
# A message belongs to the friend if its sender is in the space-separated DOMAINS or it came from VPN_ADDRESS.
# Null-sender mail can be identified only by the client address in its queue file.
set -eu
. "$share/lib.sh"
export LC_ALL=C
friend_address=$1 friend_domains=$(cat)

# is_friends_outbound_mail QUEUE_ID
is_friends_outbound_mail() {
	postcat -c "$relay_config" -qe "$1" 2>/dev/null |
		awk -v address="$friend_address" -v domains=" $friend_domains " '
			/^content_filter: (outbound|literal):/ { is_outbound = 1 }
			$0 == "named_attribute: log_client_address=" address { is_friends = 1 }
			sub(/^sender: .*@/, "") && index(domains, " " tolower($0) " ") { is_friends = 1 }
			END { exit !(is_outbound && is_friends) }'
}

# candidates: prints the IDs of possible outbound mail, skipping the many messages deferred for a home.
candidates() {
	jq -r 'select(any(.recipients[].delay_reason; . == null or startswith("outbound: "))) | .queue_id'
}

[ -e "$relay_config/main.cf" ] || exit 0
listing=$(postqueue -c "$relay_config" -j)
ids=$(printf '%s\n' "$listing" | candidates)
ids=$(for id in $ids; do
	if is_friends_outbound_mail "$id"; then echo "$id"; fi
done)
[ -n "$ids" ] || exit 0
echo "$ids" | postsuper -c "$relay_config" -e - >/dev/null 2>&1
# The queue manager rereads the messages that it has already scheduled only when it restarts.
! relay_is_running || kill -HUP "$(relay_pid)"
info "This friend's queued outbound mail will bounce.
	The senders are notified only if you release the friend's held mail."
