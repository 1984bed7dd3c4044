# SPDX-License-Identifier: GPL-3.0-or-later
"""The relay's Postfix converts Unicode domains to ASCII (SPEC 8.7). meshd is not running."""

import contextlib
import os
import shutil
import unicodedata
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.mta import servers
from tests.mta.servers import FROM_INTERNET
from tests.mta.test_relay_conformance import assert_is_minimal_bounce, send, send_to_each, transaction
from tests.support import smtp
from tests.support.sandbox import run

UNICODE, ASCII = "ñandú.test", "xn--and-6ma2c.test"
UTF8 = {"mail_parameters": "SMTPUTF8"}
# Names that fold to one of the home's domains. A hostile friend claims the raw Punycode of each.
LOOKALIKES = {
    "ÑandÚ.test": ASCII,
    unicodedata.normalize("NFD", UNICODE): ASCII,
    "ſtrasse.test": "strasse.test",
    "ｓtrasse.test": "strasse.test",
    "stra\N{SOFT HYPHEN}sse.test": "strasse.test",
}
SPELLINGS = LOOKALIKES | dict.fromkeys([ASCII, UNICODE, "ÑANDÚ.Test", "ñandú。test", f"{UNICODE}."], ASCII)
# The friend claims these too. Most of them map to characters that are special in a table or a command.
UNCONVERTIBLE = [
    "☃.test",
    "STRAẞE.test",
    "．＊.test",
    "a\N{NO-BREAK SPACE}ok.test",
    "a\N{LINE SEPARATOR}b.test",
    "a＞＠b.test",
    "｝，.test",
]
THIRD_PARTIES = [
    "x@bücher.example",
    "x@ｓender.example",
    f"x%sender.example@{UNICODE}",
    f'"x@sender.example"@{UNICODE}',
    f"x@sender.example@{UNICODE}",
    f"@{UNICODE}:x@sender.example",
    f"x@sender.example(@{UNICODE})",
    f"x@sender.example (@{UNICODE}",
    f"x@sender.example＞\N{NO-BREAK SPACE}{UNICODE}",
    f"x@{UNICODE}＠sender.example",
    f"x@［{servers.SENDER_MX}］",
    f"x@{300 * 'ñ'}.test",
]


def raw_punycode(domain):
    """Encodes the first label without mapping or validating it."""
    label, _, rest = domain.partition(".")
    return f"xn--{label.encode('punycode').decode().lower()}.{rest}"


def route(relay, home, *domains, state="active"):
    relay.set_routes(*(f"{domain} {state} {home.address} {home.port} {home.pin}" for domain in domains))


def recipients_at(home):
    return sorted(recipient for message in home.messages for recipient in message.recipients)


@pytest.mark.sandbox(seconds=20)
class TestIdn:
    mta_class = servers.Relay

    @pytest.fixture
    def home(self, relay, new_home):
        home = new_home()
        route(relay, home, ASCII, "strasse.test")
        relay.reload()  # the queue manager remembers the previous test's route
        return home

    @pytest.fixture
    def hostile(self, relay, new_home):
        hostile = new_home()
        route(relay, hostile, *map(raw_punycode, ["straße.test", *LOOKALIKES, *UNCONVERTIBLE]))
        return hostile

    @pytest.fixture(params=["live", "queued"])
    def either_path(self, request, home, hostile):
        home.is_down_for_milter = hostile.is_down_for_milter = request.param == "queued"

    def test_ascii_domains_do_not_need_the_converter(self, home):
        program = shutil.which("meshd")
        os.chmod(program, 0o750)
        try:
            send(f"peña@{ASCII}", mail_parameters="SMTPUTF8\tSIZE=9")
            assert not run("pgrep", "-x", "spawn", check=False).stdout
            assert smtp.rcpt(f"a@{UNICODE}", **FROM_INTERNET).startswith("4")
            send(f"a@{ASCII}")
        finally:
            os.chmod(program, 0o755)
        send(f"a@{UNICODE}", **UTF8)

    def test_changes_only_the_envelope_domains(self, home, either_path):
        text = f"From: a@bücher.example\r\nTo: b@{UNICODE}\r\n\r\nRCPT TO:<b@{UNICODE}>\r\n"
        local_parts = ["Marta+X", "PEÑA", "pen\N{COMBINING TILDE}o", '"a b"', "x＠sender.example"]
        recipients = (f"rcpt to: <{each}@{UNICODE}>" for each in local_parts)
        mail = "MAIL FROM:<Jürgen@BÜCHER.example> SMTPUTF8"
        smtp.converse("EHLO x.example", mail, *recipients, "DATA", f"{text}.", **FROM_INTERNET)
        message = home.wait_for_message()
        assert message.sender == "Jürgen@xn--bcher-kva.example" and message.text.endswith(text)
        assert recipients_at(home) == sorted(f"{each}@{ASCII}" for each in local_parts)

    def test_no_claim_captures_another_members_mail(self, relay, home, hostile, either_path):
        """SPEC 3.1"""
        send_to_each(f"a@{domain}" for domain in [*SPELLINGS, "straße.test"])
        relay.wait_for_empty_queue()
        assert recipients_at(home) == sorted(f"a@{domain}" for domain in SPELLINGS.values())
        assert recipients_at(hostile) == ["a@xn--strae-oqa.test"]

    def test_accepts_no_third_party_or_unconvertible_recipient(self, either_path):
        assert send_to_each(THIRD_PARTIES + [f"a@{domain}" for domain in UNCONVERTIBLE]) == 0
        assert transaction("a@☃.test", **UTF8)[0].startswith("450")

    def test_a_comment_cannot_hide_a_unicode_domain(self, either_path):
        """Postfix would route these to strasse.test, but queue them under a name that no quota counts."""
        for recipient in ("a@straße.test(@strasse.test", "a@straße.test(<a@strasse.test>"):
            assert transaction(recipient, **UTF8)[0].startswith("4"), recipient

    def test_passes_on_an_unconvertible_sender(self, home):
        commands = "EHLO x.example", "MAIL FROM:<a@☃.example> SMTPUTF8", f"RCPT TO:<a@{ASCII}>"
        smtp.converse(*commands, "DATA", ".", **FROM_INTERNET)
        assert home.wait_for_message().sender == "a@☃.example"

    def test_many_sessions_share_the_converter(self, home):
        def name_recipients(session):
            session.command("EHLO x.example")
            session.command("MAIL FROM:<a@bücher.example> SMTPUTF8")
            return [session.command(f"RCPT TO:<{number}@{UNICODE}>")[:3] for number in range(10)]

        with contextlib.ExitStack() as stack, ThreadPoolExecutor(10) as threads:
            sessions = [stack.enter_context(smtp.Session(**FROM_INTERNET)) for _ in range(10)]
            assert list(threads.map(name_recipients, sessions)) == 10 * [10 * ["250"]]

    def test_recipient_list_quota_and_expiry_apply(self, relay, home, sender_mx):
        home.close()
        relay.set_recipients({ASCII: ["marta"]})
        assert transaction(f"other@{UNICODE}", **UTF8)[0].startswith("450")
        send(f"marta@{UNICODE}", **UTF8)
        assert relay.wait_for_deferral(ASCII).messages == 1
        route(relay, home, ASCII, state="over-quota")
        assert transaction(f"marta@{UNICODE}", **UTF8)[0].startswith("452")
        relay.expire_queue()
        assert_is_minimal_bounce(sender_mx.wait_for_message(), f"marta@{ASCII}")
        relay.wait_for_empty_queue()
        assert [each["count"] for each in relay.driver("list-queue", ASCII)["expired"]] == [1]
