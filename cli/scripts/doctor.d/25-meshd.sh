# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Checks that meshd is running and that no other program is using its port or the ingress port.
: || . "$share/variables.sh" # for shellcheck
needs=ss

check_running() {
	[ "$status" = null ] || return 0
	line=$(journalctl -q -n 9 -o cat -u "meshd@$net" 2>/dev/null | grep -v ': Consumed ' | tail -n 1)
	fact meshd_down reason "$line"
}

# conflicting_listener PORT PROGRAM: prints "NAME PID" for the first process other than PROGRAM that listens
# on PORT at our VPN address. A process can fake a PID in its name, so only the last PID on a line is trusted.
conflicting_listener() {
	ss -Hlntp "sport = :$1" | grep -F -e "$vpn_address:" -e "$vpn_address]:" -e '0.0.0.0:'"$1" \
		-e "*:$1" -e "[::]:$1" |
		sed -n 's/^[^"]*users:(("\([^"]*\)\(".*\)\?",pid=\([0-9]*\),fd=[0-9]*)) *$/\1 \3/p' |
		grep -v "^$2 " | head -n 1
}

# free_port: prints an unused port for the ingress.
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
	ss -Hlnt >/dev/null || return # if ss is broken, every port would look free
	check_ports
}
