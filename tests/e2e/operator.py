# SPDX-License-Identifier: GPL-3.0-or-later
"""A simulated operator who tests remedies by doing exactly what meshctl prints.

Findings are identified as CODE or CODE/DETAIL. The prefix "doctor:" marks one that comes from `meshctl
doctor`, or that `status` reports as the cause of another finding. Remedies are parsed as follows:

      COMMAND          an indented command, run locally unless the line above says otherwise
      meshctl dns      its changes are made
    On NAME, ...       the commands below run on NAME's machine
    If ...             this and all later steps apply only if no action has been taken yet

If a command prints another remedy, that remedy is followed too. Tests supply steps other than commands with
Operator.add_manual_step(). A remedy must work the first time; it is never repeated.
"""

import dataclasses
import itertools
import json
import re

from tests.support import dns_table, sandbox
from tests.support.community import SECONDS, with_yes_flag, finding_names
from tests.support.remedy import fix_commands, refers_to_doctor, steps_in
from tests.support.sandbox import wait_until
from tests.support.world import POOL_PARENT

DETECTION_SECONDS = 300 + SECONDS  # a successful reachability probe counts for five minutes

# `meshctl check`, the doctor and root's status start many processes, so they are repeated sparingly.
CHECK_PAUSES_SECONDS = (12, 12, 20, 30)  # the last pause repeats; applying a remedy restarts the sequence
SETTLING_SECONDS = 5  # from a remedy to the next check
REMEDY_PAUSE_SECONDS = 5  # polling interval for follow-up remedies
DOCTOR_PAUSE_SECONDS = 8

# Normal for a small test community, even a healthy one.
TOLERATED = {
    "single_name_server",
    "single_path_to_publishers",
    "pending/port25",
}

# These persist after a fix until meshd's next probe. Unless the test expects them, they must clear unaided.
_LINGERING_FINDINGS = {"relay_fails", "publisher_reaches_nobody"}

# Where to run a remedy that does not identify a member by name.
_ADDRESSEES = {
    "on their relay": ["rosa"],
    "a friend's server": ["rosa"],
    "on another relay": ["rosa"],
    "on each of your relays": ["ana", "rosa"],
    "on each publisher": ["ana"],
    "on each of those publishers": ["ana"],
    "on a publisher": ["ana"],
    "on the other machine": ["twin"],
}

# Indented lines that cannot be run as printed: records, settings, and commands with placeholders.
_NOT_RUNNABLE = re.compile(r"^(\S+\. [A-Z]+ |[A-Z]|\w+:)|NAME|ADDRESS|HOST|PORT|MESSAGES|FILE|\bID\b")


@dataclasses.dataclass(frozen=True)
class Finding:
    code: str
    remedy: str
    text: str = ""
    explained_by: str = ""  # code of the underlying finding that supplied the remedy

    def extract(self, pattern):
        """Returns the group of a regular expression in the remedy, or its groups if it has several."""
        match = re.search(pattern, self.remedy, re.M)
        assert match, f"the remedy lacks {pattern!r}: {self.remedy}"
        return match[1] if len(match.groups()) == 1 else match.groups()

    @property
    def command(self):
        """The command line of the last step."""
        return fix_commands(self.remedy)[-1]


def is_tolerated(finding):
    return not TOLERATED.isdisjoint(finding_names(finding))


def _findings(objects, known, prefix=""):
    """Parses findings, using CODE/DETAIL as the code if it appears in `known`."""
    findings = []
    for each in objects:
        code, case = (prefix + name for name in finding_names(each))
        findings.append(
            Finding(
                case if case in known or case in TOLERATED else code,
                each.get("remedy") or "",
                each["text"],
                each.get("explained_by", ""),
            )
        )
    return findings


def doctor_findings(community, name, known=()):
    output = community[name].sh("meshctl --json --explain doctor", check=False)
    community.on_findings(json.loads(output))
    return _findings([each for each in json.loads(output) if not is_tolerated(each)], known, "doctor:")


