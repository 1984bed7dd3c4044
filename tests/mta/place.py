# SPDX-License-Identifier: GPL-3.0-or-later
"""A place for one real Postfix that leaves nothing behind: mounts, network and processes of its own. Tests are functions
named in sentences; their results are printed as TAP."""
import difflib
import os
import shutil
import socket
import struct
import subprocess
import sys
import threading
import time
import traceback

INSIDE = "MESH_TEST_INSIDE"
SECONDS = 40
LOGS = "/var/log/mail.log", "/var/log/exim4/mainlog", "/var/log/exim4/paniclog"


def sh(*argv, check=True, **options):
    done = subprocess.run(argv, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False, **options)
    if check and done.returncode:
        raise AssertionError(f"{' '.join(argv)}: status {done.returncode}: {done.stdout}")
    return done


def skip(why):
    print("1..0 # SKIP " + why)
    sys.exit(0)


def enter(programs):
    """Starts this script again in namespaces of its own. When it ends, the kernel ends all that was started there."""
    if os.environ.get(INSIDE):
        sh("mount", "-t", "tmpfs", "-o", "mode=0755", "tests", "/mnt")
        return
    if os.geteuid() != 0:
        skip("needs root for namespaces")
    for program in programs:
        if not shutil.which(program, path="/usr/sbin:/usr/bin:/sbin:/bin"):
            skip("needs " + program)
    if subprocess.run(["unshare", "-mnpf", "true"], stderr=subprocess.DEVNULL, check=False).returncode:
        skip("needs namespaces")
    os.environ[INSIDE] = "1"
    os.execvp("unshare", ["unshare", "-mnpf", "--mount-proc", "--kill-child", "--propagation", "private", sys.executable, *sys.argv])


def own(*paths, layers=()):
    """What is written there is gone with the test. Layers: directories that lie over it."""
    for path in paths:
        place = "/mnt/" + path.strip("/").replace("/", "-")
        os.makedirs(place)
        os.makedirs(place + ".work")
        lower = ":".join((*layers, path))
        sh("mount", "-t", "overlay", "overlay", "-o", f"lowerdir={lower},upperdir={place},workdir={place}.work", path)


def readable(path):
    """A copy that user meshd can read, wherever the project was cloned to."""
    return shutil.copytree(path, "/mnt/readable")


def empty(*paths):
    """As own, but nothing is there at first."""
    for path in paths:
        sh("mount", "-t", "tmpfs", "-o", "mode=0755", "tests", path)


def write(path, text, mode=0o644):
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)
    os.chmod(path, mode)


def addresses(*texts):
    """All on lo: who connects from one to another looks like two machines."""
    sh("ip", "link", "set", "lo", "up")
    for text in texts:
        sh("ip", "address", "add", text, "dev", "lo", *(["nodad"] if ":" in text else []))


def wait_for(condition, what, seconds=SECONDS):
    end = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < end, f"{what}: not within {seconds} s"
        time.sleep(0.05)


# --- Postfix -----------------------------------------------------------------------------------------------------

