# SPDX-License-Identifier: GPL-3.0-or-later
#
# meshctl doctor: looks for what is wrong on this machine. A check and its cure each; what stands first is to be cured first,
# since the rest may follow from it. It changes nothing. Whether mail arrives is said by `meshctl status`.
set -u
. "$share/lib.sh"
export LC_ALL=C
faults=0

# fault ENGLISH SPANISH CURE [CURE_IN_SPANISH]
fault() {
	faults=$((faults + 1))
	say "$1" "$2"
	say "  To do: $3" "  Por hacer: ${4:-$3}"
}

# advise: the same of what is good, and could be better.
advise() {
	say "$1" "$2"
	say "  Advice: $3" "  Consejo: ${4:-$3}"
}

# last_words UNIT [OPTION...]: why it may have ended; nothing, if nobody knows.
last_words() {
	unit=$1
	shift
	journalctl -q -n 9 -o cat -u "$unit" "$@" 2>/dev/null | grep -v ': Consumed ' | tail -n 1
}

# --- the VPN ----------------------------------------------------------------------------------------------------

device=$(ip -o address show to "$vpn_address" | awk '{ print $2; exit }')
if [ -z "$device" ] && [ -e "/etc/tinc/$net" ]; then
	fault "The VPN is down: this machine doesn't have the address $vpn_address." "La VPN no funciona: esta máquina no tiene la dirección $vpn_address." \
		"systemctl restart tinc@$net"
elif [ -z "$device" ]; then
	fault "This machine doesn't have the address $vpn_address." "Esta máquina no tiene la dirección $vpn_address." \
		"start the VPN, or write its right address into $etc/meshd.conf: vpn_address" \
		"haz funcionar la VPN, o escribe su dirección correcta en $etc/meshd.conf: vpn_address"
fi

# --- the disk ---------------------------------------------------------------------------------------------------

for directory in /var/spool /var/lib; do
	free=$(df -Pm "$directory" | awk 'NR == 2 { print $4 }')
	large="du -axh $(df -P "$directory" | awk 'NR == 2 { print $6 }') | sort -h | tail"
	[ "$free" -ge 200 ] || fault "The disk with $directory is full. It has $free MB left." "El disco con $directory está lleno. Le quedan $free MB." \
		"delete what you don't need. To see what is large, type: $large" "borra lo que no necesitas. Para ver qué ocupa lugar, escribe: $large"
done

# --- root's files -----------------------------------------------------------------------------------------------

open=$(find "$etc" \( ! -user root -o -perm /022 \) ! -type l -print -quit)
[ -z "$open" ] || fault "Not only root can change $open." "No solo root puede cambiar $open." "chown root $open; chmod go-w $open"
[ -z "$(find "$etc/key" -perm /007)" ] || fault "Everybody on this machine can read its secret key." "Todos en esta máquina pueden leer su clave secreta." \
	"chmod o= $etc/key"

# --- meshd ------------------------------------------------------------------------------------------------------

if ! meshctl --net "$net" metrics >/dev/null 2>&1; then
	last=$(last_words "meshd@$net")
	fault "meshd doesn't run.${last:+ Its last words: $last}" "meshd no funciona.${last:+ Lo último que dijo: $last}" "systemctl enable --now meshd@$net"
fi
other=$(as_meshd find "$var" ! -user meshd -print -quit 2>/dev/null)
[ -z "$other" ] || fault "meshd can't change $other." "meshd no puede cambiar $other." "chown -hR meshd $var"
other=$(ss -Hlntp "sport = :$port" | sed -n 's/.*users:(("\([^"]*\)",pid=\([0-9]*\).*/\1 \2/p' | grep -v '^meshd ' | head -n 1)
[ -z "$other" ] || fault "Another program has port $port, which meshd needs: ${other% *}" "Otro programa tiene el puerto $port, que meshd necesita: ${other% *}" \
	"stop that program. For now, type: kill ${other##* }" "detén ese programa. Por ahora, escribe: kill ${other##* }"

