# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# The step of `setup exit` that makes the host's resolver validate DNSSEC, which turns DANE on (SPEC 8.15).
#
# No configuration works on every network, so each is tested and reverted if it fails. lib.d/resolver.sh does
# the reverting. The only outside text that reaches a file is $forwarders, which meshctl has parsed as
# addresses. The test runs as meshd, so its answer decides only whether a change is made and kept.
: || . "$share/variables.sh" # for shellcheck
. "$share/resolver.sh"
. "$share/name-server.sh"

RESOLVED_FILE=/etc/systemd/resolved.conf.d/meshd.conf
RESOLVED_UPLINK_FILE=/run/systemd/resolve/resolv.conf
DHCLIENT_HOOK=/etc/dhcp/dhclient-enter-hooks.d/meshd
DHCPCD_HOOK=/etc/dhcpcd.enter-hook
# shellcheck disable=SC2016 # dhcpcd expands it
DHCPCD_LINE='skip_hooks="$skip_hooks resolv.conf" # added by meshctl setup exit'
FILE_HEADER='# Written by meshctl setup exit, for DANE. To revert, run: meshctl undo exit'

# --- Choosing a method ---

is_active() {
	systemctl is-active --quiet "$1" 2>/dev/null
}

# can_write FILE...: succeeds unless one has the operator's edits, or another account could replace it.
can_write() {
	for file; do
		[ ! -e "$file" ] || is_unedited "$file" || return
	done
	[ -z "$(exposed_paths d "$@")" ]
}

# needs_all_of_port_53: succeeds if a server listens on the wildcard address, or may do so once it is started.
# Of that server and unbound, the second to start would fail.
needs_all_of_port_53() {
	ss -Hlntu 'sport = :53' | grep -qE ' (0[.]0[.]0[.]0|[*])(%[^ ]*)?:53 ' && return
	for service in nsd knot pdns dnsmasq; do
		! is_active $service && systemctl is-enabled --quiet $service 2>/dev/null && return
	done
	return 1
}

# is_unbound_free: succeeds unless the operator runs unbound or has configured it.
is_unbound_free() {
	has_line "$resolver_journal" unbound || ! is_active unbound || return
	[ -z "$(find_own_unbound_config)" ]
}

is_resolv_conf_managed() {
	[ "$resolv_conf_kind" != plain ] || mountpoint -q "$RESOLV_CONF" || is_active NetworkManager ||
		{ command -v resolvconf >/dev/null && ! command -v resolvectl >/dev/null; }
}