class Operator:
    """`expected` lists the codes whose remedies must be followed. Work starts when the first appears."""

    def __init__(self, community, expected):
        self._community, self._expected = community, expected
        self._actions, self._followed = {}, []
        self.gone = set()  # members whose operators are no longer available
        self._check_count, self._next_check, self._next_remedy = 0, 0, 0

    @property
    def _known(self):
        return {*self._expected, *self._actions}

    def add_manual_step(self, code, action):
        """Supplies the part of a remedy that is not a command. `action` is called with the Finding."""
        self._actions[code] = action

    def repair(self, name):
        """Follows a member's remedies until it is healthy, then checks that a message reaches luz."""
        if self._expected[0].startswith("doctor:"):
            self._repair_by_doctor(name)
        else:
            self._repair_by_status(name)
        missing = set(self._expected) - {finding.code for finding in self._followed}
        assert not missing, f"expected findings never appeared: {missing}"
        self._community.mail.deliver("marta@luz.example")

    # --- reading the screens ---

    def _repair_by_doctor(self, name):
        def first_finding():
            findings = doctor_findings(self._community, name, self._known)
            assert findings and findings[0].code == self._expected[0], findings
            return findings[0]

        def is_repaired():
            if any("meshctl dns" in each.remedy for each in self._followed):
                self._check_if_due(name)  # as the list of records says at its end
            findings = doctor_findings(self._community, name, self._known)
            assert not findings, findings
            return True

        what = f"{name}'s doctor finds {self._expected[0]}"
        self._follow(name, wait_until(what, first_finding, interval=DOCTOR_PAUSE_SECONDS))
        wait_until(f"{name}'s doctor finds nothing", is_repaired, interval=DOCTOR_PAUSE_SECONDS)

    def _problems(self, name, tolerated, as_root=False):
        """Only root sees the complete remedies."""
        findings = _findings(self._community.findings(name, as_root), self._known)
        return [each for each in findings if each.code not in tolerated]

    def _check_if_due(self, name):
        """Runs `meshctl check` if it is due. Returns whether it ran."""
        if sandbox.clock.monotonic() < self._next_check:
            return False
        self._community[name].sh("meshctl check", check=False)
        pause = CHECK_PAUSES_SECONDS[min(self._check_count, len(CHECK_PAUSES_SECONDS) - 1)]
        self._check_count, self._next_check = self._check_count + 1, sandbox.clock.monotonic() + pause
        return True

    def _is_actionable(self, finding):
        return finding.remedy and finding.code not in _LINGERING_FINDINGS - set(self._expected)

    def _is_new(self, finding):
        """Filters out findings already acted on, which may take a moment to clear."""
        return all((each.code, each.remedy) != (finding.code, finding.remedy) for each in self._followed)

    def _repair_by_status(self, name):
        tolerated = TOLERATED - set(self._expected)

        def find_expected(as_root):
            problems = self._problems(name, tolerated, as_root)
            expected = [finding for finding in problems if finding.code == self._expected[0]]
            assert expected, problems
            return expected[0]

        def expected_finding():
            self._check_if_due(name)
            return find_expected(as_root=False) and find_expected(as_root=True)

        def is_repaired():
            problems = self._problems(name, tolerated)
            if problems and self._check_if_due(name):
                problems = self._problems(name, tolerated)
            if problems and sandbox.clock.monotonic() >= self._next_remedy:
                self._follow_next_remedy(name, tolerated)
            assert not problems, problems
            assert not self._problems("luz", TOLERATED)
            return True

        what = f"{name}'s status shows {self._expected[0]}"
        self._follow(name, wait_until(what, expected_finding, DETECTION_SECONDS, interval=2))
        wait_until(f"{name}'s status shows no problem", is_repaired, SECONDS, interval=2)

    # --- following a remedy ---

    def _follow_next_remedy(self, name, tolerated):
        self._next_remedy = sandbox.clock.monotonic() + REMEDY_PAUSE_SECONDS
        first = next(filter(self._is_actionable, self._problems(name, tolerated, as_root=True)), None)
        if first and self._is_new(first):
            self._follow(name, first)

    def _follow(self, name, finding):
        print(f"{name} reads {finding.code}: {finding.text}\n  {finding.remedy}")
        self._followed.append(finding)
        if finding.explained_by:
            self._follow(name, Finding(f"doctor:{finding.explained_by}", finding.remedy))
            return
        has_acted = False
        if finding.code in self._actions:
            self._actions[finding.code](finding)
            has_acted = True
        for prose, lines in steps_in(finding.remedy):
            if has_acted and prose.startswith("If "):
                break
            commands = [line for line in lines if not _NOT_RUNNABLE.search(line)]
            for addressee, command in itertools.product(self._addressees(name, prose), commands):
                has_acted |= addressee not in self.gone and self._run_command(name, addressee, command)
        if has_acted:
            self._check_count, self._next_check = 0, sandbox.clock.monotonic() + SETTLING_SECONDS
        else:
            self._followed.pop()  # the doctor may know more later
            self._next_remedy = sandbox.clock.monotonic() + DOCTOR_PAUSE_SECONDS

    def _addressees(self, name, line):
        """Returns the members who should run the commands that follow this line."""
        if "you and all your friends" in line:
            return list(self._community.members)
        for phrase, names in _ADDRESSEES.items():
            if phrase in line.lower():
                return names
        other = re.search(r"(?:\bOn|run this on) (\w+)", line)
        if not other:
            return [name]
        return [other[1]] if other[1] in self._community.members else []  # such as a third-party name server

    def _run_command(self, name, addressee, command):
        """Runs a command from `name`'s remedy on the addressee's machine. Returns whether it took action."""
        community = self._community
        if command == "meshctl friend add":
            line = community.key_line("ana" if addressee == name else name)
            command = f"echo '{line}' | {command}"
        command = command.replace("DOMAIN", f"{name}.example")
        command = with_yes_flag(command)
        print(f"{addressee}# {command}")
        if command == "meshctl doctor":
            findings = doctor_findings(community, addressee, self._known)
            findings = [each for each in findings if not refers_to_doctor(each.remedy)]
            return self._follow_first(addressee, findings)
        if command == "meshctl dns":
            return dns_table.follow(community, community[addressee])
        if command == "meshctl status":
            return self._follow_first(addressee, self._friends_problems(addressee))
        if command.startswith("meshctl why"):
            output = community[addressee].sh(command, check=False)
            remedies = re.findall(r"^  (Wait up to .*\n    .*)", output, re.M)
            return self._follow_first(addressee, [Finding("why", remedy) for remedy in remedies])
        output = community[addressee].sh(command, check=not command.startswith(("grep", "sed")))
        records = re.findall(r"^  (\S+\. (?:NS|A|AAAA) \S+)$", output, re.M)
        if records and "setup publisher" in command:
            community.set_zone(POOL_PARENT, community.zones[POOL_PARENT] + "\n".join(records))
        return True

    def _friends_problems(self, name):
        """Returns the expected findings in a friend's status, or all findings if none was expected."""
        problems = list(filter(self._is_actionable, self._problems(name, TOLERATED, as_root=True)))
        return [each for each in problems if each.code in self._expected] or problems

    def _follow_first(self, name, findings):
        if findings:
            self._follow(name, findings[0])
        return bool(findings)
