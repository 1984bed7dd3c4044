# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Restarts services, and remembers which ones have yet to load their configuration.

: || . "$share/variables.sh" # for shellcheck

# mark_stale SERVICE: call this before changing SERVICE's configuration. A run that follows an interrupted one
# finds the files correct, and could not otherwise tell that the service has yet to load them.
mark_stale() {
	: >"$etc/.stale-$1"
}

mark_current() {
	[ -z "${etc:-}" ] || rm -f "$etc/.stale-$1"
}

is_stale() {
	[ -e "$etc/.stale-$1" ]
}

# plan_refresh SERVICE: succeeds if the caller should now reload or restart SERVICE because it is stale.
plan_refresh() {
	is_stale "$1" || return
	[ "$missing" = yes ] || plan_change "Make %s load the changes from an unfinished setup." "$1" || :
	[ "$check" = no ]
}

# schedule_restart SERVICE: like mark_stale, but also records that undo must restart SERVICE.
schedule_restart() {
	has_line "$journal_dir/$part" "restart$tab$1" || journal restart "$1"
	mark_stale "$1"
}

# try_restart SERVICE: some distributions with systemd have no service(8).
try_restart() {
	if has_systemd; then
		systemctl restart "$1"
	else
		service "$1" restart
	fi </dev/null
}

# restart_service SERVICE: like try_restart, but asks the operator to take over if that fails.
restart_service() {
	try_restart "$1" >/dev/null 2>&1 || info "Could not restart %s. Restart it manually." "$1"
	mark_current "$1"
}
