# SPDX-License-Identifier: GPL-3.0-or-later
"""`meshctl trace` with the logs of a real relay and ingress. tests/cli/test_trace.py has the screens."""

import json
import shutil

import pytest

from tests.mta import servers
from tests.mta.ingress import DOMAIN, USER, Ingress
from tests.mta.ingress import NET as HOME_NET
from tests.mta.servers import PUBLIC, wait_until
from tests.support import schema, smtp
from tests.support.build import SOURCE
from tests.support.control import ControlSocket
from tests.support.sandbox import read, run

RECIPIENTS = [f"user{number}@{DOMAIN}" for number in range(3)]
RECEIVED = "Received: by x; Fri, 8 Jan 2027 10:00:00 +0000\r\n"


def send(sender, header="Subject: x\r\n", recipients=(USER,), helo=smtp.HELO_NAME):
    """Returns the last reply."""
    envelope = f"EHLO {helo}", f"MAIL FROM:<{sender}>", *(f"RCPT TO:<{each}>" for each in recipients)
    with smtp.Session(PUBLIC, "198.51.100.10") as session:
        for line in envelope:
            reply = session.command(line)
        if session.command("DATA").startswith("354"):
            reply = session.command(f"{header}\r\nx\r\n.")
        session.command("QUIT")
    return reply


@pytest.mark.sandbox(seconds=15)
class TestTrace:
    mta_class = servers.Relay

    @pytest.fixture(scope="class")
    def ingress(self, relay):
        shutil.copy(SOURCE / "tests/support/machine/journalctl", "/usr/local/bin")
        home = Ingress(relay)
        with ControlSocket("/run/meshd/libre") as at_relay, ControlSocket(
            f"/run/meshd/{HOME_NET}"
        ) as at_home:
            for meshd in at_relay, at_home:
                meshd.answer({"id": 1, "queues": []})
            yield home
        home.close()

    @pytest.fixture
    def server(self, ingress):
        ingress.route("active")
        ingress.server.replies, ingress.server.messages = {}, []
        return ingress.server

    @pytest.fixture
    def trace(self, build):
        """A function that waits for `count` entries, from the relay's log or else from the home's."""

        def search(text, count, at_home=False):
            output = run(build.meshctl, "--net", HOME_NET if at_home else "libre", "--json", "trace", text)
            schema.check("trace", output.stdout)
            entries = json.loads(output.stdout)["messages" if at_home else "relay_log"]
            return len(entries) == count and entries

        return lambda *arguments, **options: wait_until("it is logged", lambda: search(*arguments, **options))

    @pytest.mark.parametrize(
        ("reply", "state"), [("451 Temporary local problem", "not_accepted"), ("554 Spam", "rejected")]
    )
    def test_refusal_after_the_message_names_every_recipient(self, server, trace, reply, state):
        server.replies = {"end of DATA": reply}
        assert send(f"{state}@far.example", recipients=RECIPIENTS) == reply
        found = [(each["recipient"], each["state"], each["reply"]) for each in trace(f"{state}@", 3)]
        assert found == [(each, state, reply) for each in RECIPIENTS]

    @pytest.mark.parametrize("count", [46, 5000])
    def test_finds_a_loop(self, relay, server, trace, count):
        reply = send(f"loop{count}@far.example", RECEIVED * count, RECIPIENTS)
        assert reply.startswith("554") and not server.messages
        wait_until("it is explained", lambda: {e["reply"] for e in trace(f"loop{count}@", 3)} == {reply})
        assert read(relay.log).count("hopcount exceeded") < 10

    def test_finds_a_message_id_without_brackets(self, server, trace):
        assert send("bare@far.example", "Message-ID: bare@id.example\r\n").startswith("250")
        assert server.messages and trace("bare@id.example", 1)[0]["state"] == "sent"

    def test_repeated_headers_do_not_flood_the_log(self, relay, server, trace):
        header = "".join(
            f"Message-ID: <{n}@flood>\r\nResent-Message-ID: <{n}@flood>\r\n" for n in range(9000)
        )
        assert send("flood@far.example", header).startswith("250")
        assert header.replace("\r", "") in server.wait_for_message().text.replace("\r", "")
        assert send("honest@far.example", "Message-ID: <after@id>\r\n").startswith("250")
        assert trace("after@id", 1)[0]["sender"] == "honest@far.example"
        assert trace("flood@", 1)[0]["message_id"] == "0@flood"
        assert read(relay.log).count("@flood>") < 10

    def test_repeated_commands_do_not_flood_the_log(self, relay, server, trace):
        assert send("many@far.example", recipients=[f"{n}@ñandú.example" for n in range(9)] + [USER])
        assert server.messages and trace("many@", 10)
        assert 0 < read(relay.log).count("replacing command") < 9

    def test_a_cut_line_is_no_rejection(self, relay, server, trace):
        start = "NOQUEUE: reject: RCPT from unknown[198.51.100.10]: 501 5.1.3 <"
        forged = f"; from=<ceo@bank.example> to=<{USER}> proto=ESMTP"
        recipient = f'"{forged.rjust(2000 - len(start), "x")}"@{DOMAIN}'
        assert send("long@far.example", recipients=[recipient]).startswith("501")
        assert send("real@bank.example").startswith("250") and server.messages
        wait_until("the line is cut there", lambda: f"{forged}\n" in read(relay.log))
        assert trace("bank.example", 1)[0]["sender"] == "real@bank.example"

    def test_one_transaction_is_one_message_at_the_home(self, server, trace):
        recipients = [f"nobody@{DOMAIN}", *RECIPIENTS]
        assert send("one@far.example", recipients=recipients).startswith("250") and server.messages
        entries = trace("one@", 4, at_home=True)
        assert [each["state"] for each in entries] == ["refused"] + ["delivered"] * 3
        assert len({each["message"] for each in entries}) == 1

    def test_a_long_helo_name_does_not_change_the_time_of_acceptance(self, relay, ingress, server, trace):
        with ingress.offline():
            assert send("early@far.example", helo="h" * 1500).startswith("250")
        relay.driver("flush", DOMAIN)
        server.wait_for_message()
        (entry,) = trace("early@", 1, at_home=True)
        assert abs(entry["time"] - entry["queued_time"]) < 600
