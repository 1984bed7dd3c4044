# SPDX-License-Identifier: GPL-3.0-or-later
"""Mail servers with typical spam filters and no correomesh-specific configuration.

Each function starts a server for a domain, with a mailbox for marta, and returns the machine it runs on.
"""

from tests.support.acme import create_web_certificate
from tests.support.machine import Machine
from tests.support.world import RESOLVER, attach

BLOCKLIST = "blocklist.example"  # a DNSBL
LISTED_ADDRESS = "203.0.113.6"  # its only entry
GTUBE = "XJS*C4JDBQADN1.NSBN3*2IDNEN*GTUBE-STANDARD-ANTI-UBE-TEST-EMAIL*C.34X"
FAILURES_BEFORE_BAN = 6
DOCKER_GATEWAY, CONTAINER_ADDRESS = "172.17.0.1", "172.17.0.2"

_RSPAMD = {
    # Compiling all rules and public suffixes would take minutes.
    "options.inc": 'disable_hyperscan = true; url_tld = "/etc/rspamd/local.d/suffixes";',
    "suffixes": "example",
    "worker-normal.inc": "enabled = false;",
    "worker-controller.inc": "enabled = false;",
    "worker-proxy.inc": 'count = 1; upstream "local" { default = yes; self_scan = yes; }',
    "fuzzy_check.conf": "enabled = false;",  # needs the Internet
    "dmarc.conf": 'actions { reject = "reject"; }',
    "rbl.conf": f'rbls {{ LISTED {{ rbl = "{BLOCKLIST}"; checks = ["from", "received"]; }} }}',
    "milter_headers.conf": 'use = ["x-spamd-result"];',
    "groups.conf": "symbols { LISTED { weight = 9; } }",
}
_OPENDKIM = "Mode v\nSocket inet:8891@127.0.0.1\nUserID nobody\n"
_OPENDMARC = "Socket inet:8893@127.0.0.1\nUserID nobody\nRejectFailures true\nSPFSelfValidate true\n"
_EXIM_RCPT_ACL = f"deny\n  dnslists = {BLOCKLIST}\n"
_EXIM_DATA_ACL = "deny\n  condition = ${if match{$message_body}{GTUBE-STANDARD}}\n"
_OPENSMTPD = """table aliases file:/etc/aliases
table listed {{ {listed} }}
filter listed phase connect match src <listed> disconnect "554 5.7.1 You are listed"
filter nameless phase connect match !rdns junk
filter all chain {{ listed, nameless }}
listen on 0.0.0.0 filter all
action "local" maildir alias <aliases>
match from any for domain "{domain}" action "local"
"""
# chasquid and sendmail leave local delivery to a program, such as maildrop or procmail.
_DELIVERY_AGENT = """#!/bin/sh
cd /var/home/marta/Maildir && cat >tmp/$$ && mv tmp/$$ new
"""
_CHASQUID = """smtp_address: ":25"
submission_address: ":587"
submission_over_tls_address: ":465"
mail_delivery_agent_bin: "/usr/local/bin/deliver"
mail_log_path: "/var/log/mail.log"
"""
# The default load average limits would make sendmail refuse mail on a busy test machine.
_SENDMAIL = f"""include(`/usr/share/sendmail/cf/m4/cf.m4')
OSTYPE(`linux')
define(`LOCAL_MAILER_PATH', `/usr/local/bin/deliver')
FEATURE(`use_cw_file')
FEATURE(`delay_checks')
FEATURE(`dnsbl', `{BLOCKLIST}')
define(`ALIAS_FILE', `/etc/aliases')
define(`confQUEUE_LA', `1000')
define(`confREFUSE_LA', `1000')
MAILER(`local')
MAILER(`smtp')
"""
_STARTTLS = {  # unit: shell commands
    "postfix": """postconf -e smtpd_tls_chain_files=/etc/tls/key,/etc/tls/cert
        postconf -e smtpd_tls_security_level=may smtpd_tls_received_header=yes
        postconf -M 'tlsproxy/unix=tlsproxy unix - - y - 0 tlsproxy'""",
    "opensmtpd": """sed -i -e '1i pki own cert "/etc/tls/cert"' -e '1i pki own key "/etc/tls/key"' \
        -e '/^listen/s/$/ tls pki own/' /etc/smtpd.conf""",
    "sendmail": """printf 'O %s\\n' ServerCertFile=/etc/tls/cert ServerKeyFile=/etc/tls/key \
        CACertFile=/etc/tls/cert CACertPath=/etc/tls >>/etc/mail/sendmail.cf""",
}
# Modeled on docker-mailserver's jail, which can ban the gateway. This one can ban local addresses.
_FAIL2BAN = f"""[sshd]
enabled = false
[postfix]
enabled = true
backend = polling
banaction = nftables-allports
bantime = 1w
findtime = 1w
maxretry = {FAILURES_BEFORE_BAN}
ignoreself = false
"""
# What Docker sets up for `-p 25:25`, without its proxy for loopback and IPv6.
_DOCKER_NAT = f"""table ip nat {{
    chain docker {{ iifname != docker0 tcp dport 25 dnat to {CONTAINER_ADDRESS}:25; }}
    chain prerouting {{ type nat hook prerouting priority -100; fib daddr type local jump docker; }}
    chain output {{
        type nat hook output priority -100; ip daddr != 127.0.0.0/8 fib daddr type local jump docker
    }}
    chain postrouting {{
        type nat hook postrouting priority 100; ip saddr 172.17.0.0/16 oifname != docker0 masquerade
    }}
}}
"""


