# SPDX-License-Identifier: GPL-3.0-or-later
"""A member's fresh Debian system with its mail server, and its operator at a terminal."""

import os
import re
import select
import shutil
import subprocess

from tests.package.system import System
from tests.support import container, sandbox
from tests.support.build import SOURCE
from tests.support.dnssec import ROOT_KEY, install_resolved_anchor
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL_SENDER, LAB_HINTS, PUBLIC_NETWORK, RESOLVER, ROOT_HINTS, attach

SECONDS = 360
GETTING_STARTED = "doc/getting-started.md"
LATER = object()  # an answer that leaves the command waiting; see Member.answer()
_PROMPT = r"\n.*(?:host|correomesh)# $"  # after the echo: bash repeats its prompt when the window is resized
_OFFERS_DEFAULT = r"(\[Y/n\]|(?<!Progress)[?:] \[[^]\n]*\]| \[[^]\n]*\]:) \Z"  # but not apt's progress bar
_TERMINAL_CODES = r"\r|\x1b(\[[0-9;?]*[A-Za-z]|[78])"


def commands_in(text):
    """Returns (host, command) for each line with a prompt, including backslash continuations."""
    return re.findall(r"^(\w+)# ((?:.*\\\n)*.*)$", text, re.M)


def step(title, page=GETTING_STARTED):
    """Returns the commands under the one heading that starts with `title`, including its subsections."""
    level = title.index(" ")
    section = rf"^{re.escape(title)}.*?(?=^#{{1,{level}}} |\Z)"
    (text,) = re.findall(section, sandbox.read(SOURCE / page), re.M | re.S)
    assert commands_in(text), title
    return commands_in(text)


def records_in(output):
    return re.findall(r"^ +(\S+\. (?:A|MX|NS|DS) .*)$", output, re.M)


class Member(System):
    """Runs Debian's Postfix with the mailbox marta@NAME.example. Call log_in() next."""

    sendmail = "sendmail"  # the command that submits mail

    def __init__(self, world, name, number, root, host=None, **options):
        """`options` are passed to System."""
        super().__init__(name, host or f"mail.{name}.example", root, **options)
        world.members[name] = self
        self.domain, self.public = f"{name}.example", f"203.0.113.{number}"
        self.commands, self.transcript, self.key_line = set(), "", None
        self.questions = 0
        self.answers = {  # keyed by prompt prefix; other prompts get their default
            "Paste the other": "",
            "Paste its": "",
            "To continue, enter your address": EXTERNAL_SENDER,
            "Allow this friend": "y",
            "Are all its mailboxes here": "y",
            "Make these changes?": "y",
            "Restore this backup?": "y",
        }
        if not os.path.islink(self.path("/etc/resolv.conf")):  # systemd-resolved uses a symlink
            self.write("/etc/resolv.conf", f"nameserver {RESOLVER}\n")
        for path, text in {ROOT_KEY: world.signer.ds("."), ROOT_HINTS: LAB_HINTS}.items():
            self.sh(f"dpkg-divert --local --no-rename {path}")
            self.write(path, text)
        install_resolved_anchor(self, world.signer)

    def connect(self):
        """Attaches the public address, first removing any bridge port left from the previous boot."""
        sandbox.run("ip", "link", "delete", f"wan-{self.name}", check=False)
        attach(self, "wan", self.public)

    def log_in(self):
        """Sets up the mail server as it was before correomesh, and opens a shell."""
        self.wait_until_booted()
        self.sh("useradd -m -d /var/home/marta marta")
        self.configure_postfix(self.domain)
        self.sh("postconf -e home_mailbox=Maildir/ 'mydestination = $mydomain, localhost'")
        self.connect()
        self.start_server()
        self.open_terminal()

    def start_server(self):
        self.restart_postfix()

    def move_server(self, output):
        """Applies the change printed by `meshctl setup relay`."""
        self.run_postfix_change(output)

    def sh_in_meshd_env(self, line, check=True):
        """Runs a command non-interactively wherever meshd runs: on the host or in its container."""
        return self.sh(line, check)

    def open_terminal(self):
        self._terminal, follower = os.openpty()
        shell = "cd; echo; stty cols 999 rows 999; exec setsid --ctty bash --norc --noprofile --noediting -i"
        argv = [*self._prefix(), "PS1=host# ", "sh", "-c", shell]
        self._shell = subprocess.Popen(argv, stdin=follower, stdout=follower, stderr=follower)
        os.close(follower)
        self._read_until_prompt()

    def reboot(self):
        """Logs out first: the shutdown would stop the shell, and nsenter with it."""
        os.write(self._terminal, b"exit\n")
        self._shell.wait(SECONDS)
        super().reboot()
        self.connect()
        self.wait_until_booted()
        self.open_terminal()

    def _answer_to(self, output):
        """Returns the answer if the output ends with a question, or else None."""
        if output.endswith("then press Enter. "):
            self.move_server(output)  # in another terminal
            return ""
        question = re.search(r"^(.*[:?\]])\s\Z", output, re.M)
        for start, answer in self.answers.items():
            if question and question[1].startswith(start):
                return answer
        return "" if re.search(_OFFERS_DEFAULT, output) else None

    def _read_until_prompt(self):
        start = answered = len(self.transcript)
        while not re.search(_PROMPT, self.transcript[start:]):
            if not select.select([self._terminal], [], [], SECONDS)[0]:
                raise TimeoutError(f"{self.name} hangs after: {self.transcript[start:]}")
            text = os.read(self._terminal, 65536).decode("utf-8", "replace")
            self.transcript = re.sub(_TERMINAL_CODES, "", self.transcript + text)
            sandbox.write(f"{self.directory}/transcript", self.transcript)
            if (answer := self._answer_to(self.transcript[answered:])) is not None:
                answered = len(self.transcript)
                self.questions += 1
                if answer is LATER:
                    break
                os.write(self._terminal, f"{answer}\n".encode())
        return self.transcript[start:]

    def _is_blank(self):
        return not self.sh_in_meshd_env("ls /etc/meshd/*/meshd.conf 2>/dev/null", check=False)

    def type(self, line, *expected):
        """Enters a command at the terminal and returns its output, which must contain each expected text.

        Adds --test-networks when creating the member, since documentation addresses are not public.
        """
        self.commands.add(line)
        is_init = line.startswith("meshctl init") or (line.startswith("meshctl setup") and self._is_blank())
        option = f" --test-networks {PUBLIC_NETWORK}" if is_init else ""
        os.write(self._terminal, f"{line}{option}\n".encode())
        output = self._read_until_prompt()
        for text in expected:
            assert text in " ".join(output.split()), f"{self.name}: no {text!r} after: {output}"
        if is_init or line == "meshctl key":
            self.key_line = re.findall(r"^correomesh1 .*$", output, re.M)[-1]  # skips an echoed paste
        return output

    def answer(self, text):
        """Answers the question that was left for LATER. Returns the rest of the command's output."""
        os.write(self._terminal, f"{text}\n".encode())
        return self._read_until_prompt()

    def press_ctrl_c(self):
        """Interrupts a command started by another thread."""
        os.write(self._terminal, b"\x03")

    def type_until(self, line, *expected):
        return wait_until(
            f"`{line}` prints {expected}", lambda: self.type(line, *expected), SECONDS, interval=4
        )

    def relay_queue(self):
        return self.sh_in_meshd_env("postqueue -j -c /etc/meshd-relay/*")

    def has_vpn(self):
        return "mesh" in self.sh("ip link; nft list tables")

    def diagnostics(self):
        state = self.sh_in_meshd_env("meshctl status; journalctl -n 40 -u 'meshd*'", check=False)
        return f"\n=== {self.name}\n{self.transcript[-4000:]}\n{state}"


