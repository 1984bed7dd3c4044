# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Reverts the changes that setup/resolver.sh made to the host's resolver. Both a failed setup and `undo exit`
# do so. The changes have a journal of their own, since they may have to outlast the exit's settings.

: || . "$share/variables.sh" # for shellcheck

resolver_journal=$journal_dir/resolver
RESOLV_CONF=/etc/resolv.conf
RESOLVED_STUB_FILE=/run/systemd/resolve/stub-resolv.conf
UNBOUND_FILE=/etc/unbound/unbound.conf.d/meshd.conf
UNBOUND_ADDRESS=127.0.0.153 # not 127.0.0.1, which a publisher's name server needs
DISABLED='#meshd: '         # marks the nameserver lines that setup replaces; see cli/host/resolv_conf.c

# is_unedited FILE: succeeds if setup wrote FILE, and it has not changed since.
is_unedited() {
	[ -f "$1" ] && has_line "$resolver_journal" "written$tab$1$tab$(cksum <"$1")"
}

# find_own_unbound_config: prints each configuration file of unbound that the operator has added or edited.
find_own_unbound_config() {
	for file in "${UNBOUND_FILE%/*}"/*.conf; do
		[ ! -e "$file" ] || is_unedited "$file" || dpkg-query -S "$file" >/dev/null 2>&1 ||
			echo "$file"
	done
	dpkg --verify unbound 2>/dev/null | sed -n 's#^..5.* /etc/unbound/#/etc/unbound/#p'
}

# names_our_unbound FILE
names_our_unbound() {
	matches "^nameserver[[:blank:]]*$UNBOUND_ADDRESS" "$1"
}

# --- Reverting. Each step fails if it has to keep something, and says why. It exits after an error. ---

# restore_name_servers: does nothing if the operator has since chosen another resolver.
restore_name_servers() {
	[ ! -L $RESOLV_CONF ] && has_line $RESOLV_CONF "nameserver $UNBOUND_ADDRESS" || return 0
	restored=$(sed "/^nameserver $UNBOUND_ADDRESS\$/d; s/^$DISABLED//" $RESOLV_CONF) || exit
	if ! printf '%s\n' "$restored" | grep -q '^nameserver[[:blank:]]'; then
		info "Kept unbound running, because %s lists no other name server.
			Add one, then run:
			  meshctl undo exit" $RESOLV_CONF
		return 1
	fi
	write_lines $RESOLV_CONF "$restored"
}

# postfix_needs_unbound: a chrooted Postfix uses the copy of resolv.conf that it made when it started.
postfix_needs_unbound() {
	names_our_unbound "$(postconf -h queue_directory 2>/dev/null)$RESOLV_CONF" &&
		postfix status >/dev/null 2>&1
}

# stop_unbound: keeps it running if the operator has come to rely on it.
stop_unbound() {
	own_file=$(find_own_unbound_config | head -n 1)
	! names_our_unbound $RESOLV_CONF || own_file=$RESOLV_CONF
	if [ -n "$own_file" ]; then
		info "Kept unbound running, because you added or edited %s.
			If you no longer need unbound, revert that change, then run:
			  meshctl undo exit" "$own_file"
		return 1
	elif postfix_needs_unbound; then
		info "Kept unbound running, because your own Postfix uses it through a copy of %s.
			To update that copy and finish restoring the resolver, run:
			  systemctl restart postfix
			  meshctl undo exit" $RESOLV_CONF
		return 1
	fi
	systemctl disable --now unbound >/dev/null 2>&1 || :
	rm -f $UNBOUND_FILE || exit
}

# remove_resolver_file FILE: leaves unbound's file to stop_unbound.
remove_resolver_file() {
	[ "$1" != $UNBOUND_FILE ] && [ -e "$1" ] || return 0
	if ! is_unedited "$1"; then
		info "Kept %s, because you edited it.
			To finish restoring the resolver, delete that file, then run:
			  meshctl undo exit" "$1"
		return 1
	fi
	rm "$1" || exit
}

# revert_resolver_entry KIND FIELD...: reverts one line of the journal.
revert_resolver_entry() {
	case $1 in
	name-servers) restore_name_servers ;;
	unbound) stop_unbound ;;
	resolved)
		systemctl reset-failed systemd-resolved 2>/dev/null || : # or its start limit could apply
		restart_service systemd-resolved
		;;
	link) # TARGET
		[ "$(readlink $RESOLV_CONF)" != $RESOLVED_STUB_FILE ] || ln -sfT "$2" $RESOLV_CONF || exit
		;;
	written) remove_resolver_file "$2" ;; # FILE CHECKSUM
	line)                                 # FILE LINE
		replace_line "$2" "$3" || exit
		[ -s "$2" ] || rm -f "$2" || exit
		;;
	esac
}

# reload_resolver_clients: a Postfix process reads resolv.conf only once.
reload_resolver_clients() {
	systemctl try-reload-or-restart "$relay_unit" 2>/dev/null || :
}

# revert_resolver: stops at a change that has to stay, and then keeps the journal for a later run.
revert_resolver() {
	[ -e "$resolver_journal" ] || return 0
	resolver_entries=$(tac "$resolver_journal") || exit
	printf '%s\n' "$resolver_entries" | (
		while IFS=$tab read -r kind first second; do
			revert_resolver_entry "$kind" "$first" "$second" </dev/null || exit 0
		done
		rm "$resolver_journal"
	) || exit
	reload_resolver_clients
}

report_restored_resolver() {
	[ -e "$resolver_journal" ] || info "Restored this machine's resolver."
}
