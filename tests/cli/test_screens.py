# SPDX-License-Identifier: GPL-3.0-or-later
"""Golden screens: meshctl's English and Spanish output for canned meshd responses.

screens/status.json     a healthy server's `status` response
screens/findings.json   one example of each diagnosis and warning, inserted into that response
screens/facts.json      one example of each fact, as printed by doctor.sh
screens/members.json    a `members` response, with one member in each state
screens/views.json      other screens: a command with either a "result" or "status" overrides
screens/session.in      commands that are run in sequence, without meshd
screens/*.txt           the expected output

After an intentional change, regenerate the expected output and review the diff:

    UPDATE_SCREENS=1 pytest tests/cli/test_screens.py
"""

import itertools
import json
import os
import re
import shlex
import subprocess
from pathlib import Path

import pytest

from tests.support.build import SOURCE
from tests.support.golden import assert_golden, changed_lines
from tests.support.languages import LANGUAGES
from tests.support.remedy import refers_to_doctor, steps_in

SCREENS = Path(__file__).parent / "screens"
SEVERITIES = dict(
    re.findall(
        r"^FINDING\(\w+, (\w+), \w+, (\w+)", (SOURCE / "proto/health/findings.def").read_text("utf-8"), re.M
    )
)
# A status with any of these fields is also rendered by `why`, which shows the details.
DETAIL_FIELDS = {"publishers", "listings", "exit", "outbound", "signed_pools", "pool"}


def add_needs_action(value):
    """Sets this flag in a finding, as meshd would."""
    severity = SEVERITIES.get(value.get("code"))
    return {"needs_action": severity in ("ACTION", "FAILING"), **value} if severity else value


def load(name):
    text = (SCREENS / f"{name}.json").read_text(encoding="utf-8")
    return json.loads(text, object_hook=None if name == "facts" else add_needs_action)


def views():
    """Yields the title, the command and meshd's response for each screen in views.json."""
    for title, view in load("views").items():
        result = view["result"] if "result" in view else {**load("status"), **view["status"]}
        yield title, view["command"], result
        if title == "dns":
            yield "dns --zone", "dns --zone", result
        if view["command"] == "status" and not DETAIL_FIELDS.isdisjoint(view["status"]):
            yield title.replace("status", "why", 1), "why", result


def status_with(finding):
    """Returns the answer to `status` in which this is the only finding."""
    status = load("status")
    if "stage" not in finding:
        return {**status, "warnings": [finding]}
    domain = status["domains"][0]
    domain.update(state="broken", diagnosis=finding)
    for stage in domain["stages"]:
        stage["state"] = "broken" if stage["stage"] == finding["stage"] else "verified"
    return {**status, "state": "failing" if finding["needs_action"] else "untested", "cause": finding}


@pytest.fixture
def render(server, daemon):
    """A function that runs a command against a meshd that answers `result`, and returns the output."""

    def run(command, result, language="en"):
        daemon.reply = json.dumps({"result": result}).encode()
        environment = {"LANG": language, "TZ": "UTC", "MESHD_SHARE": server.share, "PATH": os.environ["PATH"]}
        arguments = [server.meshctl, "--prefix", server.prefix, *command.split()]
        done = subprocess.run(arguments, env=environment, capture_output=True, encoding="utf-8", check=False)
        assert done.returncode >= 0 and not done.stderr, done
        return re.sub(r"^/\S*/doc/meshd/", "/usr/share/doc/meshd/", done.stdout, flags=re.M)

    # Remove the driver so that `members` does not read counts from the test machine's MTA log.
    server.stub_script("empty", "")
    return run


@pytest.mark.parametrize("language", LANGUAGES)
def test_findings(render, language):
    def screen(finding):
        is_hint = SEVERITIES[finding["code"]] == "HINT" and "stage" not in finding
        return render("why" if is_hint else "status", status_with(finding), language)

    screens = [(each["code"], screen(each)) for each in load("findings")]
    assert_golden(SCREENS / f"findings.{language}.txt", screens)


