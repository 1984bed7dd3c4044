# SPDX-License-Identifier: GPL-3.0-or-later
"""MTA-STS in the World: a web server for a domain's policy, and a sender that enforces policies."""

import re

from tests.support import acme
from tests.support.sandbox import wait_until

POLICY = "/etc/sts/.well-known/mta-sts.txt"


def start_policy_server(machine, domain, *readers):
    """Serves the file POLICY of `machine`, with a certificate that the readers trust."""
    certificate = acme.create_web_certificate(machine, "/etc/sts", f"mta-sts.{domain}")
    for reader in readers:
        acme.trust(reader, certificate)
    machine.sh("cd /etc/sts; setsid openssl s_server -accept 443 -cert cert -key key -WWW >/dev/null 2>&1 &")


def policy_in(output):
    """Returns the policy that meshctl has printed, or None."""
    policy = re.search(r"^version: .*\n(\w+: .*\n)+", re.sub(r"^ +", "", output, flags=re.M), re.M)
    return policy and policy[0]


def enforce_policies_on_sender(external):
    # By default the daemon gives up after 4 s, and answers that there is no policy.
    external.write("/etc/mta-sts-daemon.yml", "cache_grace: 0\ndefault_zone:\n  timeout: 30\n")
    external.sh("setsid mta-sts-daemon >/var/log/mta-sts.log 2>&1 &")
    wait_until("the policy daemon listens", lambda: external.sh("ss -Hlnt 'sport = :8461'"))
    external.sh(
        f"postconf -e smtp_tls_CAfile={acme.TRUSTED} smtp_tls_loglevel=1 smtp_tls_session_cache_database= "
        "smtp_tls_security_level=may smtp_tls_policy_maps=socketmap:inet:127.0.0.1:8461:postfix; "
        "systemctl restart postfix"
    )
