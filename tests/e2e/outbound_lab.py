# SPDX-License-Identifier: GPL-3.0-or-later
"""The servers of test_outbound_comparison.py. DNS is signed, and every sending domain has p=reject.

luz       the home: Postfix or Exim. Signs with DKIM, checks DANE and enforces DMARC
ana       a relay and exit: a friend's server with a domain of its own
vps       a relay and exit: luz's own VPS, with its provider's host name
external  every receiver: Postfix with OpenDKIM and OpenDMARC. All its mail ends up in one mailbox
"""

from tests.support import dnssec
from tests.support.acme import create_web_certificate
from tests.support.community import RELAY_CONFIG, Community
from tests.support.world import EXTERNAL, EXTERNAL_SENDER, NET, PUBLIC_NETWORK, RESOLVER
from tests.support.world import add_address, provider_hostname

DKIM_KEY = "/etc/dkim.pem"  # at luz; all domains publish this key
SRS_SENDER = "srs0=hash=tt=outside.example=nico@luz.example"

_OLD_SERVER = "203.0.113.5"  # offers neither STARTTLS, 8BITMIME nor SMTPUTF8
_SIGNED_AUTHORS = "marta@luz.example", "mailer-daemon@luz.example", "mailer-daemon@mail.luz.example"
_ALIASES = f"""postmaster: pepe, admin@far.example
root: pepe
list-bounces: marta
forward: bob@far.example
dead-forward: unknown@far.example
{SRS_SENDER.partition("@")[0]}: {EXTERNAL_SENDER}
"""
_OPENDKIM = f"Socket inet:8891@127.0.0.1\nUserID nobody\nNameservers {RESOLVER}\n"
_OPENDKIM_SIGNER = f"""RequireSafeKeys no
Canonicalization relaxed/simple
KeyTable csl:luz=luz.example:mail:{DKIM_KEY}
SigningTable csl:{",".join(f"{author}=luz" for author in _SIGNED_AUTHORS)}
"""
_OPENDMARC = """Socket inet:8893@127.0.0.1
UserID nobody
RejectFailures true
SPFSelfValidate true
SPFIgnoreResults true
PublicSuffixList /etc/suffixes
"""
_EXIM_MACROS = f"""
DKIM_DOMAIN = ${{if match{{${{lc:$h_from:}}}}{{{"|".join(_SIGNED_AUTHORS)}}}{{luz.example}}}}
DKIM_SELECTOR = mail
DKIM_PRIVATE_KEY = {DKIM_KEY}
CHECK_DATA_LOCAL_ACL_FILE = /etc/exim4/dmarc.acl
"""
# Debian's Exim has no DMARC. This rule is stricter, since it does not accept an SPF pass.
_EXIM_DMARC = """deny
  condition = ${if match{$h_from:}{[.]example}}
  !condition = ${if match{${authresults{luz}}}{dkim=pass}}
"""


def _add_milters(machine, opendkim):
    machine.add_packages("opendkim", "opendmarc")
    machine.write("/etc/opendkim.conf", _OPENDKIM + opendkim)
    machine.write("/etc/opendmarc.conf", _OPENDMARC)
    machine.write("/etc/suffixes", "example\n")
    machine.sh("systemctl start opendkim opendmarc")
    machine.sh("postconf -e smtpd_milters=inet:127.0.0.1:8891,inet:127.0.0.1:8893")


def _start_postfix(community, luz):
    _add_milters(luz, _OPENDKIM_SIGNER)
    luz.sh("postconf -e non_smtpd_milters=inet:127.0.0.1:8891 internal_mail_filter_classes=bounce")
    luz.sh("newaliases")
    community.add_mailboxes("luz", "luz.example", "club.example", system_users=True)
    dnssec.make_postfix_check_dane(luz)


def _start_exim(_, luz):
    luz.install_exim("luz.example", "club.example")
    luz.write("/etc/exim4/exim4.conf.localmacros", _EXIM_MACROS)
    luz.write("/etc/exim4/dmarc.acl", _EXIM_DMARC)
    luz.write("/etc/resolv.conf", f"nameserver {RESOLVER}\noptions trust-ad\n")
    luz.sh("useradd -m -d /var/home/marta marta; useradd -m -d /var/home/pepe pepe")
    luz.sh("sed -i \"/^dc_local_interfaces=/s/=.*/=''/\" /etc/exim4/update-exim4.conf.conf")
    luz.sh("systemctl start exim4")


def override_exim_macro(luz, line):
    """Redefines a macro with "NAME == VALUE", in place of any earlier such line for DKIM_DOMAIN."""
    path = "/etc/exim4/exim4.conf.localmacros"
    kept = [each for each in luz.read(path).splitlines() if not each.startswith("DKIM_DOMAIN ==")]
    luz.write(path, "\n".join([*kept, line, ""]))
    luz.sh("update-exim4.conf && systemctl restart exim4")


def block_direct_delivery(community):
    """luz can still probe her relays."""
    community["luz"].sh(f"iptables -A OUTPUT -d {EXTERNAL},{_OLD_SERVER} -p tcp --dport 25 -j REJECT")