def _add_marta(machine):
    machine.sh("useradd -m -d /var/home/marta marta")


def _add_delivery_agent(machine):
    _add_marta(machine)
    machine.sh("cd /var/home/marta; install -d -o marta Maildir Maildir/tmp Maildir/new")
    machine.write("/usr/local/bin/deliver", _DELIVERY_AGENT, 0o755)


def _start_postfix(machine, domain, *parameters):
    _add_marta(machine)
    machine.run(
        "postconf", "-e", f"mydestination = localhost, {domain}", "home_mailbox=Maildir/", *parameters
    )
    machine.sh("systemctl start postfix")
    return machine


def add_policyd_spf(machine):
    """Adds the service to master.cf. Returns the restriction that uses it."""
    service = "policyd-spf unix - n n - 0 spawn user=nobody argv=/usr/bin/policyd-spf"
    machine.run("postconf", "-M", f"policyd-spf/unix={service}")
    return "check_policy_service unix:private/policyd-spf"


def postfix_with_rspamd(machine, domain):
    machine.add_packages("rspamd")
    for name, text in _RSPAMD.items():
        machine.write(f"/etc/rspamd/local.d/{name}", text + "\n")
    machine.sh("useradd -r -U _rspamd; systemctl start rspamd")
    return _start_postfix(machine, domain, "smtpd_milters=inet:127.0.0.1:11332")


def postfix_with_rspamd_and_fail2ban(machine, domain):
    postfix_with_rspamd(machine, domain)
    machine.add_packages("fail2ban")
    machine.write("/etc/fail2ban/jail.local", _FAIL2BAN)
    machine.sh("systemctl start fail2ban")
    return machine


def postfix_with_classic_filters(machine, domain):
    """postscreen, policyd-spf, postgrey, and OpenDMARC after OpenDKIM."""
    machine.add_packages("postgrey", "opendkim", "opendmarc")
    machine.write("/etc/opendkim.conf", f"{_OPENDKIM}Nameservers {RESOLVER}\n")
    machine.write("/etc/opendmarc.conf", _OPENDMARC)
    machine.sh("useradd -r -U postgrey; systemctl start postgrey opendkim opendmarc")
    machine.run(
        "postconf",
        "-M",
        "smtp/inet=smtp inet n - y - 1 postscreen",
        "smtpd/pass=smtpd pass - - y - - smtpd",
        "dnsblog/unix=dnsblog unix - - y - 0 dnsblog",
    )
    checks = f"{add_policyd_spf(machine)}, check_policy_service inet:127.0.0.1:10023"
    return _start_postfix(
        machine,
        domain,
        f"postscreen_dnsbl_sites={BLOCKLIST}",
        "postscreen_dnsbl_action=enforce",
        "postscreen_greet_action=enforce",
        "postscreen_greet_wait=2s",
        f"smtpd_recipient_restrictions = permit_mynetworks, reject_unauth_destination, {checks}",
        "smtpd_milters = inet:127.0.0.1:8891, inet:127.0.0.1:8893",
    )