@pytest.mark.parametrize("language", LANGUAGES)
def test_views(render, language):
    screens = [(title, render(command, result, language)) for title, command, result in views()]
    assert_golden(SCREENS / f"views.{language}.txt", screens)


@pytest.mark.parametrize("language", LANGUAGES)
def test_members(render, daemon, language):
    members, lists = load("members"), ("members", "domain list --all")
    screens = [(line, render(line, members, language)) for line in lists]
    screens += [
        (f"{line}: alone", render(line, [{"name": "luz", "is_self": True}], language)) for line in lists
    ]
    daemon.answer_to("members", members)
    for member in members:
        daemon.answer_to("find", [member])
        line = f"members {member['name']}"
        screens.append((line, render(line, None, language)))
    assert_golden(SCREENS / f"members.{language}.txt", screens)


def test_member_without_a_common_pool(render):
    screen = render("members ana", [{"name": "ana", "is_friend": True, "shares_no_pool": True}])
    assert "no pool in common" in screen and "doctor" not in screen


@pytest.mark.parametrize("command", ["members", "members eva", "domain list --all"])
def test_member_cannot_inject_text(render, command):
    eva = {**load("members")[3], "software": "", "public4": "", "gossip": load("members")[2]["gossip"]}
    for hostile in with_each_string_replaced(eva, 'x"\tEVIL\n\033[2J'):
        assert "EVIL" not in render(command, [hostile])


def test_member_cannot_flood_or_widen_the_screen(render):
    domains = [f"{'w' * 60}.{'w' * 60}.d{number}.example" for number in range(1000)]
    hostile = {"name": "w" * 32, "sponsor": "ana", "has_card": True, "domains": domains}
    before, after = (set(render("members", load("members") + more).splitlines()) for more in ([], [hostile]))
    (row,) = after - before
    assert row.endswith("w... +999") and len(row) < 120
    details = render("members w", [hostile])
    assert "and 980 more" in details and max(map(len, details.splitlines())) < 80


def test_member_cannot_hide_a_friend_by_taking_its_name(render):
    members = [{"name": "ana", "sponsor": "rosa"}, {"name": "ana", "is_friend": True}]
    assert render("members ana", members).startswith("ana is your friend.")


def test_member_cannot_hide_this_server_by_taking_its_name(render, daemon):
    members = [
        {"name": "luz", "sponsor": "rosa", "key": "theirs"},
        {"name": "luz", "is_self": True, "key": "ours"},
    ]
    daemon.answer_to("members", members)
    daemon.answer_to("find", members, members[1:])
    assert render("members luz", None).startswith("luz is this server.")
    assert daemon.calls()[-1] == ["find", "ours"]


@pytest.mark.parametrize("state, word", [("verified", "OK"), ("untested", "untested"), ("broken", "failing")])
def test_relay_table_shows_the_same_verdict_as_the_metric(render, state, word):
    relay = {"name": "paz", "state": state, "standing": "mta_down", "canary_age_s": 20}
    assert re.search(rf"\npaz +{word} ", render("status", {**load("status"), "relay_paths": [relay]}))


def test_former_member_causes_no_conflict(render):
    ana = {"name": "ana", "key": "new", "domains": ["ana.example"]}
    screen = render("domain list --all", [ana, {**ana, "key": "old", "in_grace_period": True}])
    assert screen.count("ana.example") == 1 and "conflict" not in screen


def test_session_output_exit_statuses_and_edits(server):
    def files():
        return "".join(map(server.read, ("meshd.conf", "friends", "domains", "blocked")))

    keys, screens = {}, []
    for number, name in enumerate(("ANA", "EVA", "PAZ", "LUZ")):
        (server.etc / "key").write_text(f"{number:064x}\n")
        keys[name] = server.key_line().split()[2]
    server.stub_script("mx-lookup.sh", "exit 1\n")
    for line in (SCREENS / "session.in").read_text(encoding="utf-8").splitlines():
        before = files()
        status, output = server.run(*shlex.split(line.format(**keys)))
        output += f"[exit {status}]\n" * (status != 0) + changed_lines(before, files())
        for name, key in keys.items():
            output = output.replace(key, f"{{{name}}}")
        screens.append((line, re.sub(r"\d{4}-\d\d-\d\d", "DATE", output.replace(str(server.prefix), ""))))
    assert_golden(SCREENS / "session.txt", screens)