# --- the mail server --------------------------------------------------------------------------------------------

case $mta in exim) service=exim4 ;; *) service=$mta ;; esac
cure="systemctl restart $service" spanish=
[ "$mta" != other ] || cure="let it take mail at $vpn_address, port 25. Is it Postfix? Write into $etc/meshd.conf: mta postfix" \
	spanish="haz que reciba correo en $vpn_address, puerto 25. ¿Es Postfix? Escribe en $etc/meshd.conf: mta postfix"
own=$(as_meshd meshd --net "$net" --job own </dev/null 2>&1)
case $relay$domains:$own in
no:*) ;; # this server needs none
*"up
greets"*) ;;
*)
	why=$(printf '%s\n' "$own" | sed -n 's/^down //p; $p' | head -n 1)
	listens=$(ss -Hlnt 'sport = :25' | awk '{ print $4 }')
	if [ "$mta" != other ] && [ -n "$listens" ] && ! printf '%s\n' "$listens" | grep -qv '^127\.\|^\[::1\]'; then
		[ -z "$domains" ] && part=relay || part=home
		fault "Your mail server takes mail from this machine only: $why" "Tu servidor de correo solo recibe correo de esta misma máquina: $why" \
			"meshctl setup $part | sh"
	elif [ -n "$device" ]; then
		last=$(last_words "$service*" -p err)
		fault "Your mail server doesn't answer: $why.${last:+ Its last error: $last}" \
			"Tu servidor de correo no responde: $why.${last:+ Su último error: $last}" "$cure" "$spanish"
	fi
	;;
esac

# --- the name server --------------------------------------------------------------------------------------------

name_server=
for place in nsd:/etc/nsd/nsd.conf.d knot:/etc/knot named:/etc/bind pdns:/etc/powerdns/pdns.d; do
	[ "$publish" = no ] || [ ! -e "${place#*:}/meshd.conf" ] || name_server=${place%%:*}
done
for pool in ${name_server:+$pools}; do
	[ "$(echo "$pool" | as_meshd meshd --net "$net" --job serial)" = 0 ] || continue
	last=$(last_words $name_server -p err)
	fault "Your name server doesn't answer for $pool.${last:+ Its last error: $last}" \
		"Tu servidor de nombres no responde por $pool.${last:+ Su último error: $last}" "systemctl restart $name_server"
	publish=no # until then nothing else can be said of it
	break
done

# --- what setup changes -----------------------------------------------------------------------------------------

parts=$([ "$relay" = no ] || echo relay)
[ -z "$domains" ] || parts="$parts home"
[ "$publish" = no ] || parts="$parts dns"
[ "$mta" != other ] || parts=$(echo "$parts" | grep -o dns || :)
[ -n "$device" ] || parts= # without the VPN nothing can be said of them
for part in $parts; do
	missing=$(LC_ALL=${MESHD_LANGUAGE:-C} meshctl --net "$net" setup "$part" | sh -s -- --check 2>&1)
	case $? in
	0) continue ;;
	3)
		log=$(postconf -h maillog_file 2>/dev/null)
		last=$({ tail -n 200 "${log:-/dev/null}"; journalctl -q -n 200 -o cat -u "$service*"; } 2>/dev/null | sed -n 's/.*warning: //p' | tail -n 1)
		fault "$missing${last:+
The last warning in its log: $last}" "$missing${last:+
La última advertencia en su registro: $last}" \
			"does a service not run? Start it. Does a rule refuse your friends? Let the addresses of your VPN pass" \
			"¿hay un servicio que no funciona? Arráncalo. ¿Hay una regla que rechaza a tus amigos? Deja pasar las direcciones de tu VPN"
		continue
		;;
	esac
	missing=$(printf '%s\n' "$missing" | head -n 3) # the title, the first setting, and what it is for
	fault "$missing" "$missing" "meshctl setup $part | sh"
done

