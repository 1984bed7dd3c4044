# SPDX-License-Identifier: GPL-3.0-or-later
"""Upstream address discovery, port proxy detection and the open relay check (SPEC 9.4)."""

import json
import select
import shutil
import socket
import socketserver
import subprocess
import threading

import pytest

from tests.ingress import rig
from tests.ingress.rig import evidence, probe_again
from tests.support import sandbox

pytestmark = pytest.mark.namespaces(seconds=30)

PORT = 26
CONTAINER, GATEWAY, OWN6 = "172.17.0.2", "172.17.0.1", "fd00:5::5"
RELAYING = "RCPT TO:<relay-test@"
DENIED = "554 5.7.1 Relay access denied"


class Proxy(socketserver.ThreadingTCPServer):
    """A TCP proxy like docker-proxy."""

    address_family = socket.AF_INET6
    allow_reuse_address = daemon_threads = True

    def __init__(self, address):
        super().__init__((address, PORT), None)
        threading.Thread(target=self.serve_forever, args=[0.02], daemon=True).start()

    def finish_request(self, request, client_address):
        with socket.create_connection((CONTAINER, 25)) as server:
            other_end = {request: server, server: request}
            while data := (ready := select.select(other_end, [], [])[0][0]).recv(4096):
                other_end[ready].sendall(data)

    handle_error = rig.Server.handle_error
    stop = rig.Server.stop


def use(home, words=""):
    home.configure(f"home localhost {PORT} {words}")
    home.add_rules()
    probe_again(home)


def report(home, *domains):
    """Returns the result of --test-server."""
    home.add_rules(str(PORT))
    return json.loads(sandbox.run(home.program, "--net", "test", "--test-server", str(PORT), *domains).stdout)


def relay_tests(server):
    return [seen for seen in server.dialogues if any(line.startswith(RELAYING) for line in seen.commands)]


def nft(command):
    sandbox.run("nft", command)


@pytest.fixture(scope="module", autouse=True)
def machine(installed):
    sandbox.run("ip", "address", "add", OWN6, "dev", "lo", "nodad")


@pytest.fixture
def start(home):
    """A function that starts a Proxy or a Server, which is stopped after the test."""
    started = []
    yield lambda kind, *arguments: started.append(kind(*arguments)) or started[-1]
    for each in started:
        each.stop()
    nft("flush ruleset")


@pytest.fixture
def container(home):
    """A server behind DNAT that denies all relaying."""
    server = rig.server_in_a_container()
    server.replies = {RELAYING: DENIED}
    yield server
    rig.remove_container(server)


def test_reports_external_and_local_replies_separately(home, start):
    server = start(rig.Server, PORT, f"::ffff:{rig.LOOPBACK}")
    server.replies, server.replies_to = {"RCPT": DENIED}, {rig.LOOPBACK: {"RCPT": "250 Ok"}}
    [domain] = report(home, "luz.test")["domains"]
    assert (domain["stranger"]["result"], domain["postmaster"]["result"]) == ("failed", "passed")


@pytest.mark.parametrize("address", [rig.ROSA_VPN, rig.LOOPBACK])
def test_finds_server_bound_to_single_address(home, start, address):
    server = start(rig.Server, PORT, f"::ffff:{address}")
    server.replies = {RELAYING: DENIED}
    found = report(home, "luz.test")
    assert found["ipv4"] == {"result": "passed", "address": address, "cause": "", "reason": ""}
    assert (found["ipv6"]["result"], found["ipv6"]["cause"]) == ("failed", "refused")
    assert found["open_relay"]["result"] == "passed"
    accepted = {"result": "passed", "code": 250, "reason": "250 Ok"}
    assert found["domains"] == [{"domain": "luz.test", "stranger": accepted, "postmaster": accepted}]
    use(home)
    home.wait_for(server="ok", visibility="visible", accepts_ipv6=False)
    assert home.connect().send().startswith("250")
    assert [seen.client for seen in server.deliveries] == [rig.CLIENT]
    probes = [seen for seen in server.dialogues if "MAIL FROM:<>" in seen.commands]
    assert all(seen.commands[0] == f"EHLO [{seen.client}]" for seen in probes)
    assert {seen.client for seen in probes if not seen.client.startswith("192.0.2.")} == {rig.LOOPBACK}


