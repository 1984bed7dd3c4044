# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by outbound.sh, and shares its variables
#
# Prints the lines that make the operator's mail server send through the smarthost port. They depend on what
# its files say now, if we can read them; in the image we can't. Each line to type or to copy begins with two
# blanks. tests/e2e/test_way_out.py applies them as they are.
#
# To add a server: a name in SMARTHOST_SERVERS, a function, and a case in print_smarthost_lines.

SMARTHOST_SERVERS='Postfix Exim OpenSMTPD mox docker-mailserver mailcow Mailu container other'
# Exim takes an address of an interface for its own, and freezes the mail. 127.0.0.25 is none.
HOST_ADDRESS=127.0.0.25
CONTAINER_ADDRESS=169.254.25.25

# --- Which server it is ---

# find_sending_server: sets $server to one of SMARTHOST_SERVERS.
find_sending_server() {
	if [ -n "$named_server" ]; then
		server=$named_server
	elif home_options | grep -qw container; then
		server=container
	elif [ -n "$home_host" ] && ! is_own_address "$home_host"; then
		die "Your mail server is at %s. Only one on this machine can send through the exits." \
			"$home_host"
	elif in_image; then
		server=other
	else
		server=$(server_at "$((home_port == 0 ? 25 : home_port))")
	fi
	case $server/$mta in
	smtpd/*) server=OpenSMTPD ;;
	'?/exim') server=Exim ;;
	'?/postfix') ! has_own_postfix || server=Postfix ;;
	esac
	has_word "$SMARTHOST_SERVERS" "$server" || server=other
}

# --- Servers on this machine ---

begin_commands() {
	info "To make %s send this way, type:" "$server"
}

# postfix_value PARAMETER: prints nothing in the image, whose postconf knows only the relay.
postfix_value() {
	in_image || postconf -h "$1" 2>/dev/null || :
}

has_sasl_plain() {
	# shellcheck disable=SC2086 # a pattern
	set -- $sasl_plugin_dir/libplain.so
	! in_image && [ -e "$1" ]
}

print_postfix() {
	table=texthash:$postfix_config_dir/smarthost
	level=$(postfix_value smtp_tls_security_level)
	has_word 'encrypt dane' "${level:-none}" || level=may # the others want no TLS, or a CA's certificate
	other_tables=$(postfix_value smtp_sasl_password_maps | sed "s|$table,* *||; s/'/'\\\\''/g")
	begin_commands
	has_sasl_plain || echo "  apt install libsasl2-modules"
	cat <<END
  (umask 077; echo '[$HOST_ADDRESS]:925 mesh:$password' >$postfix_config_dir/smarthost)
  postconf -e 'relayhost = [$HOST_ADDRESS]:925' 'smtp_tls_security_level = $level'
  postconf -e 'smtp_sasl_auth_enable = yes' 'smtp_sasl_security_options = noanonymous'
  postconf -e 'smtp_sasl_password_maps = $table${other_tables:+, $other_tables}'
END
	# An earlier smarthost may have left these.
	[ "$(postfix_value smtp_tls_wrappermode)" != yes ] || echo "  postconf -X smtp_tls_wrappermode"
	[ -z "$(postfix_value smtp_sasl_mechanism_filter)" ] ||
		echo "  postconf -X smtp_sasl_mechanism_filter"
	case $(postfix_value default_transport) in
	error* | *:?*) echo "  postconf -X default_transport" ;;
	esac
	echo "  systemctl reload postfix"
}

# exim_is_split: succeeds if Exim reads conf.d.
exim_is_split() {
	grep -qs "^dc_use_split_config='true'" "$exim_config_dir/update-exim4.conf.conf"
}

# exim_smarthost_signs FILE...: succeeds if the transport for smarthosts has an option for DKIM.
exim_smarthost_signs() {
	cat "$@" 2>/dev/null | sed -n '/^remote_smtp_smarthost:/,/^[a-z_]*:$/p' | grep -q '^ *dkim_domain'
}

# Debian's transport for smarthosts ignores the DKIM macros, so it gets the lines of the usual transport.
print_exim_dkim() {
	dkim_lines='/^[.]ifdef DKIM_/,/^[.]endif/'
	transport=conf.d/transport/30_exim4-config_remote_smtp
	if ! exim_is_split; then
		exim_smarthost_signs "$exim_config_dir/exim4.conf.template" ||
			echo "  grep -A3 '^  multi_domain' exim4.conf.template | grep -q DKIM_ ||" \
				"sed -i '${dkim_lines}H; /^  multi_domain/G' exim4.conf.template"
	elif ! exim_smarthost_signs "$exim_config_dir/$transport"_smarthost*; then
		echo "  sed -n '${dkim_lines}p' $transport >${transport}_smarthost_dkim"
	fi
}

# Without the macro, Exim does not trust our certificate, and so never logs in.
print_exim_macro() {
	macro=REMOTE_SMTP_SMARTHOST_TLS_VERIFY_HOSTS file=exim4.conf.localmacros
	! exim_is_split || file=conf.d/main/00_smarthost
	set -- "$exim_config_dir/$file"
	# Exim reads these in order, and refuses a second plain definition.
	! exim_is_split || set -- "$exim_config_dir"/conf.d/main/00*
	definitions=$(grep -hs "^$macro *=" "$@" || :)
	case $definitions in
	*"!$HOST_ADDRESS"*) ;;
	*) echo "  grep -qs $HOST_ADDRESS $file ||" \
		"echo '$macro ${definitions:+=}= !$HOST_ADDRESS : *' >>$file" ;;
	esac
}

print_exim() {
	if [ -e "$exim_config_dir/exim4.conf" ] ||
		{ ! in_image && [ ! -e "$exim_config_dir/update-exim4.conf.conf" ]; }; then
		print_other $HOST_ADDRESS # it does not have Debian's configuration
		return
	fi
	begin_commands
	cat <<END
  cd $exim_config_dir
  sed -i "/^dc_eximconfig_configtype=/s/=.*/='smarthost'/" update-exim4.conf.conf
  sed -i "/^dc_smarthost=/s/=.*/='$HOST_ADDRESS::925'/" update-exim4.conf.conf
  sed -i '1i $HOST_ADDRESS:mesh:$password' passwd.client
END
	print_exim_macro
	print_exim_dkim
	echo "  update-exim4.conf && systemctl restart exim4"
}