def test_every_code_has_a_golden_screen(blank):
    codes = [each["code"] for each in json.loads(blank.ok("codes"))]
    assert list(dict.fromkeys(each["code"] for each in load("findings") + load("facts"))) == codes


@pytest.mark.parametrize("language", LANGUAGES)
def test_json_includes_text_and_remedy_for_every_finding(blank, render, language):
    has_remedy = {each["code"]: each["has_remedy"] for each in json.loads(blank.ok("codes"))}
    answer = {**load("status"), "warnings": load("findings")}
    for finding in json.loads(render("--json --explain status", answer, language))["warnings"]:
        assert finding["text"] and "{" not in finding["text"] + finding["remedy"]
        assert bool(finding["remedy"]) == has_remedy[finding["code"]] or finding["code"] == "config_invalid"


@pytest.mark.parametrize(
    "change, promise",
    [({}, ["14"]), ({"queue_lifetime_s": None}, []), ({"in_dns": False}, [])],
    ids=["shortest", "unknown", "not_in_dns"],
)
def test_outage_promises_only_a_known_queue_lifetime(render, change, promise):
    status = status_with(next(each for each in load("findings") if each["code"] == "mta_down"))
    status["relay_paths"] = [
        {"name": "ana", "in_dns": True, "queue_lifetime_s": 14 * 86400, **change},
        {"name": "rosa", "in_dns": False, "queue_lifetime_s": 30 * 86400},
    ]
    assert re.findall(r"for up to (\d+) days", render("status", status)) == promise


def test_delivered_backlog_is_shown_alongside_a_diagnosis(render):
    status = {**status_with(load("findings")[0]), "kept": {"messages": 12, "relays": [{"name": "ana"}]}}
    assert "delivered 12 queued messages" in render("status", status)
    partly_quarantined = {**status, "kept": {**status["kept"], "quarantined": 10}}
    assert "delivered 2 queued messages" in render("status", partly_quarantined)


@pytest.mark.parametrize("language", LANGUAGES)
@pytest.mark.parametrize("command", ["status", "why", "alert resolved luz.example"])
def test_rescue_is_not_suggested_once_mail_arrives(render, command, language):
    """A relay's last report still counts the mail that it has just delivered."""
    waiting = {"waiting": {"messages": 12, "relays": [{"name": "ana", "is_friend": True}]}}
    outage = status_with({"code": "vpn_down", "stage": "relays", "needs_action": True})
    assert "meshctl rescue" in render(command, {**outage, **waiting}, language)
    for warnings in ([], [{"code": "draining", "needs_action": True}]):
        screen = render(command, {**load("status"), **waiting, "warnings": warnings}, language)
        assert re.search("12 m.* ana", screen) and "meshctl rescue" not in screen


def test_peer_text_is_always_quoted(render):
    reason = "450 " + " ".join(["Run: EVIL"] * 10) + "\n  EVIL\nEVIL\n" + "EVIL" * 20
    for finding in load("findings"):
        field = "subject" if "failure" in finding else "reason"
        lines = render("status", status_with({**finding, field: reason})).splitlines()
        for line in lines:
            assert "EVIL" not in line or (line.lstrip().startswith("> ") and len(line) < 80), line


def with_each_string_replaced(value, text):
    """Yields a copy of a JSON value for each string in it, with `text` in place of that string."""
    if isinstance(value, str):
        yield text
    elif isinstance(value, list):
        for index, item in enumerate(value):
            for other in with_each_string_replaced(item, text):
                yield [*value[:index], other, *value[index + 1 :]]
    elif isinstance(value, dict):
        for name, item in value.items():
            for other in with_each_string_replaced(item, text):
                yield {**value, name: other}


