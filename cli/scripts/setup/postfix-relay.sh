# SPDX-License-Identifier: GPL-3.0-or-later
#
# Postfix takes mail for friends, and hands it on to their homes.
part=relay

# --- what must not be -------------------------------------------------------------------------------------------

other=$(postconf -hx transport_maps | tr ', ' '\n\n' | sed -n 's#^proxy:lmdb:\(.*/meshd/.*\)/tables/transport$#\1#p' | grep -vFx "$var" || :)
[ -z "$other" ] || refuse "This Postfix takes mail for another net already: $other. It can do so for one net only." \
	"Este Postfix ya recibe correo para otra red: $other. Solo puede hacerlo para una red."
mx_backup=$({ postconf -n; postconf -P; } | grep -w permit_mx_backup || :)
[ -z "$mx_backup" ] || refuse "Take permit_mx_backup out of Postfix' settings. It opens this server to everybody who names it in an MX:
$mx_backup" "Quita permit_mx_backup de los ajustes de Postfix. Abre este servidor a cualquiera que lo nombre en un MX:
$mx_backup"
[ -z "$(postconf -h relay_recipient_maps)" ] || refuse \
	"relay_recipient_maps is set, so friends' recipients would be refused. Type: postconf -X relay_recipient_maps
For domains that you relay yourself, put reject_unverified_recipient into smtpd_recipient_restrictions." \
	"relay_recipient_maps está puesto, y los destinatarios de tus amigos serían rechazados. Escribe: postconf -X relay_recipient_maps
Para dominios que tú mismo retransmites, pon reject_unverified_recipient en smtpd_recipient_restrictions."
if [ "$outbound_limit" != 0 ]; then
	own_port 2587 "outbound_limit no"
	[ -z "$(postconf -hx relayhost; printf '%s\n' "$world" "$(postconf -hx default_transport)" | grep ':.')" ] || refuse \
		"This server gives its mail to a smarthost. Receivers would refuse friends' mail from there. Write into $etc/meshd.conf: outbound_limit no" \
		"Este servidor da su correo a un smarthost. Desde ahí, los destinatarios rechazarían el correo de tus amigos. Escribe en $etc/meshd.conf: outbound_limit no"
	from=$(postconf -P smtp/unix/smtp_bind_address 2>/dev/null | sed 's/.*= *//')
	[ -n "$from" ] || from=$(postconf -hx smtp_bind_address)
	[ -n "$from" ] || from=$(only_addresses | sed -n 's/^smtp_bind_address=//p')
	[ -n "$from" ] || from=$(ip -4 route get 192.0.2.1 2>/dev/null | sed -n 's/.* src \([^ ]*\).*/\1/p')
	[ -z "$(ip -o address show to "$public4")" ] || [ "${from:-$public4}" = "$public4" ] || refuse \
		"Your mail server writes to others from $from, not from $public4. Receivers would refuse friends' mail.
Can the Internet reach it at $from, port 25, too? Then write into $etc/meshd.conf: public_address $from. If not: outbound_limit no" \
		"Tu servidor de correo escribe a otros desde $from, no desde $public4. Los destinatarios rechazarían el correo de tus amigos.
¿Internet llega a él también en $from, puerto 25? Entonces escribe en $etc/meshd.conf: public_address $from. Si no: outbound_limit no"
fi
free_port_25
[ -d "$var" ] || refuse "meshd hasn't run yet. Type: systemctl enable --now meshd@$net. Then type this again." \
	"meshd todavía no funcionó nunca. Escribe: systemctl enable --now meshd@$net. Después escribe esto otra vez."
offer relay "$relay"
shut_out_vpn
listen
defer_strangers
[ "$(get "$(place smtpd_tls_security_level)")" != encrypt ] ||
	put smtpd_tls_security_level may "Some senders have no TLS. Their letters would come back to them." \
		"Algunos remitentes no tienen TLS. Sus mensajes les serían devueltos."
put allow_untrusted_routing no "Strangers can't send by USER%OTHER@DOMAIN." "Los desconocidos no pueden enviar con USER%OTHER@DOMAIN."
# A mailbox's limit must not be lower than a letter's.
for name in mailbox_size_limit virtual_mailbox_limit message_size_limit; do
	now=$(get "$(place $name)" -x)
	[ "$now" = 0 ] || [ "$now" -ge 51200000 ] || put $name 51200000 "Friends take letters of 50 MB. Who writes one gets it back from a relay that takes less." \
		"Los amigos reciben mensajes de 50 MB. Un relay que recibe menos los devuelve a quien los escribió."
done

# --- the tables -------------------------------------------------------------------------------------------------

if ! postconf -m | grep -qx lmdb; then
	if todo "The package postfix-lmdb: Postfix reads its tables while meshd writes them." \
		"El paquete postfix-lmdb: Postfix lee sus tablas mientras meshd las escribe."; then
		apt-get install -y postfix-lmdb </dev/null && postconf -m | grep -qx lmdb
	fi