def install_postfix(**settings):
    """As its package does for a server on the Internet, in directories of the test's own."""
    own("/etc", "/home", "/var/mail")
    sh("mount", "-t", "tmpfs", "-o", "mode=0755", "tests", "/var/spool/postfix")
    sh("mount", "-t", "tmpfs", "-o", "mode=0755", "tests", "/var/lib/postfix")
    if os.path.exists("/dev/log"):
        sh("mount", "--bind", "/dev/null", "/dev/log")
    shutil.chown("/var/lib/postfix", "postfix", "postfix")
    owners = {"$mail_owner": "postfix", "$setgid_group": "postdrop", "-": "root"}
    with open("/etc/postfix/postfix-files", encoding="ascii") as files:
        rows = [line.strip().split(":") for line in files if line.startswith("$queue_directory/")]
    for path, _, owner, group, mode, _ in rows:
        directory = "/var/spool/postfix/" + path.partition("/")[2]
        os.mkdir(directory)
        shutil.chown(directory, owners.get(owner, owner), owners.get(group, group))
        os.chmod(directory, int(mode, 8))
    for name, stock in (("main.cf", "main.cf.debian"), ("master.cf", "master.cf.dist")):
        shutil.copy("/usr/share/postfix/" + stock, "/etc/postfix/" + name)
    shutil.rmtree("/etc/meshd", ignore_errors=True)
    write("/mnt/service", "#!/bin/sh\necho $* >>/mnt/services\n", mode=0o755)  # nothing here was started by an init system
    sh("mount", "--bind", "/mnt/service", "/usr/sbin/service")
    settings = {"mynetworks": "127.0.0.0/8 [::ffff:127.0.0.0]/104 [::1]/128", "compatibility_level": "3.6", "alias_maps": "",
                "smtpd_relay_restrictions": "permit_mynetworks permit_sasl_authenticated defer_unauth_destination",
                "alias_database": "", "smtpd_peername_lookup": "no", "recipient_delimiter": "+", "maillog_file": "/var/log/mail.log",
                "maillog_file_prefixes": "/var", **settings}
    sh("postconf", "-e", *(f"{name} = {value}" for name, value in settings.items()))
    own("/var/log")


def settle():
    """Every Postfix program waits until main.cf is 2 s old: it is from now on."""
    for name in ("main.cf", "master.cf"):
        os.utime("/etc/postfix/" + name, (time.time() - 10,) * 2)
    with open("/var/spool/postfix/quick-start", "w", encoding="ascii"):
        pass


def start_postfix():
    settle()
    sh("/usr/lib/postfix/configure-instance.sh", "-", check=False)
    sh("postfix", "start")


def restart_postfix():
    sh("postfix", "stop")
    start_postfix()


# --- Exim --------------------------------------------------------------------------------------------------------

def install_exim(beside, hostname, interfaces, split):
    """As its package does. It is unpacked in `beside`, since it can't be installed where Postfix is."""
    packages = [os.path.join(beside, name) for name in ("exim4-daemon-light", "exim4-config", "exim4-base")]
    if not all(map(os.path.isdir, packages)):
        skip("needs Exim: dev/install-packages")
    own("/usr", layers=[package + "/usr" for package in packages])
    own("/etc", layers=[package + "/etc" for package in packages[1:]])
    sh("groupadd", "-g", "64400", "Debian-exim")
    sh("useradd", "-u", "64400", "-g", "64400", "-d", "/var/spool/exim4", "Debian-exim")
    own("/var/spool", "/var/log")
    empty("/home", "/run")
    for path in ("/var/spool/exim4", "/var/log/exim4"):
        sh("install", "-d", "-o", "Debian-exim", "-g", "Debian-exim", "-m", "750", path)
    os.mkdir("/var/lib/exim4")
    shutil.rmtree("/etc/meshd", ignore_errors=True)
    write("/etc/mailname", hostname + "\n")
    write("/etc/aliases", "postmaster: root\n")
    write("/etc/exim4/update-exim4.conf.conf", f"""dc_eximconfig_configtype='internet'
dc_other_hostnames='{hostname}'
dc_local_interfaces='{interfaces}'
dc_readhost=''
dc_relay_domains='old.test'
dc_minimaldns='false'
dc_relay_nets=''
dc_smarthost=''
CFILEMODE='644'
dc_use_split_config='{split}'
dc_hide_mailname=''
dc_mailname_in_oh='true'
dc_localdelivery='mail_spool'
""")
    write("/mnt/service", "#!/bin/sh\nexec /etc/init.d/$1 $2\n", mode=0o755)
    sh("mount", "--bind", "/mnt/service", "/usr/sbin/service")


def install_meshd(program, conf):
    """And a meshctl that answers what stands in /mnt/meshctl.COMMAND."""
    os.environ["PATH"] = "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
    sh("mount", "-t", "tmpfs", "-o", "mode=0755", "tests", "/usr/local/bin")
    os.symlink(os.path.abspath(program), "/usr/local/bin/meshd")
    write("/usr/local/bin/meshctl", '#!/bin/sh\nshift 2\nword=$1\nshift\necho "$*" >>/mnt/asked\ncat "/mnt/meshctl.$word"\n', mode=0o755)
    write("/mnt/asked", "", mode=0o666)
    os.makedirs("/etc/meshd/libre")
    for name, text in {"meshd.conf": conf, "friends": "", "domains": "", "denied": ""}.items():
        write(f"/etc/meshd/libre/{name}", text)


