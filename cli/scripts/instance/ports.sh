# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced after setup/mail-server.sh, and shares its variables
#
# Which ports the relay listens at. Postfix does not start if it cannot bind one of them, and any local user
# can hold a port above 1023. So the relay leaves out each port that is taken, and takes it once it is free.

LOOPBACK_PORT=27
SPARE_LOOPBACK_PORT=2527 # for our own test messages, while another program has port 27
OUTBOUND_PORT=2587
FIRST_UNPRIVILEGED_PORT=1024

# can_bind PORT ADDRESS...: fails if Postfix would find one of them in use. It shares a port with another
# Postfix (SO_REUSEPORT), and so with the running relay. ss(8) would miss a socket that is only bound.
can_bind() {
	perl -MIO::Socket::IP -e 'my $port = shift;
		for my $address (@ARGV) {
			IO::Socket::IP->new(LocalHost => $address, LocalPort => $port, GetAddrInfoFlags => 0,
				ReuseAddr => 1, ReusePort => 1, V6Only => 1) or not $!{EADDRINUSE} or exit 1;
		}' "$@" && return
	[ $? = 1 ] || exit 1 # perl has failed, which says nothing about the port
	return 1
}

# home_is_local: succeeds if the setting `home` names a port of this machine.
home_is_local() {
	[ "$home_port" != 0 ] && { [ -z "$home_host" ] || is_local_address "$home_host"; }
}

loopback_port_is_taken() {
	! can_bind $LOOPBACK_PORT 127.0.0.1 || { [ "$home_port" = $LOOPBACK_PORT ] && home_is_local; }
}

home_has_high_port() {
	[ "$home_port" -ge $FIRST_UNPRIVILEGED_PORT ] && [ -n "$domains" ] && home_is_local
}

# has_high_port: succeeds if the relay or the server behind it uses a port that any local user can bind.
has_high_port() {
	home_has_high_port || loopback_port_is_taken
}

# unusable_services: prints the names of the services in master.cf and submission.cf that are to be left out.
unusable_services() {
	can_bind 25 0.0.0.0 :: || echo 25
	! loopback_port_is_taken || echo 127.0.0.1:$LOOPBACK_PORT
	{ loopback_port_is_taken && can_bind $SPARE_LOOPBACK_PORT 127.0.0.1; } ||
		echo 127.0.0.1:$SPARE_LOOPBACK_PORT
	[ "$outbound_limit" = 0 ] || can_bind $OUTBOUND_PORT 0.0.0.0 :: || echo $OUTBOUND_PORT
}
