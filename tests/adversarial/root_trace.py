# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a command as root under strace, and reports wherever root depends on another account.

Each report has the form "PROGRAM ACTION SUBJECT", and stands for one of these:

- root looks up a path that another account can replace, even if nothing is there at the moment
- root opens or runs a file that another account can write
- root looks at another process in /proc
- root starts a program as another account, without a new session (the action is "shares-terminal")
"""

import dataclasses
import itertools
import os
import re
import stat

CALLS = "%file,%process,fchdir,connect,bind,setsid,setuid,setreuid,setresuid"
# -D returns when the command ends, even if it started a daemon. -y shows the path of each descriptor.
STRACE = f"strace -D -ff -y -qq -s 999 --seccomp-bpf -e signal=none -e trace={CALLS}"

_CALL = re.compile(r"^(\w+)\((.*)\) += (\S+)", re.M)
# A path is the first argument, follows a directory's descriptor, or is a socket's address.
_PATH = re.compile(r'(?:<([^<>]*)>, |^|sun_path=)"([^"]+)"')
_KERNEL_DIRECTORIES = ("/proc", "/sys")
_numbers = itertools.count()


@dataclasses.dataclass
class Process:
    uid: int = 0  # effective
    program: str = "sh"
    cwd: str = "/"
    has_own_session: bool = False
    is_ours: bool = True  # false for systemctl and the other projects' daemons that it starts

    def execute(self, path, arguments):
        self.program = os.path.basename(path)
        if self.program in ("systemctl", "master", "postfix", "postfix-script"):
            self.is_ours = False
        elif self.program.startswith("mesh") or re.search(r'"(/usr/local/share/meshd|/etc/tinc)/', arguments):
            self.is_ours = True


def _others_can_write(status):
    is_group_writable = status.st_mode & stat.S_IWGRP and status.st_gid != 0
    return bool(status.st_uid != 0 or is_group_writable or status.st_mode & stat.S_IWOTH)


def _action_of(call):
    return "stat" if re.search("stat|access|readlink|getxattr", call) else re.sub("at2?$", "", call)


class RootTrace:
    """Collects the reports for one machine in `reports`, a {report: command} dict."""

    def __init__(self, machine):
        self.machine, self.reports = machine, {}
        self._last_seen = {}  # path: lstat() result, for files that a command has deleted
        self._created = set()  # the paths that root has created exclusively

    def run(self, line):
        """Runs a shell command line, and returns its output. Fails if the command does."""
        directory = f"/run/trace{next(_numbers)}"
        self.machine.sh(f"mkdir {directory}")
        # A pipe would stay open for as long as strace follows a daemon.
        traced = (
            f'{STRACE} -o {directory}/pid sh -c "echo \\$\\$ >{directory}/first; $0" >{directory}/output 2>&1'
        )
        status = self.machine.run("sh", "-c", f"{traced}; echo $?", line).strip()
        output = self.machine.read(f"{directory}/output")
        assert status == "0", f"{line}: status {status}: {output}"
        for report in self._follow(directory, self.machine.read(f"{directory}/first").strip(), Process()):
            self.reports.setdefault(re.sub(r"/\d+\b", "/N", report), line)
        return output

    def _follow(self, directory, pid, process):
        """Yields the reports for a process and its descendants."""
        log = self.machine.path(f"{directory}/pid.{pid}")
        if not os.path.exists(log):  # a daemon's child that has only just started
            return
        with open(log, encoding="ascii") as file:
            calls = _CALL.findall(file.read())
        for call, arguments, result in calls:
            if call in ("clone", "clone3", "fork", "vfork"):
                yield from self._follow(directory, result, dataclasses.replace(process))
            elif call == "setsid":
                process.has_own_session = True
            elif call in ("setuid", "setreuid", "setresuid"):
                uid = int(arguments.split(", ")[0 if call == "setuid" else 1])
                if result == "0" and uid != -1:
                    process.uid = uid
            elif call == "fchdir":
                process.cwd = re.search("<(.*)>", arguments)[1]
            else:
                yield from self._check_call(pid, process, call, arguments, result)

    def _check_call(self, pid, process, call, arguments, result):
        action, has_failed = _action_of(call), result == "-1"
        names = _PATH.findall(arguments)
        if call in ("rename", "link", "symlink"):  # the second argument is a path too
            names += [("", arguments.split('"')[3])]
        if action == "symlink":  # the first is only stored
            names = names[1:]
        for directory, name in names:
            path = os.path.join(directory or process.cwd, name)
            if process.uid == 0 and not has_failed and (action == "mkdir" or "O_EXCL" in arguments):
                self._created.add(os.path.normpath(path))
            if process.program == "rm" and directory not in ("", process.cwd):
                continue  # rm -r descends by descriptor, and follows no link
            is_used = action in ("open", "execve") and "O_DIRECTORY" not in arguments
            if process.uid == 0 and process.is_ours and self._is_exposed(pid, path, is_used):
                yield f"{process.program} {action} {os.path.normpath(path)}"
            if action == "chdir" and not has_failed:
                process.cwd = path
            if action == "execve" and not has_failed:
                if process.uid != 0 and process.is_ours and not process.has_own_session:
                    yield f"{process.program} shares-terminal {os.path.basename(path)}"
                process.execute(path, arguments)

    def _lstat(self, path):
        try:
            self._last_seen[path] = os.lstat(self.machine.path(path) + ("/" if path == "" else ""))
        except OSError:
            pass
        return self._last_seen.get(path)

    def _is_exposed(self, pid, path, is_used):
        """Resolves `path` one name at a time, as the kernel does."""
        if other := re.match(r"/proc/(\d+)\b", path):
            return other[1] != pid
        here, names = "", path.split("/")
        while names and here not in _KERNEL_DIRECTORIES:
            name, parent = names.pop(0), self._lstat(here)
            if parent is None:
                return False
            if name in ("", "."):
                continue
            here = os.path.normpath(f"{here}/{name}").rstrip("/")
            # In a directory like /tmp, others can take any name that root has not taken first.
            is_protected = parent.st_uid == 0 and parent.st_mode & stat.S_ISVTX and here in self._created
            if _others_can_write(parent) and not is_protected:
                return True
            if os.path.islink(self.machine.path(here)) and here:
                target = os.path.join(os.path.dirname(here), os.readlink(self.machine.path(here)))
                here, names = "", target.split("/") + names
        file = self._lstat(here) if is_used and not names else None
        return file is not None and stat.S_ISREG(file.st_mode) and _others_can_write(file)
