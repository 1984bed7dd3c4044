# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Chooses the relay's listening ports. Postfix won't start if any of them is in use, and any local user can
# bind a port above 1023, so the relay skips a busy port until it becomes free.
: || . "$share/variables.sh" # for shellcheck

LOOPBACK_PORT=27
SPARE_LOOPBACK_PORT=2527 # for our test messages, if another program is using port 27
OUTBOUND_PORT=2587
FIRST_UNPRIVILEGED_PORT=1024

require_perl() {
	perl -MIO::Socket::IP -e '' 2>/dev/null || die "The relay needs Perl and its IO::Socket::IP module.
		Install them, then run this command again."
}

# can_bind PORT ADDRESS...: fails if Postfix could not bind PORT on every ADDRESS. Like Postfix, it sets
# SO_REUSEPORT, so the running relay is not a conflict. ss(8) would miss sockets that are bound but not
# listening.
can_bind() {
	perl -MIO::Socket::IP -e 'my $port = shift;
		for my $address (@ARGV) {
			IO::Socket::IP->new(LocalHost => $address, LocalPort => $port, GetAddrInfoFlags => 0,
				ReuseAddr => 1, ReusePort => 1, V6Only => 1) or not $!{EADDRINUSE} or exit 1;
		}' "$@" && return
	[ $? = 1 ] || exit 1 # perl itself failed, so the port's state is unknown
	return 1
}

# home_is_local: succeeds if the `home` setting points to this machine.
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

# unusable_services: prints the services to omit from master.cf and submission.cf.
unusable_services() {
	can_bind 25 0.0.0.0 :: || echo 25
	! loopback_port_is_taken || echo 127.0.0.1:$LOOPBACK_PORT
	{ loopback_port_is_taken && can_bind $SPARE_LOOPBACK_PORT 127.0.0.1; } ||
		echo 127.0.0.1:$SPARE_LOOPBACK_PORT
	[ "$outbound_limit" = 0 ] || can_bind $OUTBOUND_PORT 0.0.0.0 :: || echo $OUTBOUND_PORT
}
