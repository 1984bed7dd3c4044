# SPDX-License-Identifier: GPL-3.0-or-later
"""meshctl domain and route."""

import json

import pytest

from tests.cli.server import Server


def test_normalizes_deduplicates_and_removes_domains(server):
    server.ok("domain", "add", "Luz.Example.", "tienda.example")
    server.ok("domain", "add", "luz.example")
    assert server.read("domains") == "luz.example\ntienda.example\n"
    server.ok("domain", "remove", "luz.example")
    assert server.read("domains") == "tienda.example\n"
    assert "not one of your domains" in server.refuses("domain", "remove", "luz.example")


@pytest.mark.parametrize(
    "domain, reason",
    [
        ("", "is empty"),
        ("luz", "only one label"),
        ("luz example.org", "a space"),
        ("luz.example\nevil.example", "control character"),
        ("-x.example", "hyphen"),
        ("a..b", "two dots"),
        ("10.66.0.21", "IP address"),
        ("*.example", "wildcard"),
        ("☃.example", "not valid under IDNA2008"),
        ("STRAẞE.example", "lowercase"),
        ("peña", "only one label"),
        ("marta@peña.example", "contains an @"),
        pytest.param("x" * 300 + ".example", "longer than 253", id="long"),
    ],
)
def test_one_invalid_domain_aborts_whole_add(server, domain, reason):
    assert reason in server.refuses("domain", "add", "--", "good.example", domain)
    assert server.read("domains") == ""


def test_accepts_either_spelling_of_an_idn(server):
    output = server.ok("domain", "add", "ÑANDÚ.example", "axn--b.example")
    assert output.count("only in the Unicode spelling") == 1 and "Warning" not in output
    server.ok("domain", "add", "XN--and-6ma2c.example")
    assert server.read("domains") == "xn--and-6ma2c.example\naxn--b.example\n"
    server.ok("domain", "remove", "n\N{COMBINING TILDE}andú.example.")
    assert server.read("domains") == "axn--b.example\n"


def test_warns_about_an_idn_that_relays_cannot_convert(server):
    assert "deferred until it bounces" in server.ok("domain", "add", "xn--ls8h.example")


def test_pool_cannot_be_added_as_domain(server):
    server.append("meshd.conf", "pool mx.libre.example\n")
    assert "cannot have mailboxes" in server.refuses("domain", "add", "mx.libre.example")
    assert server.read("domains") == ""


def test_dns_with_a_domain_points_to_the_list(server):
    server.append("domains", "luz.example\n")
    assert server.refuses("dns", "luz.example").endswith("\n  meshctl dns\n")


def test_route_needs_a_friend(server):
    assert "no friend named rosa" in server.refuses("route", "add", "rosa.example", "rosa")


def test_routes_and_local_domains_never_replace_each_other(server, key_line_of):
    server.ok("friend", "add", key_line_of("ana"))
    server.ok("friend", "add", key_line_of("rosa", "10.66.0.12"))
    server.ok("domain", "add", "luz.example")
    server.ok("route", "add", "lan.example", "ana")
    assert "meshctl domain remove luz.example" in server.refuses("route", "add", "luz.example", "ana")
    assert "meshctl route remove lan.example" in server.refuses("domain", "add", "lan.example")
    assert "meshctl route remove lan.example" in server.refuses("route", "add", "lan.example", "rosa")
    server.refuses("domain", "remove", "lan.example")
    server.refuses("route", "remove", "luz.example")
    assert server.ok("domain", "list") == "luz.example\n"
    server.ok("route", "remove", "lan.example")
    assert server.read("domains") == "luz.example\n"


def test_moving_one_domain_leaves_the_advice_for_the_others(server, daemon):
    domains = ("luz.example", "shop.example")

    def old_mx(state):
        record = {"type": "MX", "value": "10 mx.provider.example.", "state": state}
        return {"dns_records": [{"zone": each, "name": each, **record} for each in domains]}

    server.append("domains", "\n".join(domains) + "\n")
    daemon.answer_to("check", {})
    daemon.answer_to("confirm-move", {})
    daemon.answer_to("dns", old_mx("keep"), old_mx("remove"))
    records = json.loads(server.ok("--json", "dns", "--move", "luz.example"))["dns_records"]
    advice = sorted((each["zone"], each["state"]) for each in records)
    assert advice == [("luz.example", "remove"), ("shop.example", "keep")]


@pytest.mark.namespaces(seconds=1)  # for root
def test_a_move_says_when_it_is_remembered(server, daemon):
    record = {"type": "MX", "value": "10 mx.provider.example.", "state": "keep", "is_other_server": True}
    server.append("domains", "luz.example\n")
    daemon.answer_to("check", {})
    daemon.answer_to("confirm-move", {})
    daemon.answer_to("dns", {"dns_records": [{"zone": "luz.example", "name": "luz.example", **record}]})
    assert "remember" not in server.ok("dns", "--move", "all")
    assert "remember that luz.example is moving to your relays" in server.ok("dns", "--move", "luz.example")


def test_refuses_more_domains_than_fit_in_a_card(server):
    domains = [f"{number:023}.example" for number in range(127 * 1024 // 32)]
    server.ok("domain", "add", *domains, domains[0])
    assert server.read("domains").split() == domains
    assert "at most 127 KiB" in server.refuses("domain", "add", "luz.example")


def test_server_that_already_has_too_many_domains_stays_usable(server, build, tmp_path):
    domains = [f"{number:023}.example" for number in range(127 * 1024 // 32 + 2)]
    server.append("domains", "\n".join(domains))
    server.ok("config", "set", "log_level", "debug")
    assert "at most 127 KiB" in server.refuses("domain", "add", "luz.example")
    server.ok("domain", "remove", domains[0])
    server.ok("backup", tmp_path / "backup")
    (tmp_path / "new").mkdir()
    restored = Server(build, tmp_path / "new")
    restored.ok("restore", "--yes", tmp_path / "backup")
    assert restored.read("domains").split() == domains[1:]


def test_repeated_domains_do_not_count_toward_the_limit(server):
    server.append("domains", "luz.example\n" * 11000)
    server.ok("domain", "add", "tienda.example")


@pytest.mark.parametrize("line_end", ["\n", "\r\n", "\r"])
def test_edits_a_file_with_any_line_end(server, line_end):
    text = line_end.join(["\ufeff# Mine", "a.example # old", "b.example", "c.example"])
    (server.etc / "domains").write_bytes(text.encode())
    server.ok("domain", "add", "d.example")
    server.ok("domain", "remove", "b.example")
    assert server.read("domains") == "a.example # old\nc.example\nd.example\n"


@pytest.mark.parametrize("encoding", ["utf-16", "utf-16-le", "utf-16-be"])
def test_names_utf16_as_the_cause(server, encoding):
    (server.etc / "domains").write_text("# Mine\nluz.example\n", encoding=encoding)
    assert "domains: the file is encoded in UTF-16" in server.fails("domain", "list")
