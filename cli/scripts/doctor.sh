# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2154,SC2317 # meshctl sets the variables; the checks call the helpers
#
# meshctl doctor [--json | --list]: looks for what is wrong on this machine. It changes nothing.
#
# Each file in doctor.d/ is one check. They run in the order of their names, because an earlier fault may
# cause the later ones. A check is sourced in a subshell, and defines:
#
#   findings   the ids that it can report, one for each distinct remedy. They are stable; tests use them
#   run_check  the function, which reports with `fault` or `advise`, and prints nothing else
#
# Exits with EXIT_CRITICAL after a fault, or if `meshctl status` is critical. Exits with EXIT_WARNING after
# advice, or if it cannot explain a warning. meshctl turns them into 2 and 1, and any other failure into 3.
readonly EXIT_WARNING=101 EXIT_CRITICAL=102
set -u
share=$(dirname "$0")
mode=${1:-text}

if [ "$mode" = --list-json ]; then
	sh "$0" --list | jq -cRn '[inputs]'
	exit
elif [ "$mode" = --list ]; then
	for file in "$share"/doctor.d/*.sh; do
		# shellcheck disable=SC1090,SC2086 # each file in turn; one id a line
		(. "$file" && printf '%s\n' $findings)
	done
	exit
fi

# shellcheck source=cli/scripts/lib.sh
. "$share/lib.sh"
export LC_ALL=C
command -v jq >/dev/null || die "Install the package jq first."

reported=  # the findings so far, one JSON object a line
vpn_device=$(ip -o address show to "$vpn_address" | awk '{ print $2; exit }') # empty: the VPN is down
case $mta in
exim) mta_unit=exim4 ;;
*) mta_unit=$mta ;;
esac
export vpn_device mta_unit

# --- For the checks ---

# emit SEVERITY ID REMEDY TEXT: prints one finding as JSON, without control characters: TEXT quotes others.
emit() {
	jq -nc --arg severity "$1" --arg id "$2" --arg remedy "$3" --arg text "$4" \
		'{$id, $severity, $text, $remedy} | map_values(gsub("[^\\n\\t[:^cntrl:]]"; ""))'
}

# fault ID REMEDY FORMAT [ARG...]: reports a problem. REMEDY is a command, or a text from translate.
fault() {
	emit fault "$1" "$2" "$(shift 2 && translate "$@")"
}

# advise ID REMEDY FORMAT [ARG...]: reports something that works and could be better.
advise() {
	emit advice "$1" "$2" "$(shift 2 && translate "$@")"
}

# was_reported CONDITION: succeeds if an earlier finding meets the jq condition.
was_reported() {
	[ -n "$reported" ] && printf '%s' "$reported" | jq -es "any($1)" >/dev/null
}

# last_log_line UNIT [OPTION...]: prints the unit's last line in the journal, which may say why it ended.
last_log_line() {
	journalctl -q -n 9 -o cat -u "$@" 2>/dev/null | grep -v ': Consumed ' | tail -n 1
}

# last_error UNIT: prints a blank and a sentence that quotes the unit's last error, if there is one.
last_error() (
	line=$(last_log_line "$1" -p err)
	[ -z "$line" ] || printf ' %s' "$(translate "Its last error: %s" "$line")"
)

# foreign_listener PORT PROGRAM: prints "NAME PID" of the first listener at PORT that is not PROGRAM.
foreign_listener() {
	ss -Hlntp "sport = :$1" | sed -n 's/.*users:(("\([^"]*\)",pid=\([0-9]*\).*/\1 \2/p' |
		grep -v "^$2 " | head -n 1
}

# tinc_setting NAME FILE: prints each value of a setting in a file below /etc/tinc/NET, one a line.
tinc_setting() {
	sed -n "s/^[[:blank:]]*$1[[:blank:]=]*\([^[:blank:]]*\).*/\1/Ip" "$tinc/$2" 2>/dev/null
}

# translated_meshctl ARGUMENT...: runs meshctl for this net, in the operator's language.
translated_meshctl() {
	LC_ALL=${MESHD_LANGUAGE:-C} meshctl --net "$net" --explain "$@"
}

# --- The runner ---

# print_findings <FINDINGS: prints each with its remedy.
print_findings() {
	jq -r --arg fault "$(translate "To do: ")" --arg advice "$(translate "Advice: ")" \
		'.text, "  " + {$fault, $advice}[.severity] + .remedy'
}

# conclude: prints what remains to be said if no check has found a fault.
conclude() {
	if [ -n "$unexplained" ]; then
		info "The doctor finds no cause for this: %s Have you just fixed it? Then type: \
			meshctl check" "$unexplained"
	elif [ "$state" = failing ]; then
		info "Nothing is wrong on this machine. But meshctl status says: %s" \
			"$(printf '%s' "$status" | jq -r .headline | tr -d '[:cntrl:]')"
	else
		info "Nothing is wrong on this machine. To see whether mail arrives, type: meshctl status"
	fi
}

for file in "$share"/doctor.d/*.sh; do
	# shellcheck disable=SC1090 # each file in turn
	found=$(. "$file" && run_check </dev/null)
	reported=$reported$found
	[ "$mode" = --json ] || printf '%s' "$found" | print_findings
done

[ "$mode" != --json ] || printf '%s' "$reported" | jq -cs .
! was_reported '.severity == "fault"' || exit $EXIT_CRITICAL

status=$(translated_meshctl --json status 2>/dev/null)
state=$(printf '%s' "$status" | jq -r .state)
# The first finding that refers the operator to the doctor. An MTA-STS policy may turn out to be harmless.
unexplained=$(printf '%s' "$status" |
	jq -r 'first(.domains[].diagnosis, .warnings[] | select(.remedy == "meshctl doctor")
		| select(.code != "mx_sts_uncovered")).text')
[ "$mode" = --json ] || conclude
[ "$state" != failing ] || exit $EXIT_CRITICAL
[ -z "$reported$unexplained" ] || exit $EXIT_WARNING