# --- SMTP --------------------------------------------------------------------------------------------------------

def converse(*commands, to, source, port=25):
    """The whole answer to each command, the greeting first."""
    answers = []
    with socket.create_connection((to, port), SECONDS, (source, 0)) as connection:
        stream = connection.makefile("rb")
        for command in (None,) + commands:
            if command is not None:
                connection.sendall(command.encode() + b"\r\n")
            lines = [stream.readline()]
            while lines[-1][3:4] == b"-":
                lines.append(stream.readline())
            answers.append(b"".join(lines).decode().strip())
    return answers


def rcpt(address, **where):
    return converse("EHLO stranger.example", "MAIL FROM:<>", f"RCPT TO:<{address}>", **where)[-1]


def send(address, text="x", **where):
    answers = converse("EHLO stranger.example", "MAIL FROM:<x@stranger.example>", f"RCPT TO:<{address}>", "DATA",
                       f"Subject: x\r\n\r\n{text}\r\n.", **where)
    assert answers[-1].startswith("250"), answers


# --- DNS ---------------------------------------------------------------------------------------------------------

def answer_names(records):
    """{(name, type): data}: all that there is in DNS. Types: 1 A, 15 MX (data: a host)."""
    def pack(name):
        return b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + b"\0"

    def serve(server):
        while True:
            question, client = server.recvfrom(512)
            end, labels = 12, []
            while question[end]:
                labels.append(question[end + 1:end + 1 + question[end]].decode())
                end += 1 + question[end]
            name, kind = ".".join(labels).lower(), question[end + 2]
            data = records.get((name, kind))
            if data is not None:
                data = socket.inet_aton(data) if kind == 1 else b"\0\x0a" + pack(data)
            status = 0 if any(name == known for known, _ in records) else 3
            reply = question[:2] + bytes([0x85, 0x80 | status]) + struct.pack(">HHHH", 1, data is not None, 0, 0) + question[12:end + 5]
            if data is not None:
                reply += b"\xc0\x0c" + struct.pack(">HHIH", kind, 1, 60, len(data)) + data
            server.sendto(reply, client)

    server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    server.bind(("127.0.0.1", 53))
    threading.Thread(target=serve, args=(server,), daemon=True).start()
    write("/etc/resolv.conf", "nameserver 127.0.0.1\n")


# --- results -----------------------------------------------------------------------------------------------------

def equal(got, wanted):
    if isinstance(got, str) and got.count("\n") > 1:
        assert got == wanted, "\n".join(difflib.unified_diff(wanted.splitlines(), got.splitlines(), "wanted", "got", n=0))
    assert got == wanted, f"got {got!r}, wanted {wanted!r}"


def begins(text, start):
    assert text.startswith(start), f"wanted {start!r}, got {text!r}"


def comment(text):
    """So that a reader of TAP passes over it."""
    return "\n".join("# " + line for line in text.splitlines())


def run(tests):
    """They run in order, and each builds upon those before it."""
    print(f"1..{len(tests)}", flush=True)
    failed = 0
    for number, test in enumerate(tests, 1):
        began = time.monotonic()
        try:
            assert not failed, "not tried, since one before it failed"
            test()
        except Exception:  # pylint: disable=broad-except
            failed += 1
            print("\n".join("# " + line for line in traceback.format_exc().splitlines()))
            for path in LOGS if failed == 1 else ():
                if os.path.exists(path):
                    with open(path, encoding="utf-8", errors="replace") as log:
                        print("\n".join("# " + line.rstrip() for line in log.readlines()[-40:]))
        print(f"{'not ok' if failed else 'ok'} {number} - {test.__name__} # {time.monotonic() - began:.1f} s", flush=True)
    return 1 if failed else 0
