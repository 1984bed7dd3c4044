# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh source-path=SCRIPTDIR
#
# meshctl undo [PART]: reverts the changes of `meshctl setup PART`, or of all parts, and stops the VPN that
# `meshctl init` created. It replays the journals in /etc/meshd/undo backwards. Whatever the operator has
# changed since then stays.
#
# When the package is removed, this file and lib.sh are copied to /etc/meshd. So it must work without
# meshctl, its variables, and any other file of the package.
set -eu
# shellcheck source=lib.sh
. "${share:=$(dirname "$0")}/lib.sh"
export LC_ALL=C

# --- Postfix ---

# Each postconf waits until the files are 2 seconds old.
backdate_config() {
	touch -d '-9 seconds' /etc/postfix/main.cf /etc/postfix/master.cf
}

# without_spaces LIST: prints LIST as master.cf needs it, with commas only.
without_spaces() {
	printf '%s' "$1" | tr -s ', ' ,
}

# without_item LIST ITEM: prints LIST, which is separated by commas or spaces, without one whole ITEM.
without_item() {
	padded=" $1 "
	for delimited in " $2 " " $2," ",$2 " ",$2,"; do
		case $padded in *"$delimited"*) ;; *) continue ;; esac
		head=$(printf '%s' "${padded%%"$delimited"*}" | sed 's/^ *//; s/[, ]*$//')
		tail=$(printf '%s' "${padded#*"$delimited"}" | sed 's/^[, ]*//; s/ *$//')
		printf '%s' "$head${head:+${tail:+, }}$tail"
		return
	done
	printf '%s' "$1"
}

# revert_parameter NAME OLD NEW ADDED: NAME is a parameter of main.cf, or SERVICE/TYPE/PARAMETER of master.cf.
# The values begin with "=", since a journal has no empty fields; OLD may also be "unset". If the value is
# still NEW, restores OLD. Otherwise removes only the list item ADDED, if there is one.
revert_parameter() {
	case $1 in
	*/*) get=-P set=-P unset=-PX normalise=without_spaces ;;
	*) get=-n set=-e unset=-X normalise='printf %s' ;;
	esac
	value=$(postconf $get "$1" 2>/dev/null | sed 's/^[^=]*= \{0,1\}/=/')
	if [ "$value" = "$3" ]; then
		value=$2
	elif [ "$4" != = ] && [ -n "$value" ]; then
		value="=$(without_item "${value#=}" "$($normalise "${4#=}")")"
	else
		return 0
	fi
	if [ "$value" = unset ]; then
		postconf $unset "$1"
	else
		postconf $set "$1$($normalise "$value")"
	fi
	backdate_config
}

# --- Queued mail ---
#
# Without the relay's routes, the MTA would bounce the mail that is queued for friends. A queue that cannot be
# listed does not count as empty.

postfix_queued_domains() {
	listing=$(postqueue -j) || return
	[ -z "$listing" ] || printf '%s\n' "$listing" | jq -r '.recipients[].address | split("@")[-1]'
}

# In this listing, a recipient that is still to be delivered is indented by ten spaces.
exim_queued_domains() {
	listing=$(exim4 -bp) || return
	printf '%s\n' "$listing" | sed -n 's/^ \{10\}.*@//p'
}

# Dies unless the relay can be undone without losing mail. It finds the tables in the MTA's configuration,
# since $var may be unknown, or that of another instance.
require_empty_queue() {
	postfix_tables=$(sed -n 's#.*=proxy:lmdb:\(.*/tables\)/transport$#\1#p' "$journal_dir/relay" |
		head -n 1)
	exim_tables=$(sed -n 's#^MESHD_ROUTE = .*{\(.*/tables\)/exim/routes}}$#\1#p' \
		/etc/exim4/conf.d/main/01_a_meshd 2>/dev/null || :)
	if [ -n "$exim_tables" ] && command -v exim4 >/dev/null; then
		var=${exim_tables%/tables} list_queue=exim_queued_domains
		routed=$(as_meshd cut -d : -f 1 "$exim_tables/exim/routes" 2>/dev/null || :)
	elif [ -n "$postfix_tables" ] && command -v postmap >/dev/null; then
		var=${postfix_tables%/tables} list_queue=postfix_queued_domains
		routed=$(as_meshd postmap -s "lmdb:$postfix_tables/transport" 2>/dev/null | cut -f 1)
	else
		return 0
	fi
	[ "${relay:-no}" = no ] || die "This server is still a relay. Type: meshctl config set relay no
		Wait ten minutes, then type this again."
	[ -n "$routed" ] || return 0

	# A listing can miss a message that the MTA is moving from one queue to another.
	for _ in 1 2 3; do
		queued=$($list_queue) || die "Nothing was changed, because the mail queue cannot be listed. \
			With Postfix, this needs the package jq."
		counts=$(printf '%s\n' "$queued" | grep -ixF -e "$routed" | sort | uniq -c)
		[ -n "$counts" ] || continue
		die "Nothing was changed. Mail for friends is queued here, and would bounce:
			%s
			Type this again when it has been delivered." "$counts"
	done
}

