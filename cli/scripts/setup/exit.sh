# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# meshctl setup exit [LIMIT]: makes this server an exit, which sends friends' outbound mail (SPEC 8.15). Every
# exit is a relay, so this runs relay.sh with a few extra steps.
: || . "$share/variables.sh" # for shellcheck
set -eu
. "$share/setup/resolver.sh"

DEFAULT_LIMIT=200
[ "$is_dedicated" = no ] || DEFAULT_LIMIT=2000
LIMIT_MAX=100000 # as in store/config/config_settings.c

[ "$check" = no ] || shift
[ "$outbound_limit" != 0 ] || outbound_limit=$DEFAULT_LIMIT
outbound_limit=${1:-$outbound_limit}
if [ $# -gt 1 ] || ! printf '%s\n' "$outbound_limit" | grep -qx '[1-9][0-9]\{0,5\}' ||
	[ "$outbound_limit" -gt $LIMIT_MAX ]; then
	die "The limit is the number of recipients per friend per day, from 1 to %s. For example:
		  meshctl setup exit 200" $LIMIT_MAX
fi

print_exit_risks() {
	announce "Each friend will be able to send mail from this machine to %s recipients a day.
		You are lending them your address's reputation. That includes their forwarded
		mail and bounces, which anyone can trigger with spam or a forged sender.
		If your address ends up on a blocklist, your own mail suffers too.
		You will also be able to read their mail." \
		"$outbound_limit"
	announce "This applies to every friend, including those you add later.
		If you ever want to stop, run:
		  meshctl config set outbound_limit no"
}

warn_of_dkim_signer() {
	announce "If you sign mail with DKIM, make sure that the signer doesn't trust this machine's
		public address (OpenDKIM: InternalHosts; rspamd: sign_networks, local_addrs).
		Otherwise a friend could get mail signed as you. The defaults are safe."
}

wait_for_outbound_port() {
	tries=$WAIT_TRIES
	until smtp_check 127.0.0.1 "$OUTBOUND_PORT" >/dev/null; do
		[ $((tries -= 1)) -gt 0 ] ||
			die "The relay is not listening on port %s. To see why, run:
				  meshctl service log relay" \
				"$OUTBOUND_PORT"
		sleep 0.2
	done
}

# A heuristic, as in `meshctl doctor`: only a friend can really test the port.
advise_firewall() {
	vpn_device=$(ip -o address show to "$vpn_address" | awk '{ print $2; exit }')
	read_firewall && is_blocked_on_vpn tcp "$OUTBOUND_PORT" || return 0
	info "The firewall probably blocks port %s, which your friends use to submit mail." \
		"$OUTBOUND_PORT"
	ask_to_run "$firewall_fix"
}

# plan_new_exit: called by relay.sh for the dry run on a machine where `init` has yet to run.
plan_new_exit() {
	plan_change "Send their outbound mail, to at most %s recipients a day each." "$outbound_limit" || :
	plan_new_resolver
}

# set_up_exit: called by relay.sh once the relay is running.
set_up_exit() {
	set_up_resolver # first, so that no mail leaves without DANE
	part='exit'
	ensure_setting outbound_limit "$outbound_limit"
	ensure_setting outbound_bounces yes
	part=relay
	[ "$missing" = yes ] || [ "$check" = no ] || return 0
	if [ "$is_dedicated" = no ] || [ -n "$domains" ]; then # this run may have added domains
		print_exit_risks
	fi
	[ -z "$domains" ] || warn_of_dkim_signer
	[ "$missing" = yes ] && [ "$check" = no ] || return 0
	meshctl --net "$net" relay-config
	wait_for_outbound_port
	advise_firewall
}

is_exit=yes
. "$share/setup/relay.sh"
