# SPDX-License-Identifier: GPL-3.0-or-later
"""`meshctl setup`, `meshctl undo` and the driver with a Postfix that its operator has configured."""

import os
import re
import socket

import pytest

from tests.mta import servers
from tests.mta.servers import CLIENT, FROM_INTERNET, UNKNOWN_PIN, VPN
from tests.support import smtp
from tests.support.sandbox import read, run, write


def rcpt(recipient, **connection):
    return smtp.rcpt(recipient, **{**FROM_INTERNET, **connection})


@pytest.fixture(autouse=True)
def stock_configuration(mta):
    """Gives each test a stopped Postfix with the configuration of its package."""
    files = {path: read(path) for path in ("/etc/postfix/main.cf", "/etc/postfix/master.cf")}
    yield
    run("postfix", "stop", check=False)
    run("sh", "-c", "rm -rf /etc/postfix/meshd-* /etc/postfix/friends.pem /etc/meshd/undo")
    for path, text in files.items():
        write(path, text)
    mta.configure(myhostname="rosa.test")


@pytest.mark.sandbox(seconds=100)
class TestRelay:
    mta_class = servers.Postfix

    @staticmethod
    def configure_as_grown_over_years(mta):
        """Port 25 has options of its own, restrictions refer to each other, and it relays for customers."""
        mta.postconf("-M", "smtp/inet=25 inet n - y - - smtpd")
        mta.postconf("-P", "25/inet/smtpd_recipient_restrictions=$last")
        write("/etc/postfix/more", "more.test # a customer\n")
        write("/etc/postfix/customers", "customer.test x\n")
        mta.configure(
            base="permit_mynetworks, reject_unauth_destination",
            last="$base, reject_unlisted_recipient, permit",
            smtpd_relay_restrictions="$base",
            proxy_read_maps="$local_recipient_maps",
            mailbox_size_limit="$message_size_limit",
            relay_domains="libre.org, /etc/postfix/more, texthash:/etc/postfix/customers",
        )

    def test_port_25_answers_after_a_client_has_come_during_setup(self, mta):
        """Its smtpd names tables that the running proxymap does not serve, and dies."""
        mta.start()
        assert rcpt("x@example.com").startswith("454")
        with smtp.Session(**FROM_INTERNET), mta.client_before_reload():  # the first occupies that smtpd
            mta.setup("relay")
        with socket.create_connection((servers.PUBLIC, 25), timeout=30) as client:
            assert client.recv(3) == b"220"

    def test_setup_refuses_permit_mx_backup(self, mta):
        mta.configure(smtpd_relay_restrictions="permit_mx_backup, reject_unauth_destination")
        assert mta.setup("relay", fails=True).startswith("Remove permit_mx_backup")

    @pytest.mark.parametrize(
        "parameters",
        [
            {"default_transport": "smtp:[smarthost.test]:587"},
            {"transport_maps": "inline:{ {* = relay:[smarthost.test]:587} }"},
        ],
        ids=lambda parameters: next(iter(parameters)),
    )
    def test_setup_refuses_outbound_relaying_through_a_smarthost(self, mta, parameters):
        mta.configure(**parameters)
        assert "sends its mail to a smarthost" in mta.setup("relay", fails=True, outbound_limit=200)

    def test_setup_refuses_outbound_relaying_from_another_address(self, mta):
        complaint = f"Your mail server sends from {CLIENT}, not from {servers.PUBLIC}."
        mta.postconf("-P", f"smtp/unix/smtp_bind_address={CLIENT}")
        assert mta.setup("relay", "--dry-run", fails=True, outbound_limit=200).startswith(complaint)
        assert "2587/inet" in mta.setup("relay", "--dry-run", fails=True, outbound_limit=200, public4=CLIENT)
        mta.postconf("-PX", "smtp/unix/smtp_bind_address")
        mta.configure(inet_interfaces=CLIENT)
        assert mta.setup("relay", "--dry-run", fails=True, outbound_limit=200).startswith(complaint)

    def test_setup_out_refuses_a_wildcard_transport(self, mta):
        mta.configure(transport_maps="inline:{ {* = relay:[smarthost.test]:587} }")
        assert "send all mail to relay:[smarthost.test]:587" in mta.setup("out", fails=True)

    def test_setup_keeps_the_source_address_and_protocol_of_own_mail(self, mta):
        mta.configure(inet_interfaces=CLIENT, inet_protocols="ipv4")
        run("ip", "address", "add", "fd42::11/64", "dev", "vpn", "nodad")
        plan = mta.setup("relay", "--dry-run", fails=True, vpn_address="fd42::11")
        run("ip", "address", "delete", "fd42::11/64", "dev", "vpn")
        assert f"smtp_bind_address = {CLIENT}" in plan
        assert "smtp/unix/inet_protocols = ipv4" in plan
        assert "relay/unix/inet_protocols = ipv4" in plan

    def test_an_old_configuration_relays_and_is_restored(self, mta, certificate, sender_mx):
        self.configure_as_grown_over_years(mta)
        original = mta.settings()
        mta.setup("relay", "--dry-run", fails=True)
        assert mta.settings() == original
        mta.setup("relay")
        assert mta.setup("relay") == "Nothing is missing.\n"
        mta.start()
        for domain in ("libre.org", "more.test", "customer.test"):
            assert rcpt(f"x@{domain}").startswith("250")
            assert rcpt(f"x@lists.{domain}").startswith("250")
        assert rcpt("x@example.com").startswith("454")
        mta.set_routes(f"luz.test over-quota 10.66.0.21 25 {UNKNOWN_PIN}")
        assert rcpt("luz@luz.test").startswith("452 4.2.2")

        mta.set_routes(f"luz.test unverified 10.66.0.21 25 {UNKNOWN_PIN}")
        smtp.send("luz@luz.test", **FROM_INTERNET)
        mta.wait_until_idle()
        mta.undo("relay", relay="yes", fails=True)
        assert "luz.test" in mta.undo(fails=True)
        mta.wait_for_deferral("luz.test")
        mta.empty_queue()

        # What the operator has added since setup stays.
        operators = "libre.org, /etc/postfix/more, texthash:/etc/postfix/customers"
        mta.configure(relay_domains=f"lists.libre.org.ar, {mta.postconf('-h', 'relay_domains')}, new.test")
        mta.undo()
        assert mta.postconf("-h", "relay_domains") == f"lists.libre.org.ar, {operators}, new.test"
        mta.configure(relay_domains=operators)
        assert mta.settings() == original
        assert os.listdir("/etc/meshd/undo") == []

    def test_undo_restores_an_option_in_the_long_form_that_was_changed_since(self, mta):
        option, restrictions = (
            "smtp/inet/smtpd_recipient_restrictions",
            "permit_mynetworks, reject_unauth_destination",
        )
        long_form = rf"\g<0>\n  -o {{ smtpd_recipient_restrictions = {restrictions} }}"
        write(
            "/etc/postfix/master.cf", re.sub("(?m)^smtp .* smtpd$", long_form, read("/etc/postfix/master.cf"))
        )
        mta.configure(compatibility_level="2")
        mta.setup("relay")
        mta.start()
        assert rcpt("x@example.com").startswith("454")
        mta.postconf("-P", mta.postconf("-P", option).replace(" = ", "=") + ",permit")
        mta.undo()
        assert mta.postconf("-P", option) == f"{option} = permit_mynetworks,reject_unauth_destination,permit"