def test_tries_relaying_from_an_unused_vpn_address(home, start):
    server = start(rig.Server, PORT, f"::ffff:{rig.HOME_VPN}")
    server.replies = {RELAYING: DENIED}
    assert report(home)["open_relay"]["from_vpn"] == "passed"
    assert [seen.client for seen in server.dialogues if seen.client.startswith("10.")] == ["10.66.0.5"]


def test_filtered_address_needs_no_test_if_its_socket_has_denied_relaying(home, start):
    start(rig.Server, PORT, "::").replies = {RELAYING: DENIED}
    rule = f"ip daddr {rig.ROSA_VPN} tcp dport {PORT} reject with tcp reset"
    nft(f"table ip t {{ chain c {{ type filter hook input priority 0; {rule}; }}; }}")
    assert report(home)["open_relay"]["result"] == "passed"


def test_incomplete_open_relay_check_quotes_the_failure_rather_than_a_denial(home, start):
    start(rig.Server, PORT, f"::ffff:{rig.HOME_VPN}").replies = {RELAYING: DENIED}
    start(rig.Server, PORT, f"::ffff:{rig.ROSA_VPN}").replies = {RELAYING: "451 4.3.5 Broken"}
    found = report(home)["open_relay"]
    assert (found["result"], found["reason"]) == ("not_run", "451 4.3.5 Broken")


def test_no_check_passes_without_server(home):
    found = report(home, "luz.test")
    assert (found["ipv4"]["result"], found["ipv4"]["reason"]) == ("failed", "connection-refused")
    assert found["domains"][0]["postmaster"]["result"] == found["open_relay"]["result"] == "not_run"


def test_banned_client_does_not_fall_back_to_proxy(home, start, container):
    start(Proxy, "::")
    use(home)
    home.wait_for(server="ok", visibility="visible", accepts_ipv6=False)
    ban = f"table ip t {{ chain c {{ type filter hook input priority 0; ip saddr {rig.CLIENT} reject; }}; }}"
    sandbox.run("nsenter", f"--net=/proc/{container.thread.native_id}/ns/net", "nft", ban)
    assert home.connect().send(live=True).startswith("451")
    assert home.connect().send(live=True, client="203.0.113.8").startswith("250")
    assert [seen.client for seen in container.deliveries] == ["203.0.113.8"]


def test_banned_gateway_does_not_mark_server_down(home, start, container):
    container.replies_to[GATEWAY] = {"greeting": rig.HANG_UP}
    start(Proxy, "::")
    use(home, "\npublic_address 198.51.100.1")
    home.wait_for(server="ok", visibility="visible")
    assert "198.51.100.1" in [seen.client for seen in container.dialogues]


def test_defers_immediately_after_nat_flush(home, start, container):
    start(Proxy, "::")
    use(home)
    nft("flush ruleset")
    assert home.connect().send(live=True, client="203.0.113.9").startswith("421")
    assert home.connect().command("NOOP").startswith("421")
    home.wait_for(visibility="proxied")
    assert not any("MAIL FROM:<x@out.test>" in seen.commands for seen in container.dialogues)


def test_hidden_option_allows_proxy_and_quarantines_rejections(home, start, container):
    nft("flush ruleset")
    start(Proxy, "::ffff:127.0.0.1")
    assert report(home)["ipv4"] == {
        "result": "failed",
        "address": rig.LOOPBACK,
        "cause": "proxy",
        "reason": "",
    }
    use(home)
    home.wait_for(server="ok", visibility="proxied")
    assert home.connect().send(live=True).startswith("421")
    use(home, "hidden")
    home.wait_for(visibility="hidden")
    assert report(home)["ipv4"]["result"] == "passed"
    container.replies["."] = "554 5.7.1 SPF"
    assert home.connect().send(live=True).startswith("250")
    assert [seen.client for seen in container.deliveries] == [GATEWAY] and len(home.quarantine()) == 1


def test_host_listener_for_container_counts_as_proxy(home):
    home.configure("home localhost 25 container")
    home.wait_for(visibility="proxied", accepts_ipv6=False)


def test_detects_rootless_proxy_by_process_name(home):
    program = shutil.copy("/bin/cat", f"{sandbox.SCRATCH}/rootlessport")
    with subprocess.Popen([program], stdin=subprocess.PIPE):
        probe_again(home)
        home.wait_for(visibility="proxied")


