# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# meshd runs, and no other program has its port or that of the ingress.
needs=ss

check_running() {
	[ "$status" = null ] || return 0
	line=$(journalctl -q -n 9 -o cat -u "meshd@$net" 2>/dev/null | grep -v ': Consumed ' | tail -n 1)
	fact meshd_down reason "$line"
}

# conflicting_listener PORT PROGRAM: prints "NAME PID" of the first listener that is not PROGRAM, and that gets
# what comes to PORT at our VPN address. A program chooses its name, so only the last PID of a line is sure.
conflicting_listener() {
	ss -Hlntp "sport = :$1" | grep -F -e "$vpn_address:" -e "$vpn_address]:" -e '0.0.0.0:'"$1" \
		-e "*:$1" -e "[::]:$1" |
		sed -n 's/^[^"]*users:(("\([^"]*\)\(".*\)\?",pid=\([0-9]*\),fd=[0-9]*)) *$/\1 \3/p' |
		grep -v "^$2 " | head -n 1
}

# free_port: prints another port for the ingress.
free_port() (
	candidate=$((ingress_port + 10))
	while [ -n "$(listeners_on $candidate)" ]; do candidate=$((candidate + 10)); done
	echo $candidate
)

check_ports() {
	listener=$(conflicting_listener "$port" meshd)
	[ -z "$listener" ] || fact port_in_use port "$port" reason "${listener% *}" \
		steps "$(translate "Stop that program. To free the port right now, run:
			  kill %s" "${listener##* }")"
	[ -n "$domains" ] || return 0
	listener=$(conflicting_listener "$ingress_port" meshd-ingress)
	[ -z "$listener" ] || fact port_in_use port "$ingress_port" reason "${listener% *}" \
		steps "$(translate "To use a different port, run:
			  meshctl config set ingress_port %s" "$(free_port)")"
}

run_check() {
	check_running
	ss -Hlnt >/dev/null || return # or no port would seem to be in use
	check_ports
}
