# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=bash
#
# Functions shared by all drivers. doc/dev/new-mail-server.md specifies the verbs and their JSON.
#
#	driver VERB VAR_DIR ETC_DIR <request >result
set -euf -o pipefail
shopt -s inherit_errexit
export LC_ALL=C PATH=$PATH:/usr/sbin

# shellcheck disable=SC2034 # used by the drivers
readonly verb=$1 var=$2 etc=${3%/}
driver_dir=${0%/*}
[[ $driver_dir == /* ]] || driver_dir=$PWD/$driver_dir
readonly driver_dir common_dir=$driver_dir/../common

# fail MESSAGE: exits with status 1. The message appears in meshctl status.
fail() {
	echo "$*" >&2
	exit 1
}

command -v jq >/dev/null || fail "jq is missing. Install the jq package"

# read_request: reads standard input into $request without starting a process.
read_request() {
	# shellcheck disable=SC2034 # used by the caller
	read -rN $((1 << 30)) request || : # fails at end of file
}

# read_domains: sorts the domains on standard input, dropping any that are unsafe on a command line.
read_domains() {
	sed -n '/^[a-z0-9_][a-z0-9_.-]*$/p' | sort -u
}

# requested_domains: like read_domains, but reads a JSON request.
requested_domains() {
	jq -r '.domains[]' | read_domains
}

# has_smarthost_port: succeeds if the operator has run `meshctl setup outbound`.
has_smarthost_port() {
	[ -e "$etc/smarthost-password" ]
}

# list_empty_queue: implements list-home-queue for a server whose queue meshd cannot read.
list_empty_queue() {
	read_request
	echo '{"domains": []}'
}

# list_users: prints the names of the system's users. Fails if they come from a directory service that by
# default finds a user by name but lists none.
list_users() {
	! grep -Eqs '^passwd:[^#]*\<(sss|winbind)\>' /etc/nsswitch.conf && getent passwd | cut -d : -f 1
}

# list_recipients: implements list-recipients. It pipes the domains, sorted and one per line, to the driver's
# list_server_recipients, which prints input for parse-recipients.awk.
list_recipients() {
	requested_domains | list_server_recipients | awk -f "$common_dir/parse-recipients.awk" |
		jq -Rsc '{lists: split("@")[1:] | map(split("\n") | {domain: .[0], local_parts: .[1:-1]})}'
}
