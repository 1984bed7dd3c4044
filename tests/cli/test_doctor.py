# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the real doctor.sh checks with stubbed tools. An inconclusive check must neither pass nor fail."""

import json

import pytest

from tests.support.build import SOURCE

OK, WARNING = 0, 1
NOT_RUN = "check_not_run"


@pytest.fixture
def doctor(server, daemon):
    """A function that runs one check, after some shell code. Returns the exit status and the findings."""
    daemon.answer({"state": "mail_arrives", "domains": []})
    scripts = SOURCE / "cli/scripts"
    server.stub_script(
        "doctor.sh", "id() { echo 0; }\n" + (scripts / "doctor.sh").read_text(encoding="utf-8")
    )

    def run(code, check=None):
        text = (scripts / "doctor.d" / f"{check}.sh").read_text(encoding="utf-8") if check else ""
        server.stub_script("doctor.d/10-sample.sh", f"{text}\n{code}\n")
        status, output = server.run("--json", "--explain", "doctor", stderr=None)
        return status, json.loads(output)

    return run


def codes(result):
    return [each["code"] for each in result[1]]


def test_check_without_output_passes(server, doctor):
    assert doctor("needs=sh; run_check() { :; }") == (OK, [])
    screen = server.ok("doctor")
    assert "found no problems" in screen and screen.count("meshctl status") == 1


def test_explains_a_warning_status_without_a_problem_to_fix(server, daemon, doctor):
    pending = {"code": "pending", "detail": "canary", "needs_action": False, "age_s": 5}
    domain = {"domain": "luz.example", "state": "untested", "diagnosis": pending}
    daemon.answer({"name": "luz", "state": "untested", "cause": pending, "domains": [domain]})
    assert doctor("run_check() { :; }") == (WARNING, [])
    screen = server.fails("doctor", status=WARNING)
    assert "no problems" not in screen
    assert screen.splitlines()[0] == server.fails("status", status=WARNING).splitlines()[0]


@pytest.mark.parametrize(
    "code, text",
    [
        ("run_check() { false; }", '"sample" check did not finish (exit status 1)'),
        ('run_check() { echo "$unset"; }', "did not finish"),
        ("jq() { return 137; }; run_check() { fact ntp_off; :; }", "status 137"),
        ("run_check() { exit 9; }", "status 9"),
        ("needs='sh no-such-tool'; run_check() { fact ntp_off; }", "no-such-tool is not installed"),
        ('run_check() { not_run_because "no bus" "No %s." clock; }', 'No clock. The error was: "no bus"'),
    ],
)
def test_reports_incomplete_check(server, doctor, code, text):
    status, (finding,) = doctor(code)
    assert (status, finding["code"]) == (WARNING, NOT_RUN) and text in finding["text"]
    assert "found no problems" not in server.fails("doctor", status=WARNING)


@pytest.mark.parametrize("age_s, expected", [(0, []), (300, ["relay_mta_down"])])
def test_waits_only_for_a_relay_that_has_just_stopped(daemon, doctor, age_s, expected):
    down = {"code": "relay_mta_down", "needs_action": True, "age_s": age_s}
    healthy = {"state": "relaying", "domains": []}
    daemon.answer_to("status", *[{**healthy, "warnings": [down]}] * 2, healthy)
    assert codes(doctor("run_check() { :; }")) == expected


def test_restored_relay_needs_setup(doctor, tmp_path):
    check, code = "39-restored-relay", f"depth=quick relay=yes relay_config={tmp_path}/relay"
    assert "meshctl setup relay" in doctor(code, check)[1][0]["remedy"]
    assert not codes(doctor(f"{code} relay=no", check))
    (tmp_path / "relay").mkdir()
    assert not codes(doctor(code, check))


def test_lists_failures_before_skipped_checks(doctor):
    assert codes(doctor('run_check() { not_run "None."; fact ntp_off; }')) == ["ntp_off", NOT_RUN]


@pytest.mark.parametrize(
    "check, code",
    [
        ("15-disk", "df() { return 1; }"),
        ("20-permissions", "find() { return 1; }"),
        ("25-meshd", "ss() { return 1; }"),
        ("40-setup", "relay=yes vpn_device=''"),
    ],
)
def test_tool_failure_is_reported_as_not_run(doctor, check, code):
    assert codes(doctor(code, check)) == [NOT_RUN]


@pytest.mark.parametrize("is_container, expected", [("true", []), ("false", ["ntp_off"])])
def test_leaves_a_containers_clock_to_its_host(doctor, tmp_path, is_container, expected):
    stub = tmp_path / "systemd-detect-virt"
    stub.write_text(f"#!/bin/sh\n{is_container}\n")
    stub.chmod(0o755)
    code = f"PATH={tmp_path}:$PATH; timedatectl() {{ echo yes; echo no; }}"
    assert codes(doctor(code, "65-clock")) == expected


def test_unanswered_test_from_the_vpn_is_reported_without_failing(server, doctor):
    report = json.dumps({"open_relay": {"result": "passed", "from_vpn": "not_run"}})
    code = f"domains=luz.example; should_probe() {{ :; }}; test_server() {{ echo '{report}'; }}"
    status, (finding,) = doctor(code, "47-open-relay")
    assert (status, finding["code"]) == (OK, NOT_RUN)
    assert "mynetworks" in server.ok("doctor")


@pytest.mark.parametrize("options, count", [("ro", 1), ("rw,emergency_ro", 1), ("rw,errors=remount-ro", 0)])
def test_reports_a_read_only_disk_once(doctor, options, count):
    assert codes(doctor(f"findmnt() {{ echo /var {options}; }}", "15-disk")).count("disk_read_only") == count


def test_checks_a_thousand_domains(server, daemon, doctor):
    domains = [f"customer{number:04}.example" for number in range(1000)]
    server.append("domains", "\n".join(domains))
    records = [
        {"zone": zone, "note": "own_server", "line": "x" * 200} for zone in (*domains[1:], "other.example")
    ]
    daemon.answer({"state": "mail_arrives", "domains": [], "dns_records": records})
    assert [each["domain"] for each in doctor("", "60-spf")[1]] == domains[1:]