def test_detects_loopback_only_firewall(home, start):
    start(rig.Server, PORT)
    use(home)
    rule = f"ip saddr != 127.0.0.0/8 tcp dport {PORT} reject with tcp reset"
    nft(f"table ip t {{ chain c {{ type filter hook input priority 0; {rule}; }}; }}")
    probe_again(home)
    home.wait_for(server="ok", visibility="blocked")
    assert evidence()["blocked_reason"]["failure"] == "connection-refused"
    assert home.connect().send(live=True).startswith("421")
    nft("flush ruleset")
    assert home.connect().send(live=True).startswith("250")
    home.wait_for(visibility="visible")


@pytest.mark.sandbox(seconds=55)
def test_busy_server_that_seems_blocked_is_not_down(home, start):
    """Load can make upstream address discovery fail. A 421 would make the relay queue the message."""
    server, is_released = start(rig.Server, PORT), threading.Event()
    server.replies_to[rig.CLIENT] = {"greeting": lambda: is_released.wait() and rig.HANG_UP}
    use(home)
    rule = f"ip saddr 192.0.2.0/24 tcp dport {PORT} reject with tcp reset"
    nft(f"table ip t {{ chain c {{ type filter hook input priority 0; {rule}; }}; }}")
    probe_again(home)
    home.wait_for(server="ok", visibility="blocked")
    relay = home.connect()
    relay.socket.settimeout(120)  # the ingress waits 50 s for the greeting
    reply = relay.send(live=True)
    is_released.set()
    assert reply.startswith("451")


def test_open_relay_behind_a_proxy_is_found(home, start, container):
    """Testing only the first recipient would miss it."""
    container.replies_to[GATEWAY] = {RELAYING: "250 Ok"}
    container.replies = {f"{RELAYING}iana": "450 4.1.2 Domain not found", RELAYING: DENIED}
    proxy = start(Proxy, "::")
    found = report(home)["open_relay"]
    assert (found["result"], found["addresses"], found["reason"]) == ("failed", [OWN6], "250 Ok")
    use(home)
    home.wait_for(open_relay=OWN6)
    proxy.stop()
    probe_again(home)
    home.wait_for(open_relay=None)


def test_probes_find_a_stopped_container_whose_proxy_still_listens(home, start, container, build):
    """As with mailcow on IPv4: mail goes through DNAT, and the only socket on the host is docker-proxy's."""
    start(Proxy, "::ffff:0.0.0.0")
    use(home)
    clock = rig.Clock(home, build)
    home.wait_for(server="ok", visibility="visible")
    container.stop()
    clock.skip(minutes=5)
    home.wait_for(server="down")


def test_limits_open_relay_tests_to_avoid_ban(home, start, container):
    start(Proxy, "::")
    use(home)
    for _ in range(3):
        assert report(home)["open_relay"]["result"] == "passed"
        probe_again(home)
    home.stop()
    home.start(keeps_status=True)
    probe_again(home)
    assert [seen.client for seen in relay_tests(container)].count(GATEWAY) == 3


def test_server_error_does_not_count_as_pass(home, start):
    start(rig.Server, PORT).replies = {"RCPT": "451 4.3.2 Internal server error"}
    found = report(home, "luz.test")
    assert (found["domains"][0]["stranger"]["result"], found["open_relay"]["result"]) == ("failed", "not_run")


def test_domains_share_a_transaction_but_a_failure_is_repeated_alone(home, start):
    server = start(rig.Server, PORT)

    def only_first():
        recipients = [line for line in server.dialogues[-1].commands if line.startswith("RCPT")]
        return "250 Ok" if len(recipients) == 1 else "452 4.5.3 One domain at a time"

    server.replies = {"RCPT TO:<postmaster@d10.": only_first, "RCPT TO:<postmaster@d20.": "550 5.1.1 Unknown"}
    domains = [f"d{number}.test" for number in range(30)]
    sandbox.replace(rig.ETC / "domains", "\n".join(["luz.test", *domains]))
    results = report(home, *domains)["domains"]
    for client in "stranger", "postmaster":
        assert [each[client]["code"] for each in results] == [250] * 20 + [550] + [250] * 9
    assert sum("RCPT TO:<postmaster@d" in str(seen.commands) for seen in server.dialogues) < 20
