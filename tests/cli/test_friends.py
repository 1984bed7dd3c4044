# SPDX-License-Identifier: GPL-3.0-or-later
"""meshctl friend and block, with an externally managed VPN."""

import base64
import hashlib
import json
import re
import time

import pytest

from tests.support.terminal import Terminal


def friends_entry(key_line):
    return " ".join(key_line.split()[1:5]) + "\n"


def test_friend_adds_one_entry_and_prints_our_key_line(server, key_line_of):
    line = key_line_of("ana")
    assert server.key_line() in server.ok("friend", "add", line)
    server.ok("friend", "add", *line.split())
    assert server.read("friends") == friends_entry(line)


@pytest.mark.parametrize(
    "ours, theirs, warns",
    [("a", "b.example", True), ("a b", "b.example", False), ("a", "-", False), ("", "b.example", False)],
)
def test_friend_add_warns_of_a_different_pool(server, key_line_of, ours, theirs, warns):
    """SPEC 4.4"""
    server.ok("config", "unset", "pool")
    server.append("meshd.conf", "".join(f"pool {name}.example\n" for name in ours.split()))
    assert ("pool in common" in server.ok("friend", "add", *key_line_of("ana").split()[:5], theirs)) == warns


@pytest.mark.parametrize("answer, is_allowed", [("y", True), ("n", False), ("", False)])
def test_friend_add_asks_for_consent(server, key_line_of, answer, is_allowed):
    """SPEC 9.8"""
    line = key_line_of("ana")
    with Terminal([server.meshctl, "--prefix", server.prefix, "friend", "add", line]) as terminal:
        question = terminal.read_until("[y/N]")
        assert "can read" in question and "SPF" in question
        terminal.type(f"{answer}\n")
        terminal.read_until("domain add DOMAIN")
    assert server.read("friends").split()[4:] == ["allowed"] * is_allowed


@pytest.mark.parametrize("domains", ["", "luz.example\n"])
def test_a_relay_asks_for_consent_only_if_it_has_mail(server, key_line_of, domains):
    server.append("meshd.conf", "public_address 8.8.8.8\nrelay yes\nhome localhost 26\n")
    server.append("domains", domains)
    line = key_line_of("ana")
    with Terminal([server.meshctl, "--prefix", server.prefix, "friend", "add", line]) as terminal:
        terminal.type("y\n")
        assert ("[y/N]" in terminal.read_until("is now your friend")) == bool(domains)


@pytest.mark.parametrize(
    "command, may_wait", [("friend deny", True), ("friend remove", True), ("block", False)]
)
def test_only_a_blocked_exit_has_to_leave_spf_at_once(server, key_line_of, command, may_wait):
    server.ok("friend", "add", "--allow", key_line_of("ana"))
    server.append("meshd.conf", "exit ana\n")
    output = server.ok(*command.split(), "ana")
    assert ("Keep its address in your SPF records" in output) == may_wait
    assert ("Remove its address from your SPF records" in output) != may_wait


def test_consent_changes_only_on_request(server, key_line_of):
    def is_allowed():
        return json.loads(server.ok("--json", "friend", "list"))["friends"][0]["is_allowed"]

    line = key_line_of("ana")
    for arguments, expected in (
        (("add", line), False),
        (("allow", "ana"), True),
        (("add", line), True),
        (("deny", "ana"), False),
        (("add", "--allow", line), True),
        (("add", "--deny", line), False),
    ):
        server.ok("friend", *arguments)
        assert is_allowed() == expected, arguments
    assert server.read("friends") == friends_entry(line)
    server.refuses("friend", "allow", "rosa")


@pytest.mark.parametrize("domains", ["", "luz.example\n"])
def test_an_exit_explains_what_it_lends_once_it_is_shared(server, key_line_of, domains):
    server.append("meshd.conf", "outbound_limit 2000\n")
    server.append("domains", domains)
    assert ("reputation" in server.ok("friend", "add", key_line_of("ana"))) == bool(domains)
    output = server.ok("friend", "add", key_line_of("rosa", "10.66.0.12"))
    assert "2000 recipients a day" in output and "reputation" in output
    assert "outbound_limit 2000" in server.read("meshd.conf")


