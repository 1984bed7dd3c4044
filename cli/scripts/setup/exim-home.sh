# SPDX-License-Identifier: GPL-3.0-or-later
#
# Friends bring the mail of this server's own domains, to its VPN address. It comes from everywhere, by few addresses. Rules against
# strangers would refuse or ban them.
part=home

friends_key $exim/friends.pem Debian-exim
add_files
apply
[ $check$missing != yesyes ] || finish
try_home $exim/friends.pem 25
finish
