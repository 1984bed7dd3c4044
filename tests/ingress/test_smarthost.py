# SPDX-License-Identifier: GPL-3.0-or-later
"""The smarthost port, between a sending mail server and the scripted exits ana and rosa (SPEC 9.11)."""

import base64
import contextlib
import json
import queue
import resource
import smtplib
import socket
import ssl
import threading
import time

import pytest

from tests.ingress import pipelining_exit, rig
from tests.support import sandbox

pytestmark = pytest.mark.namespaces(seconds=35)

PASSWORD = "0123456789abcdefghij"
PASSWORD_FILE = rig.ETC / "smarthost-password"
ADDRESSES = {"ana": rig.ANA_VPN, "rosa": rig.ROSA_VPN}
MESSAGE = b"Subject: x\r\n\r\nx\r\n"
TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
TLS.check_hostname, TLS.verify_mode = False, ssl.CERT_NONE


def wait_for_status(what, predicate):
    def holds():
        status = rig.evidence()["smarthost"]
        assert predicate(status), status
        return status

    return sandbox.wait_until(what, holds, interval=0.02)


def logged(*fields):
    records = map(json.loads, (rig.STATE / "messages.log").read_text().splitlines())
    return [tuple(record[field] for field in fields) for record in records]


def set_password(text):
    (rig.ETC / "new").write_text(text + "\n")
    (rig.ETC / "new").rename(PASSWORD_FILE)


def configure_exits(home, *names):
    """Restarts the ingress with these exits, and an open port."""
    home.stop()
    home.configure("\n".join(f"exit {name}" for name in names))
    friends = (f"{name} {rig.key_text(name)} {address} allowed\n" for name, address in ADDRESSES.items())
    sandbox.replace(rig.ETC / "friends", "".join(friends))
    roster = json.loads((rig.VAR / "ingress-relays.json").read_text())
    roster["exits"] = [{"key": rig.key_text(name), "pin": getattr(home, name).pin} for name in ADDRESSES]
    (rig.VAR / "ingress-relays.json").write_text(json.dumps(roster))
    set_password(PASSWORD)
    home.start()


def show_certificate(exit, certificate):
    exit.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    exit.tls.load_cert_chain(certificate.path)
    exit.tls.load_verify_locations(rig.ETC / "tls.pem")
    exit.tls.verify_mode = ssl.CERT_REQUIRED


def start_exit(home, name):
    exit = rig.Server(2587, f"::ffff:{ADDRESSES[name]}")
    show_certificate(exit, getattr(home, name))
    yield exit
    exit.stop()
    PASSWORD_FILE.unlink(missing_ok=True)


@pytest.fixture
def ana(home):
    configure_exits(home, "ana")
    yield from start_exit(home, "ana")


@pytest.fixture
def rosa(home, ana):
    configure_exits(home, "ana", "rosa")
    yield from start_exit(home, "rosa")


def connect(address="127.0.0.25"):
    client = smtplib.SMTP(address, 925, "mail.luz.test", timeout=60)
    client.starttls(context=TLS)
    client.ehlo()
    return client


def authenticate(client, password):
    return client.docmd("AUTH PLAIN", base64.b64encode(f"\0mesh\0{password}".encode()).decode())[0]


def log_in(address="127.0.0.25"):
    client = connect(address)
    assert authenticate(client, PASSWORD) == 235
    return client


def send(client=None, sender="luz@luz.test", message=MESSAGE):
    """Returns the code and the text of the first negative reply, or of the last."""
    client = client or log_in()
    client.rset()
    assert client.mail(sender)[0] == 250
    reply = client.rcpt("bob@out.test")
    return client.data(message) if reply[0] == 250 else reply


def envelopes(exit):
    return [line for seen in exit.deliveries for line in seen.commands if line[:4] in ("MAIL", "RCPT")]


# --- The port ---


def test_port_is_open_only_while_there_is_a_password(home, ana):
    for address in ("127.0.0.1", "127.0.0.25", "169.254.25.25"):
        assert send(log_in(address))[0] == 250
    with pytest.raises(ConnectionRefusedError):
        connect(rig.HOME_VPN)

    PASSWORD_FILE.unlink()
    wait_for_status("the port is closed", lambda status: not status["is_open"])
    with pytest.raises(ConnectionRefusedError):
        connect()

    set_password("short")
    wait_for_status("the file is refused", lambda status: "malformed" in str(status["listen_reason"]))
    with pytest.raises(ConnectionRefusedError):
        connect()


