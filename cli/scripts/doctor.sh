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
#   run_check  the function, which reports with `fact`, and prints nothing else
#   is_slow    yes if it takes seconds, or asks other machines; "quick" leaves it out
set -u
share=$(dirname "$0")
depth=$1
status=$(cat)

# shellcheck source=cli/scripts/lib.sh
. "$share/lib.sh"
export LC_ALL=C
command -v jq >/dev/null || die "Install the package jq first."

vpn_device=$(ip -o address show to "$vpn_address" | awk '{ print $2; exit }') # empty: the VPN is down
export status vpn_device

# --- For the checks ---

# fact CODE [NAME VALUE]...: reports a row of findings.def. Each NAME is a placeholder of its message in
# cli/render/fact_messages.c; or "detail"; or "reason", for another program's text, which is shown as a quote.
fact() {
	jq -nc '$ARGS.positional | [range(0; length; 2) as $i | {key: .[$i], value: .[$i + 1]}]
		| from_entries' --args -- code "$@"
}

# tinc_setting NAME FILE: prints each value of a setting in a file below /etc/tinc/NET, one a line.
tinc_setting() {
	sed -n "s/^[[:blank:]]*$1[[:blank:]=]*\([^[:blank:]]*\).*/\1/Ip" "$tinc/$2" 2>/dev/null
}

# --- The runner ---

facts=$(
	for file in "$share"/doctor.d/*.sh; do
		(
			is_slow=no
			# shellcheck disable=SC1090 # each file in turn
			. "$file"
			[ "$is_slow:$depth" = yes:quick ] || run_check </dev/null
		)
	done | paste -sd ,
)
printf '[%s]\n' "$facts"