def test_key_line_may_be_wrapped_and_quoted(server, key_line_of):
    line = key_line_of("ana")
    server.ok("friend", "add", stdin=f"> {line[:50]}\n> {line[50:]}\n")
    assert server.read("friends") == friends_entry(line)


@pytest.mark.parametrize("width", [19, 40, 72, 74, 75, 80, 84, 88, 93, 96, 100])
def test_key_line_may_be_wrapped_inside_any_field(blank, key_line_of, width):
    line = key_line_of("ana")[:-1] + "mx.libre.example"
    blank.init("\r\n".join(line[at : at + width].strip() for at in range(0, len(line), width)) + "\nthanks")
    assert blank.read("friends") == friends_entry(line)
    assert blank.ok("config", "get", "pool") == "mx.libre.example\n"


@pytest.mark.parametrize(
    "template", ["{}{}\n\nana.example", "{}\n{}\nana.example", "> {}\n> {}\n> thanks\n> ana.example"]
)
def test_signature_is_not_appended_to_the_pool(blank, key_line_of, template):
    line = key_line_of("ana")[:-1] + "mx.libre.example"
    blank.init(template.format(line[:72], line[72:]))
    assert blank.ok("config", "get", "pool") == "mx.libre.example\n"


@pytest.mark.parametrize("end", ["mx.libre.example\nana.example", "mx.lib\nre.example", "mx.libre.exa\nmple"])
def test_never_guesses_where_the_pool_ends(server, key_line_of, end):
    assert "as one line" in server.refuses("friend", "add", stdin=key_line_of("ana")[:-1] + end)


def test_waits_for_enter_after_a_wrapped_paste(server, key_line_of):
    line = key_line_of("ana")
    with Terminal([server.meshctl, "--prefix", server.prefix, "friend", "add", "--deny"]) as terminal:
        terminal.read_until("Paste")
        terminal.type(f"{line[:80]}\n{line[80:]}")
        terminal.read_until("Paste the rest")
        terminal.type("\n")
        terminal.read_until("is now your friend")
    assert server.read("friends") == friends_entry(line)


def test_reports_truncated_key(server, key_line_of):
    magic, name, key, *rest = key_line_of("ana").split()
    assert "KEY: it is truncated" in server.refuses("friend", "add", magic, name, key[:-1], *rest)


@pytest.mark.parametrize(
    "template",
    [
        "",
        "'",
        "$(id)",
        "{line} # more",
        "{line}\n{line}",
        "correomesh2 ana {key} 10.66.0.11 10655 -",
        "correomesh1 a;b {key} 10.66.0.11 10655 -",
        "correomesh1 `id` {key} 10.66.0.11 10655 -",
        "correomesh1 \x1b[31mana {key} 10.66.0.11 10655 -",
        "correomesh1 ana {key:.57}b 10.66.0.11 10655 -",
        "correomesh1 ana {key} 0.0.0.0 10655 -",
        "correomesh1 ana {key} 10.66.0.11 0 -",
        "correomesh1 ana {key} 10.66.0.11 70000 -",
        "correomesh1 ana {key} 10.66.0.11 10655",
        "correomesh1 ana {key} 10.66.0.11 10655 $(id).example",
        "{key:x<100000}",
        "{own_line}",
    ],
)
def test_hostile_key_line_changes_nothing(server, key_line_of, template):
    line, before = key_line_of("ana"), server.snapshot()
    hostile = template.format(line=line, key=line.split()[2], own_line=server.key_line())
    output = server.run("friend", "add", hostile)[1] + server.refuses("friend", "add", stdin=hostile + "\n")
    assert "\x1b" not in output
    assert server.snapshot() == before


def test_two_friends_cannot_share_a_name(server, key_line_of):
    server.ok("friend", "add", key_line_of("ana"))
    second = key_line_of("ana", "10.66.0.12")
    assert "meshctl block ana" in server.refuses("friend", "add", second)
    server.ok("block", "ana")
    server.ok("friend", "add", second)


