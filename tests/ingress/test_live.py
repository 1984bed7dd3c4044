# SPDX-License-Identifier: GPL-3.0-or-later
"""Live transactions, in which the client waits at the relay for the mail server's verdict (SPEC 9.4, 9.6).

A 421 makes the relay queue the message and a 5xx makes the client bounce it, so errors must cause neither.
"""

import json
import socket
import threading

import pytest

from tests.ingress import rig
from tests.support import sandbox

pytestmark = pytest.mark.namespaces(seconds=30)

UNKNOWN, GREYLISTED, SPAM = "550 5.1.1 Who?", "450 4.2.0 Greylisted", "554 5.7.1 Spam"
HARMFUL = "553 5.1.3 Address contains routing or control characters"
STEPS = ["greeting", "EHLO", "MAIL", "RCPT", "DATA", "."]


def begin(home, *users, **origin):
    """Returns the session, and the replies to these recipients."""
    session = home.connect()
    session.mail(live=True, **origin)
    return session, [session.command(f"RCPT TO:<{user}@luz.test>") for user in users]


def dialogues_of_client(server):
    return [dialogue for dialogue in server.dialogues if dialogue.client == rig.CLIENT]


def users_in(dialogue):
    commands = [command for command in dialogue.commands if command.startswith("RCPT")]
    return [command.removeprefix("RCPT TO:<").removesuffix("@luz.test>") for command in commands]


def drop_connection(server):
    dialogues_of_client(server)[-1].connection.shutdown(socket.SHUT_RDWR)


def ban_probes(server, reply):
    """Gives every address but the client's this greeting."""
    server.replies["greeting"] = reply
    server.replies_to[rig.CLIENT] = {"greeting": "220 home.test"}


def test_server_sees_one_connection_with_all_recipients(home, server):
    users = [f"user{number}" for number in range(100)]
    session, replies = begin(home, *users, "one-more")
    assert [reply[:3] for reply in replies] == ["250"] * 100 + ["452"]
    assert session.finish().startswith("250")
    [seen] = dialogues_of_client(server)
    assert users_in(seen) == users and len(seen.messages) == 1


def test_transaction_counts_once_for_its_relay(home):
    def counts():
        return [each["messages"] for each in json.loads(rig.STATUS.read_text())["counts"]]

    session, _ = begin(home, *(f"user{number}" for number in range(60)))
    assert session.finish().startswith("250")
    assert sandbox.wait_until("the counters are updated", counts) == [1]


def test_each_recipient_has_its_own_verdict(home, server):
    server.replies = {"RCPT TO:<nobody@": UNKNOWN, "RCPT TO:<new@": GREYLISTED}
    session, replies = begin(home, "nobody", "luz", "a%far.test", "new")
    assert replies == [UNKNOWN, "250 2.0.0 Ok", HARMFUL, GREYLISTED]
    assert session.finish().startswith("250")
    [seen] = dialogues_of_client(server)
    assert users_in(seen) == ["nobody", "luz", "new"]
    assert dict(home.outcomes()) == {
        "nobody": "refused",
        "luz": "delivered",
        "a%far.test": "refused",
        "new": "deferred",
    }


def test_quarantines_queued_mail_once_for_all_rejected_recipients(home, server):
    server.replies = {"RCPT TO:<gone": UNKNOWN}
    assert home.connect().send_to(["gone1", "luz", "gone2"]).startswith("250")
    assert len(server.deliveries) == 1
    [entry] = home.quarantine()
    assert entry["recipients"] == ["gone1@luz.test", "gone2@luz.test"] and entry["content"].endswith(b"\nx\n")


def test_passes_verdict_to_client_at_each_step(home, server):
    verdicts = {SPAM: SPAM, GREYLISTED: GREYLISTED, "421-Too\x1b\r\n421 many": "451 Too? many"}
    for step in STEPS:
        for reply, expected in verdicts.items():
            server.replies_to = {rig.CLIENT: {step: reply, "HELO": reply}}
            assert home.connect().send(live=True) == expected, step
    assert not home.quarantine()


