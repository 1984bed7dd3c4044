# SPDX-License-Identifier: GPL-3.0-or-later
"""The relays we compare against. Each forwards one domain to the home's mail server."""

import statistics

from tests.support.world import provider_hostname
from tests.tools.bench import links
from tests.tools.bench.lab import create_certificate, enable_tls

# Exim passes each recipient and the message on while the sender waits, and returns the server's verdict.
# It does not load the system's CA bundle, since none of the relays depends on a CA.
_EXIM_CONF = """primary_hostname = {host}
daemon_smtp_ports = 25
smtp_accept_max = 200
smtp_connect_backlog = 100
tls_advertise_hosts = *
tls_certificate = /etc/ssl/certs/ssl-cert-snakeoil.pem
tls_privatekey = /etc/exim4/key.pem
tls_verify_certificates =
keep_environment =
acl_smtp_rcpt = rcpt

begin acl
rcpt:
  accept domains = {domain}
         control = cutthrough_delivery
  defer

begin routers
home:
  driver = manualroute
  route_list = {domain} {server}
  transport = home

begin transports
home:
  driver = smtp
  hosts_require_tls = *
  tls_resumption_hosts = *
  tls_try_verify_hosts =
  tls_verify_certificates =
"""

PROXY_PORT = 10025  # where the home's mail server expects the PROXY protocol

# Like the other relays, HAProxy logs each session.
_HAPROXY_CONF = """global
  maxconn 200
  log stdout daemon

listen smtp
  mode tcp
  log global
  option tcplog
  timeout connect 5s
  timeout client 5m
  timeout server 5m
  bind :25
  server home {server}:{port} send-proxy
"""


def _disable_delayed_acks(machine, address):
    """Otherwise a connection can stall for 40 ms after its TLS handshake. Our ingress uses TCP_QUICKACK."""
    links.set_route_option(machine, "quickack 1", address)


def start_postfix(machine, domain, server):
    """Starts a typical store-and-forward backup MX with Debian's defaults.

    in_flow_delay and client name lookups are disabled, as they are on our relay.
    """
    _disable_delayed_acks(machine, machine.vpn)  # toward the sender, this would cause a stall instead
    enable_tls(machine)
    machine.sh(
        f"postconf -e relay_domains={domain} 'transport_maps = inline:{{{domain}=relay:[{server}]}}' "
        "smtp_tls_security_level=encrypt in_flow_delay=0 smtpd_peername_lookup=no && "
        "systemctl start postfix"
    )


def enable_reuse(machine, server):
    """Makes Postfix keep its TLS connections to a server open between messages. Call it before the start."""
    machine.sh(
        f"postconf -e smtp_tls_connection_reuse=yes smtp_connection_cache_destinations={server} && "
        "postconf -M 'tlsproxy/unix = tlsproxy unix - - n - 0 tlsproxy'"
    )


def start_reusing_postfix(machine, domain, server):
    enable_reuse(machine, server)
    start_postfix(machine, domain, server)


def start_smarthost(machine):
    """Starts a Postfix that sends mail for anyone on the VPN, without a login."""
    _disable_delayed_acks(machine, machine.vpn)
    enable_tls(machine)
    machine.sh(
        f"postconf -e mynetworks=10.66.0.0/24 smtp_helo_name={provider_hostname(machine.public)} "
        "in_flow_delay=0 smtpd_peername_lookup=no && systemctl start postfix"
    )


def start_smarthost_client(machine, smarthost):
    """Starts a home's Postfix that sends all mail to the smarthost's address, with STARTTLS."""
    _disable_delayed_acks(machine, machine.vpn)
    enable_tls(machine)
    machine.sh(
        f"postconf -e 'relayhost=[{smarthost}]' smtp_tls_security_level=encrypt in_flow_delay=0 && "
        "systemctl start postfix"
    )


def _reuses(machine):
    """Returns whether each of Postfix's deliveries reused a connection, according to its log."""
    lines = machine.read("/var/log/mail.log").splitlines()
    return ["conn_use=" in line for line in lines if "status=sent" in line]


def reused_share(machine):
    return statistics.fmean(_reuses(machine))


def has_just_reused(machine):
    return _reuses(machine)[-1]


def assert_only_one_reuses(reusing, stock):
    shares = reused_share(reusing), reused_share(stock)
    assert shares[0] > 0.5 and shares[1] == 0, shares


def start_exim(machine, domain, server):
    """Needs install_exim() first."""
    for address in (machine.vpn, machine.public):
        _disable_delayed_acks(machine, address)
    create_certificate(machine)
    machine.sh(
        "install -o Debian-exim -m 400 /etc/ssl/private/ssl-cert-snakeoil.key /etc/exim4/key.pem && "
        "install -d -o Debian-exim -g Debian-exim /var/log/exim4"
    )
    machine.write("/etc/exim4/exim4.conf", _EXIM_CONF.format(host=machine.host, domain=domain, server=server))
    machine.sh("systemctl start exim4")


def start_haproxy(machine, _domain, server):
    """Forwards port 25 as a TCP stream, so TLS ends at the home. Needs the haproxy package."""
    _disable_delayed_acks(machine, machine.vpn)
    machine.write("/etc/haproxy/haproxy.cfg", _HAPROXY_CONF.format(server=server, port=PROXY_PORT))
    machine.sh("systemctl start haproxy")


def accept_proxy_protocol(home):
    """Adds the listener for start_haproxy() to the home's Postfix. Needs a reload."""
    service = f"{PROXY_PORT} inet n - y - - smtpd -o smtpd_upstream_proxy_protocol=haproxy"
    home.sh(f"postconf -M '{PROXY_PORT}/inet = {service}'")


def has_only_cut_through(machine):
    """Exim silently queues a message if it cannot cut through. Its log then has => instead of >>."""
    log = machine.read("/var/log/exim4/mainlog")
    return " >> " in log and " => " not in log