class ImageMember(Member):
    """A Member with `engine` (podman or docker) installed and the image loaded, as if built in /root."""

    server = "Postfix"  # the answer when setup asks which mail server is used

    def __init__(self, world, name, number, root, image, engine):
        super().__init__(world, name, number, root)
        self.engine = engine
        self.answers |= {"Which one do you use?": self.server, "Paths to your mail server": "none"}
        self.answers["Which domains"] = self.domain  # the image has no default to offer
        self._image = image
        shutil.copy(SOURCE / "compose.yaml", self.path("/root"))

    def log_in(self):
        self.wait_until_booted()
        self.sh("mount --bind /proc/sys/net /proc/sys/net && mount -o remount,bind,rw /proc/sys/net")
        root = os.path.dirname(ROOT_KEY)
        anchor = f"{root}:{root}"  # the container has to find and trust the World's root zone too
        if self.engine == "podman":
            self.install_packages("podman crun containernetworking-plugins iptables")
            container.configure_podman(self)
            self.write("/etc/containers/mounts.conf", f"{anchor}\n")
        else:
            self.write("/etc/docker/daemon.json", '{"storage-driver": "vfs"}')
            self.write("/root/compose.override.yaml", f"services: {{correomesh: {{volumes: ['{anchor}']}}}}")
            self.install_packages("'^docker(.io|-cli|-compose)$' nftables")
        self.load_image(self._image)
        super().log_in()

    def load_image(self, archive):
        shutil.copy(archive, self.path("/root/image.tar"))
        self.sh(f"{self.engine} load -i /root/image.tar && rm /root/image.tar")

    def install_packages(self, packages):
        self.sh(f"apt-get -qq -y --no-install-recommends install {packages}")

    def sh_in_meshd_env(self, line, check=True):
        return self.run(self.engine, "exec", "correomesh", "sh", "-c", line, check=check)


class ContainerMember(ImageMember):
    """Runs Postfix in a separate container."""

    server = "container"

    def start_server(self):
        self.sendmail = f"{self.engine} exec -i {container.NAME} sendmail"
        self.sh("systemctl stop postfix postfix@- && touch /var/log/mail.log")
        container.containerize_postfix(self, self.engine)
        container.start(self, 25, self.engine)

    def move_server(self, output):
        change = re.search(r"with -p ([0.]+:)?(\d+):25 instead of -p ([0.]+:)?25:25", output)
        container.start(self, int(change[2]), self.engine)


class EximMember(ImageMember):
    """Runs Debian's Exim instead of Postfix."""

    server = "Exim"

    def start_server(self):
        self.install_packages("exim4-daemon-light")
        path = "/etc/exim4/update-exim4.conf.conf"
        self.write(
            path,
            f"{self.read(path)}dc_eximconfig_configtype='internet'\ndc_other_hostnames='{self.domain}'\n"
            "dc_local_interfaces=''\ndc_localdelivery='maildir_home'\n",
        )
        self.sh("systemctl restart exim4")

    def move_server(self, output):
        main, router = re.findall(r"^  (\w+ = .*)$", output, re.M)
        path = re.search(r"/etc/exim4/[\w.]+", output)[0]
        self.write(path, f"{main}\n" + self.read(path).replace("\ndnslookup:\n", f"\ndnslookup:\n{router}\n"))
        self.sh("systemctl restart exim4")
