# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Prints translated messages, and quotes other programs' output.
#
# A message is an English printf format plus arguments. dev/translations extracts it from calls to any
# function whose synopsis comment ends in the same two arguments as translate's. The format must be a single
# double-quoted string without variables. Tabs are stripped, so continuation lines can be indented. A line
# break is part of the message unless it follows a backslash. Put each command on its own line, indented by
# two spaces after the tabs.

: || . "$share/variables.sh" # for shellcheck

# translate FORMAT [ARG...]: prints the message in the language set by MESHD_LANGUAGE or LANG. Falls back to
# English if gettext or the catalog is missing, for example after the package is removed.
translate() (
	set -f
	IFS=$tab format=''
	for piece in $1; do format=$format$piece; done
	shift
	language=${MESHD_LANGUAGE:-${LANG:-C}}
	case $language in
	en* | C | C.* | POSIX) ;;
	*)
		# For the leading slash in the locale name, see cli/common/i18n.c.
		translated=$(env LC_ALL=/C.UTF-8 LANGUAGE="$language" TEXTDOMAINDIR="${MESHD_LOCALEDIR:-}" \
			gettext --domain=meshd -- "$format" 2>/dev/null) && format=$translated
		;;
	esac
	# Add --net to every command that is not marked {remote}; see cli/common/net_option.h.
	case $format in
	*meshctl*)
		format=$(printf '%s.' "$format" | sed "s/{remote}meshctl/{remote}/g
			s/meshctl \([a-z%]\)/${meshctl:-meshctl} \1/g; s/{remote}/meshctl/g")
		format=${format%.} # the dot preserved any trailing newlines
		;;
	esac
	# shellcheck disable=SC2059 # the format is a literal of ours, or its translation
	printf -- "$format\n" "$@"
)

# printable <TEXT: removes the C0 control characters, except tabs and line feeds, and replaces the C1 ones.
printable() {
	LC_ALL=C sed 's/[\x00-\x08\x0b-\x1f\x7f]//g; s/\xc2[\x80-\x9f]/?/g'
}

# info FORMAT [ARG...]: prints the message without control characters; an argument may come from a peer.
info() {
	translate "$@" | printable
}

# die FORMAT [ARG...]: prints the message to standard error and exits with status 1.
die() {
	info "$@" >&2
	exit 1
}

# is_yes ANSWER: succeeds if the operator's answer to a question means yes.
is_yes() {
	printf '%s\n' "$1" | grep -qixE ' *(y|yes|s|si|sí) *'
}

# quote_lines <TEXT: marks each line as another program's output, unless it is marked already.
quote_lines() {
	printable | sed '/^  > /!s/^/  > /'
}

# quote TEXT: formats another program's output for inclusion in a message.
quote() {
	printf '%s\n' "$1" | quote_lines
}

# ask_to_run [COMMAND]: introduces commands for the operator to run on the host, and prints COMMAND.
ask_to_run() {
	if in_image; then info "On the host, run:"; else info "Run:"; fi
	[ $# = 0 ] || printf '  %s\n' "$1"
}

# explain REASON: translates a failure reason from a meshd job into a one-line message for the operator.
explain() {
	LC_ALL=${MESHD_LANGUAGE:-${LANG:-C}} meshctl --net "$net" explain -- "$1" | paste -sd ' '
}