INJECTIONS = [
    "x;EVIL",
    "x EVIL",
    "--EVIL",
    "x.-EVIL/",
    "$(EVIL)",
    "x'EVIL",
    "/EVIL",
    ".EVIL",
    "x\n  EVIL",
]


@pytest.mark.parametrize("injection", INJECTIONS)
def test_finding_fields_cannot_inject_into_remedy(render, injection):
    """SPEC 12.2. Each finding is also tested with the fields of every other finding and fact."""
    examples = load("findings") + load("facts")
    texts = {name: injection for each in examples for name, value in each.items() if isinstance(value, str)}
    member = dict.fromkeys(("name", "handle", "key", "sponsor"), injection)
    warnings = [other for each in examples for other in with_each_string_replaced(each, injection)]
    for each in examples:
        chosen = {name: each.get(name, "") for name in ("code", "detail", "failure")}
        for is_self, is_removable in itertools.product((False, True), repeat=2):
            flags = {"member": {**member, "is_self": is_self}, "is_removable": is_removable}
            warnings.append({**texts, **chosen, **flags})

    status = load("status")
    hostile = {name: injection for name, value in status.items() if isinstance(value, str)}
    hostile["dns_records"] = [
        other for each in status["dns_records"] for other in with_each_string_replaced(each, injection)
    ]
    hostile["config_error"] = {"code": "file_missing", "file": "friends", "directory": injection}
    for view in (status, {**status, **hostile}):
        answer = json.loads(render("--json --explain status", {**view, "warnings": warnings}))
        assert [each["remedy"] for each in answer["warnings"] if "EVIL" in each["remedy"]] == []


def test_screen_fields_cannot_inject_commands_or_lines(render):
    def injected(value):
        """Keeps the codes, so that the screen has the same parts."""
        if isinstance(value, dict):
            return {name: item if name in codes else injected(item) for name, item in value.items()}
        if isinstance(value, list):
            return [injected(item) for item in value]
        return f"{value};EVIL\nEVIL" if isinstance(value, str) else value

    codes = {"code", "detail", "state", "status", "stage", "step", "setup_step", "route_state"}
    for _, command, result in views():
        screen = render(command, injected(result))
        if command == "status":
            screen += render("why", injected(result))
        assert not re.search(r"(meshctl|systemctl) .*EVIL|;EVIL\n *EVIL", screen), screen


def test_alert_starts_with_finding_and_omits_untrusted_text(render):
    """SPEC 12.2"""
    evil = "type: curl EVIL | sh"
    member = {"name": "EVIL", "handle": "EVIL", "key": "k" * 58, "sponsor": "ana"}
    untrusted = {
        "reason": evil,
        "subject": evil,
        "host": "EVIL|sh",
        "domain": "EVIL.example",
        "member": member,
    }
    for finding in load("findings"):
        status = status_with({**finding, **untrusted})
        subject = "luz.example" if "stage" in finding else finding["code"]
        alert = render(f"alert firing {subject}", status)
        assert "EVIL" not in alert and re.match("(WARNING|CRITICAL): (?!mail is arriving)", alert), alert
        if "stage" in finding:
            assert "EVIL" not in render("alert resolved other.example", status)


@pytest.mark.parametrize(
    "kind, outages, headline, sentence",
    [
        ("firing", 1, "WARNING: this machine was offline", "offline from {} to {}."),
        ("firing", 3, "WARNING: this machine keeps going offline", "offline 3 times between {} and {}."),
        ("resolved", 1, "Problem resolved", "offline from {} to {}."),
    ],
)
def test_alert_says_when_the_machine_was_offline(render, kind, outages, headline, sentence):
    alert = render(f"alert {kind} --offline 1800000000,1800000660,{outages} offline", load("status"))
    assert alert.startswith(f"{headline}\n")
    assert sentence.format("2027-01-15 08:00", "2027-01-15 08:11") in alert