@pytest.mark.sandbox(seconds=100)
class TestNetworksAndDomains:
    mta_class = servers.Postfix

    def test_the_remedy_for_a_taken_port_leaves_postfix_running(self, mta):
        mta.configure(inet_interfaces="loopback-only")
        mta.start()
        with socket.create_server((CLIENT, 25)):
            run("sh", "-ec", re.search(r"Then type: (.*)", mta.setup("relay", fails=True))[1])
            mta.setup("relay")
            for address in ("127.0.0.1", VPN):
                with socket.create_connection((address, 25), timeout=60) as connection:
                    assert connection.recv(3) == b"220"

    def test_setup_does_not_widen_the_default_of_mynetworks(self, mta):
        """That default has the networks of all addresses at which Postfix listens."""
        mta.postconf("-X", "mynetworks")
        mta.configure(mynetworks_style="subnet", inet_interfaces="127.0.0.1")
        mta.postconf("-M", "587/inet=587 inet n - y - - smtpd")
        mta.postconf("-P", "587/inet/mynetworks=10.0.0.0/8")
        mta.start()
        original = mta.settings()
        with socket.create_server((CLIENT, 25)):
            assert mta.setup("relay", fails=True).startswith(f"Friends have to reach Postfix at {VPN}")
        assert mta.settings() == original
        mta.setup("relay")
        assert mta.postconf("-h", "inet_interfaces", "mynetworks") == "all\n!10.66.0.0/24, 127.0.0.0/8"
        assert mta.postconf("-P", "587/inet/mynetworks").endswith(" = !10.66.0.0/24,10.0.0.0/8")
        mta.undo()
        assert mta.settings() == original

    @pytest.mark.parametrize(
        "service, complaint",
        [
            ("2587", "Port 2587 is used by another service"),
            ("127.0.0.1:25", "exactly one service for port 25"),
        ],
    )
    def test_setup_refuses_a_port_that_is_taken(self, mta, service, complaint):
        mta.postconf("-M", f"{service}/inet={service} inet n - y - - smtpd")
        original = mta.settings()
        assert complaint in mta.setup("relay", fails=True, outbound_limit=200)
        assert mta.settings() == original

    def test_the_driver_finds_domains_and_recipients_in_all_address_classes(self, mta):
        write("/etc/postfix/more", "luna.test\nmar.test # not other.test\n")
        write("/etc/postfix/mailboxes", "# old\nluz@sol.test sol/luz/\n\nAna@sol.test x\n@mar.test all\n")
        write("/etc/postfix/virtual", "info@sol.test luz\nana@dia.test x\ndia.test -\n")
        write("/etc/aliases", "postmaster: root\n")
        mta.configure(
            virtual_mailbox_domains="inline:{ {Sol.test=1}, {b.test=1} }, /etc/postfix/more",
            virtual_mailbox_maps="texthash:/etc/postfix/mailboxes",
            virtual_alias_maps="hash:/etc/postfix/virtual",
            alias_maps="hash:/etc/aliases",
        )
        run("postmap", "/etc/postfix/virtual")
        run("postalias", "/etc/aliases")
        local = ["dia.test", "luna.test", "mar.test", "rosa.test", "sol.test"]
        assert mta.driver("local-domains", "other.test", *local) == local
        lists = " ".join(mta.driver("list-recipients", "other.test", *local))
        for expected in ("@sol.test ana info luz", "@mar.test *", "@dia.test ana", "postmaster", "root"):
            assert expected in lists
        mta.configure(virtual_mailbox_maps="", local_recipient_maps="")
        assert mta.driver("list-recipients", "sol.test", "rosa.test").count("*") == 2

    def test_the_driver_asks_the_server_if_it_cannot_read_a_domain_list(self, mta):
        domains = "rosa.test", "luna.test", "mar.test", *(f"d{number}.test" for number in range(50))
        write("/etc/postfix/sql", "mar.test x\n", mode=0o600)
        mta.configure(
            virtual_mailbox_domains="texthash:/etc/postfix/sql",
            virtual_mailbox_maps="inline:{luz@mar.test=x}",
        )
        assert mta.driver("local-domains", "rosa.test") == ["rosa.test"]
        assert mta.driver("local-domains", *domains, fails=True) == f"Postfix does not answer at {VPN}"
        mta.start()
        assert mta.driver("local-domains", *domains) == ["mar.test", "rosa.test"]
        mta.reconfigure(virtual_mailbox_maps="texthash:/none")
        complaint = mta.driver("local-domains", *domains, fails=True)
        assert complaint.startswith("Postfix cannot look up whether mar.test is its own: 451")