# choose_resolver_method: sets $method to "resolved" or "unbound". If neither is possible, fails and sets
# $obstacle to an explanation, which may be empty.
choose_resolver_method() {
	method='' obstacle=''
	! in_image && has_systemd || return
	if has_word 'stub uplink' "$resolv_conf_kind" && is_active systemd-resolved; then
		method=resolved
		can_write $RESOLVED_FILE && return
		obstacle=$(info "Setup does not overwrite %s." $RESOLVED_FILE)
	elif is_resolv_conf_managed; then
		obstacle=$(info "Another program manages %s." "$RESOLV_CONF")
	elif needs_all_of_port_53; then
		obstacle=$(info "A name server needs port 53 on all addresses. Setup can add a resolver
			only if you first limit that server to the addresses that it needs.")
	elif has_apt; then
		method=unbound
		is_unbound_free && can_write "$UNBOUND_FILE" && return
		obstacle=$(info "Setup does not change your own configuration of unbound.")
	fi
	return 1
}

# --- Making the change. These functions run inside a condition, where `set -e` has no effect. ---

# write_resolver_file FILE TEXT
write_resolver_file() {
	text=$FILE_HEADER$newline$2
	journal written "$1" "$(printf '%s\n' "$text" | cksum)" || return
	mkdir -p "${1%/*}" && write_lines "$1" "$text"
}

# is_validating [ADDRESS]: succeeds if signed names validate and unsigned ones resolve.
is_validating() {
	unvalidating=$(find_unvalidating_resolver "$@") && [ -z "$unvalidating" ]
}

configure_resolved() {
	journal resolved && write_resolver_file $RESOLVED_FILE "[Resolve]${newline}DNSSEC=yes" &&
		try_restart systemd-resolved >/dev/null 2>&1 || return
	# $resolv_conf_kind is out of date if this run has reverted an earlier change.
	link_target=$(readlink "$RESOLV_CONF")
	[ "${link_target#..}" = $RESOLVED_UPLINK_FILE ] || return 0
	is_validating 127.0.0.53 && journal link "$link_target" &&
		ln -sfT "$RESOLVED_STUB_FILE" "$RESOLV_CONF"
}

# write_unbound_file [FORWARDER...]
write_unbound_file() {
	forwarding=''
	[ $# = 0 ] || forwarding="
forward-zone:
	name: \".\"
	forward-first: yes$(printf '\n\tforward-addr: %s' "$@")"
	write_resolver_file "$UNBOUND_FILE" "server:
	interface: $UNBOUND_ADDRESS
	root-hints: \"$root_hints\"$forwarding"
}

restart_and_test_unbound() {
	try_restart unbound >/dev/null 2>&1 && is_validating "$UNBOUND_ADDRESS"
}

# start_unbound: recursion fails if port 53 is blocked, and forwarding fails if the provider's resolver strips
# signatures. Our file comes first, or the package would start unbound on 127.0.0.1.
start_unbound() {
	journal unbound || return
	[ -e "$UNBOUND_FILE" ] || write_unbound_file || return # one that the revert kept is still in use
	is_installed unbound unbound || (install_packages unbound) 2>&1 || return
	systemctl enable --quiet unbound 2>/dev/null || return
	restart_and_test_unbound && return
	# shellcheck disable=SC2086 # split into words
	[ -n "$forwarders" ] && write_unbound_file $forwarders && restart_and_test_unbound
}

# disable_dhcp_updates: both DHCP clients would rewrite resolv.conf when they renew the lease.
disable_dhcp_updates() {
	if [ -d ${DHCLIENT_HOOK%/*} ] && can_write $DHCLIENT_HOOK; then
		write_resolver_file $DHCLIENT_HOOK 'make_resolv_conf() { :; }' || return
	fi
	if command -v dhcpcd >/dev/null && [ -z "$(exposed_paths -d $DHCPCD_HOOK)" ]; then
		has_line $DHCPCD_HOOK "$DHCPCD_LINE" || add_line $DHCPCD_HOOK "$DHCPCD_LINE"
	fi
}

# switch_to_unbound: disables the other servers, since a fallback to one would turn DANE off.
switch_to_unbound() {
	switched=$(sed "/^nameserver $UNBOUND_ADDRESS\$/d
		s/^nameserver[[:blank:]]/$DISABLED&/" "$RESOLV_CONF") || return
	disable_dhcp_updates && journal name-servers &&
		write_lines "$RESOLV_CONF" "${switched:+$switched$newline}nameserver $UNBOUND_ADDRESS"
}

# configure_unbound: the host uses unbound only once it has passed the test.
configure_unbound() {
	start_unbound && switch_to_unbound
}

# try_resolver_method: succeeds if the change works. Otherwise reverts it, even after Ctrl-C or a lost
# connection. The stale mark tells the next run if this one was killed instead.
try_resolver_method() (
	part=resolver
	mark_stale resolver || exit
	trap 'trap "" HUP INT TERM PIPE; revert_resolver && mark_current resolver' EXIT
	trap 'exit 1' HUP INT TERM PIPE
	revert_resolver >/dev/null # an earlier change that is unfinished or broken; what stays is reused
	"configure_$method" && is_validating || exit
	trap - EXIT
	mark_current resolver
	reload_resolver_clients
)

# --- Planning ---

# is_resolver_ours_to_change: succeeds on a dedicated exit's first setup. Other hosts may depend on their
# resolver. This run may have found a mail server or added domains.
is_resolver_ours_to_change() {
	[ "$is_dedicated" = yes ] && [ -z "$domains${server_port:-}" ] && [ ! -e "$journal_dir/exit" ]
}

# needs_resolver_change: succeeds if a resolver doesn't validate, or if lookups fail after a change of ours.
needs_resolver_change() {
	if unvalidating=$(find_unvalidating_resolver); then
		[ -n "$unvalidating" ]
		return
	fi
	[ ! -e "$resolver_journal" ] || return 0
	[ "$check" = yes ] || info "DNSSEC validation was not checked because no resolver responded."
	return 1
}

plan_resolver_change() {
	case $method in
	resolved) plan_change "Turn on DNSSEC in systemd-resolved, for DANE." ;;
	unbound) plan_change "Make a local unbound this machine's resolver, for DANE." ;;
	esac
}

ask_to_change_resolver() {
	[ "$check" = no ] && [ "$is_interactive" = yes ] || return
	info "DANE needs a resolver that validates DNSSEC. Setup can make %s do that for the
		whole machine, but names that only your own network knows may stop resolving." \
		"$([ "$method" = unbound ] && echo unbound || echo systemd-resolved)"
	ask '' "Change this machine's resolver? [y/N]"
	is_yes "${answer:-}"
}

print_dane_is_off() {
	info "DANE is off, because this machine's resolver does not validate DNSSEC."
}

change_resolver() {
	if try_resolver_method; then
		[ -n "${MESHD_NEW_SERVER:-}" ] || info "DANE is on."
	else
		report_restored_resolver
		info "DANE is off, because DNSSEC validation did not work here.
			Check this machine's clock, and ask your provider for a resolver that supports
			DNSSEC. To try again, run this in a terminal:
			  meshctl setup exit"
	fi
}

# plan_new_resolver: the part of the plan for a machine where `init` has yet to run.
plan_new_resolver() {
	is_resolver_ours_to_change && ! port_25_is_taken && needs_resolver_change && choose_resolver_method ||
		return 0
	plan_resolver_change || :
}

# set_up_resolver: fails only if the host's files cannot be written. A dry run mentions only what it plans.
set_up_resolver() {
	if ! needs_resolver_change; then
		[ "$check" = yes ] || mark_current resolver
	elif ! choose_resolver_method; then
		[ "$check" = no ] || return 0
		! is_stale resolver || { revert_resolver && mark_current resolver; }
		print_dane_is_off
		[ -z "$obstacle" ] || info "%s" "$obstacle"
		print_resolver_steps
	elif is_resolver_ours_to_change || is_stale resolver || ask_to_change_resolver; then
		plan_resolver_change || return 0
		change_resolver
		(part='exit' && journal tried-resolver) # the next setup is not the first
	elif [ "$check" = no ]; then
		print_dane_is_off
		[ "$is_interactive" = yes ] || info "To turn it on, run this in a terminal, without --yes:
			  meshctl setup exit"
	fi
}
