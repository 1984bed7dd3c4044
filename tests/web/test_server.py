# SPDX-License-Identifier: GPL-3.0-or-later
"""The HTTP server of `meshctl serve`."""

import contextlib
import re
import select
import socket
import subprocess

import pytest

from tests.support import sandbox, schema
from tests.support.build import SOURCE

PATHS = ["/", "/details", "/metrics"]


def test_listens_only_on_127_0_0_1(site):
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(("127.0.0.2", site.port))


@pytest.mark.parametrize("host", ["localhost", "LocalHost:8080", "127.0.0.1:1", "[::1]:10656"])
def test_a_tunnel_may_change_the_port(site, host):
    assert site.request("/", Host=host).status == 200


@pytest.mark.parametrize("path", PATHS)
@pytest.mark.parametrize(
    "host",
    ["eve.example", "localhost.eve.example", "127.0.0.1.eve.example:80", "localhost:1@eve.example", ""],
)
def test_rejects_dns_rebinding(site, path, host):
    response = site.request(path, Host=host)
    assert response.status == 421 and "luz" not in response.text


@pytest.mark.parametrize("method, status", [("HEAD", 200), ("POST", 405), ("PUT", 405), ("DELETE", 405)])
def test_it_is_read_only(site, method, status):
    assert site.request("/", method).status == status


def test_it_serves_no_files(site):
    assert site.request("/../../etc/passwd").status == 404


def test_stalled_clients_do_not_block_others(site):
    with contextlib.ExitStack() as stack:
        address = ("127.0.0.1", site.port)
        *stalled, client = (stack.enter_context(socket.create_connection(address)) for _ in range(65))
        client.sendall(b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n")

        def is_answered():
            for connection in stalled:
                with contextlib.suppress(OSError):
                    connection.send(b"G")  # defeats the idle timeout
            return select.select([client], [], [], 0)[0]

        sandbox.wait_until("the request is answered", is_answered, seconds=30)
        assert client.recv(12) == b"HTTP/1.1 200"
        assert select.select(stalled[:1], [], [], 0)[0], "the oldest connection is closed"


@pytest.mark.parametrize(
    "header, language",
    [("es-AR,es;q=0.9,en;q=0.8", "es"), ("en-GB,es", "en"), ("de, es;q=0.5", "es"), ("est,../,*", "en")],
)
def test_uses_first_supported_browser_language(site, header, language):
    assert f"<html lang='{language}'>" in site.request("/", Accept_Language=header).text


@pytest.mark.parametrize(
    "state, answer",
    [
        ("mail_arrives", (200, "ok\n")),
        ("untested", (200, "warning\n")),
        ("failing", (503, "critical\n")),
        ("of_a_later_version", (503, "unknown\n")),
        (None, (503, "unknown\n")),
    ],
)
def test_health_is_503_when_critical_or_unknown(site, state, answer):
    site.answers = {"status": {"state": state}} if state else {}
    response = site.request("/health")
    assert (response.status, response.text) == answer


def test_every_described_event_exists_in_meshd():
    source = (SOURCE / "agent/log.c").read_text(encoding="utf-8")
    names = re.findall(r'\{LOG_\w+, "(\w+)"', source)
    described = re.findall(
        r'\{"(\w+)", TONE_', (SOURCE / "cli/web/page_events.c").read_text(encoding="utf-8")
    )
    assert described and set(described) <= set(names)


def test_page_and_metrics_report_meshd_down(site):
    site.answers.clear()
    page, _, metrics = map(site.request, PATHS)
    assert page.status == 503 and "service restart meshd" in page.text
    assert metrics.status == 200 and metrics.text.endswith('\nmeshd_up{net="libre"} 0\n')


@pytest.mark.parametrize(
    "answer",
    [
        None,
        [1, None],
        {"domains": [1, {"stages": [1]}], "warnings": [[]], "relay_paths": [1] * 99, "ingress": 1},
        {
            "time": -(2**63),
            "domains": [{}],
            "relay_paths": [{"days": [{"time": 2**63 - 1, "messages": -1}]}],
        },
    ],
)
def test_malformed_response_neither_crashes_nor_looks_healthy(site, answer):
    site.answers = dict.fromkeys(site.answers, answer)
    page, _, metrics = map(site.request, PATHS)
    assert page.status == metrics.status == 200
    assert "good'" not in page.text and "verified" not in metrics.text


def test_a_port_that_is_taken_or_invalid_is_an_error(site):
    for port, status in ((site.port, 1), (65536, 2), ("http", 2)):
        done = subprocess.run(
            [*site.meshctl, "serve", str(port)], capture_output=True, timeout=60, check=False
        )
        assert done.returncode == status and b"meshctl serve" in done.stderr


def test_with_json_it_prints_the_port(site):
    with subprocess.Popen([*site.meshctl, "--json", "serve", "0"], stdout=subprocess.PIPE) as process:
        try:
            port = schema.check("serve", process.stdout.readline())["port"]
            socket.create_connection(("127.0.0.1", port)).close()
        finally:
            process.terminate()


@pytest.mark.parametrize("needs_action, headline", [(False, "'good'>OK"), (True, "'unsure'>WARNING")])
def test_headline_color_matches_its_severity(site, needs_action, headline):
    warning = {"code": "ns_faulty", "needs_action": needs_action}
    site.answers["status"] = {"state": "mail_arrives", "warnings": [warning]}
    assert f"<h1 class={headline}" in site.request("/").text
