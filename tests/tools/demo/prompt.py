# SPDX-License-Identifier: GPL-3.0-or-later
"""The prompt of `dev/demo --play`. It is the same in every mode, and also reads from a pipe."""

import cmd
import contextlib
import email
import email.policy
import inspect
import json
import re
import shlex
import signal
import smtplib
import subprocess
import sys
import textwrap
import time

from tests.tools.demo import sender
from tests.tools.demo.narrator import TEXT_COLUMNS

INVITATION = "To drive the mesh yourself, run: dev/demo --play"
LOG_LINES = 20
DELIVERY_SECONDS = 90  # how long `mailbox` waits for queued mail
COMMANDS = ("stop", "start", "daemons", "log", "page", "send", "mailbox", "pool", "help", "quit")
MAIL_COMMANDS = ("send", "mailbox", "pool")
EXAMPLES = """
To drain a relay, and see the news reach another member within a few seconds:
  rosa meshctl drain
  ana meshctl members
  rosa meshctl drain off

To follow a new domain to a member who is two hops away:
  eva meshctl config set log_level debug
  luz meshctl domain add tienda.example
  log eva | grep tienda.example
  eva meshctl members luz"""
MAIL_EXAMPLES = """\
  ana meshctl route list

To watch a relay's address leave luz's MX host name, which can take a minute:
  stop rosa relay
  ana meshctl zone | grep ^{label}"""


class Mistake(Exception):
    """A command that cannot be carried out. Its text is a sentence for the user."""


class Lab:
    """What the prompt needs from a running community."""

    members = {}  # name: the names of its daemons, in the order in which they start
    relays = ()  # empty if there is no mail, in which case the last three methods are never called
    mx = None  # luz's host name in the pool, if there is mail
    name_servers = {}  # the name of each publisher: its daemon that serves the pool
    notes = ""  # paragraphs for `help`: who the members are, and what does not work in this mode

    def command(self, name, line):
        """Returns the arguments for subprocess.run(), by keyword, that run a shell command as a member."""
        raise NotImplementedError

    def is_running(self, name, daemon):
        raise NotImplementedError

    def start(self, name, daemon):
        """Starts a stopped daemon, and waits until it is ready."""
        raise NotImplementedError

    def stop(self, name, daemon):
        raise NotImplementedError

    def log(self, name, daemon):
        """Returns the path of a daemon's log, as the member's commands see it."""
        raise NotImplementedError

    def serve_page(self, name):
        """Serves a member's status page, unless it is already being served. Returns how to open it."""
        raise NotImplementedError

    def connect(self, relay):
        """Returns an smtplib.SMTP that is connected to a relay, from outside the community."""
        raise NotImplementedError

    def maildirs(self):
        """Returns {"MEMBER/USER": Path}."""
        raise NotImplementedError

    def ask_pool(self, publisher):
        """Returns the addresses that a publisher's name server lists for `mx`, one per line."""
        raise NotImplementedError


def _listed(words, conjunction):
    *others, last = words
    return f"{', '.join(others)} {conjunction} {last}" if others else last


def _split_first(text):
    """Returns the first word and the rest, either of which may be empty."""
    return re.match(r"\s*(\S*)\s*(.*)", text).groups()


@contextlib.contextmanager
def _ctrl_c_left_to_children():
    previous = signal.signal(signal.SIGINT, lambda *_: None)  # they would inherit SIG_IGN
    try:
        yield
    finally:
        signal.signal(signal.SIGINT, previous)