print_opensmtpd() {
	secrets=${smtpd_conf%.conf}.smarthost
	table="table mesh file:$secrets"
	relay_host="host smtp+tls://mesh@$HOST_ADDRESS:925 auth <mesh> tls no-verify"
	plain_relay='^action [^ ]* relay$'
	if grep -qsF "$relay_host" "$smtpd_conf"; then
		begin_commands
	elif grep -qs "$plain_relay" "$smtpd_conf"; then
		begin_commands
		echo "  sed -i -e '1i $table' -e '/^table mesh /d'" \
			"-e 's|$plain_relay|& $relay_host|' $smtpd_conf"
	else
		info "In smtpd.conf, put these lines in place of the action that relays your mail:"
		printf '  %s\n' "$table" "action \"relay\" relay $relay_host"
		info "Then type:"
	fi
	echo "  (umask 077; echo 'mesh mesh:$password' >$secrets)"
	echo "  systemctl restart opensmtpd"
}

# mox does not start with an address as Host. Without Mechanisms it bounces the mail.
print_mox() {
	info "Add this to mox.conf. Indent with tabs, and leave out the first two blanks:"
	sed "s/^/  /; s/>/$tab/g" <<END
Transports:
>mesh:
>>Submission:
>>>Host: localhost
>>>Port: 925
>>>STARTTLSInsecureSkipVerify: true
>>>Auth:
>>>>Username: mesh
>>>>Password: $password
>>>>Mechanisms:
>>>>>- PLAIN
END
	info "Add this to domains.conf, and restart mox:"
	printf '  Routes:\n  \t-\n  \t\tTransport: mesh\n'
	info "mox then bounces a message that its sender has marked REQUIRETLS."
}

# print_other ADDRESS
print_other() {
	info "Give your mail server this smarthost (\"relay host\"), for all mail that it sends:"
	info "  address %s, port 925
		  STARTTLS, without a check of the certificate
		  AUTH PLAIN, user mesh, password %s" "$1" "$password"
}

# --- Servers in containers ---

print_docker_mailserver() {
	info "In mailserver.env, set:"
	printf '  %s\n' "DEFAULT_RELAY_HOST=[$CONTAINER_ADDRESS]:925" RELAY_USER=mesh \
		"RELAY_PASSWORD=$password"
	info "Then type:"
	echo "  docker compose up -d"
}

print_mailu() {
	info "In mailu.env, set:"
	printf '  %s\n' "RELAYHOST=[$CONTAINER_ADDRESS]:925" RELAYUSER=mesh "RELAYPASSWORD=$password"
	info "Then type:"
	echo "  docker compose up -d"
}

# Forwards would bypass a sender-dependent transport of its web interface. The second table is mailcow's own.
print_mailcow() {
	info "Add this to data/conf/postfix/extra.cf:"
	cat <<END
  relayhost = [$CONTAINER_ADDRESS]:925
  smtp_sasl_password_maps = inline:{[$CONTAINER_ADDRESS]:925=mesh:$password}, \
proxy:mysql:/opt/postfix/conf/sql/mysql_sasl_passwd_maps_sender_dependent.cf
END
	info "The lines must not begin with a blank. Then type:"
	echo "  docker compose restart postfix-mailcow"
}

# container_networks: prints those of Docker's and podman's bridges, or else Docker's usual range.
container_networks() {
	bridges='^(docker0|br-mailcow|br-[0-9a-f]{12}|(cni-)?podman[0-9]+)$'
	ip -json -4 route |
		jq -r --arg bridges "$bridges" '.[] | select(.dev // "" | test($bridges)) | .dst' |
		grep / || echo 172.16.0.0/12
}

# A container's packets meet the firewall's rules for input. Those of this machine's own programs pass lo.
print_container_firewall() {
	read_firewall && is_blocked tcp 925 || return 0
	info "Your firewall keeps containers from that port. On the host, type:"
	if list_rules | grep -q ufw-user-input; then
		container_networks | sed "s|.*|  ufw allow from & to $CONTAINER_ADDRESS port 925 proto tcp|"
	else
		echo "  $opening"
	fi
}

# --- Any server ---

# print_smarthost_lines PASSWORD
print_smarthost_lines() {
	password=$1
	case $password in *[!A-Za-z0-9._-]*)
		die "The password in %s has other characters than letters and digits. Delete that file. Then \
			type again: meshctl setup outbound" "$password_file"
		;;
	esac
	info "The way out is ready."
	! is_container || print_container_firewall
	case $server in
	Postfix) print_postfix ;;
	Exim) print_exim ;;
	OpenSMTPD) print_opensmtpd ;;
	mox) print_mox ;;
	docker-mailserver) print_docker_mailserver ;;
	mailcow) print_mailcow ;;
	Mailu) print_mailu ;;
	container) print_other $CONTAINER_ADDRESS ;;
	*) print_other $HOST_ADDRESS ;;
	esac
	case $server in container | other)
		info "For the lines of a known server, type: meshctl setup outbound --server NAME
			The names: %s" "${SMARTHOST_SERVERS% other}"
		;;
	esac
	info "Send a message to another provider. To see how it left, type: meshctl status"
}
