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
DISABLED='#meshd: '         # the prefix for the nameserver lines that setup replaces

# is_unedited FILE: succeeds if setup wrote FILE, and it has not changed since.
is_unedited() {
	[ -f "$1" ] && has_line "$resolver_journal" "written$tab$1$tab$(cksum <"$1")"
}

# restore_name_servers: does nothing if the operator has since chosen another resolver.
restore_name_servers() {
	[ ! -L $RESOLV_CONF ] && has_line $RESOLV_CONF "nameserver $UNBOUND_ADDRESS" || return 0
	restored=$(sed "/^nameserver $UNBOUND_ADDRESS\$/d; s/^$DISABLED//" $RESOLV_CONF) || exit
	write_lines $RESOLV_CONF "$restored"
}

# stop_unbound: keeps it running if the operator has come to rely on it.
stop_unbound() {
	if grep -qs "^nameserver[[:blank:]]*$UNBOUND_ADDRESS" $RESOLV_CONF ||
		{ [ -e $UNBOUND_FILE ] && ! is_unedited $UNBOUND_FILE; }; then
		info "Kept unbound running, because you changed %s or %s." $UNBOUND_FILE $RESOLV_CONF
		return
	fi
	systemctl disable --now unbound >/dev/null 2>&1 || :
	rm -f $UNBOUND_FILE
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
	link) [ "$(readlink $RESOLV_CONF)" != $RESOLVED_STUB_FILE ] || ln -sfT "$2" $RESOLV_CONF ;; # TARGET
	written) [ "$2" = $UNBOUND_FILE ] || ! is_unedited "$2" || rm "$2" ;; # FILE CHECKSUM
	line) # FILE LINE
		replace_line "$2" "$3"
		[ -s "$2" ] || rm -f "$2"
		;;
	esac
}

# reload_resolver_clients: a Postfix process reads resolv.conf only once.
reload_resolver_clients() {
	systemctl try-reload-or-restart "$relay_unit" 2>/dev/null || :
}

revert_resolver() {
	[ -e "$resolver_journal" ] || return 0
	resolver_entries=$(tac "$resolver_journal") || exit
	printf '%s\n' "$resolver_entries" | while IFS=$tab read -r kind first second; do
		revert_resolver_entry "$kind" "$first" "$second" </dev/null || exit
	done || exit
	rm "$resolver_journal"
	reload_resolver_clients
}