class Prompt(cmd.Cmd):
    """The docstring of each do_ method is its line in `help`: the arguments, a colon and a description."""

    def __init__(self, lab):
        super().__init__()
        self._lab = lab
        self._is_interactive = sys.stdin.isatty()
        self._awaited = set()  # the Message-IDs that `mailbox` has yet to see
        self.prompt = "demo> " if self._is_interactive else ""

    def run(self):
        """Returns at the end of the input. Ctrl-C at the prompt raises KeyboardInterrupt."""
        sys.stdin.reconfigure(errors="replace")
        sys.stdout.reconfigure(errors="replace")
        self.do_help("")
        try:
            self.cmdloop()
        finally:
            with contextlib.suppress(OSError):  # the terminal may be gone
                print("\nStopping the demo.")

    # --- reading a line ---

    def onecmd(self, line):
        if line == "EOF":
            return True
        if not self._is_interactive:
            print(f"\ndemo> {line}")
        try:
            return self._dispatch(line)
        except Mistake as mistake:
            print(mistake)
        except KeyboardInterrupt:
            if not self._is_interactive:
                raise
            print("\nInterrupted.")
        except (AssertionError, OSError, ValueError, subprocess.CalledProcessError) as error:
            print(f"That failed: {error}")
        return False

    def _dispatch(self, line):
        word, rest = _split_first(line)
        name = word.removesuffix("#")  # as in the story, where "luz#" is luz's prompt
        if not word or word.startswith("#"):
            return False
        if name in self._lab.members:
            if not rest:
                raise Mistake(f"Add a command for {name} to run, as in: {name} meshctl status")
            return self._shell(name, rest)
        if word == "meshctl":
            raise Mistake(f"Begin with the member who runs the command, as in: luz {line.strip()}")
        word = {"?": "help", "exit": "quit"}.get(word, word)
        if word not in COMMANDS:
            raise Mistake(f'"{word}" is neither a command nor a member. For a list of both, type: help')
        if word not in self._commands():
            raise Mistake(f'"{word}" is not available in the quick demo, which has no mail servers or DNS.')
        return getattr(self, f"do_{word}")(re.sub(r"(^|\s+)#(\s.*)?$", "", rest).strip())

    def _commands(self):
        return [word for word in COMMANDS if self._lab.relays or word not in MAIL_COMMANDS]

    def _member(self, name):
        if name not in self._lab.members:
            problem = f'There is no member "{name}".' if name else "Name a member."
            raise Mistake(f"{problem} The members are {_listed(self._lab.members, 'and')}.")
        return name

    def _member_and_daemons(self, text):
        """Parses MEMBER [DAEMON...]. The list of daemons may be empty."""
        name, rest = _split_first(text)
        known = self._lab.members[self._member(name)]
        for daemon in rest.split():
            if daemon not in known:
                raise Mistake(f'{name} has no daemon "{daemon}", only {_listed(known, "and")}.')
        return name, rest.split()

    def completenames(self, text, *_):
        return [f"{word} " for word in (*self._commands(), *self._lab.members) if word.startswith(text)]

    def completedefault(self, text, line, begin, _):
        match line[:begin].split():
            case ["send"]:
                words = self._lab.relays
            case ["stop" | "start" | "log" | "page"]:
                words = self._lab.members
            case ["stop" | "start" | "log", name, *_]:
                words = self._lab.members.get(name, ())
            case [name] if name in self._lab.members:
                words = ["meshctl"]
            case _:
                words = ()
        return [f"{word} " for word in words if word.startswith(text)]

    # --- members ---

    def _shell(self, name, line):
        command = self._lab.command(name, line)
        if self._is_interactive:
            with _ctrl_c_left_to_children():
                if subprocess.run(**command, check=False).returncode in (-signal.SIGINT, 128 + signal.SIGINT):
                    print()
        else:
            subprocess.run(**command, stdin=subprocess.DEVNULL, check=False)  # the rest of the pipe is ours

    def do_stop(self, text):
        """MEMBER [DAEMON]: stop a member, or one of its daemons"""
        name, daemons = self._member_and_daemons(text)
        daemons = daemons or self._lab.members[name]
        running = [daemon for daemon in dict.fromkeys(daemons) if self._lab.is_running(name, daemon)]
        if not running:
            raise Mistake(f"Already stopped: {name}'s {_listed(daemons, 'and')}.")
        for daemon in reversed(running):
            self._lab.stop(name, daemon)
        print(f"Stopped {name}'s {_listed(running, 'and')}.")

    def do_start(self, text):
        """MEMBER [DAEMON]: start it again"""
        name, daemons = self._member_and_daemons(text)
        daemons = daemons or self._lab.members[name]
        stopped = [daemon for daemon in dict.fromkeys(daemons) if not self._lab.is_running(name, daemon)]
        if not stopped:
            raise Mistake(f"Already running: {name}'s {_listed(daemons, 'and')}.")
        for daemon in stopped:
            self._lab.start(name, daemon)
        print(f"Started {name}'s {_listed(stopped, 'and')}.")

    def do_daemons(self, _):
        """: list each member's daemons, and show which are stopped"""
        for name, daemons in self._lab.members.items():
            states = (each if self._lab.is_running(name, each) else f"{each} (stopped)" for each in daemons)
            print(f"{name:6}{', '.join(states)}")

    def do_log(self, text):
        """MEMBER [DAEMON]: show the end of a log (default: meshd's), or search it with | grep WORD"""
        text, _, pipeline = text.partition("|")
        name, daemons = self._member_and_daemons(text)
        paths = shlex.join(self._lab.log(name, daemon) for daemon in daemons or ["meshd"])
        self._shell(name, f"cat {paths} |{pipeline}" if pipeline else f"tail -n {LOG_LINES} {paths}")

    def do_page(self, text):
        """[MEMBER]: serve a member's status page (default: luz's), and print its address"""
        print(self._lab.serve_page(self._member(text or "luz")))

    # --- mail ---

    def do_send(self, text):
        """RELAY [ADDRESS] [TEXT]: send a message through a relay (default: to marta@luz.example)"""
        relay, text = _split_first(text)
        if relay not in self._lab.relays:
            relays = _listed(self._lab.relays, "or")
            raise Mistake(f"Begin with the relay to send through ({relays}), as in: send ana Hello!")
        recipient, subject = _split_first(text)
        if "@" not in recipient:
            recipient, subject = sender.RECIPIENT, text
        elif not re.fullmatch(r"[\w.+=-]+@[\w-]+(\.[\w-]+)*", recipient, re.ASCII):
            raise Mistake(f'"{recipient}" is not an address like {sender.RECIPIENT}.')
        message = sender.compose(recipient, subject or "Hello!")
        try:
            reply = sender.submit(self._lab.connect(relay), message)
        except (OSError, smtplib.SMTPException) as error:
            raise Mistake(f"Cannot send through {relay}'s relay: {error}") from None
        print(f"{relay}'s relay replied to the message for {recipient}:\n  {reply}")
        if reply.startswith("250 "):
            self._awaited.add(message["Message-ID"])

    def _messages(self):
        """Returns (time of arrival, mailbox, message) for each delivered message, oldest first."""
        found = []
        for box, maildir in self._lab.maildirs().items():
            for path in maildir.glob("new/*"):
                message = email.message_from_bytes(path.read_bytes(), policy=email.policy.default)
                found.append((path.stat().st_mtime, box, message))
                self._awaited.discard(message["Message-ID"])
        return sorted(found, key=lambda each: each[0])

    def _output(self, name, line):
        command = self._lab.command(name, line)
        return subprocess.run(**command, stdin=subprocess.DEVNULL, capture_output=True, check=True).stdout

    def _report_quarantined(self):
        """Stops waiting for the messages that are in a home's quarantine."""
        for name in (name for name, daemons in self._lab.members.items() if "postfix" in daemons):
            for envelope in json.loads(self._output(name, "meshctl --json quarantine list")):
                text = self._output(name, f"meshctl quarantine show {envelope['id']}").decode(
                    errors="replace"
                )
                if found := {each for each in self._awaited if each in text}:
                    self._awaited -= found
                    print(f"A message is in quarantine. To see why, type: {name} meshctl quarantine list")

    def _can_deliver(self):
        daemons = ((name, daemon) for name, daemons in self._lab.members.items() for daemon in daemons)
        return all(self._lab.is_running(*each) for each in daemons if each[1] in ("postfix", "ingress"))

    def _wait_for_delivery(self):
        print(f"Waiting up to {DELIVERY_SECONDS} seconds for your mail to arrive...")
        deadline = time.monotonic() + DELIVERY_SECONDS
        try:
            while self._awaited and time.monotonic() < deadline:
                time.sleep(0.5)
                self._messages()
                self._report_quarantined()
            if self._awaited:
                print("Some of it has not arrived. Look in the relay's queue.")
        finally:
            self._awaited.clear()  # so that a message that will never arrive costs only one wait

    def do_mailbox(self, _):
        """: list the delivered mail"""
        self._messages()
        self._report_quarantined()
        if self._awaited and self._can_deliver():
            self._wait_for_delivery()
        row = "{:9} {:15} {}".format
        messages = self._messages()
        print(row("ARRIVED", "MAILBOX", "SUBJECT") if messages else "No mail has arrived.")
        for arrival, box, message in messages:
            print(row(time.strftime("%H:%M:%S", time.localtime(arrival)), box, message["Subject"]))

    def do_pool(self, _):
        """: ask the pool's name servers which relays receive luz's mail"""
        for name, daemon in self._lab.name_servers.items():
            if self._lab.is_running(name, daemon):
                print(f"{name}'s name server lists these addresses for luz's MX host, {self._lab.mx}:")
                print(textwrap.indent(self._lab.ask_pool(name).strip() or "none", "  "))
            else:
                print(f"{name}'s name server is stopped. To start it, type: start {name} {daemon}")

    # --- the prompt itself ---

    def do_help(self, _):
        """: show this text"""
        row = "  {:28} {}".format
        print("\n" + row("MEMBER COMMAND", "run any shell command as that member, as in: luz meshctl status"))
        for word in self._commands():
            arguments, _, description = inspect.getdoc(getattr(self, f"do_{word}")).partition(": ")
            print(row(f"{word} {arguments}", description))
        for paragraph in self._lab.notes.split("\n\n"):
            is_preformatted = paragraph.startswith("  ")
            print(paragraph if is_preformatted else "\n" + textwrap.fill(paragraph, TEXT_COLUMNS))
        print(EXAMPLES)
        if self._lab.relays:
            print(MAIL_EXAMPLES.format(label=self._lab.mx.partition(".")[0]))

    def do_quit(self, _):
        """: stop everything and clean up, as Ctrl-D does"""
        return True
