# SPDX-License-Identifier: GPL-3.0-or-later
"""A community in the World, operated with the documented commands.

Results are observed from outside: in mailboxes, DNS answers and meshctl output.
"""

import json
import re
from pathlib import Path
from types import SimpleNamespace

from tests.support import sandbox
from tests.support.sandbox import wait_until
from tests.support.world import NET, POOL, POOL_PARENT, PUBLIC_NETWORK, PUBLIC_NETWORK6, USERS, World

SECONDS = 240  # timeout for meshd's background work on a busy machine
CONF = f"/etc/meshd/{NET}/meshd.conf"
INGRESS = f"meshd-ingress@{NET}"
RELAY = f"meshd-relay@{NET}"
RELAY_CONFIG = f"/etc/meshd-relay/{NET}"  # for the -c option of Postfix tools
RELAY_LOG = f"/var/log/{RELAY}.log"
UNITS = f"meshd@{NET} {INGRESS}"  # the units that every member runs

_MAIN_CF = "/etc/postfix/main.cf"
_BACKUP = "/var/home/copy"
AS_MONITORING_USER = "setpriv --reuid=nobody --regid=meshd --clear-groups"
_DIAGNOSTICS = (
    "meshctl status",
    "meshctl members",
    "meshctl route list",
    "meshctl queue",
    f"tail -n 30 /var/log/meshd@{NET}.log",
    f"tail -n 15 /var/log/meshd-ingress@{NET}.log",
    f"tail -n 8 /var/log/tinc@{NET}.log",
    f"tail -n 8 /var/log/meshd-vpn@{NET}.log",
    f"grep -sv 'connect from\\|qmgr' {RELAY_LOG} | tail -n 15",
    "grep -sv 'connect from\\|qmgr' /var/log/mail.log /var/log/exim4/mainlog -h | tail -n 15",
)


def with_yes_flag(line):
    """Adds --yes to each `meshctl setup` in a command line so that it does not prompt."""
    return re.sub(r"(meshctl setup [\w-]+)(?![\w-]| --)", r"\1 --yes", line)


def finding_names(finding):
    """Returns the two names that match a finding in tests: "CODE" and "CODE/DETAIL"."""
    return [finding["code"], f"{finding['code']}/{finding.get('detail', '')}"]


def _findings_in(status):
    return [each["diagnosis"] for each in status["domains"] if each["diagnosis"]] + status["warnings"]


