# SPDX-License-Identifier: GPL-3.0-or-later
"""A simulated operator who runs the getting-started steps, then exactly what meshctl prints:

    COMMAND                    an indented command to run
    meshctl dns                its changes are made
    If ...                     this and later lines apply only if no action has been taken yet
    To roll back instead ...   everything from here on is ignored

servers.py applies mail server changes that are described in prose. Host.manual_steps handles other advice.
"""

import re
import time

from tests.hosts import servers
from tests.hosts.host import DOMAIN, INIT
from tests.support import dns_table
from tests.support.community import SECONDS, with_yes_flag, finding_names
from tests.support.sandbox import wait_until

SETUP_ROUNDS_MAX = 6
CHECK_PAUSE_SECONDS = 9
GRACE_SECONDS = 25  # findings that clear within this time are ignored

# Normal during setup: the DNS records are not published yet, and there is no pool.
_EXPECTED = {"mx_absent", "mx_elsewhere", "mx_addresses_wrong/missing"}
_TOLERATED = {"single_name_server"}

_PROGRAMS = (
    "meshctl|postconf|postfix|systemctl|ufw|iptables|nft|firewall-cmd|sysctl|apt|sendmail|ip"
    "|yunohost|install"
)
_COMMAND = re.compile(rf"^ +((?:{_PROGRAMS}) .*?)(?:    .*)?$")
_PLACEHOLDERS = {"KEY_FILE": servers.KEY, "CHAIN_FILE": servers.CHAIN, "DOMAIN": DOMAIN}
_MOVES_SERVER = re.compile(r"postconf|postfix|systemctl restart postfix|meshctl config set certificate /")


def _is_expected(finding):
    return not _EXPECTED.isdisjoint(finding_names(finding))


def _advice_of(finding):
    """Identifies a piece of advice. What `meshctl dns` lists depends on the problem."""
    remedy = finding.get("remedy", "")
    return finding["code"], remedy, finding["text"] if "meshctl dns" in remedy else ""


class Refused(Exception):
    """A command failed without printing anything the operator can act on."""