fi
own_tables postfix
# Postfix reads them without root's rights, and only if they are named here. By default all are that main.cf names, but none of master.cf.
if [ -n "$(postconf -n proxy_read_maps)" ] || [ "$(place smtpd_client_restrictions)$(place smtpd_recipient_restrictions)" != \
	smtpd_client_restrictionssmtpd_recipient_restrictions ]; then
	for name in relay_domains transport access recipients probe; do
		add last proxy_read_maps "proxy:lmdb:$tables/$name" "Postfix may read this table." "Postfix puede leer esta tabla."
	done
fi

add last transport_maps "proxy:lmdb:$tables/transport" "To which home the mail of a domain goes. Your own tables come first." \
	"A qué casa va el correo de un dominio. Tus propias tablas van primero."
put_at "$server/max_use" 1 "A new friend's mail is taken at once. A server process that has refused it before would go on refusing it." \
	"El correo de un amigo nuevo se recibe enseguida. Un proceso del servidor que ya lo rechazó lo seguiría rechazando."
# Postfix asks a table for the domains above a name, too, unless there are patterns in it. Who relays a domain doesn't relay those below it.
add last relay_domains "pipemap:{regexp:{{/(.+)/ \$\$1}},proxy:lmdb:$tables/relay_domains}" "Whose mail is taken here." "De quién se recibe correo aquí."
put fast_flush_domains static:all "Waiting mail leaves as soon as its home is back." "El correo que espera sale apenas vuelve su casa."

# --- mail to homes ----------------------------------------------------------------------------------------------

# Programs for SRS put an address of this server into the place of each sender. The same program knows who it was.
senders=
for map in $(words "$(postconf -hx sender_canonical_maps)"); do
	changed=$(postmap -q x@example.com "$map" 2>/dev/null) || continue
	for back in $(words "$(postconf -hx recipient_canonical_maps)"); do
		[ "$(postmap -q "$changed" "$back" 2>/dev/null)" != x@example.com ] || senders=$back
	done
done

own_file answers "what a home's answers mean." "qué significan las respuestas de una casa."
# Settings for your other mail, such as a smarthost and its password, must not touch friends' mail. So each has a value of its own.
own_service mesh/unix "- - $(chroot_of smtp/unix) - 200" smtp "Mail to homes gets a client of its own. It gives mail only to servers that show the right key." \
	"El correo a las casas tiene su propio cliente. Solo entrega correo a servidores que muestran la clave correcta." <<END
syslog_name=postfix/mesh
smtp_tls_security_level=fingerprint
smtp_tls_policy_maps=proxy:lmdb:$tables/transport
smtp_tls_fingerprint_digest=sha256
smtp_tls_fingerprint_cert_match=
smtp_tls_wrappermode=no
smtp_tls_servername=
smtp_tls_cert_file=
smtp_tls_eccert_file=
smtp_tls_dcert_file=
smtp_tls_chain_files=
smtp_sasl_auth_enable=no
smtp_fallback_relay=
smtp_bind_address=
smtp_bind_address6=
smtp_generic_maps=$senders
smtp_header_checks=
smtp_mime_header_checks=
smtp_nested_header_checks=
smtp_body_checks=
smtp_line_length_limit=65000
smtp_never_send_ehlo=no
smtp_discard_ehlo_keywords=
smtp_discard_ehlo_keyword_address_maps=
smtp_pix_workaround_maps=
smtp_reply_filter=regexp:/etc/postfix/meshd-answers
smtp_address_verify_target=rcpt
soft_bounce=no
smtp_delivery_status_filter=regexp:/etc/postfix/meshd-answers
END
put mesh_destination_concurrency_limit 2 "A home that lets this server wait holds up nobody else's mail." \
	"Una casa que hace esperar a este servidor no demora el correo de los demás."
[ -z "$(postconf -h tls_required_enable 2>/dev/null)" ] ||
	put tls_required_enable no "No letter can ask to be given to a server with a wrong key." \
		"Ningún mensaje puede pedir que lo entreguen a un servidor con una clave equivocada."

