# SPDX-License-Identifier: GPL-3.0-or-later
"""An operator who enters every row of `meshctl dns`, in order, and ignores the conditions in its notes."""

import time

from tests.advice.cases import IN_EVERY_ZONE, Goal
from tests.advice.judge import BOUNCES, HOME, WAITS, Judge, best
from tests.advice.lab import TTL_SECONDS
from tests.advice.zones import Rejected, Zone
from tests.support import dns_table, smtp
from tests.support.community import RELAY, SECONDS, UNITS
from tests.support.world import EXTERNAL_SENDER, RESOLVER

VISITS_MAX = 4  # to one zone's panel, for one task
POLL_SECONDS = 5  # each `meshctl dns` tests every domain again


class Domain:
    """A Case in progress. `values` fills its placeholders."""

    def __init__(self, lab, case, values):
        self.case, self.name = case, case.domain
        lines = "; ".join([IN_EVERY_ZONE, *case.records]).format(zone=case.zone, **values).split("; ")
        self.zone = lab.dns.add(Zone(case.zone, lines, case.is_signed))
        names = {
            each.name.replace("*", "any") for each in self.zone.records if values["key"] not in each.name
        }
        self._wildcard = {(each.type, each.value) for each in self.zone.records if each.name[0] == "*"}
        self._stops, self._before_copies = list(case.stops), None
        if self._wildcard and case.subdomain and not self.zone.exists(self.name):
            names |= {f"any.{self.name}", self.name.partition(".")[2]} - {case.zone}
        self.judge = Judge(lab.dns, lab.servers, self.name, names, case.sts_hosts)
        self.visits, self.history = 0, [self.zone.text()]
        self.harms, self.unfinished = [], []
        self.is_move_offered = False

    def read(self, screen):
        """Takes note of the two things outside the table that the operator responds to."""
        self.is_move_offered = f"meshctl dns --move {self.name}" in screen
        if self.is_move_offered and self.case.goal in (Goal.MOVE, Goal.BLOCKED) and not self.judge.may_move:
            self.judge.may_move = True
            self.history.append("--move")
        notes = "".join(line for line in screen.splitlines() if "v=spf1" not in line)
        if self.case.correction and self.case.correction[0] in notes:
            self.zone.records = {
                each._replace(value=each.value.replace(*self.case.correction)) for each in self.zone.records
            }

    def enter_rows(self, screen):
        """Makes the changes in the table, in the only panel there is. Returns whether there were any."""
        table = dns_table.rows(screen, self.zone.name) or dns_table.rows(screen, self.name)
        if self.harms:
            return False
        if self._enter_copies(table):
            return True
        rows = [row for row in table if row.state in ("missing", "change", "remove")]
        if not rows:
            return False
        self._finish_copying()
        self.visits += 1
        for row in rows:
            try:
                harms = self.judge.harms_of(lambda: self.zone.enter(*row))
            except Rejected as error:
                harms = [f"the panel rejects a row: {error}"]
            self._record(f"visit {self.visits}: {' '.join(row)}", harms)
        if self.case.goal is Goal.DONE:
            self.harms.append("correct records were changed")
        if self.visits > VISITS_MAX:
            self.harms.append("the advice does not end")
        return True

    def _record(self, step, harms):
        self.history += [step, *(f"  HARM: {each}" for each in harms)]
        self.harms += harms

    def _enter_copies(self, table):
        """Enters a wildcard's copies singly, up to the next interruption. Returns whether there were any."""
        if not self._before_copies and any(row.state == "add together" for row in table):
            self._before_copies = self.judge.snapshot()
        rows = [
            row
            for row in table
            if row.state in ("add together", "missing", "optional")
            and (row.type, row.value.replace("?all", "-all")) in self._wildcard
        ]
        if not (self._before_copies and rows):
            return False
        for row in rows[: self._stops.pop(0) if self._stops else None]:
            old_records = set(self.zone.records)
            self.zone.enter(*row)
            harms = self.judge.delivery_harms_since(self._before_copies)
            if self.zone.records == old_records:
                harms.append("the copy exists already")
            self._record(f"copy: {' '.join(row)}", harms)
        return True

    def _finish_copying(self):
        """Once the list moves on, nothing may be lost. Only a late SPF copy may end more leniently."""
        if self._before_copies:
            published = self.zone.records
            self.zone.records = {
                each._replace(value=each.value.replace("?all", "-all")) for each in published
            }
            self._record("the copies are complete", self.judge.harms_since(self._before_copies))
            self.zone.records, self._before_copies = published, None

    def assert_well_advised(self):
        problems = self.harms + self.unfinished
        if known := self.case.known_harm:
            assert f"{self.name}: {known}" in problems, "the harm is gone, so update the case and the guide"
            problems = [
                each
                for each in problems
                if not each.startswith((f"{self.name}: ", f"_spf.{self.name}: {known}"))
            ]
        if problems:
            raise AssertionError("\n".join([*problems, "", *self.history]))


