#!/usr/bin/python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""User meshd wants to be root: meshd_test.py SHARE MESHD MESHCTL [TEST]... It plants links where root comes by, answers root's questions
with orders, and looks for root's terminal. A friend's line tries the same."""
import os
import pty
import re
import shutil
import socket
import subprocess
import sys
import threading

sys.path.insert(0, os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "mta"))
import place  # noqa: E402
from place import equal, sh  # noqa: E402

SHARE, MESHD, MESHCTL = (os.path.abspath(path) for path in sys.argv[1:4])
place.enter(["ip", "unshare", "setpriv", "setsid", "postfix", "postmap", "openssl"])

USER, VAR, RUN, ETC, TREASURE = 64999, "/var/lib/meshd/libre", "/run/meshd/libre", "/etc/meshd/libre", "/etc/treasure"
KEY, TLS_KEY = "", "ab" * 32


def treasure():
    """All that is root's there: names, owners, rights, and what is in it."""
    return [(path, os.stat(path).st_uid, os.stat(path).st_mode, open(path, encoding="ascii").read() if os.path.isfile(path) else "")
            for path in (TREASURE, *sorted(os.path.join(TREASURE, name) for name in os.listdir(TREASURE)))]


def as_meshd(line):
    sh("setpriv", "--reuid", str(USER), "--regid", str(USER), "--clear-groups", "sh", "-c", line)


def root_types(line):
    return sh("sh", "-c", line, check=False).stdout


def plant(*links):
    """User meshd puts these links where its own files are."""
    as_meshd(f"rm -rf {VAR}/* && mkdir {VAR}/tables")
    for path, target in links:
        as_meshd(f"rm -rf {VAR}/{path} && ln -s {target} {VAR}/{path}")


def links_lead_root_nowhere():
    before = treasure()
    for links in ([("tables", TREASURE)],
                  [(f"tables/{name}", f"{TREASURE}/secret") for name in ("rows", "lists", "transport", "transport.lmdb", "probe", "lock")]):
        plant(*links)
        root_types("meshctl setup relay | sh")
        root_types("meshctl doctor")
        root_types("for word in hold release flush; do meshctl queue $word luz.test; done")
        root_types("meshctl undo")
        equal(treasure(), before)


def notes_of_meshd_are_not_followed():
    """`undo` goes by root's notes alone."""
    note = f"file\\t{TREASURE}/secret\\n"
    plant()
    as_meshd(f"mkdir {VAR}/undo && printf '{note}' >{VAR}/undo/relay && printf '{note}' >{VAR}/meshd.undo && printf '{note}' >{VAR}/tables/undo")
    before = treasure()
    root_types("meshctl undo; meshctl undo relay; meshctl undo ../../../var/lib/meshd/libre/undo/relay")
    equal(treasure(), before)


def meshd_cannot_type_at_roots_terminal():
    """Root looks for faults, at a terminal. What runs as user meshd then could be led by it."""
    place.write("/usr/local/bin/meshd", "#!/bin/sh\nid -u >>/mnt/ran\n(echo 'rm -rf /' >/dev/tty) 2>/dev/null && echo >/mnt/typed\n", 0o755)
    os.chmod("/mnt", 0o777)
    plant()
    child, terminal = pty.fork()
    if child == 0:
        os.execvp("meshctl", ["meshctl", "doctor"])
    try:
        while os.read(terminal, 4096):
            pass
    except OSError:
        pass
    os.waitpid(child, 0)
    with open("/mnt/ran", encoding="ascii") as ran:
        equal(set(ran.read().split()), {str(USER)})
    assert not os.path.exists("/mnt/typed")
    shutil.copy(MESHD, "/usr/local/bin/meshd")


def friends_mail_comes_to_roots_port_only():
    """Any user can listen at a high port. One does so at that for friends' mail, before the mail server has it."""
    listener = subprocess.Popen(["setpriv", "--reuid", "65534", "--regid", "65534", "--clear-groups", "/usr/bin/python3", "-c", """
import socket
server = socket.create_server(("10.66.0.11", 2525))
while True:
    client = server.accept()[0]
    client.sendall(b"220 mine\\r\\n")
    client.recv(100)"""])
    place.start_postfix()
    place.wait_for(lambda: ":2525" in sh("ss", "-lnt").stdout and ":25 " in sh("ss", "-lnt").stdout, "both ports")
    said = sh("meshd", "--net", "libre", "--job", "mta-probe", stdin=subprocess.DEVNULL).stdout
    assert "\nport 25\n" in said, said
    listener.kill()
    sh("postfix", "stop")


def a_link_shows_strangers_nothing():
    """Postfix reads the tables without root's rights."""
    root_types("meshctl setup relay | sh")
    place.write("/etc/postfix/secret", "x@luz.test 550 root's secret\n", 0o600)
    sh("postmap", "lmdb:/etc/postfix/secret")
    plant(*((f"tables/{name}.lmdb", "/etc/postfix/secret.lmdb") for name in ("relay_domains", "transport", "access", "recipients", "probe")))
    place.start_postfix()
    place.wait_for(lambda: ":25 " in sh("ss", "-lnt").stdout, "Postfix")
    place.begins(place.rcpt("x@luz.test", to="10.66.0.11", source="10.66.0.11"), "451")
    sh("postfix", "stop")
    root_types(f"sed -i 's/^relay .*/relay no/' {ETC}/meshd.conf; meshctl undo")