def set_greylisting(community, is_on):
    """The user "unknown" is always rejected, and "full" always deferred."""
    deferred = "full|greylisted" if is_on else "full"
    community.external.write("/etc/postfix/users", f"/^unknown@/ REJECT\n/^({deferred})@/ DEFER\n")
    community.external.sh("systemctl restart postfix")


def _set_up_receivers(community):
    server = community.external
    add_address(server, "wan", _OLD_SERVER)
    create_web_certificate(server, "/etc/tls", server.host)
    digest = server.sh("openssl pkey -in /etc/tls/key -pubout -outform DER | sha256sum")[:64]
    tlsa = "_25._tcp.mx TLSA 3 1 1"
    zones = {
        "far": f"mx A {EXTERNAL}",
        "old": f"mx A {_OLD_SERVER}",
        "dane": f"mx A {EXTERNAL}\n{tlsa} {digest}",
        "stripped": f"mx A {_OLD_SERVER}\n{tlsa} {digest}",
        "impostor": f"mx A {EXTERNAL}\n{tlsa} {digest[::-1]}",
    }
    for name, records in zones.items():
        community.zones[f"{name}.example"] = f"@ MX 10 mx\n{records}\n"
    community.zones["no-mail.example"] = "@ MX 0 .\n"
    community.zones["parked.example"] = "@ MX 10 mx\nmx A 127.0.0.1\n"

    _add_milters(server, "Mode v\n")
    smtpd, old = "inet n - n - - smtpd", "-o smtpd_discard_ehlo_keywords=starttls,8bitmime,smtputf8"
    server.sh("postconf -MX smtp/inet")
    for address, options in (EXTERNAL, ""), (_OLD_SERVER, old):
        server.run("postconf", "-M", f"{address}:25/inet={address}:25 {smtpd} {options}")
    server.run(
        "postconf",
        "-e",
        "smtpd_tls_security_level = may",
        "smtpd_tls_chain_files = /etc/tls/key, /etc/tls/cert",
        "smtpd_recipient_restrictions = check_recipient_access regexp:/etc/postfix/users",
        f"virtual_alias_domains = {' '.join(f'{name}.example' for name in zones)}",
        f"virtual_alias_maps = inline:{{{', '.join(f'@{name}.example=nico@localhost' for name in zones)}}}",
    )


def _publish_policies(community):
    luz, ana = community["luz"], community["ana"]
    luz.sh(f"openssl genrsa -traditional -out {DKIM_KEY} 1024; chmod 644 {DKIM_KEY}")
    key = luz.sh(f"openssl pkey -in {DKIM_KEY} -pubout -outform DER | base64 -w0")
    addresses = {"luz": luz.public, "club": luz.public, "ana": ana.public, "outside": EXTERNAL}
    for name, address in addresses.items():
        records = (
            f"mail A {address}",
            "@ MX 10 mail" if name != "luz" else "",
            f'@ TXT "v=spf1 ip4:{address} -all"',
            'mail TXT "v=spf1 a -all"',
            f'mail._domainkey TXT "v=DKIM1; p={key}"',
            '_dmarc TXT "v=DMARC1; p=reject"',
        )
        community.zones[f"{name}.example"] = "\n".join(records) + "\n"


def create(build, server):
    """Returns the Community. luz has added luz.example but not club.example, and still sends directly."""
    community = Community(build, vpn="bridge")
    ana, vps = community.add_machine("ana", 11, "bridge"), community.add_machine("vps", 12, "bridge")
    luz = community.add_machine("luz", 21, "bridge")
    _set_up_receivers(community)
    _publish_policies(community)
    dnssec.sign_world(community)
    luz.write("/etc/aliases", _ALIASES)
    {"postfix": _start_postfix, "exim": _start_exim}[server](community, luz)
    community.add_mailboxes("ana", "ana.example")
    vps.unconfigure_postfix()
    vps.sh(f"hostname {provider_hostname(vps.public)}")

    for machine, public in (ana, ana.public), (vps, vps.public), (luz, "''"):
        machine.install(build)
        machine.sh(
            f"meshctl --net {NET} init --yes --name {machine.name} --vpn-address {machine.vpn} "
            f"--public-address {public} --test-networks {PUBLIC_NETWORK}"
        )
    label = community.status("luz")["mx_label"]
    community.add_records(
        "luz.example", f"@ MX 10 {label}", f"{label} A {ana.public}", f"{label} A {vps.public}"
    )
    community.befriend("luz", "ana", "vps")
    luz.sh("meshctl domain add luz.example")
    ana.sh("meshctl domain add ana.example")
    community.setup_relay("ana")
    for machine in ana, vps:
        machine.sh("meshctl setup exit 1000 --yes")
    wait_for_helo_name(community, "ana", "mail.ana.example")
    wait_for_helo_name(community, "vps", provider_hostname(vps.public))
    community.wait_until_mail_arrives("luz")
    return community


def wait_for_helo_name(community, name, helo_name):
    """Does the work of the timer that updates the relay's configuration."""
    line = f"meshctl relay-config; cat {RELAY_CONFIG}/main.cf"
    community.wait_for_output(name, line, f"meshd_helo_name = {helo_name}")
