# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Runs programs as other users, without giving them anything of root's (SPEC 12.2).

: || . "$share/variables.sh" # for shellcheck

# run_isolated PROGRAM [ARGUMENT...]: runs PROGRAM with only the standard descriptors, and only the variables
# that locate our programs. It needs bash because sh cannot close a descriptor above 9.
# shellcheck disable=SC2016 # bash expands them
run_isolated() {
	env -i PATH="$PATH" ${MESHD_SHARE:+"MESHD_SHARE=$MESHD_SHARE"} bash --norc -c '
		for path in /proc/self/fd/*; do
			fd=${path##*/}
			[ "$fd" -le 2 ] || exec {fd}>&-
		done
		exec "$@"' - "$@"
}

# unprivileged OPTION... PROGRAM [ARGUMENT...]: runs PROGRAM under setpriv(1) with these options and returns
# its status, or 1 if its output cannot be written.
#
# Another process of the same user could hijack PROGRAM and keep its descriptors, so PROGRAM never gets our
# terminal; even an output descriptor would be readable. It writes to pipes and runs in a new session, without
# access to /dev/tty or to our working directory, environment and other descriptors. Its standard error is
# quoted. Its standard output is untrusted, so never let that reach the screen. Always redirect its standard
# input, since ours may be a backup.
unprivileged() (
	set +e
	[ ! -t 0 ] || exec </dev/null
	cd / || exit
	exec 3>&1
	helper_status=$(
		{
			{
				{
					run_isolated setsid -w setpriv --no-new-privs "$@"
					echo $? >&4
				} 2>&1 >&5 | quote_lines >&2
			} 5>&1 | cat >&3
		} 4>&1
	) || exit 1
	exit "${helper_status:-1}"
)

# as_user USER PROGRAM [ARGUMENT...]: runs PROGRAM as USER, with its groups and without input. Fails if USER
# does not exist.
as_user() (
	user=$1
	shift
	unprivileged --reuid "$user" --regid "$(id -g "$user")" --init-groups "$@" </dev/null
)

# as_meshd PROGRAM [ARGUMENT...]: runs PROGRAM as the owner of $var, or else as meshd. Always use this to read
# files that meshd can write. It ignores the group of $var, which meshd can influence. The last resort is
# "nobody", which other programs share, so that account gets none of our groups.
as_meshd() (
	uid=$(stat -c %u "$var" 2>/dev/null || id -u meshd 2>/dev/null || id -u nobody)
	if [ "$uid" != "$(id -u nobody 2>/dev/null)" ] && getent group meshd-ingress >/dev/null; then
		set -- --groups meshd-ingress "$@"
	else
		set -- --clear-groups "$@"
	fi
	unprivileged --reuid "$uid" --regid "$(id -g "$uid" 2>/dev/null || id -g nobody)" "$@"
)

# json_as_meshd PROGRAM [ARGUMENT...]: like as_meshd, for a program that prints JSON. Replaces every escape
# except \" with "?", so that no string can contain a line break or another control character.
json_as_meshd() (
	set +e
	json=$(as_meshd "$@")
	json_status=$?
	printf %s "${json:+$json$newline}" | printable | sed 's/\\[^"]/?/g' && exit $json_status
)

# exposed_paths TYPES PATHS...: prints each path that leads to or through something that an account other than
# root can write, or a link that it made. TYPES is what counts besides links and special files, as in
# `ls -l`: "d" for directories, "-" for files. An argument may hold several paths, one per line.
#
# Even root's group counts, since an ACL that lets another account write shows up in the group's bits. A path
# is also printed if it is relative, or if namei prints nothing for it.
exposed_paths() (
	types=$1
	shift
	printf '%s\n' "$@" | grep -a . | while IFS= read -r path; do
		namei -l -- "$path" 2>/dev/null | awk -v counted="^[${types}lpcb]" '
			NR == 1 { is_traced = /^f: \// }
			$0 ~ counted && ($2 != "root" || /^[^l](....|.......)w/) { is_exposed = 1 }
			END { exit !is_traced || is_exposed }' || printf '%s\n' "$path"
	done
)

# read_for USER PATH PROGRAM [ARGUMENT...]: runs PROGRAM, which reads a file or table that USER's server
# names, as USER and for a limited time. Postfix opens tables as root, so a path that only root can change
# need not be readable by USER.
read_for() (
	user=$1 path=$2
	shift 2
	as_user "$user" timeout 5 "$@" && exit
	[ -z "$(exposed_paths -d "$path" "$path.db" "$path.lmdb" "$path.cdb")" ] && timeout 5 "$@" </dev/null
)

# read_server_file USER PATH
read_server_file() {
	read_for "$1" "$2" head -c 16M -- "$2"
}

# read_postfix_table TABLE: prints the entries in a table of the system Postfix, or the text of a file.
# Fails if the table cannot be listed.
read_postfix_table() (
	owner=$(postconf -hx mail_owner) table=${1#proxy:}
	case $table in
	/* | texthash:*) read_server_file "$owner" "${table#texthash:}" ;;
	*) read_for "$owner" "${table#*:}" postmap -s "$table" ;;
	esac
)
