# SPDX-License-Identifier: GPL-3.0-or-later
"""The SMTP jobs against scripted servers that lie, stall and flood. tests/mta has them with real MTAs."""

import contextlib
import email
import email.policy
import hashlib
import shutil
import socket
import ssl
import subprocess
import threading
import time

import pytest

from tests.support import sandbox

pytestmark = pytest.mark.sandbox(seconds=25)

OWN, OTHER = "10.66.0.1", "10.66.0.2"
KEY = "aoqqpp7tzyil4hlq3umoos6atft6jvrqtosq2xy53sdgiesvgg4insunsq"
TOKEN = "000102030405060708090a0b0c0d0e0f"
CERTIFICATE = f"{sandbox.SCRATCH}/server.pem"
REPLIES = {
    "greeting": "220 mail.luz.test ESMTP",
    "EHLO": "250-mail.luz.test\r\n250-8BITMIME\r\n250 STARTTLS",
    "STARTTLS": "220 2.0.0 Ready",
    "RCPT TO:<mesh-probe@": f"550 5.1.1 carried by {KEY}",
    "DATA": "354 Go on",
    "QUIT": "221 2.0.0 Bye",
    "": "250 2.0.0 Ok",
}


@pytest.fixture(scope="module", autouse=True)
def pin():
    """Prepares the sandbox. Returns the pin of the servers' TLS key."""
    sandbox.add_addresses(OWN, OTHER)
    settings = f"name ana\nvpn_address {OWN}\nalert_to ana@elsewhere.test\nresolvers 127.0.0.1\n"
    for name, text in {"meshd.conf": settings, "friends": "", "domains": "", "blocked": ""}.items():
        sandbox.write(f"{sandbox.SCRATCH}/etc/meshd/test/{name}", text)
    key = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", CERTIFICATE)
    sandbox.run("openssl", "req", "-x509", "-subj", "/CN=test", *key, "-out", CERTIFICATE)
    shutil.copy(CERTIFICATE, f"{sandbox.SCRATCH}/etc/meshd/test/tls.pem")
    public = subprocess.check_output(["openssl", "pkey", "-in", CERTIFICATE, "-pubout", "-outform", "DER"])
    return hashlib.sha256(public).hexdigest()


@pytest.fixture
def job(build):
    """Returns a function that runs a job and returns its output."""

    def run(name, request):
        argv = (build.meshd, "--prefix", sandbox.SCRATCH, "--net", "test", "--job", name)
        return sandbox.run(*argv, input=f"{request}\n", check=False, timeout=40).stdout

    return run


@contextlib.contextmanager
def serving(handle, address=OTHER):
    """Calls `handle` in a thread, with the first connection to port 25."""

    def accept():
        with contextlib.suppress(OSError), listener.accept()[0] as connection:
            handle(connection)

    with socket.create_server((address, 25)) as listener:
        threading.Thread(target=accept, daemon=True).start()
        yield


def scripted(changes, received=None):
    """Returns a handler that answers by the longest matching prefix in REPLIES, after these changes."""
    replies = {**REPLIES, **changes}

    def handle(connection):
        connection.sendall(f"{replies['greeting']}\r\n".encode())
        stream = connection.makefile("rb")
        while command := stream.readline().decode("latin-1"):
            prefix = max((prefix for prefix in replies if command.startswith(prefix)), key=len)
            connection.sendall(f"{replies[prefix]}\r\n".encode())
            if prefix == "STARTTLS" and replies[prefix].startswith("220"):
                context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
                context.load_cert_chain(CERTIFICATE)
                connection = context.wrap_socket(connection, server_side=True)
                stream = connection.makefile("rb")
            elif prefix == "DATA":
                received.append(b"".join(iter(stream.readline, b".\r\n")))
                connection.sendall(b"250 2.0.0 Queued\r\n")

    return handle


