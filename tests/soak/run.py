# SPDX-License-Identifier: GPL-3.0-or-later
"""The soak test: real servers carry mail all the time, and every few seconds a fault strikes one of them.

Then the community has to heal by itself, and every message must have turned up. A violation is printed when
it is found, with the seed and the second. The seed decides the faults and the messages, but not the
scheduling of the processes, so a failure may need several runs to come back. Needs root.
"""

import argparse
import collections
import contextlib
import glob
import itertools
import json
import os
import random
import shutil
import sys
import threading
import time
import traceback
from pathlib import Path

from tests.soak import checks, community, faults, traffic
from tests.soak.checks import ROUND_SECONDS, Violation
from tests.soak.community import LIAR, MEMBERS, RELAYS, SHOP
from tests.support import sandbox
from tests.support.build import SOURCE, Build

MESSAGE_PAUSE_SECONDS, HEALING_MESSAGE_PAUSE_SECONDS = 1.5, 4
CHORES_PAUSE_SECONDS = 20
PROGRESS_SECONDS = 300
HEALING_SECONDS = 900  # for each of DNS and the screens, and the queues; only a failure takes so long
REST_SECONDS = 150  # the ingress drops a silent connection after two minutes
_LOGS = ("/var/log/*@*.log", "/var/log/mail.log", "/var/log/exim4/*log", f"{community.INGRESS_STATE}/*.log")


class Stopped(Exception):
    """The run ends at its first violation."""