def test_does_not_retry_rejected_sender_for_each_recipient(home, server):
    server.replies = {"MAIL FROM:<x@": SPAM}
    assert begin(home, "a", "b", "c")[1] == [SPAM] * 3
    assert len(dialogues_of_client(server)) == 1


def test_recipient_of_another_domain_does_not_change_the_verdict(home, server):
    server.replies = {"RCPT TO:<postmaster@far.test": "554 5.7.1 Relay access denied", ".": SPAM}
    session, _ = begin(home, "luz")
    assert session.command("RCPT TO:<a@far.test>").startswith("451")
    assert session.finish() == SPAM


def test_accepts_srs_and_slash_addresses(home, server):
    users = ["SRS0=a/b+=XY=out.test=x", "marta+group/project"]
    session, _ = begin(home, *users, sender="<SRS0=a/b=XY=far.test=y@out.test>")
    assert session.finish().startswith("250")
    assert users_in(server.deliveries[0]) == users and not home.quarantine()


def test_unsafe_or_looping_live_mail_is_not_quarantined(home, server):
    """SPEC 9.6"""
    session = home.connect()
    assert session.send(live=True).startswith("250")
    mark = server.deliveries[0].messages[0].splitlines(keepends=True)[0]
    server.replies = {'MAIL FROM:<"a@b"@': SPAM}
    for envelope, reply in [
        ({"sender": '<"a@b"@out.test>'}, SPAM),
        ({"sender": "<a\rRSET@out.test>"}, HARMFUL),
        ({"sender": f"<{'a' * 600}@out.test>"}, "451 4.1.3"),
        ({"to": '<"a@b"@luz.test>'}, HARMFUL),
        ({"to": "<a[b]@luz.test>"}, "451 4.1.3"),
        ({"body": 2 * mark + b"\r\nx"}, "451 4.4.6"),
    ]:
        assert session.send(live=True, **envelope).startswith(reply), envelope
    assert not home.quarantine() and len(server.deliveries) == 1


def test_relay_received_header_does_not_count_as_hop(home, server):
    headers = b"Received: from relay\r\nReceived: from earlier\r\n"
    assert home.connect().send(headers + b"\r\nx", live=True).startswith("250")
    assert b"\r\nX-Relay:  from relay\r\nReceived: from earlier\r\n" in server.deliveries[0].messages[0]


def test_reconnects_after_lost_connection(home, server):
    server.replies = {"RCPT TO:<nobody@": UNKNOWN}
    session, _ = begin(home, "a", "nobody")
    drop_connection(server)
    assert session.command("RCPT TO:<b@luz.test>").startswith("250")
    drop_connection(server)
    assert session.finish().startswith("250")
    assert [users_in(seen) for seen in dialogues_of_client(server)] == [
        ["a", "nobody"],
        ["a", "b"],
        ["a", "b"],
    ]
    assert len(server.deliveries) == 1


def test_defers_if_verdict_changes_after_reconnect(home, server):
    session, _ = begin(home, "a", "b")
    drop_connection(server)
    server.replies = {"RCPT TO:<b@": UNKNOWN}
    assert session.finish().startswith("451")
    assert not server.deliveries and not home.quarantine()


def test_server_that_hangs_up_is_not_down(home, server):
    for step in STEPS:
        server.replies_to = {rig.CLIENT: {step: rig.HANG_UP}}
        assert home.connect().send(live=True).startswith("451"), step


