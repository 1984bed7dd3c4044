# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# An exit enforces DANE only if its resolver validates DNSSEC. `setup exit` and `doctor` share this test.

# find_unvalidating_resolver: prints the address of a resolver that doesn't validate, if there is one. Fails
# if no resolver answers.
find_unvalidating_resolver() {
	resolver_check=$(echo '{}' | meshd_job dnssec-check 2>/dev/null) || return
	printf %s "$resolver_check" | jq -r '.unvalidating // empty' | tr -cd '0-9a-f.:'
}

# print_resolver_fix ADDRESS
print_resolver_fix() {
	case $1 in
	127.0.0.53)
		info "On the host, turn on validation in systemd-resolved:"
		cat <<'END'
  mkdir -p /etc/systemd/resolved.conf.d
  printf '[Resolve]\nDNSSEC=yes\n' >/etc/systemd/resolved.conf.d/dnssec.conf
  systemctl restart systemd-resolved
END
		info "If lookups then fail, your provider's resolver lacks DNSSEC support. Delete that file \
			and restart the service again."
		;;
	*)
		info "List only validating resolvers in /etc/resolv.conf."
		ss -Hlnu 'sport = :53' | grep -qE ' (127.0.0.1|0.0.0.0|[*]):53 ' ||
			info "To run your own, install the package unbound and use \"nameserver 127.0.0.1\"."
		;;
	esac
}