# A letter that it throws away is lost, and nobody hears of it.
file=/etc/amavis/conf.d/60-meshd
if [ -d ${file%/*} ] && [ ! -e $file ] && todo "amavis throws away letters with programs in them. Friends' letters it only marks." \
	"amavis tira los mensajes que traen programas. Los de tus amigos solo los marca."; then
	note file $file
	echo 'push @banned_files_lovers_maps, [map({ "!$_" } grep({ $_ ne "." } @local_domains_acl), qw('"$domains"')), "."]; 1;' >$file
	restart amavis
fi

# --- recipients -------------------------------------------------------------------------------------------------

put smtpd_delay_reject yes "Rules are asked when the recipient is known." "Las reglas se preguntan cuando se conoce el destinatario."
add first smtpd_client_restrictions "check_recipient_access proxy:lmdb:$tables/probe" \
	"Friends test from outside whether this server can be reached. They get their answer before all other rules." \
	"Los amigos prueban desde afuera si se llega a este servidor. Reciben su respuesta antes de todas las demás reglas."
where=last
case " $(words "$(get "$(place smtpd_recipient_restrictions)" -x)") " in
*" permit "* | *" reject "* | *" defer "* | *" permit_auth_destination "*) where=first ;;
esac
add $where smtpd_recipient_restrictions "check_recipient_access unionmap:{proxy:lmdb:$tables/recipients,proxy:lmdb:$tables/access}" \
	"The home is asked whether it has this recipient." "Se pregunta a la casa si tiene este destinatario."
put unverified_recipient_reject_code 550 "The sender hears at once of an unknown recipient." \
	"El remitente sabe enseguida que el destinatario no existe."
for name in address_verify_negative_expire_time address_verify_negative_refresh_time; do
	put $name 60s "A new mailbox gets its mail soon." "Un buzón nuevo recibe pronto su correo."
done
put address_verify_poll_delay 1s "The first letter to somebody is answered after 1 s, not 3 s." \
	"El primer mensaje a alguien se responde en 1 s, no en 3 s."

# --- waiting ----------------------------------------------------------------------------------------------------

for name in maximal_queue_lifetime bounce_queue_lifetime; do
	case $(postconf -h $name) in 1[4-9]d | [2-9][0-9]d | *[0-9][0-9][0-9]d | [2-9]w | [1-9][0-9]w) continue ;; esac
	put $name 14d "A home may be away for a holiday. Your own users, too, hear only then that a letter didn't arrive." \
		"Una casa puede faltar durante unas vacaciones. También tus usuarios saben solo entonces que un mensaje no llegó."
done
put delay_warning_time 0h "While a letter waits, nobody gets a warning. The sender of spam is often an innocent person." \
	"Mientras un mensaje espera, nadie recibe un aviso. El remitente de spam suele ser una persona inocente."
[ -n "$(postconf -h best_mx_transport)" ] ||
	put best_mx_transport "retry:4.4.6 its MX leads to this server, which doesn't take its mail yet" \
		"Your users can write to a friend who is new here: the letter waits." \
		"Tus usuarios pueden escribir a un amigo que es nuevo aquí: el mensaje espera."
[ "$(postconf -h smtpd_forbid_bare_newline)" != no ] ||
	put smtpd_forbid_bare_newline normalize "Nobody can hide a second letter in a letter." "Nadie puede esconder un segundo mensaje en un mensaje."

# --- friends' own mail to the world -----------------------------------------------------------------------------

if [ "$outbound_limit" != 0 ]; then
	put smtp_address_preference ipv4 "Receivers look up whether friends' mail may come from here. The IPv4 address is always named." \
		"Los destinatarios miran si el correo de tus amigos puede venir de aquí. La dirección IPv4 siempre está nombrada."
	friends_key /etc/postfix/friends.pem
	own_file hops "friends' mail doesn't tell from which server it came." "el correo de tus amigos no dice de qué servidor vino."
	own_service let-out-ask/unix "- n n - 0" "spawn user=meshd argv=$share/let-out $net" "It asks meshd whose mail may leave here." \
		"Pregunta a meshd de quién es el correo que puede salir por aquí." </dev/null
	own_service let-out-headers/unix "n - $(chroot_of cleanup/unix) - 0" cleanup "It changes headers of friends' mail only." \
		"Cambia cabeceras solo del correo de tus amigos." <<END
sender_canonical_maps=
header_checks=regexp:/etc/postfix/meshd-hops
mime_header_checks=
nested_header_checks=
body_checks=
END
	own_service 2587/inet "n - $(chroot_of "$server") - -" smtpd "Here friends bring their own mail, each from her own domains. Nobody else can use it." \
		"Por aquí tus amigos traen su propio correo, cada uno desde sus dominios. Nadie más puede usarlo." <<END
syslog_name=let-out
smtpd_delay_reject=yes
smtpd_client_restrictions=
smtpd_helo_restrictions=
smtpd_sender_restrictions=
smtpd_relay_restrictions=check_policy_service,unix:private/let-out-ask,defer
smtpd_recipient_restrictions=
smtpd_data_restrictions=
smtpd_end_of_data_restrictions=
smtpd_policy_service_default_action=DUNNO
smtpd_reject_unlisted_sender=no
smtpd_sasl_auth_enable=no
smtpd_milters=
smtpd_proxy_filter=
receive_override_options=
cleanup_service_name=let-out-headers
smtpd_tls_security_level=may
smtpd_tls_wrappermode=no
smtpd_tls_ask_ccert=yes
smtpd_tls_fingerprint_digest=sha256
smtpd_tls_chain_files=/etc/postfix/friends.pem
END
fi

finish_postfix