def test_password_change_closes_existing_sessions(home, ana):
    old = log_in()
    set_password(f"\ufeff{PASSWORD[::-1]} \r")
    assert old.sock.recv(1) == b""
    assert authenticate(connect(), PASSWORD) == 454
    assert authenticate(connect(), PASSWORD[::-1]) == 235


def test_reports_and_retries_busy_port(home):
    with socket.create_server(("127.0.0.25", 925)):
        set_password(PASSWORD)
        status = wait_for_status("bind fails", lambda status: status["listen_reason"])
        assert status["is_open"] and "127.0.0.25:925" in str(status["listen_reason"])
    wait_for_status("the port is open", lambda status: not status["listen_reason"])
    assert send()[0] == 451  # there is no exit
    assert logged("outcome", "relay") == [("send-deferred", "")]
    PASSWORD_FILE.unlink()


def test_keeps_container_address_while_password_exists(home, ana):
    def has_address_after_removal():
        sandbox.run("sh", rig.build.SOURCE / "cli/scripts/ingress-rules.sh", "--remove")
        return "169.254.25.25" in sandbox.run("ip", "address", "show", "lo").stdout

    assert has_address_after_removal()
    PASSWORD_FILE.unlink()
    assert not has_address_after_removal()


def test_without_the_password_nothing_is_sent(home, ana):
    client = connect("169.254.25.25")
    assert authenticate(client, PASSWORD + "x") == 454
    assert [client.mail("luz@luz.test")[0], client.rcpt("bob@out.test")[0]] == [451, 451]
    assert not ana.dialogues
    status = wait_for_status("both are counted", lambda status: status["failed_logins"] == 2)
    assert status["failed_client"] == "169.254.25.25" and status["failed_login_s"] and not status["login_s"]

    log_in()
    status = wait_for_status("the login is noted", lambda status: status["login_s"])
    assert (status["failed_logins"], status["login_client"]) == (0, "127.0.0.1")


# --- Mail ---


def test_text_after_xdata_is_not_read_as_commands(home, ana):
    """SPEC 9.2"""
    client = log_in()
    client.send("XDATA\r\nRSET\r\n.\r\n")
    assert client.getreply()[0] == 451
    with pytest.raises(smtplib.SMTPServerDisconnected):
        client.getreply()


def test_message_streams_through_unchanged_and_is_logged(home, ana):
    message = b"Subject: x\r\n\r\n.\r\n" + (b".\xe9" + b"x" * 3000 + b"\r\n") * 7000
    client = log_in()
    assert not client.sendmail("luz@luz.test", ["a@out.test", "b@out.test"], message, ["BODY=8BITMIME"])
    assert envelopes(ana) == [
        "MAIL FROM:<luz@luz.test> BODY=8BITMIME",
        "RCPT TO:<a@out.test>",
        "RCPT TO:<b@out.test>",
    ]
    (seen,) = ana.deliveries
    assert seen.messages == [message.replace(b"\n.", b"\n..")]
    assert (seen.client, seen.commands[0]) == (rig.HOME_VPN, "EHLO ingress.invalid")
    sandbox.wait_until("the ingress has sent QUIT", lambda: seen.commands[-1] == "QUIT", interval=0.02)

    size = len(message.replace(b"\r", b""))
    assert logged("recipient", "outcome", "relay", "relay_key", "reply", "size", "cause") == [
        (f"{user}@out.test", "sent", "ana", rig.key_text("ana"), "250 Queued", size, "") for user in "ab"
    ]
    status = wait_for_status("the message is noted", lambda status: status["sent_s"])
    assert status["exits"][0]["has_accepted"] and status["exits"][0]["sent_s"]
    home.stop()
    stopped_ms = time.time() * 1000
    home.start(keeps_status=True)
    sandbox.wait_until(
        "the status is updated", lambda: rig.evidence()["probed_ms"] > stopped_ms, interval=0.02
    )
    assert rig.evidence()["smarthost"] == status