class Operator:
    def __init__(self, host):
        self._host, self._world = host, host.world
        self.read = ""  # all meshctl output so far
        self.codes = set()  # codes of the findings acted on
        self.remedies = []  # actions taken beyond the documented steps

    def run(self, line):
        """Runs a command line. Returns (success, output)."""
        script = f"{self._host.shell_profile}\n{with_yes_flag(line)}\necho $?"
        output, _, status = self._host.machine.run("sh", "-c", script).rstrip("\n").rpartition("\n")
        print(f"luz# {line}\n{output}")
        self.read += f"{output}\n"
        return status == "0", output

    # --- the documented steps ---

    def follow_setup_guide(self):
        """Steps 2 to 4. Raises Refused."""
        host, world = self._host, self._world
        address = host.machine.public if host.is_reachable else "''"
        self._run_until_done(
            f"{INIT} --name luz --public-address {address} --allow '{world.key_line('ana')}'"
        )
        host.friend.sh(f"meshctl friend add --allow '{world.key_line('luz')}'")
        self._run_until_done(f"meshctl domain add {DOMAIN}")
        if host.is_reachable:
            self._run_until_done("meshctl setup relay")
            host.set_friends_relays(host.friend, host.machine)
        self.fix_until_healthy()

    def _run_until_done(self, line):
        outputs = []
        for _ in range(SETUP_ROUNDS_MAX):
            was_open = self._is_port_25_open()
            has_succeeded, output = self.run(line)
            if has_succeeded:
                return
            if self._host.is_reachable and not was_open and not self._is_port_25_open():
                assert (
                    "25" in output.partition("\n")[0]
                ), f"the first line does not report that port 25 is closed: {output}"
            if output in outputs or not self._follow(output, skip=line):
                raise Refused(output)
            outputs.append(output)
        raise AssertionError(f"`{line}` failed {SETUP_ROUNDS_MAX} times")

    def _is_port_25_open(self):
        return self._host.is_open(self._host.machine.public, 25)

    # --- status ---

    def _problems(self):
        def of(as_root):
            findings = self._world.findings("luz", as_root)
            return [each for each in findings if _TOLERATED.isdisjoint(finding_names(each))]

        if of(as_root=False):
            return of(as_root=True)  # slow, but only root sees all remedies
        return [each for each in self._world.status("luz", as_root=True)["facts"] if each["needs_action"]]

    def fix_until_healthy(self):
        """Follows the remedies in `status` until none remain and mail is arriving."""
        first_seen, followed = {}, set()

        def is_due(finding):
            advice, now = _advice_of(finding), time.monotonic()
            has_lasted = now > first_seen.setdefault(advice, now) + GRACE_SECONDS
            return finding.get("remedy") and advice not in followed and (has_lasted or _is_expected(finding))

        def next_step():
            self._world.check("luz")
            problems = self._problems()
            due = list(filter(is_due, problems))
            assert due or not problems, problems
            return due[0] if due else self._world.status("luz")["state"] == "mail_arrives"

        what = "luz's status is green, or has a new remedy"
        while (finding := wait_until(what, next_step, SECONDS, CHECK_PAUSE_SECONDS)) is not True:
            followed.add(_advice_of(finding))
            self._act_on(finding)

    def _act_on(self, finding):
        print(f"luz reads {finding['code']}: {finding['text']}\n{finding['remedy']}")
        self.read += f"{finding['text']}\n{finding['remedy']}\n"
        self.codes.update(finding_names(finding), [finding.get("explained_by")])
        if not _is_expected(finding):
            self.remedies.append(finding["code"])
        self._follow(finding["remedy"], cause=finding["text"])

    # --- following advice ---

    def _follow(self, text, cause="", skip=None):
        """Follows the text's instructions, except the command `skip`. Returns whether it took action."""
        text = text.partition("To roll back instead")[0]
        has_acted = self._run_manual_steps(" ".join(f"{cause} {text}".split()))
        for part in re.split(r"^(?=If )", text, flags=re.M):
            if has_acted and part.startswith("If "):
                break
            has_acted |= self._host.server.move(" ".join(part.split()))
            for command in self._commands_in(part):
                if command not in (skip, "systemctl restart docker"):  # Docker is simulated: see manual_steps
                    self._run_command(command)
                    has_acted = True
        return has_acted

    def _run_manual_steps(self, text):
        actions = [action for pattern, action in self._host.manual_steps.items() if re.search(pattern, text)]
        for action in actions:
            self.remedies.append(text)
            action()
        return bool(actions)

    @staticmethod
    def _commands_in(text):
        is_for_a_friend = False
        for line in text.splitlines():
            if not line.startswith(" "):
                is_for_a_friend = re.search("[Aa]sk (ana|a friend|each publisher)|on a publisher", line)
            if is_for_a_friend or not (command := _COMMAND.search(line)):
                continue
            command = re.sub("|".join(_PLACEHOLDERS), lambda word: _PLACEHOLDERS[word[0]], command[1])
            if not re.search(r"\b(NAME|ADDRESS|HOST|PORT|friend add$)\b", command):
                yield command

    def _run_command(self, command):
        if command == "meshctl dns":
            self._edit_zone()
            return
        if not _MOVES_SERVER.match(command) and command != "meshctl check":
            self.remedies.append(command)
        if command.startswith("meshctl setup"):
            self._run_until_done(command)
            return
        has_succeeded, output = self.run(command)
        is_report = re.search(r"meshctl (check|status|doctor)$", command)
        if not has_succeeded and not is_report:
            raise RuntimeError(f"the printed command `{command}` failed: {output}")

    def _edit_zone(self):
        host = self._host
        zone = "\n".join(f"{owner}. {kind} {value}" for owner, kind, value in host.records)
        zone = dns_table.apply(zone, dns_table.read(lambda line: self.run(line)[1]), DOMAIN)
        records = (line.split(" ", 2) for line in zone.splitlines())
        host.records = [(dns_table.absolute(name, DOMAIN)[:-1], *rest) for name, *rest in records]
        host.publish_zone()
