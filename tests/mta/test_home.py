# SPDX-License-Identifier: GPL-3.0-or-later
"""A home that is no relay: `meshctl setup home` leaves its MTA alone, and the driver lists its recipients."""

import os

import pytest

from tests.mta import fake_smtp, servers
from tests.mta.servers import ETC, FROM_INTERNET, PUBLIC, UNKNOWN_PIN
from tests.support import smtp
from tests.support.sandbox import read, run, write

CONF = f"{ETC}/meshd.conf"


def files_outside_meshd():
    return run(
        "find", "/etc", "-path", "/etc/meshd", "-prune", "-o", "-type", "f", "-printf", "%p %C@\n"
    ).stdout


@pytest.fixture(autouse=True)
def original_configuration(mta):
    text = read(CONF)
    yield text
    write(CONF, text)
    run("rm", "-rf", f"{ETC}/recipients", "/etc/meshd/undo")


class RecipientFileSuite:
    def test_the_operators_file_is_the_recipient_list(self, mta):
        lines = (
            "# old@rosa.test",
            "Luz@Rosa.Test OK",
            "eva@rosa.test\r",
            "@mar.test",
            "x@other.test",
            'a"@rosa.test',
        )
        write(f"{ETC}/recipients", "\n".join([*lines, "no-domain", "x@"]))
        assert mta.driver("list-recipients", "rosa.test") == ["@rosa.test", "postmaster", "luz", "eva"]
        assert "*" in mta.driver("list-recipients", "mar.test")

    def test_a_file_that_cannot_be_read_is_an_error(self, mta):
        write(f"{ETC}/recipients", "luz@rosa.test\n", mode=0o600)
        assert "cannot read" in mta.driver("list-recipients", "rosa.test", fails=True)


class HomeSuite(RecipientFileSuite):
    @pytest.fixture(scope="class", autouse=True)
    def running(self, mta):
        mta.start()

    def test_setup_names_the_server_and_changes_nothing(self, mta):
        before = files_outside_meshd()
        assert "port 25 of this machine" in mta.setup("home")
        assert files_outside_meshd() == before
        assert not os.path.exists("/etc/meshd/undo")

    def test_the_driver_reports_the_domains_and_recipients(self, mta):
        write(f"{ETC}/recipients", "luz@mar.test\n")
        assert mta.driver("local-domains", "rosa.test", "luz.test", "x}y") == ["rosa.test"]
        recipients = mta.driver("list-recipients", "rosa.test", "luz.test")
        assert recipients[0] == "@rosa.test"
        assert "ana" in recipients
        assert "@luz.test" not in recipients

    def test_the_local_users_are_not_the_recipients_of_another_server(self, mta):
        write(CONF, read(CONF) + "home mail.provider.test 25\n")
        assert mta.driver("list-recipients", "rosa.test") == []


@pytest.mark.sandbox(seconds=5)
class TestPostfix(HomeSuite):
    mta_class = servers.Postfix


@pytest.mark.sandbox(seconds=5)
class TestExim(HomeSuite):
    mta_class = servers.Exim

    @pytest.fixture(scope="class", autouse=True)
    def without_exims_group(self, mta):
        mta.group = "nogroup"  # only `setup relay` gives it to meshd


@pytest.mark.sandbox(seconds=3)
class TestOther(RecipientFileSuite):
    mta_class = servers.Other

    def test_the_driver_reports_the_claimed_domains_as_local(self, mta):
        assert mta.driver("local-domains", "rosa.test", "luz.test") == ["rosa.test"]
        assert mta.driver("list-recipients", "rosa.test") == []

    def test_setup_says_that_it_finds_no_server(self, mta):
        assert "No program listens at port 25" in mta.setup("home")

    def test_setup_records_a_server_and_undo_removes_it(self, mta, original_configuration):
        mta.setup("home", "--dry-run", "mail.provider.test", "25", fails=True)
        assert read(CONF) == original_configuration
        mta.setup("home", "127.0.0.1", "10025", "proxy")
        setting = f"mail.provider.test 25 pin {UNKNOWN_PIN}"
        assert "goes to mail.provider.test, port 25" in mta.setup("home", *setting.split())
        assert read(CONF) == f"{original_configuration}home {setting}\n"
        assert "Nothing is missing" in mta.setup("home", *setting.split())
        mta.undo("home")
        assert read(CONF) == original_configuration

    @pytest.mark.parametrize(
        "arguments", [["x.test"], ["x.test", "25", "pin", "zz"], ["x.test", "25\nrelay no"]]
    )
    def test_setup_refuses_a_malformed_server(self, mta, build, original_configuration, arguments):
        environment = {**os.environ, "MESHD_SHARE": mta.share, "LANG": "C"}
        done = run(build.meshctl, "setup", "home", "--yes", *arguments, env=environment, check=False)
        assert done.returncode == 2 and done.stdout.startswith("meshctl: a home is: HOST PORT")
        assert read(CONF) == original_configuration


class PublisherSuite:
    """The part of `meshctl setup dns` that concerns the MTA of a publisher that is no relay."""

    @pytest.fixture(scope="class", autouse=True)
    def without_name_server(self, mta):
        write(f"{mta.share}/setup/dns.sh", 'set -eu\npart=dns\n. "$share/setup/publisher-mta.sh"\nfinish\n')


@pytest.mark.sandbox(seconds=5)
class TestPostfixAsPublisher(PublisherSuite):
    mta_class = servers.Postfix

    def test_setup_makes_it_defer_foreign_domains(self, mta):
        mta.configure(smtpd_relay_restrictions="permit_mynetworks reject_unauth_destination")
        mta.start()
        mta.setup("dns", "--dry-run", fails=True)
        mta.setup("dns")
        assert smtp.rcpt("x@example.com", **FROM_INTERNET).startswith("454")
        assert mta.setup("dns", "--dry-run") == "Nothing is missing.\n"


@pytest.mark.sandbox(seconds=3)
class TestOtherAsPublisher(PublisherSuite):
    mta_class = servers.Other

    def test_setup_reports_a_server_that_rejects_foreign_domains(self, mta):
        mta.setup("dns")  # creates the MX key
        assert mta.setup("dns", "--dry-run") == "Nothing is missing.\n"
        with fake_smtp.Server(PUBLIC) as server:
            server.replies = {"RCPT": "550 5.7.1 Relay not permitted"}
            assert "Relay not permitted" in mta.setup("dns", "--dry-run", fails=True)
