# SPDX-License-Identifier: GPL-3.0-or-later
"""The prompt of `dev/demo --play`, in the quick demo. test_loopback.py covers the commands for mail."""

import os
import re
import signal
import subprocess
from pathlib import Path

import pytest

from tests.support import sandbox
from tests.support.build import SOURCE
from tests.support.terminal import Terminal
from tests.tools.demo.piped import answers_in, readme_lines, until

PLAY = (str(SOURCE / "dev/demo"), "--quick", "--play")
WHERE = "luz pwd"
FETCH = "import sys, urllib.request as web; print(web.urlopen(sys.argv[1]).read())"
SESSION = {  # line: a regular expression for its answer
    "cat": "neither a command nor a member",
    "lux meshctl status": '"lux" is neither',
    "meshctl status": "as in: luz meshctl status",
    "luz": "Add a command",
    "luz echo 'unbalanced": "(?i)unterminated|unexpected",
    "luz echo \0": "That failed",
    "luz cat": r"\A\Z",  # leaves the rest of the pipe alone
    "luz# cd /; meshctl key": "correomesh1 luz ",
    "stop": "Name a member",
    "stop teo": 'no member "teo"',
    "stop luz postfix": 'no daemon "postfix", only ingress and meshd',
    "send ana Hello": "not available in the quick demo",
    "rosa meshctl drain": "",
    until("ana", "meshctl members | grep 'rosa.*draining'"): r"\A\Z",
    "start luz": "Already running",
    "stop luz meshd meshd": "Stopped luz's meshd.",
    "stop luz meshd": "Already stopped",
    "daemons": r"luz +ingress, meshd \(stopped\)",
    until("ana", "meshctl members | grep 'luz  *not connected'"): r"\A\Z",
    "start luz # again": "Started luz's meshd.",
    "luz meshctl members": "luz +you",
    'rosa kill -KILL $(pgrep -f "^meshd .*$PWD"); sleep 1': r"\A\Z",
    "start rosa": "Started rosa's meshd.",
    "log ana | grep 'peer up'": "member=luz",
    "page ana": r"ana's status page is at http://127\.0\.0\.1:\d+/",
    f"ana env -u LD_PRELOAD python3 -c '{FETCH}' $(grep -om 1 'http[^ ]*/' web.log | head -n 1)": "<html",
    "ana meshctl service restart meshd": "would act on the host",
    "ana env meshctl --json --net ana setup relay --yes": "would act on the host",
    "ana meshctl --prefix / config set relay no": "sets --prefix itself",
    "ana meshctl setup --help": "usage: meshctl setup",
    "ana systemctl restart postfix": "no systemd",
    "help": r"(?s)send,\smailbox\sand\spool\sare\snot\savailable.*service,\ssetup",
}


def directory_in(output):
    return Path(re.search(r"/tmp/correomesh-\w+", output)[0])


def assert_nothing_is_left(output):
    directory = directory_in(output)
    assert not directory.exists()
    links = (f"/proc/{pid}/cwd" for pid in os.listdir("/proc") if pid.isdigit())
    working_directories = sandbox.run("readlink", *links, check=False).stdout
    assert str(directory) not in working_directories


def test_answers_every_line_of_a_pipe(build):
    background = "luz sleep 600 >/dev/null 2>&1 &"
    lines = "\n".join(("", "# a comment", *SESSION, background, WHERE, "quit", "luz id"))
    output = sandbox.run(*PLAY, input=lines, env={**os.environ, "MESHD_BUILD": build.directory}).stdout
    answers = answers_in(output)
    assert {line: answers[line] for line in SESSION if not re.search(SESSION[line], answers[line])} == {}
    assert "luz id" not in answers
    assert_nothing_is_left(answers[WHERE])


@pytest.mark.parametrize("key, status", [("\x04", 0), ("\x03", 130)], ids=["ctrl-d", "ctrl-c"])
def test_ctrl_c_ends_a_command_and_either_key_ends_the_prompt(build, key, status):
    with Terminal(PLAY, MESHD_BUILD=build.directory) as terminal:
        terminal.read_until("demo> ")
        terminal.type("lu\tpwd; exec tail -n +1 -f meshd.log\n")
        output = terminal.read_until("member added")
        terminal.type("\x03")
        terminal.read_until("demo> ")
        terminal.type("daem\t\n")
        terminal.read_until("eva   ingress, meshd\r\ndemo> ")

        def has_ended():  # Python misses a Ctrl-C that comes just before it starts to wait for input
            terminal.type(key)
            return not directory_in(output).exists()

        sandbox.wait_until("the demo ends", has_ended, interval=2)
        assert terminal.wait() == status
    assert_nothing_is_left(output)


def test_a_hangup_during_a_command_ends_the_demo(build):
    options = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    with subprocess.Popen(PLAY, env={**os.environ, "MESHD_BUILD": build.directory}, **options) as demo:
        print(f"{WHERE}; sleep 600", file=demo.stdin, flush=True)
        output = next(line for line in demo.stdout if line.startswith("/tmp/"))
        demo.send_signal(signal.SIGHUP)
        assert demo.wait(sandbox.WAIT_SECONDS) == 128 + signal.SIGHUP
    assert_nothing_is_left(output)


@pytest.mark.translation
def test_the_spanish_readme_has_the_same_lines():
    english, spanish = (readme_lines(readme) for readme in ("README.md", "README.es.md"))
    assert [line.partition("#")[0] for line in spanish] == [line.partition("#")[0] for line in english]
