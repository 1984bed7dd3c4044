# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2154,SC2317 # meshctl sets the variables; the checks call the helpers
#
# doctor.sh quick|all|offer-mta-sts <STATUS: prints, as a JSON array, the facts about this machine that meshd
# cannot see. It changes nothing. STATUS is meshd's answer to `status`, or "null" if meshd gives none.
# cli/facts.c runs it, and proto/health/findings.def says what each fact means.
#
# Each file in doctor.d/ is one check. They run in the order of their names, causes before effects. A check
# is sourced in a subshell, and defines:
#
#   run_check  the function, which reports with `fact` or `not_run`, and prints nothing else
#   is_slow    yes if it takes seconds, or asks other machines; "quick" leaves it out
#   needs      the programs without which it cannot run
#
# A check has three results. It is silent if it has passed, or does not apply to this machine. It calls `fact`
# if it has failed, and `not_run` if it has no answer. One that ends with a status other than 0 has not run.
set -u
share=$(dirname "$0")
depth=$1
status=$(cat)

# shellcheck source=cli/scripts/lib.sh
. "$share/lib.sh"
export LC_ALL=C
command -v jq >/dev/null || die "The jq package is required. Install it and try again."

vpn_device=$(ip -o address show to "$vpn_address" | awk '{ print $2; exit }') # empty: the VPN is down
export status vpn_device

# --- For the checks ---

# fact CODE [NAME VALUE]...: reports a row of findings.def. Each NAME is a placeholder of its message in
# cli/render/fact_messages.c; or "detail"; or "reason", for another program's text, which is shown as a quote.
fact() {
	jq -nc '$ARGS.positional | [range(0; length; 2) as $i | {key: .[$i], value: .[$i + 1]}]
		| from_entries' --args -- code "$@" || exit
}

# not_run FORMAT [ARG...]: reports a test without a result. The message says what was not tested, and why.
not_run() {
	not_run_because '' "$@"
}

# not_run_because TEXT FORMAT [ARG...]: is not_run, and quotes the text of another program.
not_run_because() (
	quotation=$1
	shift
	fact check_not_run test "$(info "$@")" reason "$quotation"
)

# shell_word TEXT: prints TEXT as one word of a command. It is for names that another user may have chosen.
shell_word() {
	case $1 in
	*[!A-Za-z0-9_./-]*) jq -nr '$ARGS.positional[0] | gsub("[[:cntrl:]]"; "?") | @sh' --args -- "$1" ;;
	*) printf '%s\n' "$1" ;;
	esac
}

# tinc_setting NAME FILE: prints each value of a setting in a file below /etc/tinc/NET, one a line.
tinc_setting() {
	sed -n "s/^[[:blank:]]*$1[[:blank:]=]*\([^[:blank:]]*\).*/\1/Ip" "$tinc/$2" 2>/dev/null
}

# --- The runner ---

# run_file FILE NAME
run_file() (
	is_slow=no needs=''
	# shellcheck disable=SC1090 # each file in turn
	. "$1"
	[ "$is_slow:$depth" != yes:quick ] || return 0
	for program in $needs; do
		command -v "$program" >/dev/null && continue
		not_run "Skipped the \"%s\" check because %s is not installed." "$2" "$program"
		return
	done
	run_check </dev/null
)

facts=$(
	for file in "$share"/doctor.d/*.sh; do
		check_name=${file##*/[0-9][0-9]-}
		check_name=${check_name%.sh}
		run_file "$file" "$check_name" ||
			not_run "The \"%s\" check did not finish (exit status %s)." "$check_name" $? ||
			exit
	done
) || exit
facts=$(printf '%s' "$facts" | paste -sd ,) || exit
printf '[%s]\n' "$facts"