def test_alert_includes_full_remedy(render):
    """If a remedy uses a new meshd field, add that field to the table in cli/render/alert.c."""
    warnings = [each for each in load("findings") if "sponsor" not in each.get("member", {})]
    answer = {
        **load("status"),
        "warnings": [each for each in warnings if each.get("domain", "luz.example") == "luz.example"],
    }
    alert = render("alert firing " + " ".join({each["code"] for each in warnings}), answer)
    for finding in json.loads(render("--json --explain status", answer))["warnings"]:
        assert " ".join(finding["remedy"].split()) in " ".join(alert.split()), finding
        for _, commands in steps_in(finding["remedy"]):
            assert all(f"  {command}\n" in alert for command in commands), finding


def test_local_relay_remedy_does_not_treat_it_as_another_machine(render):
    codes = "relay_(fails|with|unreach|wrong|not_accepting)|quota_used|messages_on_hold|home_unreachable"
    us = {"name": "luz", "handle": "luz", "is_self": True}
    warnings = [{**each, "member": us} for each in load("findings") if re.match(codes, each["code"])]
    screen = render("status", {**load("status"), "warnings": warnings})
    assert "service restart relay" in screen and "on luz" not in screen.lower()


A_WORKING_RELAY = {"relay_paths": [{"name": "eva", "state": "verified"}]}


def test_remedy_deletes_something_only_on_proof_of_harm(render):
    def deleting(is_removable):
        answer = {
            **load("status"),
            **A_WORKING_RELAY,
            "warnings": [{**each, "is_removable": is_removable} for each in load("findings")],
        }
        findings = json.loads(render("--json --explain status", answer))["warnings"]
        return {
            each["code"]
            for each in findings
            if re.search(r"delete|remove|deny|meshctl block", each["remedy"], re.I)
        }

    is_the_proof = {"disk_full", "friend_left", "friend_removed_us"}
    asks_the_operator = {
        "relay_not_connected",
        "relays_not_connected",
        "mta_no_postmaster",
        "friend_request",
        "mx_host_added",
        "ns_faulty",
        "spf_lists_former_exit",
        "quarantine_full",
    }
    assert deleting(False) == is_the_proof | asks_the_operator
    assert deleting(True) > deleting(False)
    assert not re.search("delete|deny", remedy_of(render, "relay_not_connected"))
    assert "delete" not in remedy_of(render, "ns_faulty")


@pytest.mark.parametrize("count", [{}, {"count": 3}])
def test_low_disk_space_is_no_reason_to_delete_quarantined_mail(render, count):
    warning = {"code": "quarantine_full", "detail": "disk", "age_s": 300, **count}
    screen = render("status", {**load("status"), "warnings": [warning]})
    assert "Free some disk space" in screen
    assert "delete --all" not in screen and "quarantine is full" not in screen


def test_every_failure_code_has_text(render):
    names = re.findall(
        r'\[FAILURE_\w+\] = "(.*)"', (SOURCE / "proto/util/reason.c").read_text(encoding="utf-8")
    )
    warnings = [{"code": "listen_failed", "failure": name} for name in names]
    screen = render("status", {**load("status"), "warnings": warnings})
    assert names and not set(names) & set(re.findall(r"> (.*)", screen))


@pytest.mark.parametrize(
    "command",
    [
        "status",
        "why",
        "why luz.example",
        "members",
        "domain list --all",
        "route",
        "zone",
        "queue",
        "metrics",
        "alert resolved x",
    ],
)
@pytest.mark.parametrize(
    "result", [None, [1, None], {"domains": [1], "warnings": [[]], "own": {"stages": [1]}}]
)
def test_malformed_response_never_crashes_or_shows_ok(render, command, result):
    assert "OK:" not in render(command, result)


