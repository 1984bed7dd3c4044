# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # shares its variables with lib.sh and exim.sh
#
# Makes Exim send the mail of its own domains through friends (SPEC 8.15).
part=out
pins=$(outbound_pins)

begin_changes
install_fragments out SENDERS "$(echo "$domains" | sed 's/^/*@/; s/ / : *@/g')" MEMBER_NAME "$(member_name)" \
	PINS "$(printf '%s\n' "$pins" | paste -sd,)"
advise_spf
restart_exim
finish