def test_two_friends_cannot_share_an_address(server, key_line_of):
    server.ok("friend", "add", key_line_of("ana"))
    before = server.snapshot()
    assert "same VPN address" in server.refuses("friend", "add", key_line_of("rosa"))
    assert server.snapshot() == before


def test_block_removes_the_friend_and_its_static_routes(server, key_line_of):
    line = key_line_of("ana")
    server.ok("friend", "add", line)
    server.ok("route", "add", "lan.ana.example", "ana")
    assert server.read("domains") == "lan.ana.example from ana\n"

    server.ok("block", "ana")
    assert server.read("friends") == server.read("domains") == ""
    assert re.fullmatch(rf"{line.split()[2]} ana \d{{4}}-\d\d-\d\d\n", server.read("blocked"))

    assert "meshctl unblock" in server.refuses("friend", "add", line)
    server.ok("unblock", "ana")
    server.ok("friend", "add", line)
    assert server.read("blocked") == ""


@pytest.mark.parametrize("command", ["block", "friend deny", "friend remove"])
@pytest.mark.parametrize("domain", [{}, {"mta_sts": {"step": "done"}}], ids=["plain", "mta_sts"])
def test_dropping_a_relay_mentions_the_mta_sts_policy(server, daemon, key_line_of, command, domain):
    daemon.reply = json.dumps({"result": {"domains": [{}, domain]}}).encode()
    server.ok("friend", "add", "--allow", key_line_of("ana"))
    server.ok("domain", "add", "luz.example")
    assert ("MX record and its line in the policy" in server.ok(*command.split(), "ana")) == bool(domain)


def test_block_takes_a_key_or_its_prefix(server, key_line_of):
    line = key_line_of("ana")
    key = line.split()[2]
    server.ok("block", key)
    server.ok("unblock", key[:8])
    server.ok("friend", "add", line)
    server.ok("block", key[:8])
    assert key in server.read("blocked")
    server.ok("queue", "release", key[:8])  # the command that `block` suggests
    assert server.read("blocked").endswith(" released\n")
    assert "rosa" in server.fails("block", "rosa", status=3)
    assert "own key" in server.refuses("block", server.key_line().split()[2])


@pytest.mark.parametrize(
    "template",
    [
        "[26/12/26, 14:02] Ana: my correomesh line: \u201c{line}\u201d thanks!",
        "<ana> {unbreakable}\n<luz> thank you",
        "\u200e`{line}`",
        "\u00ab\u00a0{line}\u00a0\u00bb",
        "On Monday, Ana wrote:\n> {capital}.\n> \n> Ana",
    ],
)
def test_extracts_key_line_from_chat_text(server, key_line_of, template):
    line = key_line_of("ana")
    text = template.format(line=line, unbreakable=line.replace(" ", "\u00a0"), capital="C" + line[1:])
    server.ok("friend", "add", stdin=text + "\n")
    server.ok("friend", "add", text)
    assert server.read("friends").split() == line.split()[1:5]


def test_remove_lists_deleted_routes_and_settings(server, key_line_of):
    server.ok("friend", "add", key_line_of("ana"))
    server.ok("route", "add", "lan.example", "ana")
    server.ok("config", "add", "queue_quota", "100", "10", "ana")
    output = server.ok("friend", "remove", "ana")
    assert "lan.example" in output and "queue_quota" in output
    assert "Could not check whether your mail depends" in output
    assert server.read("domains") == server.read("blocked") == ""
    assert server.read("friends").split()[4:] == ["removed", time.strftime("%Y-%m-%d", time.gmtime())]