# --- The journal ---

# revert_entry KIND FIELD...: reverts one line of a journal.
revert_entry() {
	case $1 in
	postfix | service) command -v postconf >/dev/null || return 0 ;; # Postfix has been removed
	line | change) [ -e "$2" ] || return 0 ;;
	esac
	case $1 in
	postfix) revert_parameter "$2" "$3" "$4" "$5" ;;
	service) # NAME/TYPE in master.cf
		postconf -MX "$2"
		backdate_config
		;;
	line) # FILE LINE
		replace_line "$2" "$3"
		[ -s "$2" ] || rm "$2"
		;;
	change) replace_line "$2" "$4" "$3" ;;                        # FILE OLD NEW
	certificate) # DIRECTORY COPY
		[ ! -e "$2/mx.pem" ] || self_sign "$2/mx.pem" "$3"
		[ ! -e "$2/mx-next.pem" ] || self_sign "$2/mx-next.pem"
		;;
	file) rm -f "$2" ;;                                           # FILE
	powerdns) pdnsutil delete-zone "$2" >/dev/null 2>&1 || : ;;   # ZONE
	group) gpasswd -d "$2" "$3" >/dev/null 2>&1 || : ;;           # USER GROUP
	restart) ;;                                                   # SERVICE; see revert_part
	esac
}

# list_parts: prints the parts that have a journal, in alphabetical order.
list_parts() {
	for file in "$journal_dir"/*; do
		[ ! -f "$file" ] || echo "${file##*/}"
	done
}

# Prints the remaining parts that configure the MTA. They depend on the part "shared", which sorts after them.
list_mta_parts() {
	list_parts | grep -x 'out\|relay' || :
}

revert_part() {
	case $1 in */* | .*) die "There is no part %s." "$1" ;; esac
	[ -e "$journal_dir/$1" ] || die "There is nothing to undo for %s." "$1"
	[ "$1" != shared ] || [ -z "$(list_mta_parts)" ] ||
		die "The other parts need this. To undo all, type: meshctl undo"

	tac "$journal_dir/$1" | while IFS=$tab read -r kind first second third fourth; do
		revert_entry "$kind" "$first" "$second" "$third" "$fourth" </dev/null
	done
	sed -n "s/^restart$tab//p" "$journal_dir/$1" | sort -u | while read -r service; do
		service "$service" restart </dev/null >/dev/null 2>&1 || :
	done
	rm "$journal_dir/$1"
	info "%s: the settings are as they were before." "$1"
}

# --- The VPN ---

# Prints the unit of this instance's managed VPN or, without meshctl, of all of them.
list_managed_vpns() {
	if [ -n "${net:-}" ]; then
		[ -z "${vpn:-}" ] || echo "$vpn_unit"
		return
	fi
	grep -ls '^# Made by meshctl init[.]' /etc/tinc/*/tinc.conf /etc/wireguard/*.conf |
		sed 's#/etc/tinc/\(.*\)/tinc.conf#tinc@\1#; s#/etc/wireguard/\(.*\).conf#wg-quick@\1#'
}

stop_vpn() {
	systemctl disable --now "$1" 2>/dev/null || die "Stop the VPN yourself, please: %s" "$1"
	info "The VPN is stopped. Its keys stay. To start it again, type: systemctl enable --now %s" "$1"
}

# --- Main ---

case ${1:-} in
'') parts=$(list_parts) vpns=$(list_managed_vpns) ;;
vpn) parts=$(list_parts | grep -x vpn || :) vpns=$(list_managed_vpns) ;;
*) parts=$1 vpns='' ;;
esac
[ -n "$parts$vpns" ] || info "There is nothing to undo."

# Stopping the VPN strands queued mail, too.
if [ -e "$journal_dir/relay" ] && { [ -n "$vpns" ] || printf '%s\n' "$parts" | grep -qx relay; }; then
	require_empty_queue
fi
for part in $parts; do
	revert_part "$part"
done
for part in $(list_mta_parts); do
	info "The part %s is left, and may need some of these settings. Type: meshctl setup %s" \
		"$part" "$part"
done
for unit in $vpns; do
	stop_vpn "$unit"
done
if postfix status 2>/dev/null; then postfix reload 2>/dev/null; fi
