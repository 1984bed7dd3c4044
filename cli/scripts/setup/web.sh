# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Starts the status page and enables it at boot, so that operators don't need to know the unit's name.
: || . "$share/variables.sh" # for shellcheck
set -eu
export LC_ALL=C
part=web
web_unit=meshd-web@$net

# wait_for_page: systemd considers the unit started before it is listening.
wait_for_page() {
	for _ in $(seq 50); do
		! ss -Hlntp | grep -qF '("meshctl",' || return 0
		! in_image || [ -z "$(ss -Hlnt 'sport = :10656')" ] || return 0 # ss may omit process names
		sleep 0.2
	done
	die "The status page did not start. To see why, run:
		  meshctl service log web"
}

has_systemd || die "Without systemd, you must start the status page yourself; see meshd(8)."
if ! systemctl is-active --quiet "$web_unit" &&
	plan_change "Serve the status page and metrics at http://127.0.0.1:10656/"; then
	has_line "$journal_dir/$part" "unit$tab$web_unit" || journal unit "$web_unit"
	systemctl enable --quiet --now "$web_unit"
	wait_for_page
fi
finish