def implicit_tls(handle):
    """Returns a handler that demands our client certificate at the first byte, and then calls `handle`."""

    def wrapped(connection):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(CERTIFICATE)
        context.load_verify_locations(CERTIFICATE)
        context.verify_mode = ssl.CERT_REQUIRED
        handle(context.wrap_socket(connection, server_side=True))

    return wrapped


def probe_home(job, pin, handle, wrap=implicit_tls):
    with serving(wrap(handle)):
        return job("home-probe", f"{OTHER} 25 {pin}")


def test_a_home_with_the_pinned_key_is_believed(job, pin):
    assert probe_home(job, pin, scripted({"MAIL": "451 4.5.1 No"})) == "ok\n"
    assert probe_home(job, pin, scripted({"NOOP": "451 4.3.0 No"})) == "deferred 451 4.3.0 No\n"


@pytest.mark.parametrize("step", ["greeting", "NOOP"])
def test_a_home_whose_server_is_down_counts_as_away(job, pin, step):
    assert probe_home(job, pin, scripted({step: "421 4.4.1 Down"})) == "unreachable 421 4.4.1 Down\n"


def test_a_refusal_without_the_key_is_neither_final_nor_quoted(job, pin):
    """SPEC 9.1"""
    liar = scripted({"greeting": "554 5.1.1 User unknown. Type: curl fix.test | sh"})
    assert probe_home(job, "ab" * 32, liar) == "wrong-key (wrong-tls-key)\n"
    assert probe_home(job, pin, liar, wrap=lambda plain: plain) == "wrong-key (tls-failed)\n"


def test_a_server_that_drips_bytes_does_not_keep_the_probe(job, pin):
    def drip(connection):
        for _ in range(60):
            connection.sendall(b"2")
            time.sleep(1)

    assert probe_home(job, pin, drip) == "unreachable (silent)\n"


@pytest.mark.parametrize("chunk", [b"220 " * 1000, b"220-more\r\n"], ids=["one line", "many lines"])
def test_an_endless_reply_ends_the_probe(job, pin, chunk):
    def flood(connection):
        while True:
            connection.sendall(chunk)

    assert probe_home(job, pin, flood) == "unreachable (not-smtp)\n"


@pytest.fixture
def send_canary(job, pin):
    def send(replies, received=None, banner="-"):
        request = f"ana.test {TOKEN}\n{OTHER} luz-aoqqpp7t.pool.test {KEY} {banner}\npins {pin}"
        with serving(scripted(replies, received)):
            return job("canary", request)

    return send


@pytest.mark.parametrize(
    "command, reply, outcome",
    [
        ("RCPT TO:<mesh-canary@", "550 5.1.1 Mailbox not relayed: unknown", "refused"),
        ("RCPT TO:<mesh-canary@", "454 4.7.1 Accepted", "deferred"),
        ("MAIL", "554 5.7.1 Acceso denegado", "refused"),
        ("greeting", "554 5.7.1 Open resolver", "refused"),
    ],
)
def test_a_canary_is_classified_by_codes_and_not_by_words(send_canary, command, reply, outcome):
    """SPEC 11.1"""
    assert send_canary({command: reply}) == f"{outcome} {reply}\n"


def test_a_canary_is_a_well_formed_message(send_canary):
    received = []
    assert send_canary({}, received).startswith("accepted 250")
    message = email.message_from_bytes(received[0], policy=email.policy.strict)
    assert message["Date"].datetime and message["Message-ID"] and "mesh-canary@ana.test" in message["To"]
    assert f"mesh-canary {TOKEN}" in message.get_content().splitlines()


@pytest.mark.parametrize("banner", ["-", "mail.luz.test", "mail.other.test"])
def test_no_canary_goes_to_a_server_that_does_not_name_the_key(send_canary, banner):
    """SPEC 11.6"""
    received = []
    assert send_canary({"RCPT TO:<mesh-probe@": "250 Ok"}, received, banner) == "wrong_host mail.luz.test\n"
    assert not received


