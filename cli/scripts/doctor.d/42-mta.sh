# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Checks that the `mta` setting doesn't make meshd ignore the Postfix that receives our mail. Otherwise status
# would not notice stuck mail.
: || . "$share/variables.sh" # for shellcheck

run_check() {
	[ -n "$domains" ] && [ -z "$home_host" ] && is_postfix_ignored || return 0
	listeners_on "$((home_port == 0 ? 25 : home_port))" | grep -q ' master$' || return 0
	not_run "%s" "$(print_postfix_ignored)"
}