def exim(machine, domain):
    """Debian's light build (no SPF support), with a DNSBL and a body check."""
    machine.install_exim(domain)
    _add_marta(machine)
    machine.write("/etc/exim4/rcpt.acl", _EXIM_RCPT_ACL)
    machine.write("/etc/exim4/data.acl", _EXIM_DATA_ACL)
    machine.write(
        "/etc/exim4/exim4.conf.localmacros",
        "CHECK_RCPT_LOCAL_ACL_FILE = /etc/exim4/rcpt.acl\nCHECK_DATA_LOCAL_ACL_FILE = /etc/exim4/data.acl\n",
    )
    machine.sh("sed -i \"/^dc_local_interfaces=/s/=.*/=''/\" /etc/exim4/update-exim4.conf.conf")
    machine.sh("systemctl start exim4")
    return machine


def opensmtpd(machine, domain):
    """Uses the built-in filters, which reject a blocklisted client at the greeting."""
    machine.add_packages("opensmtpd")
    _add_marta(machine)
    machine.write("/etc/smtpd.conf", _OPENSMTPD.format(listed=LISTED_ADDRESS, domain=domain))
    machine.sh("rm -r /etc/postfix; useradd -r opensmtpd; useradd -r opensmtpq")
    machine.sh("install -d -m 711 /var/lib/opensmtpd/empty; systemctl start opensmtpd")
    return machine


def chasquid(machine, domain):
    """Checks SPF and requires TLS from any domain that has used it before."""
    certificates, users = f"/etc/chasquid/certs/mail.{domain}", f"/etc/chasquid/domains/{domain}"
    machine.add_packages("chasquid")
    _add_delivery_agent(machine)
    create_web_certificate(machine, certificates, f"mail.{domain}")
    machine.write("/etc/chasquid/chasquid.conf", _CHASQUID)
    machine.write(f"{users}/aliases", "postmaster: marta\n")
    machine.sh(f"cd {certificates}; mv key privkey.pem; mv cert fullchain.pem")
    machine.sh(f"chasquid-util user-add marta@{domain} --password=unused")
    machine.sh("rm -r /etc/postfix /etc/chasquid/hooks; systemctl start chasquid")
    return machine


def sendmail(machine, domain):
    """Uses a DNSBL. Rejects nonexistent sender domains by default."""
    machine.add_packages("sendmail-bin", "sendmail-cf", "m4")
    _add_delivery_agent(machine)
    machine.write("/etc/mail/local-host-names", f"{domain}\n")
    machine.write("/etc/mail/sendmail.cf", machine.run("m4", input=_SENDMAIL))
    machine.sh("rm -r /etc/postfix /etc/aliases.db; install -d -m 700 /var/spool/mqueue")
    machine.sh("/usr/libexec/sendmail/sendmail -bi && systemctl start sendmail")
    return machine


def postfix_in_a_container(machine, domain):
    """Uses a DNSBL, policyd-spf and a body check. Like many mail suites, it trusts its gateway."""
    container = Machine("box", machine.host)
    attach(machine, "docker0", DOCKER_GATEWAY)
    attach(container, "docker0", CONTAINER_ADDRESS)
    machine.sh("rm -r /etc/postfix; sysctl -qw net.ipv4.ip_forward=1")
    machine.run("nft", "-f", "-", input=_DOCKER_NAT)
    container.sh(f"ip route add default via {DOCKER_GATEWAY}")
    container.write("/etc/resolv.conf", f"nameserver {RESOLVER}\n")
    checks = f"reject_rbl_client {BLOCKLIST}, {add_policyd_spf(container)}"
    return _start_postfix(
        container,
        domain,
        "mynetworks = 127.0.0.0/8, 172.17.0.0/16",
        f"smtpd_recipient_restrictions = permit_mynetworks, reject_unauth_destination, {checks}",
        "body_checks = regexp:{{/GTUBE-STANDARD/ REJECT}}",
    )


def enable_starttls(server, unit):
    """Makes a running server offer STARTTLS, as Exim and chasquid already do. Returns False if it cannot."""
    if unit == "opensmtpd" and "OpenSMTPD 6." in server.sh("smtpd -h 2>&1", check=False):
        return False  # every handshake fails with OpenSSL 3 (OpenSMTPD/OpenSMTPD#1171)
    if unit in _STARTTLS:
        request = f"openssl req -x509 -newkey rsa -noenc -subj /CN={server.host}"
        server.sh(f"mkdir /etc/tls; {request} -keyout /etc/tls/key -out /etc/tls/cert")
        server.sh(f"set -e; {_STARTTLS[unit]}; systemctl restart {unit}")
    return True
