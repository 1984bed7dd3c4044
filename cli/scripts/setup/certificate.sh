# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Obtains a CA certificate for this relay's host name in the pool, so that friends can list the relay in an
# MTA-STS policy. The certificate is issued for the existing MX key, which DANE pins. lego handles ACME and
# never sees the key. meshd-certificate@NET.timer runs this script daily.
: || . "$share/variables.sh" # for shellcheck
set -eu
part=certificate
state=/var/lib/meshd-acme/$net # lego's account key and certificates

RENEW_DAYS=20  # days before expiry; Let's Encrypt is moving to 45-day certificates
GIVE_UP_DAYS=3 # then switch to a self-signed certificate, since some DANE senders reject expired ones

write_options() {
	[ ! -e "$acme_options" ] || return 0
	plan_change "Create %s with the options for lego, the ACME client.
		Port 80 must be open. By continuing, you accept the Let's Encrypt terms:
		https://letsencrypt.org/repository/" "$acme_options" || return 0
	journal file "$acme_options"
	contact_domain=${domains%% *}
	[ -n "$contact_domain" ] || contact_domain=$(relay_host_name)
	cat >"$acme_options.new" <<END
# lego(1) options for meshctl setup certificate
--accept-tos --email postmaster@$contact_domain
# lego listens on port 80. If a web server uses that port, add: --http.webroot /var/www/html
--http
END
	replace_file "$acme_options.new" "$acme_options"
}

# request_chain KEY_FILE: runs lego to obtain a certificate for the key, and sets $chain to its path.
request_chain() {
	install -d -m 700 "$state"
	# shellcheck disable=SC2046 # split into words
	names=$(printf 'DNS:%s,' $(host_names))
	openssl req -new -key "$1" -subj "/CN=$(host_names | head -n 1)" -addext "subjectAltName=${names%,}" \
		-out "$state/request.pem" || return 1
	chain=$state/certificates/$(host_names | head -n 1).crt
	lego_options=$(meshctl read-file -- "$acme_options" 2>"$state/log") || return 1
	# shellcheck disable=SC2046 # split into words
	lego --path "$state" --csr "$state/request.pem" $(printf '%s\n' "$lego_options" | sed 's/#.*//') run \
		>"$state/log" 2>&1 || return 1
	# A certificate for the wrong key would break TLS on port 25.
	[ "$(openssl x509 -in "$chain" -noout -pubkey)" = "$(openssl pkey -in "$1" -pubout)" ] &&
		has_valid_certificate "$chain" 0 2>>"$state/log"
}

# ensure_certificate KEY_FILE
ensure_certificate() {
	! has_valid_certificate "$1" $RENEW_DAYS 2>/dev/null || return 0
	plan_change "Update %s with a certificate for %s and renew it automatically." \
		"$1" "$(host_names | xargs)" ||
		return 0
	entry="certificate$tab$etc"
	has_line "$journal_dir/$part" "$entry" || journal "$entry"
	if request_chain "$1"; then
		replace_certificates "$1" <"$chain"
		return
	fi
	if ! openssl x509 -in "$1" -noout -checkend $((GIVE_UP_DAYS * 86400)) >/dev/null; then
		self_sign "$1"
		meshctl --net "$net" relay-config
	fi
	die "No valid certificate was issued.
		Check %s and make sure that port 80 is reachable from the Internet.
		The last lines of %s are:
		%s" "$acme_options" "$state/log" "$(quote "$(tail -n 3 "$state/log")")"
}

[ -n "$pools" ] || die "The certificate covers this relay's name in the pool, but there is no pool yet.
	To set one, run:
	  meshctl config set pool NAME"
if [ ! -e "$etc/mx.pem" ] || [ ! -d "$relay_config" ]; then
	die "Only a relay needs a certificate. To make this server a relay, run:
		  meshctl setup relay"
fi
command -v lego >/dev/null || die "The lego package is required. Install it and try again."
write_options
ensure_certificate "$etc/mx.pem"
[ "$check" = yes ] || meshctl --net "$net" relay-config
[ ! -e "$etc/mx-next.pem" ] || ensure_certificate "$etc/mx-next.pem"
finish