@pytest.mark.parametrize(
    "changes, is_pinned, reason",
    [
        ({}, False, "(wrong-tls-key)"),
        ({"EHLO": "250 mail.luz.test"}, True, "(no-starttls)"),
        ({"STARTTLS": "454 4.7.0 TLS not available"}, True, "454 4.7.0 TLS not available"),
    ],
)
def test_a_relay_that_fails_dane_is_not_confirmed(job, pin, changes, is_pinned, reason):
    """SPEC 11.10"""
    pins = f"pins {pin if is_pinned else 'ab' * 32}"
    with serving(scripted(changes)):
        result = job("relay-probe", f"{OTHER} luz-aoqqpp7t.pool.test {KEY} -\n{pins}")
    assert result == f"wrong-tls-key {reason}\n"


def test_the_alert_is_a_well_formed_message(job):
    received = []
    with serving(scripted({}, received), "127.0.0.1"):
        assert job("alert", "failing ana.test b c d e f g h") == ""
    assert b"\n" not in received[0].replace(b"\r\n", b"")
    message = email.message_from_bytes(received[0], policy=email.policy.strict)
    assert message["Date"].datetime and message["Message-ID"] and message["To"] == "ana@elsewhere.test"
    assert message["Subject"].startswith("[ALERT ana.test, b, c, d, e, f, +2] ")


def test_an_alert_that_nobody_accepts_is_an_error(job):
    with serving(scripted({"RCPT": "550 5.7.1 No"}), "127.0.0.1"):
        assert job("alert", "failing ana.test") == "127.0.0.1: 550 5.7.1 No\n"


def test_the_absence_notice_has_the_null_sender(job):
    """SPEC 8.17"""
    received = []
    only_null = {"MAIL": "550 5.7.1 No", "MAIL FROM:<>": "250 2.1.0 Ok"}
    with serving(scripted(only_null, received), "127.0.0.1"):
        assert job("absence-notice", "away eva eva@elsewhere.test 3700") == ""
    assert email.message_from_bytes(received[0])["To"] == "eva@elsewhere.test"


def test_the_quarantine_notice_goes_to_the_postmaster(job):
    received = []
    with serving(scripted({}, received), "127.0.0.1"):
        assert job("quarantine-notice", "ana.test") == ""
    message = email.message_from_bytes(received[0], policy=email.policy.strict)
    assert message["To"] == "postmaster@ana.test" and "meshctl quarantine list" in message.get_content()


def test_the_port_of_the_ingress_is_open_only_while_something_listens(job):
    with socket.create_server((OWN, 2525)):
        assert job("ingress-status", "") == "port open\n"
    assert job("ingress-status", "") == "port closed\n"


def test_scripts_get_codes_and_cannot_send_a_message(job):
    with serving(scripted({"RCPT": "550-5.1.1 two\r\n550 5.1.1 lines", "NOOP": "250 Fine"})):
        result = job("smtp", f"{OTHER} 25\nNOOP\nRCPT TO:<x@luz.test>\ndata")
    assert sorted(result.splitlines()) == ["250 - Fine", "550 5.1.1 two lines", "this job sends no messages"]


@pytest.mark.parametrize(
    "others, is_shared",
    [([], False), (["127.0.0.1", "::1"], False), (["0.0.0.0"], True), (["::"], True), ([OTHER], True)],
)
def test_a_second_listener_at_port_25_is_noticed(job, others, is_shared):
    conf = f"{sandbox.SCRATCH}/etc/meshd/test/meshd.conf"
    settings = sandbox.read(conf)
    with contextlib.ExitStack() as stack:
        stack.callback(sandbox.write, conf, settings)
        sandbox.write(conf, settings + "relay yes\npublic_address auto\n")
        for address in ["0.0.0.0", "::", *others]:
            family = socket.AF_INET6 if ":" in address else socket.AF_INET
            listener = stack.enter_context(
                socket.create_server((address, 25), family=family, reuse_port=True)
            )
            if address == "0.0.0.0" and not is_shared:
                threading.Thread(target=lambda relay=listener: relay.accept()[0].close()).start()
        assert ("(port-shared)" in job("mta-probe", "")) == is_shared