# --- the firewall -----------------------------------------------------------------------------------------------

# Its rules can't be judged by reading them. But where it shuts out what no rule allows, and none names a port, that port is
# probably shut.
rules=$({ nft list ruleset; iptables-legacy-save; } 2>/dev/null)

# FAMILY TABLE CHAIN of the first one that does. Others, such as fail2ban's, let in what they don't know.
shuts=$(printf '%s\n' "$rules" | awk '/^table/ { table = $2 " " $3 } /^\tchain/ { chain = $2; inside = 0 } /hook input/ { inside = 1 }
	/^:INPUT DROP|^-A INPUT -j (DROP|REJECT)/ { print "ip filter INPUT"; exit }
	inside && /policy drop|^[ \t]*(counter packets [0-9]* bytes [0-9]* )?(drop|reject.*)$/ { print table, chain; exit }')

# opens PROTOCOL PORT DEVICE
opens() {
	printf '%s\n' "$rules" | grep 'accept\|ACCEPT' | grep -q "$1 dport \([^a-z]*[^0-9]\)\{0,1\}$2\([^0-9].*\)\{0,1\}accept\|-p $1 .*--dports* \([0-9,:]*,\)\{0,1\}$2[ ,].*ACCEPT\|iifname \"$3\" [^a-z]*\(counter [a-z0-9 ]*\)\{0,1\}accept\|-i $3 -j ACCEPT"
}

# port PROTOCOL PORT DEVICE
port() {
	if opens "$@"; then return; fi
	if ufw status 2>/dev/null | grep -q '^Status: active'; then
		cure="ufw allow $2/$1"
	elif firewall-cmd --state >/dev/null 2>&1; then
		cure="firewall-cmd --permanent --add-port=$2/$1; firewall-cmd --reload"
	else
		case $shuts in
		ip*" filter INPUT") cure="iptables -I INPUT -p $1 --dport $2 -j ACCEPT; ip6tables -I INPUT -p $1 --dport $2 -j ACCEPT" ;;
		*) cure="nft insert rule $shuts $1 dport $2 accept" ;;
		esac
		fault "The firewall probably shuts $1 port $2. Write the same rule into the file of your firewall, too. Else it ends with the next start." \
			"El firewall probablemente cierra el puerto $2 de $1. Escribe la misma regla también en el archivo de tu firewall. Si no, se pierde al reiniciar." "$cure"
		return
	fi
	fault "The firewall probably shuts $1 port $2." "El firewall probablemente cierra el puerto $2 de $1." "$cure"
}

if [ -n "$shuts" ]; then
	[ "$relay" = no ] || port tcp 25 -
	[ "$publish" = no ] || { port udp 53 - && port tcp 53 -; }
	port tcp "$port" "${device:--}"
	[ -z "$domains" ] || [ "$ingress_port" = 0 ] || port tcp "$ingress_port" "${device:--}"
fi

reasons=$faults # why others may not reach this machine

# --- tinc -------------------------------------------------------------------------------------------------------

# value NAME FILE: of tinc's settings, a line each.
value() {
	sed -n "s/^[[:blank:]]*$1[[:blank:]=]*\([^[:blank:]]*\).*/\1/Ip" "$2" 2>/dev/null
}