class Soak:
    """One run in a SoakCommunity. `directory` gets the journal and the logs."""

    def __init__(self, c, seed, directory, stops_at_violation=False):
        self._c, self._seed, self._directory = c, seed, Path(directory)
        self._stops_at_violation = stops_at_violation
        self._began = time.monotonic()
        self._locks = {name: threading.Lock() for name in MEMBERS}  # held by a fault or a chore
        self._active, self._history = {}, []  # see Checks
        self._message_pause, self._is_over = MESSAGE_PAUSE_SECONDS, threading.Event()
        self._log_sizes, self._has_saved_logs = {}, False
        self._mail = traffic.Traffic(c, seed)
        self._checks = checks.Checks(c, self._mail, self._active, self._history)
        self.violations = {}  # Violation: its line in the journal
        shutil.rmtree(self._directory, ignore_errors=True)
        self._directory.mkdir(parents=True)

    @property
    def second(self):
        return time.monotonic() - self._began

    # --- the record ---

    def _note(self, text, is_printed=False):
        line = f"{time.strftime('%T')} {self.second:5.0f}  {text}\n"
        with open(self._directory / "journal", "a", encoding="utf-8") as journal:
            journal.write(line)
        if is_printed:
            print(line, end="", flush=True)

    def _report(self, violations):
        for each in violations:
            if each not in self.violations:
                where = f"seed {self._seed}, second {self.second:.0f}"
                self.violations[each] = line = f"VIOLATION {each.kind}: {where}: {each.subject} {each.text}"
                self._note(line, is_printed=True)

    def _mark_logs(self):
        """Our programs leave the time to systemd's journal. This adds it to each log that has grown."""
        for machine in self._c.members.values():
            for path in glob.glob(machine.path(_LOGS[0])):
                if os.path.getsize(path) != self._log_sizes.get(path):
                    with open(path, "a", encoding="utf-8") as log:
                        log.write(f"--- the above until {time.strftime('%T')}, second {self.second:.0f}\n")
                    self._log_sizes[path] = os.path.getsize(path)

    def _save_logs(self, name):
        c = self._c
        for machine in (c.external, c.exim_sender, *c.members.values()):
            directory = self._directory / name / machine.name
            directory.mkdir(parents=True)
            for path in (path for pattern in _LOGS for path in glob.glob(machine.path(pattern))):
                shutil.copy(path, directory)
            for command in ("status", "routes", "queue", "members") if machine.name in MEMBERS else ():
                (directory / f"{command}.json").write_text(json.dumps(c.ask(machine.name, command), indent=1))
        self._note(f"the logs of all machines are in {self._directory / name}", is_printed=True)

    # --- what goes on in the background ---

    def _spawn(self, subject, function, *arguments):
        def guarded():
            try:
                function(*arguments)
            except Exception:
                self._report([Violation("error", subject, f"has failed:\n{traceback.format_exc()}")])

        thread = threading.Thread(target=guarded, daemon=True)
        thread.start()
        return thread

    def _strike(self, strike, earlier):
        """On a slow machine it has to wait for the threads of its members' `earlier` faults."""
        for thread in earlier:
            thread.join()
        if self._is_over.is_set():
            return
        strike.second = self.second
        with contextlib.ExitStack() as locks:
            for name in strike.occupied:
                locks.enter_context(self._locks[name])
            action = strike.fault.action(self._c, strike)
            self._note(f"{strike.member:5} {strike.name} {next(action)}")
            strike.began, self._active[strike.member] = self.second, strike
            time.sleep(strike.seconds)
            del self._active[strike.member]
            next(action, None)
            self._history.append((strike, self.second))
            self._note(f"{strike.member:5} is repaired")

    def _follow_plan(self, plan):
        threads = {}  # the latest of each member
        for strike in plan:
            time.sleep(max(strike.second - self.second, 0))
            earlier = [threads[name] for name in strike.occupied if name in threads]
            thread = self._spawn(f"{strike.name} at {strike.member}", self._strike, strike, earlier)
            threads.update(dict.fromkeys(strike.occupied, thread))
        for thread in threads.values():
            thread.join()

    def _send_mail(self, enough):
        while not enough.wait(self._message_pause):
            self._mail.send(self.second)

    def _confirm_move(self, name):
        """Spares the run the four hours for which a relay holds the mail of a domain that has moved."""
        c = self._c
        routes = c.ask(name, "routes") or ()
        if any((route["domain"], route["state"]) == (SHOP, "on_hold") for route in routes):
            self._note(f"{name:5} confirms that {SHOP} is {c.shop_owner}'s")
            c[name].sh(f"meshctl route add {SHOP} {c.shop_owner} && sleep 2 && meshctl route remove {SHOP}")

    def _do_chores(self):
        """Runs Exim's queues sooner than its timers would, also what it has frozen after a kill."""
        c, relays = self._c, itertools.cycle(RELAYS)
        while not self._is_over.wait(CHORES_PAUSE_SECONDS):
            for machine in (c.exim_sender, c["paz"], c["eva"]):
                if glob.glob(machine.path("/var/spool/exim4/input/*-H")) and machine.name not in self._active:
                    machine.sh("exim4 -qff >/dev/null 2>&1 &")
            self._report(self._checks.check_no_open_relay(next(relays)))
            for name in (*RELAYS, LIAR):
                if self._locks[name].acquire(blocking=False):
                    try:
                        self._confirm_move(name)
                    finally:
                        self._locks[name].release()

    # --- the run ---

    def _watch(self, problems, seconds=float("inf")):
        """Runs the checks until `problems` returns none, or the time is up. Returns what it returned last."""
        deadline = self.second + seconds
        while (found := list(problems())) and self.second < deadline:
            period = self.second // PROGRESS_SECONDS
            time.sleep(ROUND_SECONDS)
            self._report(self._checks.watch(self.second))
            self._mark_logs()
            if self.second // PROGRESS_SECONDS != period:
                self._note(self._progress(), is_printed=True)
            if self.violations and self._stops_at_violation:
                raise Stopped
            if self.violations and not self._has_saved_logs:
                self._has_saved_logs = True
                self._save_logs("first-violation")
        return found

    def _undelivered(self):
        queued = self._mail.queued()
        for message in self._mail.outstanding():
            if not self._checks.is_lost(message):
                yield Violation("stuck", str(message), f"is still queued at {queued.get(message.number)}")

    def _run_phases(self, plan):
        enough_mail = threading.Event()
        sender = self._spawn("sending", self._send_mail, enough_mail)
        self._spawn("a chore", self._do_chores)
        try:
            striker = self._spawn("the plan", self._follow_plan, plan)
            self._watch(lambda: [striker] if striker.is_alive() else [])
            self._note(f"all faults are repaired: {self._progress()}", is_printed=True)
            self._message_pause = HEALING_MESSAGE_PAUSE_SECONDS  # only a message proves a server again
            ailments = self._watch(self._c.ailments, HEALING_SECONDS)
            self._report(Violation("unhealed", text, "") for text in ailments)
        finally:
            enough_mail.set()
            sender.join()
        self._note("waiting for the last messages", is_printed=True)
        self._report(self._watch(self._undelivered, HEALING_SECONDS))
        self._report(self._checks.check_totals())
        self._report(self._watch(self._checks.check_usage_at_rest, REST_SECONDS))

    def run(self, seconds, fault_names=tuple(faults.FAULTS)):
        """Injects faults for so long, and then waits for the end. Returns whether all checks have held."""
        try:
            with contextlib.suppress(Stopped):
                self._run_phases(faults.make_plan(self._seed, seconds, fault_names))
        finally:
            self._is_over.set()
        for line in self._summary():
            self._note(line, is_printed=True)
        self._save_logs("end")
        return not self.violations

    def _progress(self):
        return (
            f"{len(self._history)} faults, {len(self._mail.messages)} messages, "
            f"{len(self._mail.outstanding())} under way, {len(self.violations)} violations"
        )

    def _summary(self):
        def listing(counts):
            return ", ".join(f"{name} {count}" for name, count in sorted(counts.items()))

        messages = self._mail.messages.values()
        fates = collections.Counter(
            "swallowed" if checks.is_swallowed(each) else each.copies[0].place
            for each in messages
            if each.copies
        )
        fates["duplicated"] = sum(len(each.copies) > 1 for each in messages)
        yield f"faults: {listing(collections.Counter(strike.name for strike, _ in self._history))}"
        yield f"messages: {listing(fates)}; the liar's share is at most {self._checks.fair_share()}"
        yield f"the liar had {self._checks.pool_share():.0%} of its victims' addresses in DNS"
        yield f"checked: {listing(self._checks.counts)}"
        for service, _, usage in self._checks.usages():
            if service in faults.spared_services(self._seed):
                first = self._checks.first_usage[service]
                yield f"{service[1]} at {service[0]}, never restarted: from {first} to {usage}"
        yield f"seed {self._seed}: {self._progress()}"


