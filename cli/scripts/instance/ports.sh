# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced after setup/own-server.sh, and shares its variables
#
# Which ports the relay listens at. Postfix does not start if it cannot bind one of them, and any local user
# can hold a port above 1023. So the relay leaves out each port that is taken, and takes it once it is free.

LOOPBACK_PORT=27
OLD_LOOPBACK_PORT=2527 # that of version 1.0
OUTBOUND_PORT=2587
FIRST_UNPRIVILEGED_PORT=1024

# can_bind PORT ADDRESS...: fails if Postfix would find one of them in use. It shares a port with another
# Postfix (SO_REUSEPORT), and so with the running relay. ss(8) would miss a socket that is only bound.
can_bind() {
	perl -MIO::Socket::IP -e 'my $port = shift;
		for my $address (@ARGV) {
			IO::Socket::IP->new(LocalHost => $address, LocalPort => $port, GetAddrInfoFlags => 0,
				ReuseAddr => 1, ReusePort => 1, V6Only => 1) or not $!{EADDRINUSE} or exit 1;
		}' "$@"
}

# home_is_here: succeeds if the setting `home` names a port of this machine.
home_is_here() {
	[ "$home_port" != 0 ] && { [ -z "$home_host" ] || is_own_address "$home_host"; }
}

loopback_port_is_taken() {
	! can_bind $LOOPBACK_PORT 127.0.0.1 || { [ "$home_port" = $LOOPBACK_PORT ] && home_is_here; }
}

home_has_old_port() {
	[ "$home_port" -ge $FIRST_UNPRIVILEGED_PORT ] && [ -n "$domains" ] && home_is_here
}

postfix_has_old_transport() {
	has_own_postfix && postconf -hx best_mx_transport 2>/dev/null | grep -q ":$OLD_LOOPBACK_PORT\$"
}

# has_old_ports: succeeds if the operator's server may be as version 1.0 has set it up. We cannot see the
# settings of every server, so the relay keeps the old loopback port for as long as the server keeps its own.
has_old_ports() {
	home_has_old_port || postfix_has_old_transport || loopback_port_is_taken
}

# unusable_services: prints the names of the services in master.cf and submission.cf that are to be left out.
unusable_services() {
	can_bind 25 0.0.0.0 :: || echo 25
	! loopback_port_is_taken || echo 127.0.0.1:$LOOPBACK_PORT
	{ has_old_ports && can_bind $OLD_LOOPBACK_PORT 127.0.0.1; } || echo 127.0.0.1:$OLD_LOOPBACK_PORT
	[ "$outbound_limit" = 0 ] || can_bind $OUTBOUND_PORT 0.0.0.0 :: || echo $OUTBOUND_PORT
}