def test_rewrites_external_sender_to_postmaster_and_keeps_null_sender(home, ana):
    client = log_in()
    assert [send(client, sender)[0] for sender in ("eve@else.test", "")] == [250, 250]
    assert envelopes(ana)[::2] == ["MAIL FROM:<postmaster@luz.test>", "MAIL FROM:<>"]
    assert logged("sender", "cause") == [("eve@else.test", "rewritten"), ("", "")]
    assert len(set(logged("id"))) == 2


def test_notes_signatures_and_rewritten_domains(home, ana):
    client, signature = log_in(), b"DKIM-Signature: v=1;\r\n d=luz.test; b=x\r\n"
    for sender, header in [
        ("luz@luz.test", signature),
        ("", b"From: MAILER-DAEMON@luz.test\r\n"),
        ("eve@else.test", b"X-Mesh-Ingress: 1\r\n"),
        ("info@club.test", b"From: info@club.test\r\n"),
    ]:
        assert client.sendmail(sender, ["a@out.test"], header + MESSAGE) == {}
    sent = wait_for_status("all are noted", lambda port: port["sent_mail"]["rewritten"])["sent_mail"]
    assert sent["ordinary"]["is_last_signed"] and not sent["null_sender"]["is_last_signed"]
    assert sent["null_sender"]["last_s"] > 0
    assert [each["domain"] for each in sent["rewritten"]] == ["club.test"]


def test_bare_line_end_cannot_end_the_message_at_the_exit(home, ana):
    client = log_in()
    assert [client.mail("")[0], client.rcpt("a@out.test")[0], client.docmd("DATA")[0]] == [250, 250, 354]
    client.send(b"a\n.\nMAIL FROM:<>\r\n.\r\n")
    assert client.getreply()[0] == 250
    assert ana.deliveries[0].messages == [b"a\r\n..\r\nMAIL FROM:<>\r\n"]


def test_limit_in_mid_transaction_defers_only_the_later_recipients(home, ana):
    ana.replies["RCPT TO:<b"] = "450 4.7.1 Limit"
    refused = log_in().sendmail("luz@luz.test", ["a@out.test", "b@out.test"], MESSAGE)
    assert refused == {"b@out.test": (451, b"4.0.0 Exit ana: 450 4.7.1 Limit")}
    assert logged("recipient", "outcome") == [("b@out.test", "send-deferred"), ("a@out.test", "sent")]


def test_forwards_1000_recipients_and_logs_those_that_it_defers_itself(home, ana):
    """SPEC 9.11"""
    recipients = [f"{number}@out.test" for number in range(1001)]
    client = log_in()
    assert client.sendmail("luz@luz.test", recipients, MESSAGE).keys() == {"1000@out.test"}
    assert envelopes(ana)[1:] == [f"RCPT TO:<{each}>" for each in recipients[:1000]]
    client.mail("luz@luz.test")
    assert client.docmd("RCPT TO:<a\x01b@out.test>")[0] == 451
    assert [each for each in logged("outcome", "reply") if each[0] != "sent"] == [
        ("send-deferred", "452 4.5.3 Too many recipients"),
        ("send-deferred", "451 4.1.3 Unsupported recipient address syntax"),
    ]
    assert len(set(logged("id"))) == 2


def test_only_a_rejected_address_or_message_is_final(home, ana):
    for command, reply, code in [
        ("RCPT", "554 No", 451),
        ("RCPT", "501 Bad", 501),
        (".", "550 No", 550),
        (".", "554 5.4.0 Error: too many hops", 554),
        (".", "552 Large", 552),
        (".", rig.HANG_UP, 451),
    ]:
        ana.replies = {command: reply}
        assert send()[0] == code
    outcomes = [outcome[5:] for outcome, in logged("outcome")]
    assert outcomes == ["deferred", *4 * ["refused"], "deferred"]
    wait_for_status("they are counted", lambda status: status["deferrals"] == 2 and not status["sent_s"])

    ana.replies = {"DATA": "451 Later"}
    client = log_in()
    assert [client.mail("")[0], client.rcpt("a@out.test")[0], client.docmd("DATA")[0]] == [250, 250, 451]
    assert logged("reply")[-1] == ("451 Later",)
    ana.replies = {}
    assert send(client)[0] == 250


