# SPDX-License-Identifier: GPL-3.0-or-later
"""`meshctl queue` and other commands that inspect the queues, against canned meshd responses."""

import json

import pytest

from tests.cli.server import EXIT_NO_DAEMON

SELF = {"name": "luz", "key": "l" * 58, "is_self": True, "is_friend": False}
ANA = {"name": "ana", "key": "a" * 58, "is_self": False, "is_friend": True}
ROSA = {**ANA, "name": "rosa", "key": "r" * 58}


def counted(domain, relay, count):
    """Returns an entry of meshd's summary, which may be a minute old."""
    return {
        "domain": domain,
        "relay": relay,
        "count": count,
        "size_kib": 1,
        "oldest_age_s": 9,
        "on_hold": False,
    }


def message(name, recipient, age_s=60, on_hold=False):
    return {"id": name, "time": 1, "age_s": age_s, "sender": "", "recipient": recipient, "on_hold": on_hold}


def listing(relay, *messages, state="listed", more=0):
    return {"relay": relay, "state": state, "total": len(messages) + more, "messages": messages}


@pytest.fixture
def driver(server):
    """A function that returns the verb and the domains of each call of the relay's driver."""
    log = server.prefix / "log"
    log.write_text("")
    server.stub_script(
        "relay/driver",
        f"""#!/bin/sh
        [ "$1" != count-overdue ] || exec echo '{{"count":' "$(grep -c overdue.example)" '}}'
        echo "$1 $(cat)" >>{log}
        ! grep -q fails.example {log} || {{ echo "postsuper failed" >&2; exit 1; }}
        echo '{{"inbound": 2, "outbound": 3}}'
        """,
    )
    calls = lambda: (line.split(" ", 1) for line in log.read_text().splitlines())  # noqa: E731
    return lambda: [(verb, *json.loads(request)["domains"]) for verb, request in calls()]


def test_complete_listing_overrides_cached_summary(server, daemon):
    here = [
        message("1", "a@Ana.example", 500, True),
        message("1", "b@ana.example"),
        message("2", "a@ana.example"),
    ]
    at_rosa = [message("3", "a@luz.example"), message("4", '"@"@new\x1b.example', 30)]
    offline = {**ANA, "key": "e" * 58, "name": "eva"}
    queues = [
        listing(SELF, *here),
        listing(ANA),
        listing(ROSA, *at_rosa, more=5),
        listing(offline, state="failed"),
    ]
    daemon.answer_to("ask-queues", {"id": 7, "queues": [listing(SELF), listing(ANA, state="pending")]})
    daemon.answer_to("queue-answers", {"id": 7, "queues": queues})
    daemon.answer_to(
        "queue",
        [
            counted("ana.example", None, 9),
            counted("gone.example", None, 1),
            counted("refused.example", ANA, 0),
        ]
        + [counted("luz.example", relay, 6) for relay in (ANA, ROSA, offline)],
    )
    entries = server.json("queue list")
    assert daemon.calls() == [["ask-queues"], ["queue-answers", "7"], ["queue"], ["status"]]
    fields = ("domain", "relay", "count", "oldest_age_s", "on_hold")
    assert [(*map(entry.get, fields), len(entry.get("messages", ()))) for entry in entries] == [
        ("ana.example", None, 2, 500, True, 3),
        ("refused.example", ANA, 0, 9, False, 0),
        ("luz.example", ROSA, 6, 9, False, 1),
        ("luz.example", offline, 6, 9, False, 0),
        ("new?.example", ROSA, 1, 30, False, 1),
        ("", offline, 0, 0, False, 0),
    ]
    assert [entry["domain"] for entry in entries if entry.get("is_partial")] == ["new?.example", ""]


@pytest.mark.parametrize("failed, status", [(SELF, 1), (ANA, 0)])
def test_failed_listing_is_not_an_empty_queue(server, daemon, failed, status):
    daemon.answer_to("ask-queues", {"id": 7, "queues": [listing(failed, state="failed")]})
    daemon.answer_to("queue", [counted("luz.example", ROSA, 2)])
    output = server.fails("queue", status=status)
    assert "Queued at rosa" in output
    if failed is SELF:
        assert "could not be listed" in output and "No mail" not in output
        assert server.json("queue") == {"error": {"code": "failed"}}
    else:
        assert "ana cannot list its queue" in output


