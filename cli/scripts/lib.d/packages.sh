# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Checks for programs, and installs Debian packages.

: || . "$share/variables.sh" # for shellcheck

# install_command PACKAGE: prints the command that installs a Debian package, or a shell comment without apt.
install_command() {
	if has_apt; then
		echo "apt install $1"
	else
		translate "# Install %s, or its equivalent, with your package manager." "$1"
	fi
}

# require_tools: exits if a program that the scripts rely on is missing. The Debian package depends on them.
require_tools() {
	for tool in jq:jq openssl:openssl ip:iproute2 ss:iproute2 flock:util-linux setpriv:util-linux \
		namei:util-linux bash:bash; do
		command -v "${tool%:*}" >/dev/null || die "Install these packages first: %s" "${tool#*:}"
	done
}

# is_installed PROGRAM PACKAGE: succeeds if PROGRAM exists, and dpkg was not interrupted while installing it.
is_installed() {
	command -v "$1" >/dev/null &&
		! dpkg-query -W -f '${db:Status-Status}' "$2" 2>/dev/null | grep -qE 'half-|unpacked'
}

# apt_install ARGUMENT...: skips recommended packages, or wireguard-tools would pull in a kernel.
apt_install() {
	DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=600 --no-remove \
		--no-install-recommends install "$@" 2>&1
}

# wait_for_apt: a new VPS often upgrades itself for minutes. Meanwhile, packages look partly installed and
# debconf may be locked too. If the wait times out, the next step reports the problem.
wait_for_apt() {
	apt-get -qq -o DPkg::Lock::Timeout=0 check 2>&1 | grep -q lock-frontend || return 0
	info "Waiting for another program, such as unattended-upgrades, to release apt's lock."
	apt-get -qq -o DPkg::Lock::Timeout=1800 check >/dev/null 2>&1 || :
}

# half_installed_packages: prints those that dpkg was unpacking when it died. apt considers them installed.
half_installed_packages() {
	dpkg-query -W -f '${db:Status-Abbrev} ${binary:Package}\n' | awk '/^iH/ { print $2 }'
}

# unfinished_packages: prints those that dpkg has begun to install or upgrade, but has not configured.
unfinished_packages() {
	dpkg-query -W -f '${db:Status-Abbrev} ${Package}\n' | awk '/^.[HUF]/ { print $2 }'
}

our_packages=${journal_dir%/*}/.installing # lists what we asked apt to install, until dpkg has finished

# require_no_other_installation: exits if apt would finish an installation that we did not start, which could
# restart the operator's services.
require_no_other_installation() {
	others=$(unfinished_packages | grep -vFx -e "$(cat "$our_packages" 2>/dev/null)" | xargs)
	[ -n "$others" ] || return 0
	die "These packages are only partly installed or upgraded: %s
		If apt is still running, wait for it. Otherwise, run:
		  dpkg --configure --pending
		  %s
		Then run this command again." "$others" \
		"$(half_installed_packages | xargs echo apt install --fix-broken --reinstall)"
}

# finish_our_installation: completes an interrupted dpkg run, since apt refuses to work until then.
finish_our_installation() {
	DEBIAN_FRONTEND=noninteractive dpkg --force-confold --configure --pending || :
	[ -n "$(unfinished_packages)" ] || return 0
	apt_install --fix-broken || :
	# shellcheck disable=SC2046 # split into words
	apt_install --reinstall $(half_installed_packages) || :
}

# install_packages PACKAGE...
install_packages() {
	has_apt || die "Install these packages first: %s" "$*"
	wait_for_apt
	require_no_other_installation
	[ ! -e "$our_packages" ] || finish_our_installation </dev/null >/dev/null 2>&1
	mkdir -p "${our_packages%/*}"
	apt_install --simulate "$@" | sed -n 's/^Inst \([^ :]*\).*/\1/p' >>"$our_packages"
	sync "$our_packages"
	apt_status=0
	output=$(apt_install "$@") || apt_status=$?
	[ -n "$(unfinished_packages)" ] || rm "$our_packages"
	[ $apt_status = 0 ] ||
		die "apt-get failed:
			%s
			To refresh the package lists, run:
			  apt update
			Then run this command again." "$(quote "$output" | tail -n 5)"
}