def test_a_deferred_alert_is_not_counted(home, ana):
    """SPEC 9.11: a forwarded alert is from postmaster or the null sender. Other forwards do count."""
    ana.replies = {"RCPT": "450 Limit"}
    client = log_in()
    for sender in ("", "postmaster@luz.test", "luz@luz.test", "postmaster@far.test"):
        assert [client.mail(sender)[0], client.rcpt("a@out.test")[0] // 100, client.rset()[0]] == [
            250,
            4,
            250,
        ]
    ana.replies = {"greeting": rig.HANG_UP}
    client.quit()
    assert send()[0] == 451
    assert wait_for_status("the outage is noted", lambda status: status.get("unanswered_s"))["deferrals"] == 2


def test_a_deferred_auto_reply_is_noted_until_another_leaves(home, ana):
    ana.replies = {"RCPT": "450 Limit"}
    assert send(sender="")[0] == 451
    ana.replies = {}
    assert send()[0] == 250
    status = wait_for_status("other mail has left", lambda status: status["sent_s"])
    assert status["automatic_deferred_s"] and "450 Limit" in str(status["automatic_deferred_reason"])
    assert send(sender="")[0] == 250
    wait_for_status("the note is gone", lambda status: not status.get("automatic_deferred_s"))


@pytest.mark.parametrize("lines", [1, 20000])
def test_exit_that_dies_in_mid_message_defers_it(home, ana, lines):
    client = log_in()
    assert [client.mail("")[0], client.rcpt("a@out.test")[0], client.docmd("DATA")[0]] == [250, 250, 354]
    client.send(b"x\r\n")
    socket.socket.shutdown(ana.dialogues[-1].connection, socket.SHUT_RDWR)
    client.send((b"x" * 998 + b"\r\n") * lines + b".\r\n")
    assert client.getreply()[0] == 451
    assert not ana.deliveries
    assert send(client)[0] == 250


def test_server_that_dies_in_mid_message_sends_nothing(home, ana):
    client = log_in()
    assert [client.mail("")[0], client.rcpt("a@out.test")[0], client.docmd("DATA")[0]] == [250, 250, 354]
    client.send(b"x\r\n")
    client.close()
    assert send()[0] == 250
    assert [seen.messages for seen in ana.deliveries] == [[MESSAGE]]


# --- Cached connections ---


def send_until_connection_is_reused(client, exit):
    """Returns the dialogue. A busy host may need several tries, since an idle connection soon expires."""
    sandbox.wait_until(
        "a connection carries a second message",
        lambda: send(client)[0] == 250 and len(exit.deliveries[-1].messages) > 1,
        interval=0,
    )
    return exit.deliveries[-1]


def count_messages(exit):
    return sum(len(seen.messages) for seen in exit.deliveries)


def test_next_message_reuses_the_connection_until_it_expires(home, ana):
    """SPEC 9.11"""
    seen = send_until_connection_is_reused(log_in(), ana)
    sandbox.wait_until("the ingress has sent QUIT", lambda: seen.commands[-1] == "QUIT", interval=0.02)
    transaction = ["MAIL FROM:<luz@luz.test>", "RCPT TO:<bob@out.test>", "DATA"]
    assert seen.commands == [
        "EHLO ingress.invalid",
        "STARTTLS",
        "EHLO ingress.invalid",
        *2 * transaction,
        "QUIT",
    ]
    assert seen.messages == [MESSAGE, MESSAGE]


@pytest.mark.parametrize(
    ("command", "reply"),
    [("MAIL", rig.HANG_UP), ("MAIL", "421 Closing"), ("RCPT", "450 Stale key"), ("RCPT", "501 Bad")],
    ids=["hang-up", "closing", "deferral", "rejection"],
)
def test_failure_of_a_cached_connection_is_not_the_exits_answer(home, ana, command, reply):
    """SPEC 9.11"""
    failed = []

    def fail_if_reused():
        if not ana.dialogues[-1].messages:
            return "250 Ok"
        failed.append(ana.dialogues[-1])
        return reply

    ana.replies[command] = fail_if_reused
    client, codes = log_in(), []
    while not failed:
        codes.append(send(client)[0])
    assert set(codes) == {250} and count_messages(ana) == len(codes)
    assert set(logged("outcome")) == {("sent",)}