@pytest.mark.parametrize("greeting", [rig.HANG_UP, "554 5.7.1 Banned"], ids=["closed", "refused"])
def test_banned_probe_changes_no_verdict(home, server, greeting):
    """SPEC 9.2"""
    ban_probes(server, greeting)
    server.replies.update({"RCPT TO:<nobody@": UNKNOWN, "RCPT TO:<rude@": rig.HANG_UP})
    assert home.connect().send(live=True, to="<nobody@luz.test>") == UNKNOWN
    assert home.connect().send(live=True, to="<rude@luz.test>").startswith("451")
    assert home.connect().send(live=True).startswith("250")
    assert home.connect().send().startswith("250")


def test_stalled_probe_does_not_delay_mail(home, server):
    is_released = threading.Event()
    ban_probes(server, lambda: is_released.wait() and rig.HANG_UP)
    home.stop()
    home.start()
    assert home.connect().send(live=True).startswith("250")
    is_released.set()


def wait_for_connection(home, has_arrived):
    """Waits until the ingress has connected to the server and is timing its greeting."""
    sandbox.wait_until("the ingress connects", has_arrived, interval=0.02)
    home.connect().socket.close()  # it handles events in order


def connect_to_stalled_server(home, server, **origin):
    """Returns a session whose recipient is waiting for the server's greeting."""
    count = len(dialogues_of_client(server))
    session = home.connect()
    session.mail(**origin)
    session.socket.sendall(b"RCPT TO:<luz@luz.test>\r\n")
    wait_for_connection(home, lambda: len(dialogues_of_client(server)) > count)
    return session


def test_server_is_down_after_ten_minutes_without_a_byte(home, server, build):
    """SPEC 9.6"""

    def pass_minutes(minutes):
        """Lets the pending probe time out, and waits for the next."""
        count = len(server.dialogues)
        clock.skip(minutes)
        wait_for_connection(home, lambda: len(server.dialogues) > count)

    clock, is_released = rig.Clock(home, build), threading.Event()
    server.replies["greeting"] = lambda: is_released.wait() and rig.HANG_UP
    clock.skip(minutes=1)  # the last round's connections close
    pass_minutes(61)
    pass_minutes(8)
    early = connect_to_stalled_server(home, server, live=True)
    pass_minutes(1)
    early.socket.close()
    pass_minutes(1)

    count = len(dialogues_of_client(server))
    assert home.connect().send(live=True).startswith("421")
    assert len(dialogues_of_client(server)) == count
    queued = connect_to_stalled_server(home, server)
    pass_minutes(1)
    assert queued.read_reply().startswith("421")

    # One reply ends the outage, even a deferral.
    server.replies_to[rig.CLIENT] = {"greeting": "220 home.test", "RCPT": GREYLISTED}
    assert home.connect().send() == GREYLISTED
    pass_minutes(8)
    assert home.connect().send(live=True) == GREYLISTED

    # So does a reply to a probe, after which the relays are told to flush their queues.
    server.replies_to = {}
    for minutes in (1, 1, 1, 11):  # the count starts with the first probe after the reply to QUIT
        pass_minutes(minutes)
    assert home.connect().send(live=True).startswith("421")
    server.replies = {}
    assert home.connect().command("NOOP").startswith("250")
    assert home.connect().send(live=True).startswith("250")
    is_released.set()


def test_stalling_one_client_starts_no_outage(home, server, build):
    clock, is_released = rig.Clock(home, build), threading.Event()
    server.replies_to[rig.CLIENT] = {"greeting": lambda: is_released.wait() and rig.HANG_UP}
    session = connect_to_stalled_server(home, server, live=True)
    clock.skip(minutes=11)
    assert session.read_reply().startswith("451")
    is_released.set()


