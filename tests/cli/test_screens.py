# SPDX-License-Identifier: GPL-3.0-or-later
"""Golden screens: what meshctl prints for saved answers of meshd, in English and in Spanish.

    screens/status.json     the answer to `status` of a healthy server
    screens/findings.json   one example of each diagnosis and warning; each is put into that answer
    screens/views.json      the other screens: a command, and its "result" or what differs in "status"
    screens/*.txt           the expected output

After an intended change, regenerate the expected output, and read its diff:

    UPDATE_SCREENS=1 pytest tests/cli/test_screens.py
"""

import json
import os
import re
import subprocess
from pathlib import Path

import pytest

from tests.support.build import SOURCE

SCREENS = Path(__file__).parent / "screens"
LANGUAGES = ["en", "es"]


def load(name):
    return json.loads((SCREENS / f"{name}.json").read_text(encoding="utf-8"))


def status_with(finding):
    """Returns the answer to `status` in which this is the only finding."""
    status = load("status")
    if "stage" not in finding:
        return {**status, "warnings": [finding]}
    domain = status["domains"][0]
    domain.update(state="broken", diagnosis=finding)
    for stage in domain["stages"]:
        stage["state"] = "broken" if stage["stage"] == finding["stage"] else "proven"
    return {**status, "state": "failing", "cause": finding}


@pytest.fixture
def render(server, daemon):
    """A function that runs a command against a meshd that answers `result`, and returns the output."""

    def run(command, result, language="en"):
        daemon.reply = json.dumps({"result": result}).encode()
        environment = {"LANG": language, "TZ": "UTC", "MESHD_SHARE": server.share, "PATH": os.environ["PATH"]}
        arguments = [server.meshctl, "--prefix", server.prefix, *command.split()]
        done = subprocess.run(arguments, env=environment, capture_output=True, encoding="utf-8", check=False)
        assert done.returncode >= 0 and not done.stderr, done
        return done.stdout

    # Without a driver, `members` adds no counts from the log of the MTA on the machine that runs the test.
    server.stub_script("empty", "")
    return run


def assert_golden(name, screens):
    """Compares (title, output) pairs with a file, or writes the file."""
    path = SCREENS / name
    actual = "\n".join(f"=== {title}\n{output}" for title, output in screens)
    if os.environ.get("UPDATE_SCREENS"):
        path.write_text(actual, encoding="utf-8")
    assert actual == path.read_text(encoding="utf-8")


@pytest.mark.parametrize("language", LANGUAGES)
def test_findings(render, language):
    screens = [(each["code"], render("status", status_with(each), language)) for each in load("findings")]
    assert_golden(f"findings.{language}.txt", screens)


@pytest.mark.parametrize("language", LANGUAGES)
def test_views(render, language):
    screens = []
    for title, view in load("views").items():
        result = view["result"] if "result" in view else {**load("status"), **view["status"]}
        screens.append((title, render(view["command"], result, language)))
    assert_golden(f"views.{language}.txt", screens)


def test_every_code_has_a_golden_screen(blank):
    codes = [each["code"] for each in json.loads(blank.ok("codes"))]
    assert [each["code"] for each in load("findings")] == codes


@pytest.mark.parametrize("language", LANGUAGES)
def test_json_has_the_text_and_the_remedy_of_every_finding(blank, render, language):
    has_remedy = {each["code"]: each["has_remedy"] for each in json.loads(blank.ok("codes"))}
    answer = {**load("status"), "warnings": load("findings")}
    for finding in json.loads(render("--json --explain status", answer, language))["warnings"]:
        assert finding["text"] and "{" not in finding["text"] + finding["remedy"]
        assert bool(finding["remedy"]) == has_remedy[finding["code"]] or finding["code"] == "config_invalid"


def test_no_line_of_a_peers_text_can_pass_for_ours(render):
    reason = "450 " + " ".join(["To do: EVIL"] * 8) + "\nEVIL\n" + "EVIL" * 20
    for finding in load("findings"):
        field = "subject" if "failure" in finding else "reason"
        lines = render("status", status_with({**finding, field: reason})).splitlines()
        for line in lines:
            assert "EVIL" not in line or (line.lstrip().startswith("> ") and len(line) < 80), line


def test_every_failure_is_put_into_words(render):
    names = re.findall(r'FAILURE\("(.*)"\)', (SOURCE / "proto/util/failure.c").read_text(encoding="utf-8"))
    warnings = [{"code": "listen_failed", "failure": name} for name in names]
    screen = render("status", {**load("status"), "warnings": warnings})
    assert names and not set(names) & set(re.findall(r"> (.*)", screen))


@pytest.mark.parametrize("command", ["status", "why luz.example", "members", "route", "queue", "metrics"])
@pytest.mark.parametrize(
    "result", [None, [1, None], {"domains": [1], "warnings": [[]], "own": {"stages": [1]}}]
)
def test_an_answer_of_the_wrong_shape_is_no_crash_and_never_green(render, command, result):
    assert "MAIL ARRIVES" not in render(command, result)


def test_the_doctor_lists_its_findings_without_a_configuration(blank):
    ids = blank.ok("doctor", "--list").split()
    assert "disk_full" in ids
    assert len(ids) == len(set(ids))