def test_message_lost_on_a_cached_connection_is_deferred_and_not_repeated(home, ana):
    """SPEC 9.11"""
    ana.replies["."] = lambda: rig.HANG_UP if len(ana.dialogues[-1].messages) > 1 else "250 Queued"
    client, codes = log_in(), []
    while 451 not in codes:
        codes.append(send(client)[0])
    assert count_messages(ana) == len(codes)


def test_cached_connection_is_not_used_after_the_exit_has_changed_its_key(home, ana):
    send_until_connection_is_reused(log_in(), ana)
    count = count_messages(ana)
    roster = json.loads((rig.VAR / "ingress-relays.json").read_text())
    roster["exits"][0]["pin"] = home.rosa.pin
    sandbox.replace(rig.VAR / "ingress-relays.json", json.dumps(roster))
    assert send()[0] == 451 and count_messages(ana) == count


def test_exits_with_the_same_key_do_not_share_a_connection(home, ana, rosa):
    show_certificate(rosa, home.ana)
    roster = json.loads((rig.VAR / "ingress-relays.json").read_text())
    roster["exits"][1]["pin"] = home.ana.pin
    sandbox.replace(rig.VAR / "ingress-relays.json", json.dumps(roster))
    client = log_in()
    assert [send(client)[0] for _ in range(20)] == [250] * 20
    exits = logged("relay")
    assert (count_messages(ana), count_messages(rosa)) == (exits.count(("ana",)), exits.count(("rosa",)))


# --- Several exits ---


def test_exits_share_the_mail(home, ana, rosa):
    client = log_in()
    sandbox.wait_until(
        "both have mail", lambda: send(client) and ana.deliveries and rosa.deliveries, interval=0
    )


@pytest.mark.parametrize(
    "replies",
    [{"RCPT": "450 Limit"}, {"MAIL": "554 No"}, {"RCPT": "501 Bad"}, {"greeting": rig.HANG_UP}],
    ids=["limit", "sender", "syntax", "hang-up"],
)
def test_fails_over_to_next_exit(home, ana, rosa, replies):
    ana.replies = replies
    client = log_in()
    while not ana.dialogues:
        assert send(client)[0] == 250
    assert not ana.deliveries
    status = wait_for_status("ana's answer is noted", lambda status: status["exits"][0]["answered_s"])
    assert not status["exits"][0]["has_accepted"] and status["deferrals"] == 0


def test_exit_with_wrong_key_gets_no_envelope_and_is_tried_last(home, ana, rosa):
    show_certificate(ana, home.rosa)
    client = log_in()
    while not ana.dialogues:
        assert send(client)[0] == 250
    assert [send(client)[0] for _ in range(10)] == [250] * 10
    assert [seen.commands for seen in ana.dialogues] == [["EHLO ingress.invalid", "STARTTLS"]]

    rosa.replies["RCPT"] = "450 Limit"
    assert send(client) == (451, b"4.0.0 Exit rosa: 450 Limit")
    assert len(ana.dialogues) == 2


def test_skips_silent_exit(home, ana, rosa):
    ended = threading.Event()
    ana.replies["greeting"] = lambda: ended.wait() and rig.HANG_UP
    client = log_in()
    while not ana.dialogues:
        assert send(client)[0] == 250
    ended.set()


def test_defers_mail_until_meshd_stops_skipping_the_exit(home, ana):
    def set_skipped(is_skipped):
        roster = json.loads((rig.VAR / "ingress-relays.json").read_text())
        roster["exits"] = [{**each, "is_skipped": is_skipped} for each in roster["exits"]]
        sandbox.replace(rig.VAR / "ingress-relays.json", json.dumps(roster))

    set_skipped(True)
    client = log_in()
    client.mail("")
    for user in "ab":
        code, text = client.rcpt(f"{user}@out.test")
        assert code == 451 and text.startswith(b"4.4.1 No exit")
    assert wait_for_status("the outage is noted", lambda status: status.get("unanswered_s"))["deferrals"] == 0
    assert not ana.dialogues
    set_skipped(False)
    assert send(log_in())[0] == 250