@pytest.mark.parametrize("state", ["listed", "not_connected", "failed"])
def test_json_is_empty_only_if_every_relay_answered(server, daemon, state):
    daemon.answer_to("ask-queues", {"id": 7, "queues": [listing(ANA, state=state), listing(ROSA)]})
    daemon.answer_to("queue", [])
    unknown = [(entry["relay"], entry["unanswered"]) for entry in server.json("queue list")]
    assert unknown == ([] if state == "listed" else [(ANA, state)])
    assert server.run("--json", "queue")[0] == len(unknown)


def test_member_name_expands_to_its_valid_routed_domains(server, daemon, driver):
    routes = {"a.example": ANA, "rosa.example": ROSA, "; rm -r /": ANA, "b.example": ANA}
    assert "meshd is not" in server.fails("queue", "flush", "ana", status=EXIT_NO_DAEMON)
    daemon.answer_to("find", [], [ROSA, {**ANA, "is_friend": False}], [ROSA, ANA])
    for _ in range(2):
        assert "no member matches ana" in server.refuses("queue", "flush", "ana")
    assert "meshd is not" in server.fails("queue", "flush", "ana", status=EXIT_NO_DAEMON)
    daemon.answer_to("routes", [{"domain": domain, "member": member} for domain, member in routes.items()])
    assert server.ok("queue", "flush", "ana").startswith("Messages being retried: 2 inbound, 3 outbound.")
    server.refuses("queue", "hold", "a..example")
    output = server.fails("queue", "release", "fails.example")
    assert "postsuper failed" in output and "released" not in output
    assert driver() == [("retry", "a.example", "b.example"), ("release", "fails.example")]


def test_an_unreadable_list_of_friends_is_not_an_unknown_name(server, daemon):
    daemon.answer_to("find", [])
    (server.etc / "friends").unlink()
    (server.etc / "friends").mkdir()
    output = server.fails("queue", "flush", "ana")
    assert "friends" in output and "no member matches" not in output, output


def test_accepts_a_unicode_domain(server, driver):
    server.ok("queue", "hold", "ñandú。example")
    assert driver() == [("hold", "xn--and-6ma2c.example")]


def test_release_covers_blocked_member_and_friend_with_same_name(server, daemon, driver, key_line_of):
    server.ok("friend", "add", key_line_of("ana"))
    server.ok("block", "ana")
    server.ok("block", key_line_of("rosa").split()[2])
    assert "is being delivered" in server.ok("queue", "release", "ana")
    assert [line.endswith(" released") for line in server.read("blocked").splitlines()] == [True, False]
    assert driver() == []
    server.ok("friend", "add", key_line_of("ana"))
    daemon.answer_to("find", [ANA])
    daemon.answer_to("routes", [{"domain": "a.example", "member": ANA}])
    server.ok("queue", "release", "ana")
    assert driver() == [("release", "a.example")]


def test_deleting_asks_first(server, driver):
    assert "--yes" in server.fails("queue", "delete", "pepe@a.example")
    server.refuses("queue", "delete", "--yes", "pepe@")
    assert driver() == []
    assert server.json("queue delete --yes a.example")["outbound"] == 3
    assert driver() == [("delete-outbound", "a.example")]


def test_releasing_overdue_mail_asks_first(server, driver):
    assert "1 held message is past" in server.fails("queue", "release", "overdue.example")
    assert driver() == []
    server.ok("queue", "release", "--yes", "overdue.example")
    assert driver() == [("release", "overdue.example")]


@pytest.mark.parametrize("change", ["set queue_lifetime 30", "unset queue_lifetime"])
@pytest.mark.namespaces(seconds=1)  # the command requires root
def test_lowering_the_queue_lifetime_asks_first(server, change):
    server.append("meshd.conf", "public_address 9.9.9.9\nrelay yes\n")
    server.ok("config", "set", "queue_lifetime", "100")
    assert "from 100 to 30 days" in server.fails("config", *change.split())
    assert "queue_lifetime 100" in server.read("meshd.conf")
    server.ok("config", *change.split(), "--yes")
    assert "queue_lifetime 100" not in server.read("meshd.conf")


