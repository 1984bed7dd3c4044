# SPDX-License-Identifier: GPL-3.0-or-later
"""The real meshd-milter between a scripted Postfix and the real ingress. tests/mta has a real Postfix."""

import contextlib
import os
import shutil
import socket
import ssl
import struct
import subprocess
import threading

import pytest

from tests.ingress.rig import ANA_PUBLIC, ANA_VPN, CLIENT, HOME_VPN, VAR
from tests.support import sandbox

pytestmark = pytest.mark.namespaces(seconds=5)

KEY_FILE = "/etc/postfix/tls.pem"
CONTINUE, DISCARD, RETRY = "c", "d", "y451 4.4.2 The recipient's server has not answered"


class Postfix:
    """One SMTP session of the relay, up to MAIL. A reply is its letter, and then its text."""

    def __init__(self, build, client=CLIENT):
        self.process = subprocess.Popen([build.milter, "test"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.send("D", "C{daemon_name}\0mail.ana.test\0")
        self.send("C", f"unknown\x004..{client}\0")
        self.send("H", "mx.out.test\0")
        self.send("M", "<x@out.test>\0")

    def send(self, letter, text=""):
        self.process.stdin.write(struct.pack(">I", 1 + len(text)) + (letter + text).encode())
        self.process.stdin.flush()

    def ask(self, letter, text=""):
        self.send(letter, text)
        length = int.from_bytes(self.process.stdout.read(4), "big")
        return self.process.stdout.read(length).decode().rstrip("\0")

    def rcpt(self, recipient="luz@luz.test"):
        self.send("D", f"R{{rcpt_addr}}\0{recipient}\0")
        return self.ask("R", f"<{recipient}>\0")

    def close(self):
        self.process.communicate(timeout=30)
        return self.process.returncode


def set_route(pin, port=2525):
    sandbox.write(f"{VAR}/tables/milter/routes", f"#\nluz.test open any {HOME_VPN} {port} {pin}\n")


@pytest.fixture
def postfix(home, build):
    route = ("local", HOME_VPN, "dev", "lo", "src", ANA_VPN, "table", "local")
    sandbox.run("ip", "route", "replace", *route)  # the milter connects from ana's address
    os.makedirs(os.path.dirname(KEY_FILE), exist_ok=True)
    shutil.copy(home.ana.path, KEY_FILE)
    set_route(home.own.pin)
    postfix = Postfix(build)
    yield postfix
    postfix.process.kill()


@contextlib.contextmanager
def false_ingress(home, *pieces):
    """Has the home's key, sends these pieces whatever it is told, and then hangs up."""

    def serve():
        with contextlib.suppress(OSError), context.wrap_socket(listener.accept()[0], True) as connection:
            for piece in pieces:
                connection.sendall(piece)
            connection.shutdown(socket.SHUT_WR)
            while connection.recv(4096):
                pass

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(home.own.path)
    with socket.create_server((HOME_VPN, 0)) as listener:
        set_route(home.own.pin, listener.getsockname()[1])
        threading.Thread(target=serve, daemon=True).start()
        yield


def test_the_client_hears_the_home_and_a_long_message_arrives_whole(server, postfix):
    server.replies["RCPT TO:<nobody"] = "550 5.1.1 User unknown"
    assert postfix.rcpt("nobody@luz.test") == "y550 5.1.1 User unknown"
    assert postfix.rcpt("luz@other.test").startswith("y451 4.1.2")
    for body in ("".join(f"line {number}\r\n" for number in range(10000)), "again\r\n"):
        assert postfix.rcpt() == CONTINUE
        postfix.send("N")
        postfix.send("B", body)
        assert postfix.ask("E") == DISCARD
        assert server.deliveries[-1].client == CLIENT
        assert server.deliveries[-1].messages[-1].endswith(f"\r\n\r\n{body}".encode())
        postfix.send("M", "<x@out.test>\0")
    assert postfix.close() == 0


def test_the_relay_tells_its_containers_from_strangers(server, postfix, build):
    """SPEC 9.3"""
    for link, address in (("br-mailcow", "172.22.1.1/24"), ("lan", "192.168.1.1/24")):
        sandbox.run("ip", "link", "add", link, "type", "veth")
        sandbox.run("ip", "address", "add", address, "dev", link)
    own, strangers = ["172.22.1.253", "192.168.1.1", "127.0.0.1"], ["172.22.2.1", "192.168.1.9", "10.66.0.77"]
    for client in own + strangers:
        session = Postfix(build, client)
        assert (session.rcpt(), session.ask("E"), session.close()) == (CONTINUE, DISCARD, 0)
    assert [seen.client for seen in server.deliveries] == [ANA_PUBLIC] * 3 + ["192.0.0.8"] * 3


def test_the_relay_queues_if_the_home_is_away_or_lacks_the_pinned_key(home, server, postfix):
    """SPEC 9.1"""
    descriptors = os.listdir(f"/proc/{postfix.process.pid}/fd")
    for pin, port in ((home.own.pin, 1), (home.rosa.pin, 2525), (home.own.pin, 25)):
        set_route(pin, port)
        assert (postfix.rcpt(), postfix.ask("E")) == (CONTINUE, CONTINUE)
        postfix.send("M", "<x@out.test>\0")
    assert not server.deliveries and len(os.listdir(f"/proc/{postfix.process.pid}/fd")) <= len(descriptors)


def test_replies_are_read_however_they_are_cut_and_anything_else_is_a_retry(home, postfix):
    begun = b"220 a\r\n250-a\r\n250 b\n250 a\r\n250 a\r\n"
    for pieces, reply in [
        ((begun + b"55", b"0-5.1.1 No\n550 5.1.1 such", b" user\r", b"\n"), "y550 5.1.1 No such user"),
        ((begun, b"250 Ok"), RETRY),
        ((begun, b"250-Ok\r\nhello\r\n"), RETRY),
        ((begun, b"250 " + b"x" * 70000 + b"\r\n"), RETRY),
    ]:
        with false_ingress(home, *pieces):
            assert postfix.rcpt() == reply
        postfix.send("M", "<x@out.test>\0")


def test_it_ends_without_its_key_or_after_a_bad_packet(postfix, build):
    os.unlink(KEY_FILE)
    assert (postfix.rcpt(), postfix.close()) == ("", 1)
    for packet in ("\0\0\0\0", "\0\0\0\5Habc"):
        assert sandbox.run(build.milter, "test", input=packet, check=False).returncode == 1
    for arguments in ([], ["../test"], ["test", "more"]):
        done = sandbox.run(build.milter, *arguments, check=False)
        assert done.returncode == 2 and done.stdout.startswith("usage:")