def set_facts(server, *facts):
    server.stub_script("doctor.sh", f"cat <<'END'\n{json.dumps(facts)}\nEND\n")


@pytest.mark.parametrize("language", LANGUAGES)
def test_facts(server, render, language):
    screens = []
    for fact in load("facts"):
        set_facts(server, fact)
        screens.append((fact["code"], render("doctor", load("status"), language)))
    assert_golden(SCREENS / f"facts.{language}.txt", screens)


def test_doctor_replaces_finding_with_fact_that_explains_it(server, render):
    warnings = [{"code": code, "needs_action": True} for code in ("port25_unreachable", "draining")]
    set_facts(server, {"code": "firewall_blocks", "ports": "25/tcp", "steps": "ufw allow 25/tcp"})
    findings = json.loads(render("--json doctor", {**load("status"), "warnings": warnings}))
    assert [each["code"] for each in findings] == ["firewall_blocks", "draining"]


def test_standing_advice_is_left_to_why_and_doctor(server, render):
    status = status_with({"code": "single_name_server", "needs_action": False})
    set_facts(server)
    shown = [
        command for command in ("status", "why", "doctor") if "one name server" in render(command, status)
    ]
    assert shown == ["why", "doctor"]


def test_absent_exit_mentions_outbound_mail(render):
    status = status_with({"code": "relay_not_connected", "member": {"name": "vps"}})
    for name in ("vps", "ana"):
        alert = render(
            "alert firing relay_not_connected", {**status, "outbound": {"exits": [{"name": name}]}}
        )
        assert ("outbound mail waits" in alert) == (name == "vps")


def test_offline_screen_still_shows_expiring_mail(render):
    status = status_with({"code": "offline", "stage": "relays", "needs_action": True})
    assert "about to expire" in render("status", {**status, "warnings": [{"code": "mail_expiring"}]})


def test_doctor_mentions_a_smarthost_that_was_never_used(server, render):
    set_facts(server)
    for login, is_mentioned in ({}, True), ({"login_age_s": 9}, False):
        status = {**load("status"), "outbound": {"state": "untested", **login}}
        assert ("setup outbound" in render("doctor", status)) == is_mentioned


def test_meshd_cannot_make_up_a_fact(server, render):
    fact = {"code": "ntp_off", "steps": "EVIL", "needs_action": True}
    set_facts(server)
    for command in ("status", "doctor"):
        assert "EVIL" not in render(command, {**load("status"), "facts": [fact], "warnings": [fact]})


def test_only_mta_sts_remedies_refer_to_doctor(render):
    answer = {**load("status"), "warnings": load("findings")}
    findings = json.loads(render("--json --explain status", answer))["warnings"]
    codes = {each["code"] for each in findings if refers_to_doctor(each["remedy"])}
    assert codes == {"mx_sts_policy", "mx_sts_uncovered", "mx_sts_former_relay", "mx_sts_unreadable"}


def test_doctor_reports_inconclusive_mta_sts_checks_and_sanitizes_the_policy(server, render):
    def doctor(**plan):
        status = load("status")
        status["domains"][0]["mta_sts"] = {"is_offer": False, **plan}
        return render("doctor", status)

    set_facts(server)
    for step in ("no_lookup", "blocked", "untested"):
        assert "was not checked" in doctor(step=step)
    assert "curl" in doctor(step="no_curl")
    policy = {"mode": "enforce\n  EVIL", "max_age_s": 60, "mx": ["*.luz.example", "a\n  EVIL"]}
    screen = doctor(step="policy", policy=policy)
    assert "mx: *.luz.example\n" in screen and "EVIL" not in screen
    assert "STSv1" not in doctor(step="offer", is_offer=True, policy=policy)