@pytest.mark.parametrize("verb", ["remove", "deny"])
def test_warns_about_dependencies_on_friend(server, daemon, key_line_of, verb):
    """SPEC 7.6"""
    line = key_line_of("ana")
    server.ok("friend", "add", "--allow", line)
    daemon.answer_to("reload", {})
    daemon.answer_to("routes", [])
    daemon.answer_to("friend-removal", {"is_only_relay": True, "is_only_link": True, "is_in_static_mx": True})
    daemon.answer_to("queue", [{"relay": {"key": line.split()[2]}, "count": 7}])
    daemon.answer_to("ask-queues", {"id": 1, "queues": []})
    output = " ".join(server.ok("friend", verb, "ana").split())
    assert "still points to ana" in output and "meshctl dns" in output
    assert "your only relay" in output and "your only link to the publishers" in output
    assert "ana has 7 messages queued for you" in output and "bounces" not in output


def test_former_friend_is_listed_until_it_is_blocked_or_added(server, key_line_of):
    line = key_line_of("ana")
    server.ok("friend", "add", line)
    server.ok("friend", "remove", "ana")
    assert "removed" in server.ok("friend", "list")
    assert "ana is now your friend" in server.ok("friend", "add", line)
    assert server.read("friends").split() == line.split()[1:5]
    server.ok("friend", "remove", "ana")
    server.ok("block", "ana")
    assert server.read("friends") == "" and f"{line.split()[2]} ana " in server.read("blocked")


def test_prunes_former_friends_that_are_no_longer_needed(server, daemon, key_line_of):
    server.ok("friend", "add", key_line_of("ana"))
    server.append("friends", f"eva {key_line_of('eva').split()[2]} 10.66.0.99 10655 removed 2020-01-02\n")
    assert "eva" not in server.ok("friend", "list")
    daemon.reply = json.dumps({"result": {"is_over": True}}).encode()
    assert "meshctl block" not in server.ok("friend", "remove", "ana")
    assert server.read("friends") == ""


def test_second_block_keeps_the_date_and_the_release(server, key_line_of):
    key = key_line_of("ana").split()[2]
    server.append("blocked", f"{key} ana 2026-01-02 released\n")
    server.ok("block", key)
    server.ok("block", "ana")
    assert server.read("blocked") == f"{key} ana 2026-01-02 released\n"


def test_names_ignore_case(server, key_line_of):
    server.ok("friend", "add", key_line_of("ana"))
    assert "ana may carry" in server.ok("friend", "allow", "ANA")
    assert "already have a friend" in server.refuses(
        "friend", "add", key_line_of("rosa").replace(" rosa ", " Ana ")
    )
    server.ok("config", "set", "queue_quota", "100", "100", "Ana")
    server.ok("block", "aNa")
    server.ok("unblock", "ANA")
    assert "queue_quota" not in server.read("meshd.conf")


def test_existing_names_that_differ_only_in_case_stay_distinct(server, key_line_of):
    server.ok("friend", "add", key_line_of("ana"))
    server.ok("friend", "add", key_line_of("rosa", "10.66.0.13"))
    (server.etc / "friends").write_text(server.read("friends").replace("rosa ", "Ana "))
    assert "Ana may carry" in server.ok("friend", "allow", "Ana")
    assert "no friend" in server.refuses("friend", "allow", "ANA")


def test_refuses_more_friends_than_fit_in_a_card(server, key_line_of):
    def entry(number):
        key = number.to_bytes(32, "big")
        checksum = hashlib.blake2b(b"correomesh key line" + key, digest_size=32).digest()[:4]
        text = base64.b32encode(key + checksum).decode().lower().rstrip("=")
        return f"f{number} {text} fd00::{number}\n"

    server.append("friends", "".join(map(entry, range(1, 256))))
    server.ok("friend", "add", key_line_of("ana"))
    assert "at most 256 friends" in server.refuses("friend", "add", key_line_of("eva", "10.66.0.12"))
    server.ok("friend", "remove", "ana")
    server.ok("friend", "add", key_line_of("eva", "10.66.0.12"))

    # Files that are already over the limit stay usable.
    server.append("friends", entry(256) + entry(257))
    server.ok("friend", "allow", "f257")
    server.ok("friend", "remove", "f1")
    assert "at most 256 friends" in server.refuses("friend", "add", key_line_of("paz", "10.66.0.13"))
