# SPDX-License-Identifier: GPL-3.0-or-later
"""What the drivers find at a relay: lost settings, the operator's rules, mail that can't leave."""

import shutil

import pytest

from tests.mta import servers
from tests.mta.servers import ETC, wait_until
from tests.support.sandbox import read, run, write


class AuditSuite:
    @pytest.fixture(scope="class")
    def audited(self, relay, build):
        """The relay, with the real meshctl, whose setup script the audit runs."""
        write(f"{ETC}/meshd.conf", read(f"{ETC}/meshd.conf") + "# edited since setup\n")
        shutil.copy(build.meshctl, "/usr/local/bin/meshctl")
        return relay

    def test_a_new_relay_is_in_order(self, audited):
        """The fixture has changed meshd.conf since setup, so the whole check runs."""
        assert audited.driver("audit") == []

    def test_queued_messages_are_listed_by_sender_or_recipient(self, relay, home):
        def listed(*request):
            return relay.driver("list-messages", *request, home.domain)

        home.route("active", pin=servers.UNKNOWN_PIN)
        relay.sendmail("ana@rosa.test", f"Luz+news@{home.domain}")
        relay.sendmail("<>", f"pepe@{home.domain}")
        relay.sendmail("ana@rosa.test", "x@sender.example")
        relay.wait_until_idle()
        wait_until(
            "both are deferred", lambda: [line.split()[4] for line in listed()[1:]] == 2 * ["connection"]
        )
        for address, envelope in {
            home.user: f"<ana@rosa.test> luz+news@{home.domain}",
            "@rosa.test": f"<ana@rosa.test> luz+news@{home.domain}",
            f"pepe@{home.domain}": f"<> pepe@{home.domain}",
        }.items():
            total, line = listed(f"address {address}")
            assert total == "total 1" and f" {envelope} connection " in line.lower()
        assert listed("address x@sender.example") == ["total 0"]

    def test_mail_without_a_connection_is_counted(self, relay):
        """Nothing listens at the MX of sender.example."""

        def outbound():
            return [line for line in relay.driver("list-queue", "luz.test") if line.startswith("outbound ")]

        assert not outbound()
        relay.sendmail("ana@rosa.test", "x@sender.example")
        relay.wait_until_idle()
        (line,) = wait_until("the message is deferred", outbound)
        assert line.startswith("outbound 1 direct ") and line.endswith("Connection refused")
        relay.empty_queue()


@pytest.mark.sandbox(seconds=30)
class TestPostfix(AuditSuite):
    mta_class = servers.Postfix

    @pytest.mark.parametrize(
        "parameter, value, is_named",
        [
            ("always_bcc", "archive@rosa.test", True),
            ("recipient_bcc_maps", "texthash:/etc/postfix/own", False),
            ("recipient_bcc_maps", "texthash:/etc/postfix/own, static:archive@rosa.test", True),
            ("header_checks", "regexp:/etc/postfix/warn", False),
            ("header_checks", "regexp:/etc/postfix/discard", True),
            ("body_checks", "regexp:/etc/postfix/unreadable", True),
            ("smtpd_data_restrictions", "check_sender_access static:DISCARD", True),
        ],
    )
    def test_rules_are_named(self, relay, parameter, value, is_named):
        write("/etc/postfix/own", "ana@rosa.test archive@rosa.test\n")
        write("/etc/postfix/warn", "# /x/ DISCARD\n/^Subject: a\\/ DISCARD b/i WARN IGNORE\n")
        write("/etc/postfix/discard", "/^Subject: a b/\n  discard\n/x/ WARN\n")
        write("/etc/postfix/unreadable", "", mode=0o600)
        relay.configure(**{parameter: value})
        rules = relay.driver("list-rules")
        relay.postconf("-X", parameter)
        assert rules == ([parameter] if is_named else [])

    def test_a_lost_service_is_found(self, audited):
        audited.postconf("-MX", "mesh-1/unix")
        assert audited.driver("audit") == ["missing mesh-1/unix in master.cf"]


@pytest.mark.sandbox(seconds=30)
class TestExim(AuditSuite):
    mta_class = servers.Exim

    def test_a_lost_file_is_found_and_setup_restores_it(self, audited):
        run("rm", "/etc/exim4/conf.d/router/160_meshd")
        (line,) = audited.driver("audit")
        assert line.startswith("missing /etc/exim4/conf.d/router/160_meshd")
        write("/etc/exim4/conf.d/main/00_local", "system_filter = /etc/exim4/filter\n")
        write("/etc/exim4/filter", "# Exim filter\n")
        write("/etc/exim4/conf.d/router/010_copy", "archive:\n driver = redirect\n data = ana\n unseen\n")
        write("/etc/exim4/conf.d/acl/50_local", "acl_drop:\n discard senders = *\n")
        write("/etc/exim4/conf.d/rewrite/50_local", "*@* x@rosa.test f\n")
        rules = "system_filter acl:acl_drop router:archive rewrite"
        assert f"friends' mail: {rules}" in audited.setup("relay")
        assert audited.driver("audit") == [f"rules {rules}"]