own=$(value Name "$tinc/tinc.conf")
friend=$(value ConnectTo "$tinc/tinc.conf")
address=$(value Address "$tinc/hosts/$own" | head -n 1)
port=$(value Port "$tinc/hosts/$own")
[ -z "$own" ] || [ -z "$public4" ] || [ -z "$shuts" ] || { port tcp "${port:-655}" - && port udp "${port:-655}" -; }
case $address:$friend in
:*[!A-Za-z0-9_]* | *:) ;; # it knows several, or it is one whom others find
:*)
	other=$(grep -lis '^[[:blank:]]*Address' "$tinc/hosts/"* | sed 's#.*/##' | grep -vx "$friend\|$own" | head -n 1)
	if [ -n "$other" ]; then
		cure="echo 'ConnectTo = $other' >>$tinc/tinc.conf; systemctl restart tinc@$net" spanish=
	elif grep -qs '^# Made by meshctl' "$tinc/tinc.conf"; then
		cure="exchange keys with a second friend who has a public address. Type: meshctl friend"
		spanish="intercambia claves con un segundo amigo que tenga dirección pública. Escribe: meshctl friend"
	else
		cure="choose a second friend who has a public address. Give him your file $tinc/hosts/$own, and put his file into the same directory. NAME is the name of that file. Type: echo 'ConnectTo = NAME' >>$tinc/tinc.conf; systemctl restart tinc@$net"
		spanish="elige un segundo amigo que tenga dirección pública. Dale tu archivo $tinc/hosts/$own, y pon su archivo en el mismo directorio. NOMBRE es el nombre de ese archivo. Escribe: echo 'ConnectTo = NOMBRE' >>$tinc/tinc.conf; systemctl restart tinc@$net"
	fi
	known=$(sed -n "s/ .* $(echo "$friend" | tr _ :) .*//p" "$etc/friends") # tinc.sh calls him by his address
	friend=${known:-$friend}
	advise "Your VPN works, but it finds your friends only with the help of $friend. If that server is down when yours starts, nobody finds you." \
		"Tu VPN funciona, pero encuentra a tus amigos solamente con la ayuda de $friend. Si ese servidor está caído cuando arranca el tuyo, nadie te encuentra." "$cure" "$spanish"
	;;
"$public4":* | *[!0-9.]*:*) ;;
*)
	[ -z "$public4" ] || [ -n "$(ip -o address show to "$address")" ] || fault "tinc tells your friends that this server is at $address. It is at $public4." \
		"tinc les dice a tus amigos que este servidor está en $address. Está en $public4." \
		"write it into $tinc/hosts/$own, and ask your friends to do the same: Address = $public4" \
		"escríbela en $tinc/hosts/$own, y pídeles a tus amigos que hagan lo mismo: Address = $public4"
	;;
esac

# --- public DNS, and the clock ----------------------------------------------------------------------------------

for pool in $pools; do
	if ! above=$(echo "$pool" | as_meshd meshd --net "$net" --job servers 2>&1); then
		reasons=1
		fault "This machine can't ask DNS: $above." "Esta máquina no puede preguntarle al DNS: $above." \
			"write a resolver there that answers, such as your provider's. In /etc/resolv.conf it is: nameserver ADDRESS" \
			"escribe ahí un resolver que responda, por ejemplo el de tu proveedor. En /etc/resolv.conf es: nameserver DIRECCIÓN"
		break
	fi
	case $above in
	*" error "*) fault "The name servers of ${pool#*.} don't answer: ${above#* error }" "Los servidores de nombres de ${pool#*.} no responden: ${above#* error }" \
		"ask the person who has ${pool#*.}" "pregúntale a quien tiene ${pool#*.}" ;;
	esac
