# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=bash disable=SC2154 # lib.sh comes first
#
# Reads the queue of a Postfix: the relay's instance if MAIL_CONFIG names it, or else the operator's own.
# postqueue needs the group postdrop for that, or root.

# read_queue stats|ids|messages [LOCAL_NAMES]: see postfix-queue.jq. The domains come on standard input.
read_queue() {
	local domains listing

	command -v jq >/dev/null || fail "jq is not installed. Run: apt install jq"
	domains=$(read_domains)
	listing=$(postqueue -j) || fail "cannot read the Postfix queue: postqueue -j failed"
	[ -n "$listing" ] || return 0 # jq takes longer to start than all the rest
	jq -nr -f "$common_dir/postfix-queue.jq" --rawfile domains <(echo "$domains") \
		--arg output "$1" --arg local_names "${2-}" <<<"$listing" ||
		fail "cannot read the Postfix queue: the output of postqueue -j is not understood"
}

# print_queue_limits: prints the lines "lifetime SECONDS" and "free KIB".
print_queue_limits() {
	local -rA unit_s=([s]=1 [m]=60 [h]=3600 [d]=86400 [w]=604800)
	local values lifetime directory

	values=$(postconf -hx maximal_queue_lifetime queue_directory 2>/dev/null) ||
		fail "cannot read main.cf"
	lifetime=${values%%$'\n'*} directory=${values#*$'\n'}
	[[ $lifetime =~ ^([0-9]+)([smhdw]?)$ ]] || fail "maximal_queue_lifetime is not understood: $lifetime"
	echo "lifetime $((10#${BASH_REMATCH[1]} * unit_s[${BASH_REMATCH[2]:-d}]))"
	stat -f -c '%a %S' "$directory" | awk '{ printf "free %.0f\n", $1 * $2 / 1024 }'
}
