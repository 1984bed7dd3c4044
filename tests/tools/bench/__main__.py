# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs each benchmark suite in its own sandbox. Called by dev/bench after the build."""

import argparse
import multiprocessing
import os
import platform
import re
import sys
import time
from pathlib import Path

from tests.support import sandbox
from tests.support.build import SOURCE, Build
from tests.tools.bench import (
    backlog,
    cgroups,
    core,
    gossip,
    growth,
    idle,
    mail,
    page,
    quick_start,
    relay,
    report,
    view,
    workloads,
)
from tests.tools.bench.usage import wait_until_idle

SUITES = {
    "relay": relay,
    "workloads": workloads,
    "idle": idle,
    "mail": mail,
    "backlog": backlog,
    "gossip": gossip,
    "growth": growth,
    "view": view,
    "core": core,
    "quick_start": quick_start,
}
WITH_ROWS = "relay", "workloads", "mail", "backlog"
ON_REQUEST = "quick_start"  # needs the real clock, and reports nothing until it ends
SILENCE_SECONDS = 600  # kill a suite that reports nothing for this long


def parse_arguments():
    parser = argparse.ArgumentParser(prog="dev/bench")
    parser.add_argument("suites", nargs="*", metavar="SUITE", help=", ".join(SUITES))
    rows = [row for name in WITH_ROWS for row in SUITES[name].ROWS]
    parser.add_argument("--only", action="append", default=[], choices=rows, help="run only this row")
    parser.add_argument("--quick", action="store_true", help="use small sizes, to test the benchmark itself")
    parser.add_argument("--minutes", type=int, default=60, help=f"how long {ON_REQUEST} measures")
    parser.add_argument("--record", action="store_true", help="save the results and update the docs")
    parser.add_argument("--build", required=True, type=Build, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if unknown := set(options.suites) - set(SUITES):
        parser.error(f"no such suite: {', '.join(unknown)}")
    if options.record and (options.only or options.quick):
        parser.error("--record cannot be combined with --only or --quick")
    if options.only:
        options.suites = [name for name in WITH_ROWS if set(options.only) & set(SUITES[name].ROWS)]
    options.suites = options.suites or [name for name in SUITES if name != ON_REQUEST]
    return options


def run_suite(name, options, pipe):
    sandbox.enter()
    has_failed = False
    for figure in report.isolated(name, SUITES[name].run(options)):
        pipe.send(figure)
        has_failed |= isinstance(figure, report.Failure)
    if has_failed:
        Path(options.build.directory, f"{name}-failure.log").write_text(sandbox.diagnostics())
        print(f"The machines' logs are in {options.build.directory}/{name}-failure.log.", flush=True)
    os._exit(0)  # do not wait for the threads of a failed row


def receive(reader, patience_seconds):
    """Yields a suite's results until it exits or hangs."""
    while reader.poll(patience_seconds):
        try:
            yield reader.recv()
        except EOFError:
            return


def measure(name, options):
    """Runs a suite, printing figures as they arrive. Returns the figures and the names of failed rows."""
    reader, writer = multiprocessing.Pipe(duplex=False)
    process = multiprocessing.get_context("fork").Process(target=run_suite, args=(name, options, writer))
    began, figures, failed = time.monotonic(), [], []
    patience_seconds = SILENCE_SECONDS
    if name == ON_REQUEST:
        patience_seconds += SILENCE_SECONDS + 60 * (quick_start.SETTLING_MINUTES_MAX + options.minutes)
    print(f"{name}:", flush=True)
    process.start()
    writer.close()
    try:
        for figure in receive(reader, patience_seconds):
            if isinstance(figure, report.Failure):
                failed.append(figure.name)
                continue
            figures.append(figure)
            print(f"{time.monotonic() - began:3.0f} s", report.row(figure), flush=True)
            if figure.profile:
                print(f"        {figure.profile}", flush=True)
        process.join(10)
    finally:
        process.kill()
        cgroups.remove_all()
    print(f"({time.monotonic() - began:.0f} s)\n", flush=True)
    return figures, failed if process.exitcode == 0 else [name]


def describe_version():
    latest, previous, *_ = re.findall(r"^## (\S+)", (SOURCE / "CHANGELOG.md").read_text("utf-8"), re.M)
    return f"a development version after {previous}" if latest == "Unreleased" else f"version {latest}"


def describe_machine():
    model = re.search(r"^model name\s*: (.*)", Path("/proc/cpuinfo").read_text(), re.M)
    postfix = sandbox.run("dpkg-query", "-W", "-f", "${source:Upstream-Version}", "postfix").stdout
    return (
        f"Measured on {time.strftime('%Y-%m-%d')} with {describe_version()}: {os.cpu_count()} cores of "
        f"{model[1] if model else platform.machine()}; {platform.freedesktop_os_release()['PRETTY_NAME']}, "
        f"Linux {platform.release().split('-')[0]}, Postfix {postfix}."
    )


def main():
    options = parse_arguments()
    results, notes, problems = {}, [], []
    recorded = [] if options.quick else [each for result in page.load().values() for each in result.figures]
    for name in options.suites:
        was_idle = options.quick or wait_until_idle()
        figures, failed = measure(name, options)
        if any(each.is_timed for each in figures) and not (options.quick or was_idle and wait_until_idle()):
            notes.append(f"{name}: wall-clock figures discarded because the machine was busy")
            figures = [each._replace(is_void=each.is_timed) for each in figures]
        notes += [f"missed target: {figure.name}" for figure in figures if figure.is_missed]
        problems += report.problems(figures, recorded)
        problems += [f"error: {row} did not finish" for row in failed]
        results[name] = page.Result(figures, failed, describe_machine())
        page.save(results, Path(options.build.directory, page.RECORD.name))
        if options.record:
            page.save({**page.load(), **results})
    print(*notes, *problems or ["No errors or regressions."], sep="\n")
    if options.record:
        page.write()
    return bool(problems)


if __name__ == "__main__":
    sys.exit(main())