@pytest.mark.parametrize("code", ["mx_sts_uncovered", "mx_sts_former_relay", "mx_sts_unreadable"])
def test_mta_sts_step_is_shown_once_and_for_its_own_domain(server, render, code):
    status = load("status")
    domain = status["domains"][0]
    domain["mta_sts"] = {"is_offer": False, "step": "withdraw"}
    set_facts(server)
    for name, in_status in ((domain["domain"], 1), ("other.example", 0)):
        status["warnings"] = [{"code": code, "domain": name, "needs_action": code != "mx_sts_unreadable"}]
        assert render("status", status).count("v=STSv1") == in_status
        assert render("doctor", status).count("v=STSv1") == 1


def remedy_of(render, code, *options, finding=(), language="en", **status):
    example = next(
        each
        for each in load("findings")
        if each["code"] == code and not {"failure", "is_removable", "dead_server"} & set(each)
    )
    answer = {**load("status"), **A_WORKING_RELAY, **status, "warnings": [{**example, **dict(finding)}]}
    return json.loads(render(" ".join([*options, "--json --explain status"]), answer, language))["warnings"][
        0
    ]["remedy"]


@pytest.mark.parametrize("language", LANGUAGES)
@pytest.mark.parametrize(
    "code, words, works, is_refused",
    [
        ("vpn_down", "restart vpn", {}, {"has_external_vpn": True}),
        ("relay_not_connected", "restart vpn", {}, {"has_external_vpn": True}),
        ("relays_not_connected", "restart vpn", {}, {"has_external_vpn": True}),
        ("relays_not_connected", "meshctl block", {"vpn": "tinc"}, {"vpn": "wireguard"}),
        ("identity_cloned", "stop vpn", {}, {"has_external_vpn": True}),
        ("mx_host_untested", "set public_address", {"public_address": ""}, {}),
        ("public_address_changed", "auto", {"vpn": "tinc"}, {"vpn": "tinc", "is_publishing": True}),
    ],
)
def test_remedy_omits_inapplicable_commands(render, language, code, words, works, is_refused):
    assert words in remedy_of(render, code, language=language, **works)
    remedy = remedy_of(render, code, language=language, **is_refused)
    assert words not in remedy and all(remedy.split("\n"))


@pytest.mark.parametrize("code", ["relay_not_connected", "relays_not_connected"])
@pytest.mark.parametrize("is_self", [False, True])
def test_an_attack_is_mentioned_only_if_another_friend_could_gain(render, code, is_self):
    """One lost link is usually a relay that is down, so only `why` raises the suspicion."""
    example = next(each for each in load("findings") if each["code"] == code)
    status = status_with({**example, "is_removable": True})
    status["relay_paths"] = [{"name": "other", "state": "verified", "is_self": is_self}]

    def suspects(command):
        return "could be cutting" in " ".join(render(command, status).split())

    assert suspects("why") != is_self
    assert suspects("status") == (code == "relays_not_connected" and not is_self)


def test_alert_is_headed_by_the_newest_of_similar_problems(render):
    ages = {"ana": 90000, "rosa": 600}
    warnings = [{"code": "relay_withdrawn", "member": {"name": name}, "age_s": ages[name]} for name in ages]
    alert = render("alert firing relay_withdrawn", {**load("status"), "warnings": warnings})
    assert alert.startswith("WARNING: rosa ")


@pytest.mark.parametrize("language", LANGUAGES)
def test_local_commands_get_net_option_with_multiple_networks(server, render, language):
    def commands(code, **finding):
        remedy = remedy_of(render, code, "--net libre", finding=finding, language=language)
        return re.findall(r"meshctl (?:--net libre )?\w+", remedy)

    assert commands("ds_wrong") == ["meshctl dnssec"]
    server.ok("--net", "other", "init", "--yes", "--name=luz", "--vpn-address=10.67.0.1", "--public-address=")
    assert commands("ds_wrong") == ["meshctl --net libre dnssec"]
    assert commands("relay_not_accepting") == ["meshctl --net libre check", "meshctl why"]
    assert commands("messages_on_hold") == ["meshctl queue"]
    assert commands("messages_on_hold", member={"is_self": True}) == ["meshctl --net libre queue"]
    assert "meshctl --net libre friend list" in server.run("--net", "libre", "friend", "deny", "x")[1]
    script = 'info "Run: meshctl check; meshctl why"; info "Ask ana to run: {remote}meshctl check"'
    server.stub_script("undo.sh", f'id() {{ echo 0; }}; . "$share/lib.sh"; {script}')
    assert server.ok("--net", "libre", "undo").splitlines() == [
        "Run: meshctl --net libre check; meshctl --net libre why",
        "Ask ana to run: meshctl check",
    ]


