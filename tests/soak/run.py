# SPDX-License-Identifier: GPL-3.0-or-later
"""The soak test: real servers deliver mail continuously while a fault is injected every few seconds.

Afterward, the community must recover unaided and every message must be accounted for. Violations are printed
as they are found, with the seed and time. The seed determines the faults and messages but not process
scheduling, so a failure may take several runs to reproduce. Needs root.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import dataclasses
import functools
import glob
import itertools
import json
import os
import random
import shutil
import signal
import sys
import threading
import time
import traceback
from pathlib import Path

from tests.soak import community, faults, image, outbound, outsider, report, rules, traffic
from tests.soak.community import HOMES, LIAR, MEMBERS, RELAYS, SHOP, TINC
from tests.soak.observer import Observer
from tests.soak.record import Junk, Record
from tests.support import sandbox
from tests.support.build import SOURCE, Build

ROUND_SECONDS = 5  # sampling interval
EVALUATE_SECONDS = 15  # interval between rule evaluations
WARM_UP_MESSAGES, WARM_UP_HOME = 120, "eva"  # enough for eva's status to flag the liar
OUTAGE_MESSAGES = 9  # per kind; enough that some avoid the liar
MESSAGE_PAUSE_SECONDS, HEALING_MESSAGE_PAUSE_SECONDS = 1.5, 4
JUNK_MESSAGES, JUNK_CONNECTIONS, JUNK_PAUSE_SECONDS = 160, 8, 90  # per wave; pause between waves
CHORES_PAUSE_SECONDS = 20
TINC_RESTART_SECONDS = 5  # RestartSec= in Debian's unit
PROGRESS_SECONDS = 300
HEALING_SECONDS = 900  # timeout for each of warm-up, recovery and queue draining; only reached on failure
REST_SECONDS = 150  # the ingress drops a silent connection after two minutes
_LOGS = ("/var/log/*@*.log", "/var/log/mail.log", "/var/log/exim4/*log", f"{community.INGRESS_STATE}/*.log")


class Stopped(Exception):
    """Raised to end the run at the first violation."""


class Soak:
    """One run in a SoakCommunity. `directory` gets the journal and the logs."""

    def __init__(self, c, seed, directory, stops_at_violation=False):
        self._c, self._seed, self._directory = c, seed, Path(directory)
        self._stops_at_violation = stops_at_violation
        self._began = time.monotonic()
        self._locks = {name: threading.Lock() for name in c.members}  # held by a fault or a chore
        self._message_pause, self._is_over = MESSAGE_PAUSE_SECONDS, threading.Event()
        self._log_sizes, self._has_saved_logs = {}, False
        self._record, self._evaluated_second, self._confirmations = Record(), 0, 0
        self._tinc_exits = []
        self._mail = traffic.Traffic(c, seed, self._record.messages)
        self._outbound = outbound.Outbound(c, seed, self._record.outbound)
        self._observer = Observer(c, self._mail, self._record, lambda: self.second)
        self.violations = {}  # (rule, subject): its line in the journal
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

    def _report(self, rule, subject, failure):
        if (rule, subject) not in self.violations:
            line = f"VIOLATION {rule}: seed {self._seed}, second {self.second:.0f}: {subject} {failure}"
            self.violations[rule, subject] = line
            self._note(line, is_printed=True)

    def _evaluate(self):
        """Reports new violations. Returns the result of rules.evaluate()."""
        results, self._evaluated_second = rules.evaluate(self._record, self._c.layout.is_small), self.second
        for rule, cases in results.items():
            for case in rules.failures(cases):
                self._report(rule, case.subject, case.failure)
        return results

    def _mark_logs(self):
        """Appends a timestamp to each log that has grown, since our programs leave timestamps to journald."""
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
            with c.disks_lock:
                for path in (path for pattern in _LOGS for path in glob.glob(machine.path(pattern))):
                    shutil.copy(path, directory)
                for path in map(Path, glob.glob(machine.path(f"{image.VOLUME}/log/*/current"))):
                    shutil.copy(path, directory / f"{path.parent.name}.log")
            (directory / "sockets.txt").write_text(machine.sh("ss -tunop", check=False))
            for command in ("status", "routes", "queue", "members") if machine.name in MEMBERS else ():
                (directory / f"{command}.json").write_text(json.dumps(c.ask(machine.name, command), indent=1))
        self._note(f"the logs of all machines are in {self._directory / name}", is_printed=True)

    # --- background tasks ---

    def _spawn(self, subject, function, *arguments):
        def guarded():
            try:
                function(*arguments)
                self._record.tasks.append((subject, ""))
            except Exception:
                self._record.tasks.append((subject, traceback.format_exc()))

        thread = threading.Thread(target=guarded, daemon=True)
        thread.start()
        return thread

    def _inject(self, injection, earlier):
        """Injects and repairs a fault. First joins the `earlier` faults' threads, which can overrun under
        load.
        """
        for thread in earlier:
            thread.join()
        if self._is_over.is_set():
            return
        injection.second = self.second
        with contextlib.ExitStack() as locks:
            for name in injection.occupied:
                locks.enter_context(self._locks[name])
            self._look_for_crashes(injection.member)
            self._record.injections.append(injection)
            action = injection.fault.action(self._c, injection)
            self._note(f"{injection.member:5} {injection.name} {next(action)}")
            injection.began = self.second
            for _ in range(OUTAGE_MESSAGES if injection.fault.noticed_seconds else 0):
                for kind in ("plain", "spam"):  # only queued mail gets into the quarantine
                    self._mail.send(self.second, [kind], HOMES[injection.member])
            for _ in range(injection.fault.large_spam):
                self._mail.send(self.second, ["spam"], HOMES[injection.member], is_large=True)
            for _ in range(0 if self._c.layout.is_small else injection.fault.backlog):
                self._mail.send(self.second, ["plain"], HOMES[injection.member])
            time.sleep(injection.seconds)
            self._look_for_crashes(injection.member)
            injection.repair_began = self.second
            next(action, None)
            injection.ended = self.second
            self._note(f"{injection.member:5} is repaired")

    def _look_for_crashes(self, name):
        """Call this before a fault or repair, which would hide a crash by restarting the service."""
        if name in community.HONEST:
            self._observer.look_at_processes(name, self.second)
        self._restart_crashed_tinc(name)

    def _restart_crashed_tinc(self, name):
        """Records how tincd ended, and applies Debian's Restart=on-failure. Needs the member's lock."""
        status = self._c.unexpected_exit(name, TINC)
        if status is None:
            return
        cause = signal.Signals(status - 128).name if status > 128 else f"status {status}"
        self._tinc_exits.append(f"tincd at {name} exited unexpectedly with {cause}")
        self._note(self._tinc_exits[-1], is_printed=True)
        if status == 0:
            self._c.stopped.add((name, TINC))
        else:
            self._c[name].sh(f"systemctl start {TINC}")

    def _supervise_tinc(self):
        while not self._is_over.wait(TINC_RESTART_SECONDS):
            for name, lock in self._locks.items():
                if lock.acquire(blocking=False):  # otherwise the fault checks before its repair
                    try:
                        self._restart_crashed_tinc(name)
                    finally:
                        lock.release()

    def _follow_plan(self, plan):
        began, threads = self.second, {}  # member -> its latest fault thread
        for injection in plan:
            time.sleep(max(began + injection.second - self.second, 0))
            earlier = [threads[name] for name in injection.occupied if name in threads]
            thread = self._spawn(f"{injection.name} at {injection.member}", self._inject, injection, earlier)
            threads.update(dict.fromkeys(injection.occupied, thread))
        for thread in threads.values():
            thread.join()

    def _send_warm_up(self):
        for name in RELAYS:
            self._observer.try_to_relay(name)
        for index in range(WARM_UP_MESSAGES):
            kinds = ["spam"] if index % 12 == 0 else ["dane", "plain"]
            self._mail.send(self.second, kinds, HOMES[WARM_UP_HOME])
            time.sleep(0.1)

    def _send_junk(self, number):
        c, choice = self._c, random.Random(f"junk {self._seed} {number}").choice
        home, sender = choice(list(HOMES)), choice((outsider.REFUSED_SENDER, outsider.DEFERRED_SENDER))
        relay = choice(c.relays_of(home))
        if (address := c[relay].public) in c.outsider.addresses:
            return
        code = c.outsider.send_junk(address, sender, f"marta@{HOMES[home]}")
        self._record.junk.append(Junk(self.second, relay, home, code))

    def _send_junk_wave(self):
        first = len(self._record.junk)
        with concurrent.futures.ThreadPoolExecutor(JUNK_CONNECTIONS) as threads:
            list(threads.map(self._send_junk, range(first, first + JUNK_MESSAGES)))

    def _flood(self, plan_thread):
        """Sends junk until the plan ends. eva then rejects the deferred junk, or it would stay queued for a
        day.
        """
        while plan_thread.is_alive():
            self._send_junk_wave()
            plan_thread.join(JUNK_PAUSE_SECONDS)
        os.unlink(self._c["eva"].path(community.DEFER_JUNK))

    def _send_mail(self, enough):
        while not enough.wait(self._message_pause):
            self._mail.send(self.second)

    def _send_outbound(self, enough):
        while not self._c.layout.is_small and not enough.wait(self._message_pause):
            self._outbound.send(self.second)

    def _confirm_move(self, name):
        """Confirms a domain move manually to skip the four-hour hold (SPEC 8.6)."""
        c = self._c
        routes = c.ask(name, "routes") or ()
        if any((route["domain"], route["state"]) == (SHOP, "on_hold") for route in routes):
            self._confirmations += 1
            self._note(f"{name:5} confirms that {SHOP} is {c.shop_owner}'s")
            c[name].sh(f"meshctl route add {SHOP} {c.shop_owner} && sleep 2 && meshctl route remove {SHOP}")

    def _has_fault(self, name):
        return name in self._locks and self._locks[name].locked()

    def _do_chores(self):
        """Chores must not do the product's job: they never thaw mail, flush a relay's queue or restart
        services.
        """
        c, relays = self._c, itertools.cycle(RELAYS)
        while not self._is_over.wait(CHORES_PAUSE_SECONDS):
            for machine in (c.exim_sender, c["eva"]):  # in place of Exim's own timer of 30 minutes
                if glob.glob(machine.path("/var/spool/exim4/input/*-H")) and not self._has_fault(
                    machine.name
                ):
                    machine.sh("exim4 -qf >/dev/null 2>&1 &")
            self._observer.try_to_relay(next(relays))
            for name in (*RELAYS, LIAR):
                if self._locks[name].acquire(blocking=False):
                    try:
                        c[name].sh("meshctl relay-config")  # in place of its timer
                        self._confirm_move(name)
                    finally:
                        self._locks[name].release()

    # --- the run ---

    def _watch(self, is_pending, seconds=float("inf")):
        """Samples and checks for at least one round, until `is_pending` returns false or the time is up."""
        deadline = self.second + seconds
        while True:
            period = self._record.second // PROGRESS_SECONDS
            self._observer.look()
            self._outbound.trace()
            self._mark_logs()
            if self.second >= self._evaluated_second + EVALUATE_SECONDS:
                self._evaluate()
            if self._record.second // PROGRESS_SECONDS != period:
                self._note(self._progress(), is_printed=True)
            if self.violations and self._stops_at_violation:
                raise Stopped
            if self.violations and not self._has_saved_logs:
                self._has_saved_logs = True
                self._save_logs("first-violation")
            if not is_pending() or self.second >= deadline:
                return
            time.sleep(ROUND_SECONDS)

    def _would_fail(self, rule, **fields):
        """Returns the failures that a rule would report if these record fields were set now."""
        return rules.failures(rule(dataclasses.replace(self._record, **fields)))

    def _warm_up(self):
        """Sends mail before the first fault, so that every run exercises the rules about the liar."""
        record = self._record
        self._observer.look()
        sender = self._spawn("the warm-up", self._send_warm_up)
        if self._c.outsider:
            self._watch(self._spawn("the first junk", self._send_junk_wave).is_alive)
        self._watch(lambda: sender.is_alive() or self._mail.outstanding(), HEALING_SECONDS)
        self._watch(lambda: all(case.exemption for case in rules.liar_named(record)), REST_SECONDS)
        self._note(f"the faults begin: {self._progress()}", is_printed=True)

    def _inject_and_recover(self, plan):
        record, enough_mail = self._record, threading.Event()
        senders = [
            self._spawn("sending", each, enough_mail) for each in (self._send_mail, self._send_outbound)
        ]
        try:
            threads = [self._spawn("the plan", self._follow_plan, plan)]
            if self._c.outsider:
                threads.append(self._spawn("the flood", self._flood, threads[0]))
            self._watch(lambda: any(each.is_alive() for each in threads))
            self._note(f"all faults are repaired: {self._progress()}", is_printed=True)
            self._message_pause = HEALING_MESSAGE_PAUSE_SECONDS  # servers need mail to be verified again
            self._watch(lambda: self._would_fail(rules.healed, healed_second=record.second), HEALING_SECONDS)
            record.healed_second = record.second
        finally:
            enough_mail.set()
            for sender in senders:
                sender.join()

    def _close(self):
        record = self._record
        self._note("waiting for the last messages", is_printed=True)
        for rule in (rules.stuck, rules.outbound):
            self._watch(functools.partial(self._would_fail, rule, is_mail_due=True), HEALING_SECONDS)
        record.is_mail_due = True
        record.quarantined = {
            name: traffic.numbers_in_quarantine(self._c, name) for name in self._c.present(HOMES)
        }
        self._watch(lambda: not any(rules.growth(record)), rules.BUSY_SECONDS)
        self._watch(lambda: self._would_fail(rules.growth_at_rest, rest_second=record.second), REST_SECONDS)
        record.rest_second = record.second

    def run(self, seconds, fault_names=tuple(faults.FAULTS)):
        """Injects faults for `seconds`, then waits for recovery. Returns whether all rules held."""
        self._spawn("a chore", self._do_chores)
        self._spawn("supervising tincd", self._supervise_tinc)
        try:
            with contextlib.suppress(Stopped):
                self._warm_up()
                self._inject_and_recover(faults.make_plan(self._seed, seconds, fault_names, self._c.layout))
                self._close()
                for rule in rules.unchecked(self._evaluate()):
                    self._report(rule, "the rule", "checked nothing")
        finally:
            self._is_over.set()
        self._note("\n".join(["the result:", *self._summary(self._evaluate())]), is_printed=True)
        self._save_logs("end")
        return not self.violations

    def _progress(self):
        return (
            f"{len(self._record.injections)} faults, {len(self._record.messages)} messages, "
            f"{len(self._mail.outstanding())} in transit, {len(self.violations)} violations"
        )

    def _summary(self, results):
        counts = collections.Counter(injection.name for injection in self._record.injections)
        yield f"Faults: {', '.join(f'{name} {count}' for name, count in sorted(counts.items()))}."
        yield f"Operators confirmed a move of {SHOP} {self._confirmations} times."
        if codes := collections.Counter(str(each.code) for each in self._record.junk):
            yield f"Replies to junk: {', '.join(f'{code}: {count}' for code, count in codes.most_common())}."
        yield from self._tinc_exits
        yield from report.rules_table(results)
        yield from report.missing_table(self._record.messages)
        for service in sorted(faults.spared_services(self._seed)):
            samples = [each for each in self._record.processes if each.service == service]
            first, last = samples[0], samples[-1]
            load = f", with {last.members} members and {last.workers} workers" if last.members else ""
            yield f"{service[1]} at {service[0]}, never restarted: from {first.usage} to {last.usage}{load}"
        yield f"seed {self._seed}: {self._progress()}"


def create_community(build, layout):
    """Needs a sandbox."""
    c = community.SoakCommunity(build, layout)
    for step in (*community.SETUP_STEPS, traffic.set_up_senders):
        step(c)
    return c


def parse_arguments():
    parser = argparse.ArgumentParser(
        prog="dev/soak",
        description=__doc__,
        epilog="dev/soak --mutants [WORD] plants bugs for the rules to find.",
    )
    parser.add_argument("--minutes", type=float, default=10, help="duration of the faults (default: 10)")
    parser.add_argument("--seed", type=int, default=random.randrange(10**9), help="default: random")
    names = list(faults.FAULTS)
    only = f"inject only these faults: {', '.join(names)}"
    parser.add_argument("--faults", nargs="+", choices=names, default=names, metavar="NAME", help=only)
    size = parser.add_mutually_exclusive_group()
    size.add_argument("--image", metavar="ARCHIVE", help="add a relay running this container image")
    size.add_argument("--small", action="store_true", help="use the small community")
    parser.add_argument("--fail-fast", action="store_true", help="stop at the first violation")
    parser.add_argument("--plan", action="store_true", help="print the fault plan and exit")
    parser.add_argument("--build", required=True, help="meson's build directory (default: builds its own)")
    return parser.parse_args()


def main():
    options = parse_arguments()
    seconds, layout = options.minutes * 60, community.Layout(options.small, options.image)
    if options.plan:
        for each in faults.make_plan(options.seed, seconds, options.faults, layout):
            print(f"{each.second:5.0f}  {each.member:5} {each.name}, for {each.seconds:.0f} s")
        return 0
    if os.geteuid() != 0:
        sys.exit("dev/soak needs root for network namespaces. Run: sudo dev/soak")
    sys.stdout.reconfigure(line_buffering=True)
    directory = SOURCE / f"build/soak/{options.seed}"
    first_pid = sandbox.enter()
    print(f"Seed {options.seed}. Setting up the community; logging faults to {directory}/journal")
    print(f"For a shell on a machine: nsenter -a -t {first_pid} {sandbox.SCRATCH}/at-NAME")
    try:
        c = create_community(Build(options.build), layout)
    except AssertionError:
        sys.exit(f"{sandbox.diagnostics()}\nSetup failed:\n{traceback.format_exc()}")
    return 0 if Soak(c, options.seed, directory, options.fail_fast).run(seconds, options.faults) else 1


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
