# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# An exit enforces DANE only if its resolver validates DNSSEC. `setup exit` and `doctor` share this test.

# find_unvalidating_resolver [ADDRESS]: tests the resolver at ADDRESS, or else those in resolv.conf. Prints
# the address of one that doesn't validate, if there is one. Fails if lookups fail.
find_unvalidating_resolver() {
	resolver_request='{}'
	[ $# = 0 ] || resolver_request="{\"address\": \"$1\"}"
	resolver_check=$(echo "$resolver_request" | meshd_job dnssec-check 2>/dev/null) || return
	printf %s "$resolver_check" | jq -r '.unvalidating // empty' | tr -cd '0-9a-f.:'
}

# print_resolver_steps: explains how to turn on validation where setup cannot.
print_resolver_steps() {
	if in_image; then
		info "To turn on DANE, set up a validating resolver on the host, such as unbound or
			systemd-resolved with DNSSEC=yes. List only that resolver in the host's
			/etc/resolv.conf, then restart this container."
	else
		info "To turn on DANE, list only resolvers that validate DNSSEC in /etc/resolv.conf,
			or in the settings of the program that writes it. Then run:
			  meshctl check"
	fi
}