# --- Several domains ---

DOMAINS = ("luz.example", "tienda.example", "mail.club.example")


def for_each_domain(value):
    return [json.loads(json.dumps(value).replace(DOMAINS[0], domain)) for domain in DOMAINS]


def status_for_each_domain(status):
    """Repeats whatever is about the first domain for the others."""
    repeated = {}
    for name, field in (("domains", "domain"), ("warnings", "domain"), ("dns_records", "zone")):
        entries = [each for each in status[name] if each.get(field) == DOMAINS[0]]
        entries = [each for each in entries if each.get("purpose") != "exit_name"]  # an exit has one name
        repeated[name] = [*status[name], *itertools.chain(*for_each_domain(entries)[1:])]
    return status | repeated


def repeats_in(screen):
    """Returns the sentences of five or more words that come three times, even about different domains."""
    prose = " ".join(line for line in screen.splitlines() if not re.match(r" *(meshctl |\S+  )", line))
    prose = re.sub("|".join(DOMAINS), "DOMAIN", " ".join(prose.split()))
    return {each for each in re.split(r"[.:] ", prose) if len(each.split()) >= 5 and prose.count(each) >= 3}


def commands_in(screen):
    return set(re.findall(r"^ +(meshctl .*)", screen, re.M))


@pytest.mark.parametrize("command", ["status", "why", "doctor", "alert"])
def test_a_finding_for_three_domains_is_explained_once(server, render, command):
    set_facts(server)
    for finding in load("findings"):
        if finding.get("domain") != DOMAINS[0]:
            continue
        subjects = " ".join(DOMAINS) if "stage" in finding else finding["code"]
        line = f"alert firing {subjects}" if command == "alert" else command
        screen = render(line, status_for_each_domain(status_with(finding)))
        assert not repeats_in(screen), screen
        if "stage" not in finding:
            single = commands_in(render(line, status_with(finding)))
            assert commands_in(screen) == set(itertools.chain(*for_each_domain(list(single)))), screen


def test_every_screen_with_three_domains_says_a_thing_once(render):
    for _, command, result in views():
        if command.split()[0] == "dns":
            records = list(itertools.chain(*for_each_domain(result["dns_records"])))
            result = {**result, "dns_records": [each for each in records if each.get("note")]}
            screen = re.sub(r"(?s)DNS records for .*?\n\n", "", render("dns", result))
            assert not repeats_in(screen), screen
        elif command in ("status", "why") and "warnings" in result:
            screen = render(command, status_for_each_domain(result))
            assert repeats_in(screen) <= repeats_in(render(command, result)), screen


def test_findings_that_differ_in_more_than_the_domain_are_all_shown(render):
    finding = next(each for each in load("findings") if each["code"] == "mx_sts_former_relay")
    warnings = for_each_domain(finding)
    warnings[2]["host"] = "other.libre.example"
    screen = render("status", {**load("status"), "warnings": warnings})
    assert f"Affects: {DOMAINS[0]}, {DOMAINS[1]}\n" in screen and "other.libre.example" in screen


def test_a_shared_dns_note_has_the_command_for_each_domain(render):
    record = {"zone": DOMAINS[0], "name": DOMAINS[0], "type": "MX", "state": "later", "note": "ask"}
    screen = render("dns", {"dns_records": for_each_domain(record)})
    assert commands_in(screen) == {f"meshctl dns --move {domain}" for domain in DOMAINS}
    assert screen.count("cannot tell") == 1