def found_community(build):
    """Needs a sandbox."""
    c = community.SoakCommunity(build)
    for step in (*community.FOUNDING_STEPS, traffic.set_up_senders):
        step(c)
    return c


def parse_arguments():
    parser = argparse.ArgumentParser(
        prog="dev/soak", description=__doc__, epilog="dev/soak --mutants [WORD] tests the checks themselves."
    )
    parser.add_argument("--minutes", type=float, default=10, help="duration of the faults (default: 10)")
    parser.add_argument("--seed", type=int, default=random.randrange(10**9), help="default: a fresh one")
    names = list(faults.FAULTS)
    only = f"only these of: {', '.join(names)}"
    parser.add_argument("--faults", nargs="+", choices=names, default=names, metavar="NAME", help=only)
    parser.add_argument("--fail-fast", action="store_true", help="stop at the first violation")
    parser.add_argument("--plan", action="store_true", help="only print the faults of this seed")
    parser.add_argument("--build", required=True, help="meson's build directory (default: builds its own)")
    return parser.parse_args()


def main():
    options = parse_arguments()
    seconds = options.minutes * 60
    if options.plan:
        for strike in faults.make_plan(options.seed, seconds, options.faults):
            print(f"{strike.second:5.0f}  {strike.member:5} {strike.name}, for {strike.seconds:.0f} s")
        return 0
    if os.geteuid() != 0:
        sys.exit("dev/soak needs root, for network namespaces. Type: sudo dev/soak")
    sys.stdout.reconfigure(line_buffering=True)
    directory = SOURCE / f"build/soak/{options.seed}"
    first_pid = sandbox.enter()
    print(f"Seed {options.seed}. Founding the community; the faults will be noted in {directory}/journal")
    print(f"For a shell on a machine: nsenter -a -t {first_pid} {sandbox.SCRATCH}/at-NAME")
    try:
        c = found_community(Build(options.build))
    except AssertionError:
        sys.exit(f"{sandbox.diagnostics()}\nThe founding has failed:\n{traceback.format_exc()}")
    return 0 if Soak(c, options.seed, directory, options.fail_fast).run(seconds, options.faults) else 1


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
