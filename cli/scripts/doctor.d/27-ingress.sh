# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# Only meshd and the ingress can read the TLS key. At a home, the ingress runs and has its routing rule.
findings='tls_key_missing tls_key_access ingress_port_in_use ingress_down'

# check_tls_key: fails if it reports something.
check_tls_key() {
	pem=$etc/tls.pem
	if [ ! -e "$pem" ]; then
		fault tls_key_missing "meshctl init" "This server has no TLS key: %s is missing." "$pem"
	elif [ "$(stat -Lc '%G %a' "$pem")" != "meshd-ingress 640" ]; then
		fault tls_key_access "chgrp meshd-ingress $pem; chmod 640 $pem" \
			"The group meshd-ingress, and nobody else, must be able to read %s." "$pem"
	else
		return 0
	fi
	return 1
}

# free_port: prints another port for the ingress. It skips 2526 and 2527, which setup needs for a relay.
free_port() (
	candidate=$((ingress_port + 10))
	while [ -n "$(listeners_at $candidate)" ]; do candidate=$((candidate + 10)); done
	echo $candidate
)

check_running() {
	listener=$(foreign_listener "$ingress_port" meshd-ingress)
	report=$(meshd_job ingress-status 2>&1)
	restart="systemctl restart meshd-ingress@$net"
	if [ -n "$listener" ]; then
		fault ingress_port_in_use "meshctl config set ingress_port $(free_port)" \
			"Another program has port %s, which the ingress needs: %s" \
			"$ingress_port" "${listener% *}"
	elif ! printf '%s\n' "$report" | grep -qx 'port open'; then
		line=$(last_log_line "meshd-ingress@$net")
		fault ingress_down "$restart" \
			"The ingress doesn't run.%s" "${line:+ $(translate "Its last log line: %s" "$line")}"
	elif printf '%s\n' "$report" | grep -q '^client no-rule '; then
		fault ingress_down "$restart" "The routing rule of the ingress is missing. A restart adds it."
	fi
}

run_check() {
	check_tls_key || return 0
	[ -z "$domains" ] || check_running
}
