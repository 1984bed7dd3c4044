# SPDX-License-Identifier: GPL-3.0-or-later
#
# What the parts for Postfix share.
set -eu
export LC_ALL=C
tables=$var/tables
command -v postconf >/dev/null || refuse "Postfix isn't installed." "Postfix no está instalado."

# Where your own tables lead mail to all others: TRANSPORT:HOST, or nothing. They are read without Postfix, which may be stopped.
world=$(postmap -q '*' "unionmap:{inline:{x=x},$(postconf -hx transport_maps | sed 's#proxy:lmdb:[^ ,]*/tables/transport##g; s/proxy://g')}" 2>/dev/null |
	sed 's/^:$//; s/^:/smtp:/')

# Strangers come in by this service of master.cf. Its own options win over main.cf.
server=$(postconf -M | awk '$2 == "inet" && $1 ~ /^(.*:)?(25|smtp)$/ { print $1 "/inet" }')
[ "$(echo "$server" | grep -c .)" = 1 ] || refuse \
	"/etc/postfix/master.cf must have exactly one service for port 25. Write it there, such as: smtp inet n - y - - smtpd" \
	"/etc/postfix/master.cf debe tener exactamente un servicio para el puerto 25. Escríbelo ahí, por ejemplo: smtp inet n - y - - smtpd"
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
	note postfix "$1" "$old" "=$(get "$1")" "=${3:-}"
}

# put_at PLACE VALUE ENGLISH SPANISH: this setting has this value, for this reason.
put_at() {
	[ "$(get "$1")" != "$2" ] || return 0
	todo "$1 = $2
  $3" "$1 = $2
  $4" || return 0
	change "$1" "$2"
}

# put NAME VALUE ENGLISH SPANISH: the same, where it counts for strangers.
put() {
	put_at "$(place "$1")" "$2" "$3" "$4"
}

# A list with one blank between its items.
words() {
	printf '%s' "$1" | tr -s ', \t' ' '
}

# add_at first|last PLACE ITEM ENGLISH SPANISH: this list has this item.
add_at() {
	at=$2
	now=$(get "$at")
	case " $(words "$now") " in *" $(words "$3") "*) return 0 ;; esac
	todo "$at: $3
  $4" "$at: $3
  $5" || return 0
	if [ -z "$now" ]; then
		change "$at" "$3" "$3"
	elif [ "$1" = first ]; then
		change "$at" "$3, $now" "$3"
	else
		change "$at" "$now, $3" "$3"
	fi
}

# add first|last NAME ITEM ENGLISH SPANISH: the same, where it counts for strangers.
add() {
	add_at "$1" "$(place "$2")" "$3" "$4" "$5"
}

# own_port PORT SETTING: no other service has it. SETTING: what meshd.conf is to say otherwise.
own_port() {
	has_line "$notes/$part" "service$tab$1/inet" || [ -z "$(postconf -M "$1/inet" 2>/dev/null; ss -Hlnt "sport = :$1")" ] || refuse \
		"Port $1 is taken by another service. Write into $etc/meshd.conf: $2. Then type this again." \
		"Otro servicio usa el puerto $1. Escribe en $etc/meshd.conf: $2. Después escribe esto otra vez."
}

# own_service NAME/TYPE "PRIVATE UNPRIVILEGED CHROOT WAKEUP PROCESSES" COMMAND ENGLISH SPANISH <options: a service of our own in
# master.cf, with options NAME=VALUE, a line each.
own_service() {
	line=$(postconf -M "$1" 2>/dev/null)
	is=$(postconf -P "$1/*" 2>/dev/null | sed "s#^$1/##; s/ = \{0,1\}/=/")
	lacks=$(while read -r option; do [ -z "$option" ] || printf '%s\n' "$is" | grep -qFx -e "$option" || echo "$1/$option"; done)
	[ -z "$line" ] || [ -n "$lacks" ] || return 0
	todo "$1 in master.cf
  $4" "$1 en master.cf
  $5" || return 0
	if [ -z "$line" ]; then
		postconf -M "$1=${1%/*} ${1#*/} $2 $3"
		note service "$1"
	fi
	[ -z "$lacks" ] || postconf -P $lacks
	settle
}

# y or n: as that service has it.
chroot_of() {
	postconf -F "$1/chroot" | sed 's/.*= //'
}

# own_file NAME ENGLISH SPANISH: /etc/postfix/meshd-NAME is a copy, which stays when meshd goes.
own_file() {
	if cmp -s "$share/setup/postfix-$1" "/etc/postfix/meshd-$1"; then return 0; fi
	todo "/etc/postfix/meshd-$1: $2" "/etc/postfix/meshd-$1: $3" || return 0
	cp "$share/setup/postfix-$1" "/etc/postfix/meshd-$1"
	note file "/etc/postfix/meshd-$1"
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
		put_at "$server/${code#*/}" 454 "Mail for other domains gets \"try again later\", and isn't returned." \
			"El correo para otros dominios recibe \"intenta más tarde\", y no se devuelve."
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
	[ -z "$(ss -Hlntp 'sport = :25' | grep pid= | grep -vw "pid=$pid")" ] || refuse \
		"Friends have to reach Postfix at $vpn_address. It can't listen at all addresses, since another program has port 25 at one of them.
Let Postfix start after the VPN. Then type: postconf -e \"inet_interfaces = $now $vpn_address\"; postfix stop; postfix start. Then type this again." \
		"Los amigos tienen que llegar a Postfix en $vpn_address. No puede escuchar en todas las direcciones: otro programa tiene el puerto 25 en una.
Haz que Postfix arranque después de la VPN. Después escribe: postconf -e \"inet_interfaces = $now $vpn_address\"; postfix stop; postfix start. Después escribe esto otra vez."
}

# Postfix listens at the VPN's address. By its name alone it wouldn't start before the VPN is up.
listen() {
	case " $(words "$(postconf -hx inet_interfaces)") " in
	*" all "* | *" $vpn_address "*) ;;
	*)
		from=$(only_addresses)
		put inet_interfaces all "Friends reach this server by the VPN." "Los amigos llegan a este servidor por la VPN."
		for setting in $from; do
			put "${setting%%=*}" "${setting#*=}" "Your own mail leaves from the same address as before." \
				"Tu propio correo sale de la misma dirección que antes."
		done
		must_restart=yes
		;;
	esac
	case $vpn_address/$(postconf -h inet_protocols) in
	*:*/ipv4)
		for client in $(postconf -M | awk '$8 == "smtp" && $1 !~ /^(mesh|by-friends)$/ { print $1 "/" $2 }'); do
			put_at "$client/inet_protocols" ipv4 "Your own mail leaves by IPv4, as before." "Tu propio correo sale por IPv4, como antes."
		done
		put inet_protocols all "The VPN has IPv6 addresses." "La VPN tiene direcciones IPv6."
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
			[ "$(get "${list%mynetworks}syslog_name")" = friends ] || add_at first "$list" "!$network" "Nobody there can send mail to the world through this server." \
				"Nadie de ahí puede enviar correo al mundo por este servidor."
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