done
# What other records say of the MX. It names friends' servers now.
for domain in $domains; do
	hosts=$(echo "$domain" | as_meshd meshd --net "$net" --job mx 2>/dev/null | sed -n 's/.* mx [0-9]* //p')
	others=$hosts
	for pool in $pools; do others=$(printf '%s\n' "$others" | grep -v "[.]$pool\$"); done
	[ "$hosts" != "$others" ] || continue
	spf=$(echo "$domain" | as_meshd meshd --net "$net" --job texts 2>/dev/null | grep -i '"v=spf1' | tr -d '"')
	case "$relay$public4 $spf " in
	yes* | "no "* | *" ip4:$public4 "*) ;;
	*" mx "* | *" +mx "*)
		fault "The SPF record of $domain says \"mx\". Without the old MX these are your friends' servers, and others refuse your own letters." \
			"El registro SPF de $domain dice \"mx\". Sin el MX viejo son los servidores de tus amigos, y los demás rechazan tus propios mensajes." \
			"add to it: ip4:$public4" "agrégale: ip4:$public4"
		;;
	esac
	policy=$(as_meshd curl -fsS --max-time 10 "https://mta-sts.$domain/.well-known/mta-sts.txt" 2>/dev/null | tr -d '\r')
	case $policy in *mode:*enforce*) ;; *) continue ;; esac
	# The pool's names have no certificate. So a friend's server has to stand in the MX by its own name, too.
	friends=$(as_meshd getent ahostsv4 $(printf '%s\n' "$hosts" | grep -vxF "$others") | cut -d ' ' -f 1 | grep -vxF "$public4")
	for pattern in $(printf '%s\n' "$policy" | sed -n 's/^mx: *//p'); do
		for host in $others; do
			case $host in $pattern) ;; *) continue ;; esac
			! as_meshd getent ahostsv4 "$host" | cut -d ' ' -f 1 | grep -qxF "$friends" || continue 3
		done
	done
	fault "The MTA-STS policy of $domain says \"enforce\", and names no friend's server of your MX. Without the old MX large providers can't write to you." \
		"La política MTA-STS de $domain dice \"enforce\", y no nombra el servidor de ningún amigo de tu MX. Sin el MX viejo los grandes proveedores no pueden escribirte." \
		"name your friends' mail servers by their own names, such as mail.ana.example, in the policy and in the MX, before the MX that you have" \
		"nombra los servidores de correo de tus amigos por sus propios nombres, por ejemplo mail.ana.example, en la política y en el MX, antes del MX que tienes"
done
case $(timedatectl show -p CanNTP -p NTPSynchronized --value 2>/dev/null | paste -sd:) in
yes:no) cure="timedatectl set-ntp true" ;;
no:no) cure="apt install systemd-timesyncd" ;;
*) cure= ;;
esac
[ -z "$cure" ] || fault "Nobody sets this machine's clock. It says: $(date)" "Nadie pone en hora esta máquina. Su reloj dice: $(date)" "$cure"

# Who was sent here by `meshctl status` isn't sent back there. 6: from friends to this server.
status=$(LC_ALL=${MESHD_LANGUAGE:-C} meshctl --net "$net" --json status 2>/dev/null)
words=$(printf '%s' "$status" | sed 's/","cure":"meshctl doctor".*//; s/.*"text":"//; s/\\\(.\)/\1/g')
[ "$ingress_port" != 0 ] || ingress_port=25
if [ $reasons = 0 ]; then
	case $status in
	*'"broken":6,'*)
		fault "This machine is in order, but friends can't bring mail. $words" \
			"Esta máquina está en orden, pero los amigos no pueden traer correo. $words" \
			"let the addresses of your VPN reach port $ingress_port. A firewall or a rule of your mail server shuts them out" \
			"deja que las direcciones de tu VPN lleguen al puerto $ingress_port. Un firewall o una regla de tu servidor de correo las excluye"
		;;
	*'"outside":true'*)
		fault "This machine is in order, but the Internet doesn't reach it at $public4." "Esta máquina está en orden, pero Internet no llega a ella en $public4." \
			"is this your public address? Then let port 25 through at your router, and ask your provider whether he shuts it. Who publishes needs port 53, too" \
			"¿es esta tu dirección pública? Entonces abre el puerto 25 en tu router, y pregúntale a tu proveedor si lo cierra. Quien publica necesita también el puerto 53"
		;;
	*'"cure":"meshctl doctor"'*)
		say "The doctor finds no reason for this: $words Have you just cured it? Then type: meshctl check" \
			"El doctor no encuentra la causa de esto: $words ¿Lo acabas de arreglar? Entonces escribe: meshctl check"
		exit 1
		;;
	esac
fi
[ $faults = 0 ] && say "Nothing is wrong on this machine. To see whether mail arrives, type: meshctl status" \
	"No hay nada mal en esta máquina. Para ver si llega el correo, escribe: meshctl status"
