# SPDX-License-Identifier: GPL-3.0-or-later
#
# What the parts for Postfix share.
set -eu
export LC_ALL=C
tables=$var/tables
command -v postconf >/dev/null || die "Postfix isn't installed."

# Where your own tables lead mail to all others: TRANSPORT:HOST, or nothing. They are read without Postfix, which may be stopped.
world=$(postmap -q '*' "unionmap:{inline:{x=x},$(postconf -hx transport_maps | sed 's#proxy:lmdb:[^ ,]*/tables/transport##g; s/proxy://g')}" 2>/dev/null |
	sed 's/^:$//; s/^:/smtp:/')

# Strangers come in by this service of master.cf. Its own options win over main.cf.
server=$(postconf -M | awk '$2 == "inet" && $1 ~ /^(.*:)?(25|smtp)$/ { print $1 "/inet" }')
[ "$(echo "$server" | grep -c .)" = 1 ] || die \
	"/etc/postfix/master.cf must have exactly one service for port 25. Write it there, such as: smtp inet n - y - - smtpd"
case $(postconf -M "$server") in *postscreen*) server=smtpd/pass ;; esac

options=$(postconf -P "$server/*" 2>/dev/null)

# place NAME: where its value stands that counts for strangers.
place() {
	case $options in
	*"$server/$1 ="*) echo "$server/$1" ;;
	*) echo "$1" ;;
	esac
}

# get PLACE [-x]: its value as it is written; -x: with the values of what it names.
get() {
	case $1 in
	*/*) postconf ${2:-} -P "$1" 2>/dev/null | sed 's/^[^=]*= \{0,1\}//' ;;
	relay_domains) postconf -h "$1" | sed 's/^${{.*}$//' ;; # its default is nothing, but in the settings of very old versions
	*) postconf -h ${2:-} "$1" 2>/dev/null ;;
	esac
}

# Each program of Postfix would wait until these are 2 seconds old.
settle() {
	touch -d '-9 seconds' /etc/postfix/main.cf /etc/postfix/master.cf
}

# edit PLACE VALUE
edit() {
	case $1 in
	*/*) postconf -P "$1=$(printf '%s' "$2" | tr -s ', ' ,)" ;;
	*) postconf -e "$1 = $2" ;;
	esac
	settle
}

# change PLACE VALUE [ADDED]: with a note of what was there. ADDED: what is new in a list.
change() {
	old=unset
	case $1 in
	*/*) [ -z "$(postconf -P "$1" 2>/dev/null)" ] || old="=$(get "$1")" ;;
	*) [ -z "$(postconf -n "$1" 2>/dev/null)" ] || old="=$(get "$1")" ;;
	esac
	edit "$1" "$2"
	journal postfix "$1" "$old" "=$(get "$1")" "=${3:-}"
}

# ensure_param_at PLACE VALUE FORMAT [ARG...]: this setting has this value, for this reason.
ensure_param_at() {
	[ "$(get "$1")" != "$2" ] || return 0
	plan_change "%s = %s
  %s" "$1" "$2" "$(shift 2 && translate "$@")" || return 0
	change "$1" "$2"
}

# ensure_param NAME VALUE FORMAT [ARG...]: the same, where it counts for strangers.
ensure_param() {
	at=$(place "$1")
	shift
	ensure_param_at "$at" "$@"
}

# A list with one blank between its items.
words() {
	printf '%s' "$1" | tr -s ', \t' ' '
}

# ensure_list_item_at first|last PLACE ITEM FORMAT [ARG...]: this list has this item.
ensure_list_item_at() {
	at=$2
	now=$(get "$at")
	case " $(words "$now") " in *" $(words "$3") "*) return 0 ;; esac
	plan_change "%s: %s
  %s" "$at" "$3" "$(shift 3 && translate "$@")" || return 0
	if [ -z "$now" ]; then
		change "$at" "$3" "$3"
	elif [ "$1" = first ]; then
		change "$at" "$3, $now" "$3"
	else
		change "$at" "$now, $3" "$3"
	fi
}

# ensure_list_item first|last NAME ITEM FORMAT [ARG...]: the same, where it counts for strangers.
ensure_list_item() {
	position=$1 at=$(place "$2")
	shift 2
	ensure_list_item_at "$position" "$at" "$@"
}

# own_port PORT SETTING: no other service has it. SETTING: what meshd.conf is to say otherwise.
own_port() {
	has_line "$notes/$part" "service$tab$1/inet" || [ -z "$(postconf -M "$1/inet" 2>/dev/null; ss -Hlnt "sport = :$1")" ] || die \
		"Port %s is taken by another service. Write into %s/meshd.conf: %s. Then type this again." "$1" "$etc" "$2"
}

# ensure_service NAME/TYPE FIELDS COMMAND FORMAT [ARG...] <options: a service of our own in master.cf.
# FIELDS is "PRIVATE UNPRIVILEGED CHROOT WAKEUP PROCESSES"; with options NAME=VALUE, a line each.
ensure_service() {
	line=$(postconf -M "$1" 2>/dev/null)
	is=$(postconf -P "$1/*" 2>/dev/null | sed "s#^$1/##; s/ = \{0,1\}/=/")
	lacks=$(while read -r option; do [ -z "$option" ] || printf '%s\n' "$is" | grep -qFx -e "$option" || echo "$1/$option"; done)
	[ -z "$line" ] || [ -n "$lacks" ] || return 0
	plan_change "%s in master.cf
  %s" "$1" "$(shift 3 && translate "$@")" || return 0
	if [ -z "$line" ]; then
		postconf -M "$1=${1%/*} ${1#*/} $2 $3"
		journal service "$1"
	fi
	[ -z "$lacks" ] || postconf -P $lacks
	settle
}

