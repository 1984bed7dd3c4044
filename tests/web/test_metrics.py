# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the metrics, the alerting rules and their documentation, partly with promtool."""

import json
import re

import pytest

from tests.support import sandbox, schema
from tests.support.build import SOURCE
from tests.support.languages import translated

RULES, RULE_TESTS = SOURCE / "doc/alerts.yml", SOURCE / "tests/web/alerts_test.yml"

# Numeric and boolean status fields that are deliberately not exported.
NOT_METRICS = {
    "time",
    "ingress_port",
    "home_port",
    "quarantine_days",
    "quarantine_mib",
    "is_self",
    "is_friend",
    "preference",
}
NOT_METRICS |= {"days", "cause", "config_error"}  # history, and details of findings
NOT_METRICS |= {"static_mx", "mx_ttl_s", "has_external_vpn", "still_missing"}  # only used for advice
NOT_METRICS |= {"mta_sts", "is_other_server", "wait_s"}  # likewise
NOT_METRICS |= {"size_kib", "forward_limit", "forward_used"}  # they only explain why mail waits


def metric_names(text):
    return set(re.findall(r"\bmeshd_\w+", text))


def measurements(value):
    """Yields the object and the key of each number and flag in an answer."""
    for key, child in value.items() if isinstance(value, dict) else enumerate(value):
        if key in NOT_METRICS:
            continue
        if isinstance(child, (dict, list)):
            yield from measurements(child)
        elif isinstance(child, int):
            yield value, key


@pytest.mark.slow
def test_metrics_stay_valid_with_hostile_input(site):
    site.status["relay_paths"][0]["name"] = 'a"} 1\nevil{x="\\'
    site.status["warnings"] *= 2
    text = site.request("/metrics").text
    sandbox.run("promtool", "check", "metrics", input=text)
    series = [line.rpartition(" ")[0] for line in text.splitlines() if not line.startswith("#")]
    assert len(series) == len(set(series)) and all(line.startswith("meshd_") for line in series)


def test_metrics_command_matches_endpoint(site):
    assert sandbox.run(*site.meshctl, "metrics").stdout == site.request("/metrics").text


def test_a_state_has_one_series_for_each_value(site):
    lines = site.request("/metrics").text.splitlines()
    for state, value in (("verified", 0), ("untested", 0), ("broken", 1)):
        assert f'meshd_relay_state{{net="libre",relay="paz",state="{state}"}} {value}' in lines


@pytest.mark.parametrize("severity", ["ok", "warning"])
def test_severity_covers_outbound_mail_while_inbound_mail_arrives(site, severity):
    stuck = {"code": "outbound_stuck", "needs_action": True}
    site.status.update(state="mail_arrives", warnings=[] if severity == "ok" else [stuck])
    assert f'meshd_severity{{net="libre",state="{severity}"}} 1' in site.request("/metrics").text
    status = sandbox.run(*site.meshctl, "--json", "status", check=False).stdout
    assert json.loads(status)["severity"] == severity


def test_a_skipped_exit_is_not_shown_as_in_use(site):
    def screen(command):
        return sandbox.run(*site.meshctl, command, check=False).stdout

    site.status.update(state="mail_arrives", cause=None, domains=[], warnings=[])
    site.status["outbound"]["state"] = "verified"
    assert "OK, via ana" in screen("status") and "Skipped until" not in screen("why")
    site.status["outbound"]["exits"][0]["is_skipped"] = True
    assert "OK, via ana" not in screen("status") and "Skipped until" in screen("why")
    assert 'meshd_exit_skipped{net="libre",exit="ana"} 1' in screen("metrics")


def test_every_metric_has_a_sample(site):
    text = site.request("/metrics").text
    assert set(re.findall(r"^(\w+)\{", text, re.M)) == metric_names(text)


def numeric_fields(shape):
    """Yields the names of a JSON Schema's numeric and boolean fields, excluding findings."""
    for name, child in shape.get("items", shape).get("properties", {}).items():
        reference = child.get("items", child).get("$ref", "#/$defs/finding").rpartition("/")[2]
        if reference != "finding":
            child = schema.SCHEMA["$defs"][reference]
        if name not in NOT_METRICS:
            yield from [name] if child.get("type") in ("integer", "boolean") else numeric_fields(child)


def test_fixture_covers_every_numeric_schema_field(site):
    """Ensures that the next test notices new fields."""
    saved = {key for _, key in measurements(site.status)}
    assert set(numeric_fields(schema.SCHEMA["$defs"]["status"])) - saved == set()


def test_every_numeric_status_field_is_exported(site):
    before, missing = site.request("/metrics").text, []
    for parent, key in measurements(site.status):
        value = parent[key]
        parent[key] = not value if isinstance(value, bool) else value + 1
        if site.request("/metrics").text == before:
            missing.append(key)
        parent[key] = value
    assert not missing


@pytest.mark.slow
def test_the_rules_fire_when_they_should():
    sandbox.run("promtool", "test", "rules", RULE_TESTS)
    tested = set(re.findall(r"alertname: (\w+)", sandbox.read(RULE_TESTS)))
    assert tested == set(re.findall(r"alert: (\w+)", sandbox.read(RULES)))


@pytest.mark.parametrize("file", ["alerts.yml", "grafana.json"])
def test_rules_and_dashboard_use_only_metrics_that_exist(site, file):
    assert metric_names(sandbox.read(SOURCE / "doc" / file)) <= metric_names(site.request("/metrics").text)


@pytest.mark.parametrize("file", ["reference/metrics.md", translated("es/reference/metrics.md")])
def test_documented_metrics_match_exported_metrics(site, file):
    assert metric_names(sandbox.read(SOURCE / "doc" / file)) == metric_names(site.request("/metrics").text)


def test_dashboard_does_not_look_healthy_without_data():
    """Grafana colors "No data" by a panel's base threshold, which is green unless the panel sets a color."""
    for panel in json.loads(sandbox.read(SOURCE / "doc/grafana.json"))["panels"]:
        defaults = panel["fieldConfig"]["defaults"]
        assert panel["type"] == "timeseries" or defaults["color"]["fixedColor"] != "green", panel["title"]
        assert defaults.get("noValue", "reported").endswith("reported"), panel["title"]