@pytest.mark.sandbox(seconds=11)
def test_client_that_uses_up_its_source_ports_is_deferred(home, server):
    """Falling back to loopback would let a container's port proxy hide the client's address."""
    client, is_released = "203.0.113.99", threading.Event()

    def dialogues():
        return [dialogue for dialogue in server.dialogues if dialogue.client == client]

    server.replies_to[client] = {"RCPT": lambda: is_released.wait() and "250 Ok"}  # so that none is idle
    sessions = [home.connect() for _ in range(35)]
    for session in sessions:
        session.mail(live=True, client=client)
        session.socket.sendall(b"RCPT TO:<luz@luz.test>\r\n")
    sandbox.wait_until("the ports are used up", lambda: len(dialogues()) == len(sessions))
    assert begin(home, "luz", client=client)[1][0].startswith("451")
    assert not any("127.0.0.1" in dialogue.connection.getsockname()[0] for dialogue in dialogues())
    assert home.connect().send(live=True).startswith("250")
    is_released.set()


def test_slow_clients_do_not_delay_others(home, server):
    """Some clients idle after RCPT. For the others, the server hangs at each step in turn."""
    is_released = threading.Event()
    idle = [begin(home, "luz")[0] for _ in range(16)]
    waiting = []
    for host, step in enumerate(STEPS * 4, start=100):
        server.replies_to[f"203.0.113.{host}"] = {step: lambda: is_released.wait() and rig.HANG_UP}
        waiting.append(session := home.connect())
        session.mail(live=True, client=f"203.0.113.{host}")
        session.socket.sendall(
            b"RCPT TO:<luz@luz.test>\r\n" + (step in ("DATA", ".")) * b"DATA\r\nx\r\n.\r\n"
        )
    assert home.connect().send(live=True).startswith("250")
    is_released.set()
    for session in waiting:
        while (reply := session.read_reply()).startswith(("250", "354")):
            pass
        assert reply.startswith("451")
    assert all(session.finish().startswith("250") for session in idle)


def open_dialogues(server):
    return [dialogue for dialogue in dialogues_of_client(server) if "QUIT" not in dialogue.commands]


def test_idle_transactions_hold_few_of_the_servers_connections(home, server):
    """SPEC 9.4. Sending an occasional RCPT does not make a transaction count as active."""
    idle = [begin(home, "a")[0] for _ in range(21)]
    sandbox.wait_until("eight are left", lambda: len(open_dialogues(server)) == 8)
    for session in idle:
        assert session.command("RCPT TO:<b@luz.test>").startswith("250")
    sandbox.wait_until("eight are left again", lambda: len(open_dialogues(server)) == 8)
    assert all(session.finish().startswith("250") for session in idle)
    assert [users_in(seen) for seen in server.deliveries] == [["a", "b"]] * 21


def test_burst_to_slow_server_does_not_replay_envelopes(home, server):
    """SPEC 9.4. The status shows which relay's clients are waiting for the server."""
    is_released = threading.Event()
    idle = [begin(home, "luz", client="203.0.113.99")[0] for _ in range(9)]
    server.replies_to[rig.CLIENT] = {"RCPT TO:<b@": lambda: is_released.wait() and "250 Ok"}
    burst = [home.connect() for _ in range(25)]
    for session in burst:
        session.mail(live=True)
        session.socket.sendall(b"RCPT TO:<a@luz.test>\r\nRCPT TO:<b@luz.test>\r\nDATA\r\nx\r\n.\r\n")
    sandbox.wait_until(
        "an idle connection is closed",
        lambda: any(seen.client == "203.0.113.99" and "QUIT" in seen.commands for seen in server.dialogues),
    )
    sandbox.wait_until("the status names ana", lambda: home.occupant() == rig.key_text("ana"))
    is_released.set()
    for session in burst:
        assert [session.read_reply()[:3] for _ in range(4)] == ["250", "250", "354", "250"]
    assert len(dialogues_of_client(server)) == len(burst)
    assert all(session.finish().startswith("250") for session in idle)


def test_client_disconnect_closes_server_connection(home, server):
    session, _ = begin(home, "luz")
    session.socket.shutdown(socket.SHUT_RDWR)
    sandbox.wait_until("the server receives QUIT", lambda: "QUIT" in dialogues_of_client(server)[0].commands)
