# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the benchmarks, each in a sandbox of its own. dev/bench builds the programs, and calls this."""

import argparse
import multiprocessing
import os
import platform
import re
import sys
import time
from pathlib import Path

from tests.bench import core, gossip, growth, idle, mail, report
from tests.bench.usage import wait_until_idle
from tests.support import sandbox
from tests.support.build import SOURCE, Build

SUITES = {"core": core, "gossip": gossip, "growth": growth, "idle": idle, "mail": mail}
PAGE, PLOT = SOURCE / "doc/performance.md", SOURCE / "doc/performance.svg"


def parse_arguments():
    parser = argparse.ArgumentParser(prog="dev/bench")
    parser.add_argument("suites", nargs="*", metavar="SUITE", help=f"{', '.join(SUITES)}; default: all")
    parser.add_argument("--only", action="append", default=[], choices=mail.ROWS, help="one row of `mail`")
    parser.add_argument("--record", action="store_true", help="write the figures into doc/performance.md")
    parser.add_argument("--build", required=True, type=Build, help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    if unknown := set(arguments.suites) - set(SUITES):
        parser.error(f"no such suite: {', '.join(unknown)}")
    if arguments.only and (arguments.suites != ["mail"] or arguments.record):
        parser.error("--only needs the suite mail, and excludes --record")
    return arguments


def run_suite(suite, arguments, pipe):
    sandbox.enter()
    try:
        for figure in suite.run(arguments.build, *([arguments.only] if suite is mail else [])):
            pipe.send(figure)
    except Exception:
        print(sandbox.diagnostics(), file=sys.stderr)
        raise


def measure(name, arguments):
    """Prints each figure as it comes. Returns them all, and whether the suite has run to its end."""
    reader, writer = multiprocessing.Pipe(duplex=False)
    process = multiprocessing.get_context("fork").Process(
        target=run_suite, args=(SUITES[name], arguments, writer)
    )
    began, figures = time.monotonic(), []
    print(f"{name}:", flush=True)
    process.start()
    writer.close()
    while True:
        try:
            figures.append(reader.recv())
        except EOFError:
            break
        print(f"{time.monotonic() - began:3.0f} s", report.row(figures[-1]), flush=True)
    process.join()
    print(f"({time.monotonic() - began:.0f} s)\n", flush=True)
    return figures, process.exitcode == 0


def describe_machine():
    model = re.search(r"^model name\s*: (.*)", Path("/proc/cpuinfo").read_text(), re.M)
    postfix = sandbox.run("dpkg-query", "-W", "-f", "${source:Upstream-Version}", "postfix").stdout
    return (
        f"Measured on {time.strftime('%Y-%m-%d')}: {os.cpu_count()} cores of "
        f"{model[1] if model else platform.machine()}; {platform.freedesktop_os_release()['PRETTY_NAME']}, "
        f"Linux {platform.release().split('-')[0]}, Postfix {postfix}."
    )


def record(results):
    """Replaces what stands between <!-- NAME --> and <!-- end --> in the page."""
    page = PAGE.read_text()
    for name, figures in results.items():
        text = f"{report.table(figures)}\n\n{describe_machine()}"
        page = re.sub(
            f"(<!-- {name} -->\n).*?(<!-- end -->)", rf"\1\n{text}\n\n\2", page, count=1, flags=re.S
        )
    PAGE.write_text(page)
    if "mail" in results:
        PLOT.write_text(report.plot(results["mail"]))


def main():
    arguments = parse_arguments()
    results, failures = {}, []
    for name in arguments.suites or SUITES:
        was_idle = wait_until_idle()
        figures, is_complete = measure(name, arguments)
        if any(figure.is_timed for figure in figures) and not (was_idle and wait_until_idle()):
            failures.append(f"{name}: the machine was busy, so the figures timed by the clock do not count")
            figures = [each._replace(value=None, note="") if each.is_timed else each for each in figures]
        failures += [f"missed: {figure.name}" for figure in figures if figure.is_missed]
        if is_complete:
            results[name] = figures
        else:
            failures.append(f"{name}: did not run to its end")
    if arguments.record:
        record(results)
    print("\n".join(failures) or "All figures are within their limits.")
    return bool(failures)


if __name__ == "__main__":
    sys.exit(main())
