# SPDX-License-Identifier: GPL-3.0-or-later
#
# Mail from this server's own domains leaves by friends.
part=out
keys=$(exits)

friends_key $exim/friends.pem Debian-exim
# The empty one: bounces have no sender.
add_files SENDERS ": $(printf '*@%s : ' $domains)" HOST "$(printf %.16s "$key").${pools%% *}" KEYS "$(printf '%s\n' "$keys" | paste -sd,)"
[ $check = yes ] || info "Receivers have to know that friends may send your mail. Is there an SPF record, \"v=spf1 ...\"? Add to it: include:_spf.%s" "${pools%% *}"
apply
finish