def test_tries_unresponsive_exits_once_per_transaction(home, ana):
    ana.replies["greeting"] = rig.HANG_UP
    client = log_in()
    client.mail("")
    assert [client.rcpt(f"{user}@out.test") for user in "abc"] == 3 * [(451, b"4.4.1 Exit ana: closed")]
    assert len(ana.dialogues) == 1
    assert wait_for_status("the outage is noted", lambda status: status.get("unanswered_s"))["deferrals"] == 0
    ana.replies = {}
    assert send(client)[0] == 250


def test_denied_exit_gets_no_mail(home, ana):
    home.set_consent(False)
    wait_for_status("there is no exit", lambda status: not status["exits"])
    assert send()[0] == 451 and not ana.dialogues


def test_exit_that_is_dropped_in_mid_message_does_not_get_it(home, ana, rosa):
    """SPEC 9.11"""
    configure_exits(home, "ana")
    client = log_in()
    assert [client.mail("")[0], client.rcpt("a@out.test")[0], client.docmd("DATA")[0]] == [250, 250, 354]
    client.send(MESSAGE)
    home.configure("exit rosa")
    assert client.docmd(".")[0] == 451
    assert send(client)[0] == 250 and not ana.deliveries
    assert logged("outcome", "relay") == [("send-deferred", "ana"), ("sent", "rosa")]


# --- Pipelining ---


def pipeline(client, *lines):
    client.send("".join(f"{line}\r\n" for line in lines))
    return [client.getreply() for _ in lines]


def envelope_for(users):
    return ["MAIL FROM:<luz@luz.test>", *(f"RCPT TO:<{user}@out.test>" for user in users), "DATA"]


def submit(client, users):
    """Pipelines the envelope. Returns the code for each recipient, and then for the message or DATA."""
    client.rset()
    codes = [code for code, _ in pipeline(client, *envelope_for(users))[1:]]
    if codes[-1] == 354:
        client.send(MESSAGE + b".\r\n")
        codes[-1] = client.getreply()[0]
    return codes


def submit_until_tried(exit, users):
    """Returns the codes of the first transaction that picks this exit, and the number of transactions."""
    client, before, count = log_in(), len(exit.groups), 0
    while len(exit.groups) == before:
        codes, count = submit(client, users), count + 1
    return codes, count


def release_bytewise(connection, replies):
    for byte in replies:
        connection.sendall(bytes([byte]))


def release_then_hang_up(count):
    def release(connection, replies):
        connection.sendall(b"".join(replies.splitlines(keepends=True)[:count]) + b"25")
        raise ConnectionAbortedError

    return release


@pytest.mark.parametrize("is_split", [False, True], ids=["whole", "split"])
def test_a_message_takes_two_round_trips_and_each_recipient_gets_its_verdict(home, ana, is_split):
    """SPEC 9.11"""
    pipelining_exit.enable(ana)
    if is_split:
        ana.release = release_bytewise
    refusals = {0: "501 Bad", 1: "450 Later", 20: "550-No\r\n550 such user", 49: "452 Too many"}
    ana.replies = {f"RCPT TO:<{user}@": reply for user, reply in refusals.items()}
    client = log_in()
    assert client.has_extn("pipelining")
    _, *verdicts, data = pipeline(client, *envelope_for(range(50)))
    refused = {user: code for user, (code, _) in enumerate(verdicts) if code != 250}
    assert (refused, data[0]) == ({0: 501, 1: 451, 20: 451, 49: 452}, 354)
    assert all(f"<{user}@".encode() in verdicts[user][1] for user in set(range(50)) - set(refused))
    client.send(MESSAGE + b".\r\n")
    assert client.getreply()[0] == 250
    assert ana.groups == [["MAIL", *50 * ["RCPT"], "DATA"], ["."]]
    sent = [recipient for recipient, outcome in logged("recipient", "outcome") if outcome == "sent"]
    assert sent == [f"{user}@out.test" for user in range(50) if user not in refused]


def test_a_server_that_does_not_pipeline_still_saves_the_round_trip_for_mail(home, ana):
    pipelining_exit.enable(ana)
    assert not log_in().sendmail("luz@luz.test", ["a@out.test", "b@out.test"], MESSAGE)
    assert ana.groups == [["MAIL", "RCPT"], ["RCPT"], ["DATA"], ["."]]


