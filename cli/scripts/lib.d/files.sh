# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Searches and edits text files. Each edit is atomic and survives a power failure.

: || . "$share/variables.sh" # for shellcheck

# matches ARGUMENT...: like `grep -qs`, but exits if grep was killed or could not run.
matches() {
	grep -qs "$@" && return
	[ $? -le 2 ] || exit 1
	return 1
}

# has_line FILE LINE: succeeds if FILE exists and has exactly this line.
has_line() {
	matches -Fx -e "$2" "$1"
}

# replace_file NEW FILE: renames NEW to FILE, syncing both so that the change survives a power failure.
replace_file() {
	sync "$1" && mv -T "$1" "$2" && sync "$(dirname "$2")"
}

# sync_tree DIRECTORY: flushes DIRECTORY and its contents to disk.
sync_tree() {
	find "$1" -exec sync {} +
}

# write_file FILE TEXT: atomically creates or replaces FILE with exactly TEXT. Preserves the owner and mode,
# and follows a symlink. The temporary file's name starts with a dot so that conf.d patterns don't match it.
write_file() {
	try_write_file "$(readlink -f -- "$1")" "$2" || die "Cannot write %s." "$1"
}

try_write_file() (
	[ -n "$1" ] || exit
	new=$(mktemp "${1%/*}/.meshd-XXXXXX") || exit
	trap 'rm -f "$new"' EXIT
	# Never widen the mode first: whoever opens the empty file can read what is written later.
	if [ -e "$1" ]; then
		cp --attributes-only --preserve=mode,ownership "$1" "$new" || exit
	else
		chmod 644 "$new" || exit
	fi
	printf '%s' "$2" >"$new" && replace_file "$new" "$1"
)

# write_lines FILE TEXT: like write_file, but adds a final newline.
write_lines() {
	write_file "$1" "$2
"
}

# add_line FILE LINE: appends LINE, creating FILE if necessary, and journals the change.
add_line() {
	journal line "$1" "$2"
	# The final dot protects trailing line feeds from the command substitution.
	old_lines=$({ [ ! -e "$1" ] || awk 1 "$1"; } && echo .) || die "Cannot write %s." "$1"
	write_lines "$1" "${old_lines%.}$2"
}

# change_line FILE OLD NEW: like replace_line, but journals the change.
change_line() {
	journal change "$1" "$2" "$3"
	replace_line "$1" "$2" "$3"
}

# replace_line FILE OLD [NEW]: replaces the first line that equals OLD, or deletes it if there is no NEW.
replace_line() (
	has_line "$1" "$2" || return 0
	match=$(grep -anFx -m 1 -e "$2" "$1") || exit
	number=${match%%:*}
	# The final dot protects trailing line feeds from the command substitution.
	text=$(
		head -n $((number - 1)) "$1" || exit
		[ -z "${3:-}" ] || printf '%s\n' "$3"
		tail -n +$((number + 1)) "$1" && echo .
	) || exit
	write_file "$1" "${text%.}"
)