class Operator:
    """Owns the home `name` and a VPS that is its relay and exit. `options` go to Lab.add_member()."""

    def __init__(self, lab, name, is_public=True, can_send=True, **options):
        self.lab, self.name, self.domains, self.relays = lab, name, {}, []
        self.home = lab.add_member(name, is_public, can_send, **options)
        self.label = lab.status(name)["mx_label"]
        lab.start_mail_server(name)
        self.vps = self.add_relay(f"{name}vps", is_exit=True, **options)
        self._accepted = set()  # (relay, domain) for which a real message has been accepted

    def __enter__(self):
        return self

    def __exit__(self, *_):
        """Stops the servers, which would otherwise keep testing every domain."""
        for server in (self.home, *self.relays):
            self.lab[server.name].sh(f"systemctl stop {UNITS} {RELAY} postfix", check=False)
            del self.lab.servers[server.name]

    def run(self, command):
        screen = self.lab[self.name].sh(f"meshctl {command}", check=False)
        print(f"{self.name}# meshctl {command}\n{screen}")
        return screen

    def add_relay(self, name, is_exit=False, **options):
        relay = self.lab.add_member(name, **options)
        relay.sends, relay.only_receives = is_exit, not is_exit
        self.lab[name].unconfigure_postfix()
        self.lab.befriend(self.name, name)
        self.lab.run(name, "meshctl setup exit" if is_exit else "meshctl setup relay")
        self.lab.read_pin(name, f"{self.label}.example")
        self.relays.append(relay)
        return relay

    def remove_relay(self, relay):
        """Returns what `friend remove` prints. The relay then defers the home's mail."""
        self.relays.remove(relay)
        relay.fate, relay.sends, relay.is_abandoned = WAITS, False, True
        return self.run(f"friend remove {relay.name}")

    def _placeholders(self):
        wrong_letter = "b" if self.label[3] == "a" else "a"
        values = {"key": self.label, "typo": self.label[:3] + wrong_letter + self.label[4:]}
        for name, server in {**self.lab.servers, "home": self.home, "relay": self.vps}.items():
            values.update(zip((name, f"{name}6"), server.addresses))
            values[f"{name}_tlsa"] = server.tlsa
        return values

    def hide_zones(self, cases):
        """Puts the home behind a dnsmasq that denies every name in the hidden zones, as a router may."""
        options = "--conf-file=/dev/null --no-resolv --no-hosts --user=root --pid-file= --cache-size=0"
        local = " ".join(f"--local=/{case.zone}/" for case in cases if case.is_hidden)
        machine = self.lab[self.name]
        machine.sh(
            f"dnsmasq {options} --bind-interfaces --listen-address=127.0.0.1 --server={RESOLVER} {local}"
        )
        machine.write("/etc/resolv.conf", "nameserver 127.0.0.1\n")

    def add_domains(self, *cases):
        for case in cases:
            self.domains[case.name] = Domain(self.lab, case, self._placeholders())
        self.lab.publish()
        machine, names = self.lab[self.name], [domain.name for domain in self.domains.values()]
        boxes = (f"{user}@{name} {user}/Maildir/\n" for name in names for user in ("marta", "postmaster"))
        machine.write("/etc/postfix/boxes", "".join(boxes))
        machine.sh(f"postconf -e 'virtual_mailbox_domains = {' '.join(names)}'; systemctl reload postfix")
        self.run("domain add " + " ".join(case.domain for case in cases))

    # --- following the advice ---

    def visit_panels(self):
        """Reads the list once and makes its changes. Returns whether there were any."""
        screen = moved = self.run("dns")
        for domain in self.domains.values():
            domain.read(screen)
        if any(domain.judge.may_move for domain in self.domains.values()):
            moved = self.run("dns --move all")
        changes = [
            each.enter_rows(moved if each.judge.may_move else screen) for each in self.domains.values()
        ]
        self.lab.publish()
        time.sleep(TTL_SECONDS)  # some rows appear only once caches have expired
        return any(changes)

    def follow_advice(self):
        """Continues until every goal is met and the list asks for nothing more, or until progress stops."""
        for domain in self.domains.values():
            domain.visits = 0
        deadline, was_finished = time.monotonic() + SECONDS, False
        while time.monotonic() < deadline:
            if self.visit_panels():
                deadline, was_finished = time.monotonic() + SECONDS, False
            elif was_finished:
                return
            elif not (was_finished := self._is_finished()):
                time.sleep(POLL_SECONDS)

    def assert_well_advised(self):
        for domain in self.domains.values():
            domain.assert_well_advised()

    # --- the goals ---

    def _is_finished(self):
        status = self.lab.status(self.name)
        findings = status["warnings"] + [
            {**each["diagnosis"], "domain": each["domain"]} for each in status["domains"] if each["diagnosis"]
        ]
        unharmed = [domain for domain in self.domains.values() if not domain.harms]
        for domain in unharmed:
            own = [finding for finding in findings if finding.get("domain") == domain.name]
            domain.unfinished = list(self._unmet_goals(domain, own))
            for goal in domain.unfinished:
                print(f"unfinished: {domain.name}: {goal}")
        return not any(domain.unfinished for domain in unharmed)

    def _unmet_goals(self, domain, findings):
        goal, judge = domain.case.goal, domain.judge
        if goal is not Goal.BLOCKED and self.vps.sends:
            if judge.spf(domain.name, self.vps.addresses[0]) != "pass":
                yield "the exit does not pass SPF"
        if goal in (Goal.STAY, Goal.BLOCKED):
            if any(route.server in self.relays for route in judge.routes(domain.name)):
                yield "the relays have an MX record"
            if not findings or (goal is Goal.STAY and not domain.is_move_offered):
                yield "the screens do not say why the relays are unused"
            return
        yield from self._delivery_problems(domain)
        for relay in self.relays:
            if relay.only_receives and judge.spf(domain.name, relay.addresses[0]) == "pass":
                yield f"{relay.name} passes SPF"
        if all(relay.fate == HOME for relay in self.relays):
            yield from (f"status reports {each['code']}: {each['text']}" for each in findings)

    def _delivery_problems(self, domain):
        routes, seen = domain.judge.routes(domain.name), domain.judge.observe(domain.name)
        working = {relay for relay in self.relays if relay.fate == HOME}
        if seen.usual != {HOME} or BOUNCES in seen.possible or not seen.reaches_strictly:
            yield f"not all mail is delivered: it {' or '.join(sorted(seen.possible))}"
        if domain.case.goal is Goal.MOVE and {route.server for route in best(routes)} != working:
            yield "the relays are not the first MX"
        for _, host in self.lab.dns.mx(domain.name):
            if not self.lab.dns.addresses(host):
                yield f"the MX host {host} has no address"
        for relay in working:
            if relay not in (route.server for route in routes):
                yield f"{relay.name} is not in DNS"
            elif not self._accepts_mail(relay, domain):
                yield f"{relay.name} does not accept a real message"

    def _accepts_mail(self, relay, domain):
        """Checks the judge's assumption about a relay. This is also the first message that setup asks for."""
        if (relay, domain) not in self._accepted:
            with smtp.Session(relay.addresses[0], machine=self.lab.external) as session:
                session.command(f"EHLO {self.lab.external.host}")
                reply = session.submit(f"marta@{domain.name}", sender=EXTERNAL_SENDER)
            if reply.startswith("250"):
                self._accepted.add((relay, domain))
            elif reply.startswith("5"):
                domain.harms.append(f"{relay.name} bounces a real message: {reply}")
        return (relay, domain) in self._accepted