def test_an_exit_without_pipelining_gets_one_command_at_a_time(home, ana):
    pipelining_exit.enable(ana, extension="HELP").replies = {"RCPT TO:<a": "450 Later"}
    assert submit(log_in(), "abc") == [451, 250, 250, 250]
    assert ana.groups == [["MAIL"], *3 * [["RCPT"]], ["DATA"], ["."]]


def test_an_exit_that_accepts_a_later_recipient_keeps_the_transaction(home, ana, rosa):
    """Also on a cached connection, and however late the acceptance arrives."""
    for exit in ana, rosa:
        pipelining_exit.enable(exit).release = release_bytewise
        exit.replies = {"RCPT TO:<a": "450 Later"}
    client, count = log_in(), 0
    while len(ana.dialogues + rosa.dialogues) == count:
        assert submit(client, "ab") == [451, 250, 250]
        count += 1
    assert ana.groups + rosa.groups == count * [["MAIL", "RCPT", "RCPT", "DATA"], ["."]]


@pytest.mark.parametrize(
    "replies",
    [{"MAIL": "554 No"}, {"RCPT": "450 Limit"}, {"RCPT": "501 Bad", "DATA": "354 Go"}, {"RCPT": "421 Bye"}],
    ids=["sender", "limit", "354", "closing"],
)
def test_a_refused_envelope_goes_whole_to_the_next_exit(home, ana, rosa, replies):
    pipelining_exit.enable(ana).replies = replies
    codes, count = submit_until_tried(ana, "abc")
    assert codes == 4 * [250]
    assert (len(ana.dialogues), count_messages(ana), count_messages(rosa)) == (1, 0, count)


def test_a_rejection_stands_only_for_the_recipients_that_every_exit_rejects(home, ana, rosa):
    pipelining_exit.enable(ana).replies = {"RCPT TO:<a": "450 Later", "RCPT": "501 Bad"}
    pipelining_exit.enable(rosa).replies = {"RCPT TO:<b": "450 Later", "RCPT": "501 Bad"}
    client = log_in()
    assert [submit(client, "abc") for _ in range(25)] == 25 * [[451, 451, 501, 451]]
    assert len(ana.dialogues) == len(rosa.dialogues) == 25


@pytest.mark.parametrize("count", range(5))
def test_exit_that_dies_among_its_replies_is_replaced_only_before_it_accepts(home, ana, rosa, count):
    """SPEC 9.11. The replies are to MAIL, a deferred recipient, two accepted ones, and DATA."""
    pipelining_exit.enable(ana).release = release_then_hang_up(count)
    ana.replies = {"RCPT TO:<a": "450 Later"}
    codes, transactions = submit_until_tried(ana, "abc")
    assert codes == {3: [451, 250, 451, 451], 4: [451, 250, 250, 451]}.get(count, 4 * [250])
    assert count_messages(rosa) == transactions - (count >= 3) and len(ana.dialogues) == 1


def hangs_up_within(connection, seconds):
    connection.settimeout(seconds)
    with contextlib.suppress(TimeoutError):
        return connection.recv(1) == b""
    return False


def test_exit_that_has_just_greeted_may_take_time_over_the_recipients(home, ana, rosa):
    """SPEC 9.11"""

    def release_late(connection, replies):
        if not hangs_up_within(connection, seconds=6):
            connection.sendall(replies)

    pipelining_exit.enable(ana).release = release_late
    codes, _ = submit_until_tried(ana, "ab")
    assert codes == 3 * [250] and count_messages(ana) == 1


def test_cached_connection_that_is_silent_after_the_envelope_gets_no_extra_time(home, ana):
    """SPEC 9.11"""
    hang_ups = queue.SimpleQueue()

    def release_unless_reused(connection, replies):
        if ana.dialogues[-1].messages:
            hang_ups.put(hangs_up_within(connection, seconds=12))
        connection.sendall(replies)

    pipelining_exit.enable(ana).release = release_unless_reused
    client, count = log_in(), 0
    while hang_ups.empty():
        assert submit(client, "ab") == 3 * [250]
        count += 1
    assert hang_ups.get() and count_messages(ana) == count


