# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# sh run.sh NET: runs the relay. Root's process becomes Postfix's master, with keep-milter.sh as a child.
#
# The milter's socket is open before port 25 is, and for as long, so a client never finds it missing. It lies
# among Postfix's own, in a directory that only the user postfix can enter. The master ends if that child
# does, and the child if the master does. Whatever has started the relay then starts both again.
set -eu
master=$(PATH=$PATH:/usr/local/sbin:/usr/sbin postconf -dh daemon_directory)/master

# shellcheck disable=SC2016 # Perl's variables
exec perl -MIO::Socket::UNIX -e '
	my ($master, $path, @keeper) = @ARGV;

	unlink $path;
	my $mask = umask 0111; # chmod would follow a link that the user postfix has put there
	my $listener = IO::Socket::UNIX->new(Local => $path, Listen => SOMAXCONN) or die "$path: $!\n";
	umask $mask;

	defined(my $child = fork) or die "fork: $!\n";
	open STDIN, "<&", $listener if $child == 0;
	exec $child == 0 ? @keeper : ($master, "-s");
	die "exec: $!\n";
' "$master" "/var/spool/meshd-relay/$1/private/milter" \
	setpriv --pdeathsig TERM sh "${0%/*}/keep-milter.sh" "$1"
