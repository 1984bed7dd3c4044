# SPDX-License-Identifier: GPL-3.0-or-later
#
# meshctl undo [PART]: gives the mail server, its filters, the name server and tinc the settings back that they had before
# `meshctl setup PART`. It goes by root's own notes in /etc/meshd/undo, a file for each part, from the last line to the first.
# What you have changed since then stays as you have it.
set -eu
. "${share:=$(dirname "$0")}/lib.sh"
export LC_ALL=C
parts=${1:-$(ls "$notes" 2>/dev/null | grep -v '\.sh$' || :)}

# The managed VPNs to stop: that of this instance, or all if the package has been removed.
vpns=
for directory in ${tinc:-/etc/tinc/*}; do
	case ${1:-vpn} in vpn) ! is_managed_vpn "$directory" || vpns="$vpns ${directory##*/}" ;; esac
done
[ "${1:-}" != vpn ] || parts=
[ -n "$parts$vpns" ] || info "There is nothing to undo."

# --- Postfix ----------------------------------------------------------------------------------------------------

settle() {
	touch -d '-9 seconds' /etc/postfix/main.cf /etc/postfix/master.cf # else each postconf waits until they are 2 seconds old
}

# As values stand in master.cf, without blanks.
commas() {
	printf '%s' "$1" | tr -s ', ' ,
}

# setting PLACE OLD NEW ADDED: OLD is "unset" or "=VALUE", the others begin with "=".
setting() {
	case $1 in
	*/*)
		set -- "$1" "$(commas "$2")" "$3" "$(commas "$4")"
		flag=-P now=$(postconf -P "$1" 2>/dev/null | sed 's/^[^=]*= \{0,1\}/=/')
		;;
	*) flag=-e now=$(postconf -n "$1" 2>/dev/null | sed 's/^[^=]*= \{0,1\}/=/') ;;
	esac
	if [ "$now" = "$3" ]; then
		now=$2
	elif [ "$4" != = ]; then
		now=$(NOW=$now ADDED=${4#=} awk 'BEGIN {
			now = ENVIRON["NOW"]
			size = length(ENVIRON["ADDED"])
			# The whole item, and no part of another: "=" stands before the first.
			for (at = 2; at <= length(now); at++)
				if (substr(now, at, size) == ENVIRON["ADDED"] && (at == 2 || substr(now, at - 1, 1) ~ /[, ]/) && substr(now, at + size, 1) ~ /^[, ]?$/)
					break
			if (at <= length(now)) {
				before = substr(now, 1, at - 1)
				after = substr(now, at + size)
				sub(/[, ]*$/, "", before)
				sub(/^[, ]*/, "", after)
				now = before (before != "=" && after != "" ? ", " : "") after
			}
			print now
		}')
	else
		return 0
	fi
	case $now in
	unset | '') if [ $flag = -P ]; then postconf -PX "$1"; else postconf -X "$1"; fi ;;
	*)
		[ $flag = -e ] || now=$(commas "$now")
		postconf $flag "$1=${now#=}"
		;;
	esac
	settle
}

# Friends' mail that waits here would find no way, and go back to who wrote it.
check_waiting() {
	tables=$(sed -n 's#.*=proxy:lmdb:\(.*/tables\)/transport$#\1#p' "$notes/relay" | head -n 1)
	exim=$(sed -n 's#^MESHD_ROUTE = .*{\(.*/tables\)/exim/routes}}$#\1#p' /etc/exim4/conf.d/main/01_a_meshd 2>/dev/null || :)
	var=${tables:-$exim}
	var=${var%/tables}
	if [ -n "$exim" ]; then
		domains=$(as_meshd sed 's/:.*//; s/^/@/' "$exim/exim/routes" 2>/dev/null || :)
		queue=$(exim4 -bp 2>/dev/null | grep -v '^ *D \|<.*>' || :) # without senders
	elif [ -n "$tables" ] && command -v postmap >/dev/null; then
		domains=$(as_meshd postmap -s "lmdb:$tables/transport" 2>/dev/null | sed 's/[[:space:]].*/"/; s/^/@/')
		queue=$(postqueue -j 2>/dev/null | sed 's/"sender": "[^"]*"//')
	else
		return 0
	fi
	[ "${relay:-no}" = no ] || die "Friends' mail still comes here. Write into %s/meshd.conf: relay no. Wait ten minutes, then type this again." "$etc"
	waiting=$(printf '%s\n' "$queue" | grep -oiF -e "${domains:-@/}" | tr -d '@"' | sort | uniq -c || :)
	[ -z "$waiting" ] || die "Nothing was changed. Mail for friends waits here, and would go back to who wrote it:
%s
Type this again when it has left." "$waiting"
}

# --- all parts --------------------------------------------------------------------------------------------------

case " $(echo $parts ${vpns:+relay}) " in *" relay "*) [ ! -e "$notes/relay" ] || check_waiting ;; esac
for part in $parts; do
	case $part in */* | .*) die "There is no part %s." "$part" ;; esac
	[ -e "$notes/$part" ] || die "There is nothing to undo for %s." "$part"
	[ "$part" != shared ] || [ -z "$(ls "$notes" | grep -x 'home\|out\|relay')" ] || die "The other parts need this. To undo all, type: meshctl undo"
	tac "$notes/$part" | {
		programs=
		while IFS=$tab read -r word a b c d; do
			case $word in
			postfix | service) command -v postconf >/dev/null || continue ;; # it was removed
			esac
			case $word in
			postfix) setting "$a" "$b" "$c" "$d" ;;
			service)
				postconf -MX "$a"
				settle
				;;
			line) [ ! -e "$a" ] || swap_line "$a" "$b" ;;
			change) [ ! -e "$a" ] || swap_line "$a" "$c" "$b" ;;
			file) rm -f "$a" ;;
			powerdns) pdnsutil delete-zone "$a" >/dev/null 2>&1 || : ;;
			group) gpasswd -d "$a" "$b" >/dev/null 2>&1 || : ;;
			restart) case " $programs " in *" $a "*) ;; *) programs="$programs $a" ;; esac ;;
			esac
			case $word in line) [ ! -e "$a" ] || [ -s "$a" ] || rm "$a" ;; esac # nothing else was in it
		done
		for program in $programs; do service "$program" restart </dev/null >/dev/null 2>&1 || :; done
	}
	rm "$notes/$part"
	info "%s: the settings are as they were before." "$part"
done
for part in $(ls "$notes" 2>/dev/null | grep -x 'home\|relay\|out' || :); do
	info "Other settings are left, which may need some of these. Type: meshctl setup %s | sh" "$part"
done
for vpn in $vpns; do
	systemctl disable --now "tinc@$vpn" 2>/dev/null || die "Stop tinc yourself, please: tincd -n %s -k" "$vpn"
	info "The VPN is stopped. Its keys stay. To start it again, type: systemctl enable --now tinc@%s" "$vpn"
done
if postfix status 2>/dev/null; then postfix reload 2>/dev/null; fi
# The package was removed before, and had left this file here.
if [ "$share" = "$notes" ] && [ -z "$(ls "$notes" | grep -v '\.sh$')" ]; then rm -r "$notes"; fi