def test_1000_pipelined_recipients_take_few_round_trips(home, ana):
    """SPEC 9.11. The exit's limit is reached at the 900th, and ours only counts those that it accepts."""
    pipelining_exit.enable(ana).replies = {"RCPT TO:<9": "450 Limit"}
    users = [f"{number:03}" for number in range(1000)] + [f"x{number}" for number in range(101)]
    assert submit(log_in(), users) == 900 * [250] + 100 * [451] + 100 * [250] + [452, 250]
    assert envelopes(ana) == envelope_for(users[:-1])[:-1]
    assert len(ana.groups) < 15 and len(ana.dialogues) == 1


def test_a_recipient_that_the_ingress_defers_keeps_the_replies_in_order(home, ana):
    pipelining_exit.enable(ana).replies = {"RCPT TO:<c": "501 Bad"}
    assert submit(log_in(), ["a", "b\x01", "c", "d"]) == [250, 451, 501, 250, 250]
    assert ana.groups == [["MAIL", "RCPT"], ["RCPT", "RCPT", "DATA"], ["."]]


def test_commands_may_follow_the_final_dot(home, ana):
    pipelining_exit.enable(ana)
    client, text = log_in(), MESSAGE.decode() + "."
    replies = pipeline(client, *envelope_for("a"))
    replies += pipeline(client, text, "RSET", *envelope_for("b")[:-1], "RSET", *envelope_for("c"))
    replies += pipeline(client, text, *envelope_for("d"))
    replies += pipeline(client, text, "QUIT")
    assert [code for code, _ in replies if code != 250] == [354, 354, 354, 221]
    assert logged("recipient", "outcome") == [(f"{user}@out.test", "sent") for user in "acd"]
    assert count_messages(ana) == 3


def test_commands_pipelined_after_starttls_or_auth_are_not_obeyed(home, ana):
    login = "AUTH PLAIN " + base64.b64encode(f"\0mesh\0{PASSWORD}".encode()).decode()
    client = smtplib.SMTP("127.0.0.25", 925, "mail.luz.test", timeout=60)
    client.send(f"STARTTLS\r\n{login}\r\n")
    assert client.getreply()[0] == 220
    client.sock, client.file = TLS.wrap_socket(client.sock), None
    assert client.mail("luz@luz.test")[0] == 451
    client.send("".join(f"{line}\r\n" for line in (login, *envelope_for("a"))))
    assert client.getreply()[0] == 421
    assert client.file.read() == b"" and not ana.dialogues


# --- Limits ---


def open_idle_connections(count, source):
    """Returns idle connections, each of which has been greeted."""
    resource.setrlimit(resource.RLIMIT_NOFILE, [resource.getrlimit(resource.RLIMIT_NOFILE)[1]] * 2)
    sockets = [socket.create_connection(("127.0.0.25", 925), 60, (source, 0)) for _ in range(count)]
    assert all(each.recv(100).startswith(b"220") for each in sockets)
    return sockets


def is_open(idle):
    idle.sendall(b"NOOP\r\n")
    try:
        return idle.recv(100).startswith(b"250")
    except ConnectionError:
        return False


def test_connection_flood_evicts_oldest_without_locking_out_clients(home, server, ana):
    logged_in = log_in()
    (other,) = open_idle_connections(1, "127.0.0.2")
    same_address = open_idle_connections(257, "127.0.0.1")
    assert [is_open(each) for each in (other, *same_address[:2])] == [True, False, True]

    others = open_idle_connections(200, "127.0.0.3") + open_idle_connections(56, "127.0.0.4")
    assert [is_open(each) for each in (other, same_address[1], others[0])] == [False, True, True]
    assert send(logged_in)[0] == send()[0] == 250
    assert home.connect().send().startswith("250")


def test_mail_flows_during_password_guessing_from_server_address(home, server, ana):
    ended = threading.Event()

    def guess():
        while not ended.is_set():
            with connect() as client:
                authenticate(client, "x" * 20)

    guessers = [threading.Thread(target=guess, daemon=True) for _ in range(8)]
    for guesser in guessers:
        guesser.start()
    wait_for_status("failed logins are counted", lambda status: status["failed_logins"] > 20)
    assert send()[0] == 250 and home.connect().send().startswith("250")
    ended.set()
    for guesser in guessers:
        guesser.join()


def test_too_many_logins_are_deferred(home, ana):
    clients = [log_in() for _ in range(128)]
    assert authenticate(connect(), PASSWORD) == 421
    assert send(clients[0])[0] == 250