class Community(World):
    """For `vpn`, see World.add_machine()."""

    def __init__(self, build, vpn="tinc"):
        super().__init__()
        self.build, self._vpn = build, vpn
        self.on_show = lambda name, line, output: None  # see show()
        self.on_findings = lambda findings: None  # called with the findings that a test has read
        sandbox.on_failure(self.diagnostics)

    def __getitem__(self, name):
        """Returns a member's machine, or the external sender's for "external"."""
        return self.external if name == "external" else self.members[name]

    # --- operator actions ---

    def run(self, name, line):
        """Runs a command line as a member's operator. Returns the output."""
        return self[name].sh(with_yes_flag(line))

    def show(self, name, line, excerpts=(".",)):
        """Like run(), but the demo displays the command and the lines that match each regular expression.

        Fails if one of them matches nothing.
        """
        output, shown = self.run(name, line), []
        for excerpt in excerpts:
            assert re.search(excerpt, output), f"`{line}` at {name} did not print {excerpt!r}:\n{output}"
            shown += (match[0] for match in re.finditer(rf"(?m)^.*(?:{excerpt}).*", output))
        self.on_show(name, line, "\n".join(shown))
        return output

    def join(self, name, number, *options):
        """Adds and returns a machine, after running `meshctl init` with these extra options."""
        machine = self.add_machine(name, number, self._vpn)
        if "--public-address" not in " ".join(options):
            options += ("--public-address ''",)  # prevents autodetection
        self.init(name, f"--vpn-address {machine.vpn}", *options)
        return machine

    def init(self, name, *options):
        """Installs the programs on a machine from add_machine(), and runs `meshctl init` there."""
        self[name].install(self.build)
        init = f"meshctl --net {NET} init --yes --pool {POOL}"
        if "--name " not in " ".join(options):
            init += f" --name {name}"
        self.run(name, " ".join((init, *options, f"--test-networks '{PUBLIC_NETWORK} {PUBLIC_NETWORK6}'")))

    def configure(self, name, setting, value):
        """Replaces a setting in meshd.conf, or removes it if `value` is None. meshd reloads automatically."""
        addition = f" -e '$a {setting} {value}'" if value is not None else ""
        self.run(name, f"sed -i{addition} -e '/^{setting} /d' {CONF}")

    def key_line(self, name):
        return self[name].sh("meshctl key").splitlines()[0]

    def befriend(self, name, *others):
        """Exchanges key lines between a member and each of the others. Each may carry the other's mail."""
        for other in others:
            self.run(name, f"meshctl friend add --allow '{self.key_line(other)}'")
            self.run(other, f"meshctl friend add --allow '{self.key_line(name)}'")

    def setup_relay(self, name):
        """Makes the member a relay, running the printed commands to move Postfix off port 25 if needed.

        Add the member's domains first. If it has none, its Postfix is restricted to loopback.
        """
        machine = self[name]
        if not self.query(name, "domain list") and Path(machine.path(_MAIN_CF)).exists():
            machine.sh("postconf -e inet_interfaces=loopback-only; systemctl try-restart postfix")
        output = machine.sh("meshctl setup relay --yes", check=False)
        if "To continue setup" in output:
            for line in re.findall(r"^  (.*)$", output.partition("To continue setup")[0], re.M):
                self.run(name, line)
            output = self.run(name, "meshctl setup relay")
        assert "Done." in output or "No changes are needed." in output, output
        return output

    def setup_publisher(self, name, unit):
        """Starts the name server `unit`, and makes it a secondary for the pool. Returns the output."""
        self[name].sh(f"systemctl start {unit}", check=False)  # as its package does; port 53 may be shared
        output = self.run(name, "meshctl setup publisher --yes")
        assert f"{unit} is serving" in output, output
        return output

    def add_relay(self, name, number, *friends):
        """Adds and returns a relay with these friends and no mail server."""
        machine = self.add_machine(name, number, self._vpn)
        machine.unconfigure_postfix()
        self.init(name, f"--vpn-address {machine.vpn} --public-address {machine.public}")
        self.befriend(name, *friends)
        self.setup_relay(name)
        return machine

    def tune_relay(self, name, *parameters):
        """Sets parameters in a relay's main.cf template and applies them."""
        self[name].run("postconf", "-c", "/usr/local/share/meshd/instance", "-e", *parameters)
        self[name].sh("meshctl relay-config")

    def delegate(self, *names):
        """Delegates the pool to these members' name servers, in the parent zone."""
        records = (f"{POOL}. NS {name}.{POOL}.\n{name}.{POOL}. A {self[name].public}\n" for name in names)
        self.set_zone(POOL_PARENT, "".join(records))

    def host_domains(self, name, *domains, system_users=False):
        """Creates mailboxes and zones for these domains, with the MX pointing directly to the member."""
        self.add_mailboxes(name, *domains, system_users=system_users)
        for domain in domains:
            self.set_zone(domain, f"@ MX 10 mail\nmail A {self[name].public}\n")

    def add_mailboxes(self, name, *domains, system_users=False):
        """Starts Postfix with a mailbox for each of USERS: for system users, or virtual ones."""
        machine, names = self[name], ", ".join(domains)
        for user in USERS[:2]:  # postmaster is an alias
            machine.sh(f"useradd -m -d /var/home/{user} {user}")
        if system_users:
            machine.sh(f"postconf -e 'mydestination = $myhostname, localhost, {names}' home_mailbox=Maildir/")
        else:
            boxes = (f"{user}@{domain} {user}/Maildir/\n" for domain in domains for user in USERS)
            machine.write("/etc/postfix/boxes", "".join(boxes))
            machine.sh(
                f"chmod -R a+rwX /var/home && postconf -e 'virtual_mailbox_domains = {names}' "
                "virtual_mailbox_base=/var/home virtual_mailbox_maps=texthash:/etc/postfix/boxes "
                "virtual_uid_maps=static:5000 virtual_gid_maps=static:5000"
            )
        machine.sh("systemctl start postfix")

    def backup(self, name):
        """Runs `meshctl backup`. Returns the file as .data, and the printed restore commands as .commands."""
        output = self.run(name, f"rm -f {_BACKUP}; meshctl backup {_BACKUP}")
        commands = re.findall(r"^  (.*)$", output, re.M)
        return SimpleNamespace(data=Path(self[name].path(_BACKUP)).read_bytes(), commands=commands)

    def restore(self, name, number, backup, prepare=lambda: None):
        """Adds a machine, calls `prepare`, and runs the restore commands except the final `doctor`."""
        machine = self.add_machine(name, number, "none" if self._vpn == "tinc" else self._vpn)
        machine.install(self.build)
        prepare()
        Path(machine.path(_BACKUP)).write_bytes(backup.data)
        assert backup.commands[-1] == "meshctl doctor"
        for line in backup.commands[:-1]:
            self.run(name, line)

    def replace(self, name, backup, prepare):
        """Destroys a member's machine, and restores the backup on a new one with the same addresses."""
        old = self[name]
        old.sh(f"systemctl stop postfix {RELAY} {UNITS} tinc@{NET}")
        old.sh(f"ip link delete wan; ip link delete {NET}", check=False)
        self.restore(name, int(old.public.split(".")[-1]), backup, prepare)

    # --- observations ---

    def query(self, name, command):
        """Returns the parsed output of `meshctl --json COMMAND`."""
        return json.loads(self[name].sh(f"meshctl --json --explain {command}"))

    def parse_status(self, text):
        status = json.loads(text)
        self.on_findings(_findings_in(status))
        return status

    def status(self, name, as_root=False):
        """Returns the parsed status, by default as an unprivileged user in the meshd group.

        As root, meshctl also inspects the machine and may find a better remedy. That starts dozens of
        processes, so avoid it when polling.
        """
        user = "" if as_root else AS_MONITORING_USER
        return self.parse_status(self[name].sh(f"{user} meshctl --json --explain status"))

    def check(self, name):
        """Runs `meshctl check` as an unprivileged user. Returns the same format as status()."""
        return self.parse_status(self[name].sh(f"{AS_MONITORING_USER} meshctl --json --explain check"))

    def member(self, name, other):
        """Returns the entry for `other` in a member's `meshctl members`. Fails if there is none."""
        entries = [entry for entry in self.query(name, "members") if entry["name"] == other]
        assert entries, f"{name} does not know {other}"
        return entries[0]

    def quarantine(self, name):
        """Returns the envelopes in a member's quarantine, oldest first."""
        return self.query(name, "quarantine list")

    def queue(self, name):
        """Returns the queue of a member's relay, with a line of JSON for each message."""
        return self[name].sh(f"postqueue -c {RELAY_CONFIG} -j")

    def mx(self, name):
        """Returns the member's host name in the pool, KEY16.POOL."""
        return self.status(name)["mx"]

    def delivering_relays(self, name):
        """Returns the names of the members that have delivered mail to this one."""
        return sorted(
            member["name"] for member in self.query(name, "members") if member["delivered_messages"]
        )

    def published_relays(self, name, server=None):
        """Returns the relays that a name server (default: ana's) lists for this member's MX host."""
        addresses = self.dig(self.mx(name), "A", server or self["ana"].public)
        names = {machine.public: machine.name for machine in self.members.values()}
        return sorted(names.get(address, address) for address in addresses)

    def wait_for_relays(self, name, relays, server=None, seconds=SECONDS):
        """Waits until published_relays() matches `relays`. The resolver may lag by up to a minute."""

        def are_published():
            published = self.published_relays(name, server)
            assert published == sorted(relays), f"got {published}"
            return True

        wait_until(f"{name}'s relays in DNS are {relays}", are_published, seconds, interval=1)

    def wait_for_output(self, name, line, text, seconds=SECONDS):
        """Repeats a command until its output contains `text`, ignoring line wrapping. Returns the output."""

        def has_text():
            output = self[name].sh(line, check=False)
            if text not in " ".join(output.split()):
                raise AssertionError(output)
            return output

        return wait_until(f"`{line}` at {name} prints {text!r}", has_text, seconds, interval=1)

    def wait_for_status(self, name, text, seconds=SECONDS):
        return self.wait_for_output(name, "meshctl status", text, seconds)

    def wait_for_details(self, name, text, seconds=SECONDS):
        return self.wait_for_output(name, "meshctl why", text, seconds)

    def findings(self, name, as_root=False):
        """Returns the diagnoses of a member's domains, then its warnings, as in the JSON of status()."""
        return _findings_in(self.status(name, as_root))

    def wait_for_finding(self, name, code, seconds=SECONDS):
        """Waits for a finding with this code and returns it as root sees it."""

        def find(as_root):
            findings = self.findings(name, as_root)
            matching = [finding for finding in findings if code in finding_names(finding)]
            assert matching, findings
            return matching[0]

        what = f"{name}'s status shows {code}"
        return wait_until(what, lambda: find(as_root=False) and find(as_root=True), seconds, interval=1)

    def wait_until_mail_arrives(self, name):
        """Waits until status reports that mail is arriving for all of the member's domains.

        Also waits for every relay's first canary, so that the relay selection is stable.
        """

        def arrives():
            status = self.status(name)
            domains, relays = status["domains"], status.get("relay_paths", [])
            assert domains and not any(domain["diagnosis"] for domain in domains), domains
            assert not any(relay["standing"] == "untested" for relay in relays), relays
            return True

        wait_until(f"{name}'s status reports that mail is arriving", arrives, SECONDS, interval=1)

    def diagnostics(self):
        """Returns the status and the logs of all machines."""
        parts = []
        for name, machine in self.members.items():
            parts += (f"=== {name}# {line}\n{machine.sh(line, check=False)}" for line in _DIAGNOSTICS)
        parts.append("=== external\n" + self.external.sh("mailq; tail -n 15 /var/log/mail.log", check=False))
        return "\n".join(parts)
