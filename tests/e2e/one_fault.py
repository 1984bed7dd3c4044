# SPDX-License-Identifier: GPL-3.0-or-later
"""The rule that one fault gives each member at most one problem, which names the cause, and one alert.

It is checked when a finding in a test's `remedy` marker first appears, and so before the fault is repaired.
Members notice a fault at different times and may show a symptom first, so each gets time to comply. Problems
that an earlier test left behind are ignored.
"""

import json

import pytest

from tests.support.community import AS_MONITORING_USER, SECONDS, finding_names
from tests.support.sandbox import wait_until
from tests.support.world import NET

_RELAY_FAILS = {"relay_fails", "relay_withdrawn"}  # before and after it leaves DNS
_NOT_CONNECTED = {"relay_not_connected", "relays_not_connected"}

# Each set has the names of one cause, as seen from different members.
SAME_CAUSE = (
    {"own_ns_faulty", "ns_faulty", "pool_down", "pool_not_delegated", "domain_unregistered"},
    {"own_ns_faulty", "ns_faulty", "ns_misleads", "pool_relays_missing"},
    {"own_ns_frozen", "ns_faulty"},
    {"vpn_down", "meshd_down", "friend_address_changed", *_NOT_CONNECTED},
    {"friend_address_changed", "home_unreachable"},
    {"relay_mta_down", "setup_missing", "state_not_writable", *_RELAY_FAILS},
    {"port25_unreachable", "relay_unreachable", "relay_wrong_host", "public_address_changed"},
    {"publisher_reaches_nobody", "relay_unreached"},
    {"quota_used_up", "friend_quota_used_up"},
    {"disk_full", "mta_defers"},
    {"mx_host_untested", "mx_host_added"},
    {"friend_removed_us", "blocked_mail_on_hold", "no_path_to_publishers"},
    {"friend_removed_us", "mx_host_harmful"},
)

# (Faults, the further findings that they may cause, why that is right.)
EXCEPTIONS = (
    (
        {"queue_deleted", "mail_expired", "mail_expiring", "blocked_mail_on_hold", "messages_on_hold"},
        {"ingress_down", "absence_notice_failed"},
        "Lost, held and expiring mail is shown beside the outage during which it was queued.",
    ),
    (
        {"quota_used_up", "friend_quota_used_up"},
        {"quota_used_up"},
        "Each relay has its own quota.",
    ),
    (
        {"blocked_mail_on_hold"},
        {"ns_misleads", "pool_relays_missing", "no_path_to_publishers"},
        "The only publisher has blocked the home, which loses its place in the pool as well as a friend.",
    ),
    ({"relay_fails"}, {"relay_withdrawn"}, "Both relays are broken, and the publisher withdraws one."),
    ({"client_hidden_by_proxy"}, {"open_relay"}, "An open relay is never hidden."),
    ({"friend_left"}, {"ns_faulty"}, "The forgotten NS record needs a fix of its own, in the parent zone."),
    (
        {"identity_cloned"},
        {"mta_down", "public_address_changed"},
        "The copy also has another address and no mail server.",
    ),
    (
        {"port25_unreachable", "relay_unreachable", "relay_wrong_host", *_RELAY_FAILS},
        {"publisher_reaches_nobody", "relay_unreached", "port25_unreachable"},
        "With only two relays, a failed probe does not show which end is at fault.",
    ),
)

_BYSTANDERS = {"thief"}  # the stolen server has lost both its MX and its friend

# Some tests add a member and never finish its setup.
_SETUP_STEPS = {"no_friends", "no_relay_offered", "mx_elsewhere"}


def problems_in(status):
    """Returns what is shown as a problem, as (code, member, host). Domains can share a diagnosis."""
    diagnoses = {
        each["diagnosis"]["code"]: each["diagnosis"] for each in status["domains"] if each["diagnosis"]
    }
    return [
        (each["code"], each.get("member", {}).get("name"), each.get("host"))
        for each in [*diagnoses.values(), *status["warnings"]]
        if each["needs_action"]
    ]


def alerts_in(status):
    """Returns meshd's alert subjects, as (code, member). Those that differ only in domain share a message."""
    return {(each["cause"], each.get("mx_label")) for each in status["alert_subjects"]}


_STOPPED = {"domains": [], "warnings": [], "alert_subjects": []}


class OneFault:
    """Create it before injecting the fault. `expected` has the arguments of the `remedy` marker."""

    def __init__(self, community, expected):
        self._community = community
        self._unseen = {name.removeprefix("doctor:") for name in expected}
        self._faults = {name.partition("/")[0] for name in self._unseen}
        self._causes = self._faults.union(*(names for names in SAME_CAUSE if names & self._faults))
        self._ignored = (_SETUP_STEPS - self._faults).union(
            *(further for faults, further, _ in EXCEPTIONS if faults & self._faults)
        )
        self._earlier = {
            name: wait_until(f"{name} has a status", lambda: self._status(name), SECONDS)
            for name in community.members
        }

    def on_findings(self, findings):
        """Applies the rule if an expected finding appears for the first time."""
        seen = self._unseen.intersection(name for each in findings for name in finding_names(each))
        self._unseen -= seen
        if seen:
            self.verify()

    def verify(self):
        for name in self._community.members.keys() - _BYSTANDERS:
            try:
                wait_until(f"{name} shows only the cause", lambda: self._complies(name), SECONDS, interval=5)
            except AssertionError as error:
                pytest.fail(str(error))  # a caller that is polling would swallow an AssertionError

    def _meshctl(self, name, command):
        return self._community[name].sh(
            f"{AS_MONITORING_USER} meshctl --json {command} 2>/dev/null", check=False
        )

    def _status(self, name):
        output = self._meshctl(name, "status")
        if '"warnings"' in output:
            return json.loads(output)
        state = self._community[name].sh(
            f"systemctl is-active --quiet meshd@{NET} || echo stopped", check=False
        )
        assert "stopped" in state, f"meshd is running on {name}, but meshctl printed {output!r}"
        return _STOPPED

    def _complies(self, name):
        status = self._status(name)
        for find in (problems_in, alerts_in):
            earlier = find(self._earlier.get(name, _STOPPED))
            new = [each for each in find(status) if each not in earlier and each[0] not in self._ignored]
            if len(new) > 1 or any(code not in self._causes for code, *_ in new):
                self._meshctl(name, "check")  # refreshes stale evidence
                raise AssertionError(f"one fault, {self._faults}, but {find.__name__}() has {new}")
        assert alerts_in(status) or status.get("state") != "failing", "CRITICAL, but nothing will alert"
        return True