def test_remove_counts_only_real_mail_that_is_still_queued(server, daemon, key_line_of):
    line = key_line_of("ana")
    ana = {**ANA, "key": line.split()[2]}
    server.ok("friend", "add", line)
    daemon.answer_to("reload", {})
    daemon.answer_to(
        "routes", [{"domain": "rosa.example", "member": ROSA}, {"domain": "a.example", "member": ana}]
    )
    others = [
        counted("rosa.example", None, 1),
        counted("stray.example", None, 1),
        counted("luz.example", ROSA, 1),
    ]
    daemon.answer_to("queue", [*others, counted("a.example", None, 1), counted("luz.example", ana, 1)])
    outbound = {**message("4", "x@far.example"), "is_outbound": True}
    canary = listing(ana, message("1", "mesh-canary@luz.example"), outbound)
    daemon.answer_to("ask-queues", {"id": 1, "queues": [canary]})
    daemon.answer_to("friend-removal", {})
    output = server.ok("friend", "remove", "ana")
    assert "1 message queued here for ana" in output and "queued for you" not in output
    assert "New mail for a.example is now deferred" in output and "rosa.example" not in output
    server.ok("friend", "add", line)
    here = listing(SELF, message("2", "a@rosa.example"), message("3", "a@stray.example"))
    daemon.answer_to("ask-queues", {"id": 1, "queues": [canary, here]})
    assert " will still " not in server.ok("friend", "remove", "ana")


def test_only_a_former_friends_mail_is_forwarded(server, daemon, key_line_of):
    server.ok("friend", "add", key_line_of("ana"))
    assert "no former friend named ana" in server.fails("queue", "forward", "ana", status=2)
    server.ok("friend", "remove", "ana")
    daemon.answer_to("routes", [{"domain": "rosa.example", "member": ROSA}])
    assert "no route to ana" in server.fails("queue", "forward", "ana", status=2)
    assert "forwarded" not in server.read("friends")


@pytest.mark.parametrize("hosts", [["mail.ana.example"], None], ids=["any name", "a failed lookup"])
def test_refuses_to_forward_mail_that_could_loop(server, daemon, key_line_of, hosts):
    line, records = key_line_of("ana"), [{"preference": 1, "host": host} for host in hosts or []]
    answer = dict(domain="ana.example", status="ok", sts="absent", records=records)
    server.stub_script("mx-lookup.sh", f"echo '{json.dumps({'answers': [answer]})}'; exit {int(not hosts)}\n")
    server.ok("friend", "add", line)
    server.ok("friend", "remove", "ana")
    server.append("meshd.conf", "pool mx.libre.example\n")
    daemon.answer_to("routes", [{"domain": "ana.example", "member": {"key": line.split()[2]}}])
    assert "would loop back" in server.fails("queue", "forward", "ana")


def test_blocks_non_friend_by_key_from_meshd(server, daemon, key_line_of):
    keys = [key_line_of(name).split()[2] for name in ("eva", "teo", "paz")]
    matches = [{"key": key, "card_name": name} for key, name in zip(keys, ("eva", "eva", "no name\n"))]
    daemon.answer_to("reload", {})
    daemon.answer_to("find", matches[:2])
    assert f"  {keys[0]}\n  {keys[1]}\n" in server.refuses("block", "eva")
    for match in matches:
        daemon.answer_to("find", [match])
        assert "eva is blocked" in server.ok("block", "eva")
    assert [line.split()[:2] for line in server.read("blocked").splitlines()] == [
        *([key, "eva"] for key in keys[:2]),
        [keys[2], "-"],
    ]
    assert "own key" in server.refuses("block", server.key_line().split()[2])
    assert "several blocked members" in server.refuses("unblock", "eva")
    assert "is not blocked" in server.refuses("unblock", "rosa")
    assert "no longer held" not in server.ok("unblock", keys[0])
    daemon.answer_to("queue", [counted("luz.example", {"key": keys[1]}, 1)])
    daemon.answer_to("ask-queues", {"id": 1, "queues": []})
    assert "no longer held" in server.ok("unblock", "eva")
    assert server.read("blocked").split()[0] == keys[2]
