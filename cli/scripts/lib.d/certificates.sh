# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# The relay's TLS keys and certificates.

: || . "$share/variables.sh" # for shellcheck

# self_signed OPTION...: creates a 100-year certificate with `openssl req`. DANE checks only the key, but some
# senders check the dates anyway.
self_signed() {
	names=DNS:$(relay_host_name)
	for pool in ${pools:-}; do names="$names,DNS:*.$pool"; done
	openssl req -x509 -config /dev/null -days 36500 -subj "/CN=${host:-mx}" \
		-addext "subjectAltName=$names" -addext basicConstraints=CA:FALSE "$@"
}

# create_mx_key FILE: writes a new key, with a self-signed certificate.
create_mx_key() (
	umask 077
	self_signed -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -keyout - >"$1.new" 2>/dev/null ||
		die "Could not generate a key with openssl."
	chgrp meshd-keys "$1.new"
	chmod 640 "$1.new"
	replace_file "$1.new" "$1"
)

# ensure_mx_key: creates the TLS key used on port 25 for names in the pool (SPEC 8.7). Undo keeps it, because
# stale copies of the zone may pin it for weeks.
ensure_mx_key() {
	[ ! -e "$etc/mx.pem" ] || return 0
	plan_change "Create %s, the TLS key that senders verify with DANE." "$etc/mx.pem" || return 0
	create_mx_key "$etc/mx.pem"
}

# certificate_pair "KEY_FILE CHAIN_FILE": prints the key and then the certificates, skipping anything
# unreadable. As in the `certificate` setting, the argument may be a single file that contains both.
certificate_pair() {
	meshctl read-file -- "${1%% *}" 2>/dev/null | awk '/^-----BEGIN .*PRIVATE KEY-/, /^-----END /' || :
	meshctl read-file -- "${1##* }" 2>/dev/null | awk '/^-----BEGIN CERTIFICATE-/, /^-----END /' || :
}

# is_valid_pair TEXT: succeeds if TEXT, from certificate_pair, has a key, a matching certificate and a
# well-formed chain.
is_valid_pair() (
	exec 2>/dev/null
	public_key=$(printf '%s\n' "$1" | openssl pkey -passin pass: -pubout) &&
		[ "$public_key" = "$(printf '%s\n' "$1" | openssl x509 -noout -pubkey)" ] &&
		printf '%s\n' "$1" | openssl crl2pkcs7 -nocrl -certfile /dev/stdin >/dev/null
)

# is_certificate "KEY_FILE CHAIN_FILE": succeeds if the relay can use these files.
is_certificate() {
	is_valid_pair "$(certificate_pair "$1")"
}

# certificate_problem VALUE: reports that VALUE is unusable, with the cause if a file cannot be read.
certificate_problem() {
	info "Cannot find a TLS key and matching certificate in: %s" "$1"
	{ meshctl read-file -- "${1%% *}" >/dev/null; } 2>&1 || :
	[ "${1##* }" = "$1" ] || { meshctl read-file -- "${1##* }" >/dev/null; } 2>&1 || :
}

acme_options=${etc:-}/acme-options # created by `meshctl setup certificate`, removed by undo

# host_names: prints this relay's host name in each pool, one per line.
host_names() {
	for pool in $pools; do echo "$host.$pool"; done
}

# has_valid_certificate FILE DAYS: succeeds if the first certificate in FILE is from a trusted CA, covers all
# of our host names, and is valid for at least DAYS more days.
has_valid_certificate() {
	for host_name in $(host_names); do
		openssl verify -verify_hostname "$host_name" -purpose sslserver -untrusted "$1" "$1" >&2 ||
			return
	done
	openssl x509 -in "$1" -noout -checkend $(($2 * 86400)) >&2
}

# replace_certificates FILE <CHAIN: atomically replaces the certificates after the key in FILE. Preserves the
# mtime, which records the key's age.
replace_certificates() (
	cp -p "$1" "$1.new"
	{ openssl pkey -in "$1" && cat; } >"$1.new" || exit
	touch -r "$1" "$1.new"
	replace_file "$1.new" "$1"
)

# self_sign FILE: replaces the certificates in FILE with a self-signed one.
self_sign() (
	chain=$(self_signed -key "$1") || exit
	printf '%s\n' "$chain" | replace_certificates "$1"
)
