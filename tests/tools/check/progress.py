# SPDX-License-Identifier: GPL-3.0-or-later
"""Displays the progress of dev/check, based on the counters in each stage's log.

On a terminal, a single line is updated every second. Otherwise, a line is printed every 30 seconds. Failed
tests are named as they appear, in case the run never reaches its summary.
"""

import contextlib
import re
import shutil
import sys
import threading
import time

TERMINAL_SECONDS, FILE_SECONDS = 1, 30
CLEAR_LINE = "\r\x1b[K"

_COUNTER = re.compile(r"^\[? *(\d+)/(\d+)\]? ", re.M)  # ninja and meson test
_PERCENT = re.compile(r"\[ *(\d+)%\]$", re.M)  # pytest
_DOTS = re.compile(r"^\.+$", re.M)  # dev/install-packages
_CHAPTER = re.compile(r"^=== (.*) ===$", re.M)  # dev/demo
_FAILURE = re.compile(r"^.*::.* (?:FAILED|ERROR) +\[ *\d+%\]$|^ *\d+/\d+ .* (?:FAIL|ERROR|TIMEOUT) ", re.M)


def describe(stage, log):
    """Returns a text such as "servers 41 % (2 failed)". `log` is what the stage has written so far."""
    words = [stage]
    if percents := _PERCENT.findall(log):
        words.append(f"{percents[-1]} %")
    elif counters := _COUNTER.findall(log):
        words.append("/".join(counters[-1]))
    elif chapters := _CHAPTER.findall(log):
        words.append(f'"{chapters[-1]}"')
    elif dots := _DOTS.findall(log):
        words.append(f"step {len(''.join(dots))}")
    if failures := _FAILURE.findall(log):
        words.append(f"({len(failures)} failed)")
    return " ".join(words)


class Progress:
    """Owns the standard output while stages run. Any thread may call its methods."""

    def __init__(self):
        self._logs, self._lock = {}, threading.Lock()  # the path of each running stage's log
        self._began, self._is_terminal = time.monotonic(), sys.stdout.isatty()
        self._shown_failures = set()
        threading.Thread(target=self._refresh_loop, daemon=True).start()

    def say(self, line):
        """Prints a line that the progress display will not overwrite."""
        with self._lock:
            self._print(line)

    def _print(self, line):
        print(f"{CLEAR_LINE if self._is_terminal else ''}{line}", flush=True)

    @contextlib.contextmanager
    def watching(self, stage, log_path):
        """Displays a stage's progress while the block runs, then prints its duration."""
        began = time.monotonic()
        with self._lock:
            self._logs[stage] = log_path
        try:
            yield
        finally:
            with self._lock:
                del self._logs[stage]
        self.say(f"{time.monotonic() - began:5.0f} s  {stage}")

    def _refresh_loop(self):
        while True:
            time.sleep(TERMINAL_SECONDS if self._is_terminal else FILE_SECONDS)
            with self._lock:
                if self._logs:
                    self._show()

    def _show(self):
        logs = {stage: path.read_text(errors="replace") for stage, path in self._logs.items()}
        failures = {f"{stage}: {line}" for stage, log in logs.items() for line in _FAILURE.findall(log)}
        for failure in sorted(failures - self._shown_failures):
            self._print(" ".join(failure.split()))
        self._shown_failures |= failures
        stages = [describe(stage, log) for stage, log in logs.items()]
        minutes, seconds = divmod(int(time.monotonic() - self._began), 60)
        line = f"[{minutes:2}:{seconds:02}]  {', '.join(stages)}"
        if self._is_terminal:
            print(CLEAR_LINE + line[: shutil.get_terminal_size().columns - 1], end="", flush=True)
        else:
            print(line, flush=True)