# y or n: as that service has it.
chroot_of() {
	postconf -F "$1/chroot" | sed 's/.*= //'
}

# install_file NAME FORMAT [ARG...]: /etc/postfix/meshd-NAME is a copy, which stays when meshd goes.
install_file() {
	if cmp -s "$share/setup/postfix-$1" "/etc/postfix/meshd-$1"; then return 0; fi
	plan_change "/etc/postfix/meshd-%s: %s" "$1" "$(shift && translate "$@")" || return 0
	cp "$share/setup/postfix-$1" "/etc/postfix/meshd-$1"
	journal file "/etc/postfix/meshd-$1"
}

# As Postfix writes them: [fd42::]/64.
in_brackets() {
	sed 's#^\(.*:.*\)/#[\1]/#'
}

# Who comes here by an old MX, or to the pool's own addresses, tries again later and finds the right way. 5xx would send the
# letter back.
defer_strangers() {
	rules=$(words "$(get "$(place smtpd_relay_restrictions)" -x) $(get "$(place smtpd_recipient_restrictions)" -x)")
	for code in reject_unauth_destination/relay_domains_reject_code reject/reject_code; do
		case " $rules " in *" ${code%/*} "*) ;; *) continue ;; esac
		ensure_param_at "$server/${code#*/}" 454 "Mail for other domains gets \"try again later\", and isn't returned."
	done
}

must_restart=no

# Where Postfix has a single address of a kind, it writes to others from there. This prints the settings that say the same.
only_addresses() {
	for place in $(words "$(postconf -hx inet_interfaces)" | tr -d '[]'); do getent ahosts "$place" || :; done | awk '
		$2 == "STREAM" { kind = $1 ~ /:/ ? 6 : ""; if (!seen[$1]++) count[kind]++; address[kind] = $1 }
		END { for (kind in count) if (count[kind] == 1 && address[kind] !~ /^(127\.|::1$)/) print "smtp_bind_address" kind "=" address[kind] }'
}

# Who else has port 25, at another address, would keep Postfix from starting when it listens at all of them.
free_port_25() {
	now=$(words "$(postconf -hx inet_interfaces)")
	case " $now " in *" all "* | *" $vpn_address "*) return 0 ;; esac
	pid=$(cat "$(postconf -h queue_directory)/pid/master.pid" 2>/dev/null | tr -d ' ')
	[ -z "$(ss -Hlntp 'sport = :25' | grep pid= | grep -vw "pid=$pid")" ] || die \
		"Friends have to reach Postfix at %s. It can't listen at all addresses, since another program has port 25 at one of them.
Let Postfix start after the VPN. Then type: postconf -e \"inet_interfaces = %s %s\"; postfix stop; postfix start. Then type this again." "$vpn_address" "$now" "$vpn_address"
}

# Postfix listens at the VPN's address. By its name alone it wouldn't start before the VPN is up.
listen() {
	case " $(words "$(postconf -hx inet_interfaces)") " in
	*" all "* | *" $vpn_address "*) ;;
	*)
		from=$(only_addresses)
		ensure_param inet_interfaces all "Friends reach this server by the VPN."
		for setting in $from; do
			ensure_param "${setting%%=*}" "${setting#*=}" "Your own mail leaves from the same address as before."
		done
		must_restart=yes
		;;
	esac
	case $vpn_address/$(postconf -h inet_protocols) in
	*:*/ipv4)
		for client in $(postconf -M | awk '$8 == "smtp" && $1 !~ /^(mesh|by-friends)$/ { print $1 "/" $2 }'); do
			ensure_param_at "$client/inet_protocols" ipv4 "Your own mail leaves by IPv4, as before."
		done
		ensure_param inet_protocols all "The VPN has IPv6 addresses."
		must_restart=yes
		;;
	esac
}

# Who may send mail to the whole world through this server. It comes before listen: without a value of its own, mynetworks has the
# networks of all addresses where Postfix listens.
shut_out_vpn() {
	networks=$(vpn_networks) # ends here if the VPN is down
	for network in $(printf '%s\n' "$networks" | in_brackets); do
		# Other ports can have lists of their own, such as 587.
		for list in mynetworks $(postconf -P | sed -n '/^127\.\|^localhost:/d; s# = .*##; \#/mynetworks$#p'); do
			[ "$(get "${list%mynetworks}syslog_name")" = friends ] || ensure_list_item_at first "$list" "!$network" "Nobody there can send mail to the world through this server."
		done
	done
}

# Postfix reads its new settings.
reload_postfix() {
	[ $check = no ] && [ $missing = yes ] && postfix status 2>/dev/null || return 0
	if [ $must_restart = yes ]; then restart postfix; else postfix reload 2>/dev/null; fi
	must_restart=no
}

finish_postfix() {
	reload_postfix
	finish
}
