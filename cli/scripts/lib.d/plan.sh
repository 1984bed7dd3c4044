# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# The plan and the undo journal.
#
# Each script in setup/ sets $part, announces every change with plan_change, records it with journal, and ends
# with finish. With --dry-run it changes nothing. meshctl shows the dry run's output, asks for confirmation,
# and reruns the script with that output in MESHD_PLAN. Exit status 2 means invalid arguments.
# MESHD_NEW_SERVER is set if meshctl runs `init` in between. The plan is then a summary, and is not repeated.
#
# A script may be killed at any point, and the next run must finish the job. Journal a change before making
# it, and never make a step depend on whether this run performed an earlier one; see mark_stale.

: || . "$share/variables.sh" # for shellcheck

check=no   # yes if --dry-run was given
missing=no # yes once a change has been planned
journal_dir=$(dirname "${etc:-/etc/meshd/NET}")/undo # one journal per part; only root writes here

umask 022 # other users' programs read the files that setup writes
[ "${1:-}" != --dry-run ] || check=yes
[ $check = yes ] || [ "$(id -u)" = 0 ] || die "This command must be run as root."

# announce FORMAT [ARG...]: like info, but skips a message that was already shown in the plan.
announce() {
	announcement=$(info "$@")
	case ${MESHD_PLAN:-} in
	*"$announcement"*) ;;
	*) printf '%s\n' "$announcement" ;;
	esac
}

# plan_change FORMAT [ARG...]: announces a change as a list item. Succeeds if the caller should make the
# change, and fails with --dry-run.
plan_change() {
	if [ -n "${MESHD_NEW_SERVER:-}" ] && [ $check = no ]; then
		missing=yes
		return
	fi
	if [ $missing = no ] && [ $check = no ]; then
		[ -n "${MESHD_PLAN:-}" ] || info "Making these changes:"
	elif [ $missing = no ]; then
		info "Setup needs to make these changes:"
	fi
	missing=yes
	announce "%s" "$(info "$@" | sed '1s/^/- /; 2,$s/^/  /')"
	[ $check = no ]
}

# journal KIND FIELD...: records a change for undo.sh, which lists the kinds. Fields must not be empty or
# contain tabs or newlines.
journal() (
	[ -d "$journal_dir" ] || mkdir -p "$journal_dir"
	IFS=$tab
	printf '%s\n' "$*" >>"$journal_dir/$part" && sync "$journal_dir/$part"
)

# finish: ends a setup script, showing the new status if anything changed. With --dry-run, exits with status
# 10 if changes are needed.
finish() {
	if [ $missing = no ]; then
		info "No changes are needed."
	elif [ $check = no ]; then
		info "Done. Checking the result, which takes a few seconds."
		meshctl --net "$net" next-step </dev/null 2>/dev/null ||
			info "Could not check the result because meshd is not responding. To see why, run:
				  meshctl doctor"
	else
		exit 10
	fi
}