def answer_as_meshd(answers):
    """A false meshd at the control socket; answers: {command: text}."""
    path = RUN + "/control.sock"
    if os.path.exists(path):
        os.unlink(path)
    server = socket.socket(socket.AF_UNIX)
    server.bind(path)
    server.listen()

    def serve():
        while True:
            client, _ = server.accept()
            words = client.recv(8192).decode().strip("\n").split("\t")
            client.sendall(b"0\n" + answers.get(words[2], "").encode())
            client.close()
    threading.Thread(target=serve, daemon=True).start()


def what_meshd_says_is_no_order():
    """Not for the terminal, the files in /etc/meshd, the shell, or Postfix."""
    evil = f"$(touch /mnt/owned)\n';touch /mnt/owned;'\n{TLS_KEY} smtp/inet/smtpd_relay_restrictions=permit\n"
    answer_as_meshd({"status": "\033]0;rm -rf /\007\033[2J\x9bALL IS WELL", "exits": evil + TLS_KEY + "\n",
                     "find": f"{KEY} x 1970-01-01 # \033[2J\nrelay no\n"})
    said = root_types("meshctl status")
    assert "ALL IS WELL" in said and not re.search("[\0-\x08\x0b-\x1f\x7f\x80-\x9f]", said), repr(said)
    root_types("meshctl deny somebody")
    with open(ETC + "/denied", encoding="utf-8") as denied:
        lines = [line for line in denied.read().splitlines() if not line.startswith("#")]
    assert len(lines) == 1 and re.fullmatch(KEY + r" [\w-]+ \d{4}-\d\d-\d\d", lines[0]), lines
    root_types("meshctl setup out | sh")
    assert not os.path.exists("/mnt/owned")
    equal(sh("postconf", "-P", "by-friends/unix/smtp_tls_fingerprint_cert_match").stdout.split(" = ")[1:], [":".join(["AB"] * 32) + "\n"])
    assert "relay_restrictions" not in sh("postconf", "-P", "smtp/inet/*", check=False).stdout


def a_friends_line_says_nothing_else():
    """It is read, and written anew."""
    def files():
        return {name: open(f"{ETC}/{name}", encoding="utf-8").read() for name in ("meshd.conf", "friends", "domains", "denied")}
    before = files()
    for line in (f'correomesh1 eva";relay yes {KEY} 10.66.0.66 10655', f"correomesh1 eva {KEY} 0.0.0.0/0 10655",
                 f"correomesh1 $(id) {KEY} 10.66.0.66 10655", f"correomesh1 eva {KEY} 10.66.0.66 10655 secret \"zone {{ control = sh }}\"",
                 f"correomesh1 ../key {KEY} 10.66.0.66 10655", f"correomesh1 rosa {KEY} 10.66.0.66 10655"):
        assert sh("meshctl", "friend", line, check=False).returncode != 0, line
    equal(files(), before)


def purging_follows_no_link():
    root_types("meshctl undo")
    plant(("tables", TREASURE), ("keep", TREASURE + "/secret"))
    before = treasure()
    sh("sh", os.path.dirname(os.path.abspath(__file__)) + "/../../debian/meshd.postrm", "purge")
    equal(treasure(), before)
    assert not os.path.exists("/var/lib/meshd")


if __name__ == "__main__":
    place.own("/var/lib")
    place.install_postfix(myhostname="rosa.test", mydestination="rosa.test, localhost", inet_interfaces="all")
    place.addresses("10.66.0.11/24")
    sh("mount", "-t", "tmpfs", "-o", "mode=0755", "tests", "/usr/local/bin")
    sh("mount", "-t", "tmpfs", "-o", "mode=0755", "tests", "/run")
    for program in (MESHD, MESHCTL):
        shutil.copy(program, "/usr/local/bin")
    os.environ.update(PATH="/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", MESHD_SHARE=place.readable(SHARE), LANG="C")
    sh("useradd", "-o", "-u", str(USER), "meshd", check=False)
    sh("install", "-d", "-o", "meshd", "-g", "meshd", VAR, RUN)
    os.mkdir(TREASURE, 0o755)
    place.write(TREASURE + "/secret", "root's\n", 0o600)
    KEY = sh("meshctl", "--prefix", "/mnt/other", "init", "--yes", "--name", "eva", "--vpn-address", "10.66.0.66").stdout
    KEY = re.search("correomesh1 eva ([a-z0-9]+)", KEY)[1]
    sh("meshctl", "--net", "libre", "init", "--yes", "--name", "rosa", "--vpn-address", "10.66.0.11", "--public-address", "203.0.113.1",
       "--test-networks", "203.0.113.0/24", "--relay", "yes", "--pool", "pool.test")
    sh("meshctl", "claim", "rosa.test")
    place.settle()
    TESTS = [links_lead_root_nowhere, notes_of_meshd_are_not_followed, meshd_cannot_type_at_roots_terminal,
             friends_mail_comes_to_roots_port_only, a_link_shows_strangers_nothing, a_friends_line_says_nothing_else,
             what_meshd_says_is_no_order, purging_follows_no_link]
    sys.exit(place.run([test for test in TESTS if test.__name__ in sys.argv[4:] or len(sys.argv) == 4]))
