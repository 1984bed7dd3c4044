# SPDX-License-Identifier: GPL-3.0-or-later
"""The real MTAs under test, each installed in a sandbox as the mail server of rosa.test.

meshd does not run. The tests take its place: they call the driver as meshd does, and the setup scripts as
meshctl does. All hosts are addresses of the one sandbox.
"""

import collections
import contextlib
import hashlib
import os
import re
import shutil
import subprocess

from tests.mta import fake_dns, fake_smtp
from tests.mta.fake_dns import MX, A
from tests.support import sandbox
from tests.support.build import UNPACKED
from tests.support.sandbox import SCRATCH, read, run, write

VPN, PUBLIC = "10.66.0.11", "203.0.113.1"  # of the MTA under test
FRIEND = "10.66.0.12"  # in the VPN; relays this server's outbound mail
CLIENT, SENDER_MX = "198.51.100.9", "198.51.100.25"  # on the Internet; the second is the MX of sender.example
ETC, VAR = "/etc/meshd/libre", "/var/lib/meshd/libre"
RELAY_ETC = "/etc/meshd-relay/libre"
KEY = "kx4t7m2qv5wd3ayz"
VALID_KEY = "aoqqpp7tzyil4hlq3umoos6atft6jvrqtosq2xy53sdgiesvgg4insunsq"  # SPEC 14
PROBE_HOST = "rosa-kx4t.pool.test"
MESHD_UID = "64999"
UNKNOWN_PIN = "ab" * 32

# Keyword arguments for tests.support.smtp.
FROM_INTERNET = {"to": PUBLIC, "source": CLIENT}
FROM_LOCALHOST = {"to": "127.0.0.1", "source": "127.0.0.1"}

RECORDS = {
    ("sender.example", MX): "mx.sender.example",
    ("mx.sender.example", A): SENDER_MX,
    ("newcomer.test", MX): "mx.pool.test",
    ("mx.pool.test", A): PUBLIC,
    (f"{KEY}.pool.test", MX): "ana.out.pool.test",
    ("ana.out.pool.test", A): FRIEND,
}

QueueStats = collections.namedtuple("QueueStats", "messages kib oldest cause reason")


def wait_until(what, predicate):
    """Is sandbox.wait_until() for things that take a fraction of a second."""
    __tracebackhide__ = True
    return sandbox.wait_until(what, predicate, seconds=60, interval=0.1)


class Mta:
    """What all MTAs share. Creating one installs it as its Debian package does, but does not start it."""

    name = None  # the value of `mta` in meshd.conf
    group = None  # the group that gives meshd access to it

    def __init__(self, build):
        self._build = build
        self.share = shutil.copytree(build.share, f"{SCRATCH}/share")  # user meshd may not reach the build
        self._add_network()
        sandbox.overlay("/var/lib")
        self._install()
        fake_dns.serve(RECORDS)
        self._install_meshd()

    def _install(self):
        raise NotImplementedError

    def _add_network(self):
        run("ip", "link", "add", "vpn", "type", "veth", "peer", "name", "lan")
        for device in ("vpn", "lan"):
            run("ip", "link", "set", device, "up")
        run("ip", "address", "add", f"{VPN}/24", "dev", "vpn")
        sandbox.add_addresses(f"{FRIEND}/24", f"{PUBLIC}/24", f"{CLIENT}/24")  # on lo, a whole /24 is local

    def _install_meshd(self):
        run("useradd", "-o", "-u", MESHD_UID, "meshd", check=False)
        run("useradd", "-m", "ana", check=False)
        run("install", "-d", "-o", MESHD_UID, "-m", "755", os.path.dirname(VAR), VAR)
        shutil.rmtree("/etc/meshd", ignore_errors=True)
        settings = f"name rosa\nmta {self.name}\nvpn_address {VPN}\npublic_address {PUBLIC}\npool pool.test\n"
        relay = "yes" if self.name in ("postfix", "exim") else "no"
        write(f"{ETC}/meshd.conf", settings + f"relay {relay}\ntest_networks 203.0.113.0/24\n")
        for name, text in {"friends": "", "domains": "rosa.test\n", "blocked": ""}.items():
            write(f"{ETC}/{name}", text)
        self.certificate = fake_smtp.Certificate("rosa")
        self.certificate.save(f"{ETC}/tls.pem")
        sandbox.tmpfs("/usr/local/bin")
        shutil.copy(self._build.path("agent/meshd-ingress"), "/usr/local/bin")
        shutil.copy(self._build.meshd, "/usr/local/bin/meshd")
        stub = f'#!/bin/sh\nshift 2\necho "$*" >>{SCRATCH}/meshctl.log\ncat "{SCRATCH}/meshctl.$1"\n'
        write("/usr/local/bin/meshctl", stub, mode=0o755)
        write(f"{SCRATCH}/meshctl.log", "", mode=0o666)

    @staticmethod
    def _replace_service_command(script):
        """Replaces service(8): nothing here was started by an init system."""
        write(f"{SCRATCH}/service", f"#!/bin/sh\n{script}\n", mode=0o755)
        run("mount", "--bind", f"{SCRATCH}/service", "/usr/sbin/service")

    # --- meshctl ---

    @staticmethod
    def stub_meshctl(command, output):
        """Sets what `meshctl COMMAND` prints when a script asks it."""
        write(f"{SCRATCH}/meshctl.{command}", output + "\n")

    @staticmethod
    def last_meshctl_call():
        return read(f"{SCRATCH}/meshctl.log").splitlines()[-1]

    def setup(self, part, *arguments, fails=False, **variables):
        """Runs the script of `meshctl setup PART`, with some variables replaced. Returns the output."""
        environment = {**os.environ, "MESHD_SHARE": self.share, "LANG": "C"}
        script = run(self._build.meshctl, "--net", "libre", "setup", part, "--print", env=environment).stdout
        variables = {"key": KEY, "relay": "yes", **variables}
        assignments = "".join(f"{name}='{value}'\n" for name, value in variables.items())
        script = script.replace("\n{\n", f"\n{assignments}{{\n", 1)
        return self._expect(run("sh", "-s", "--", *arguments, input=script, check=False), fails)

    def undo(self, *parts, fails=False, relay="no"):
        """Runs `meshctl undo PART...`. Returns the output."""
        environment = {**os.environ, "share": self.share, "etc": ETC, "relay": relay, "LANG": "C"}
        return self._expect(run("sh", f"{self.share}/undo.sh", *parts, env=environment, check=False), fails)

    @staticmethod
    def _expect(done, fails):
        print(done.stdout)
        assert (done.returncode != 0) == fails, done.stdout
        return done.stdout

    # --- TLS ---

    @staticmethod
    def pin_of(path):
        public_key = subprocess.check_output(["openssl", "pkey", "-in", path, "-pubout", "-outform", "DER"])
        return hashlib.sha256(public_key).hexdigest()

    @staticmethod
    def shown_pin(server_name):
        """Returns the pin of the key that port 25 shows after STARTTLS with this SNI (None: without)."""
        sni = f"-servername {server_name}" if server_name else "-noservername"
        pipeline = (
            f"openssl s_client -starttls smtp -connect {PUBLIC}:25 {sni} 2>/dev/null | openssl x509 -noout "
            "-pubkey | openssl pkey -pubin -outform DER | sha256sum"
        )
        return run("sh", "-c", pipeline).stdout.split()[0]

    # --- the driver ---

    def driver(self, verb, *lines, fails=False, as_root=False):
        """Runs the driver as meshd does: unprivileged, so that setgid bits have no effect.

        Returns the lines of its output, or its error message if it is expected to fail.
        """
        as_meshd = ["setpriv", "--reuid", MESHD_UID, "--regid", MESHD_UID, "--groups", self.group]
        done = subprocess.run(
            [*([] if as_root else [*as_meshd, "--no-new-privs"]), f"{self.share}/{self.name}/driver"]
            + [verb, VAR, ETC],
            input="".join(f"{line}\n" for line in lines),
            env={"PATH": "/usr/local/bin:/usr/bin:/bin"},
            capture_output=True,
            text=True,
            check=False,
        )
        assert (done.returncode != 0) == fails, done.stderr
        return done.stderr.strip() if fails else done.stdout.splitlines()

    def set_routes(self, *routes):
        """Sets routes, and the probe entry that meshd sends with them. Returns the unlisted routes."""
        return self.driver("set-routes", f"{PROBE_HOST} probe {KEY}", *routes)

    def queue(self, domain):
        """Returns the QueueStats of a domain, or None if no mail is queued for it."""
        for line in self.driver("list-queue", domain):
            if line.startswith(f"{domain} "):
                _, messages, kib, oldest, cause, reason = f"{line} ".split(" ", 5)
                return QueueStats(int(messages), int(kib), int(oldest), cause, reason.strip())
        return None

    def _is_idle(self):
        raise NotImplementedError

    def wait_until_idle(self):
        """Waits until no message is on its way in, or in a delivery attempt.

        An attempt shows its failure before it ends. Until then, a flush passes the message over, Exim can
        neither hold nor remove it, and Postfix may list it twice or not at all.
        """
        wait_until("no delivery is in progress", self._is_idle)

    def wait_for_deferral(self, domain):
        """Returns the QueueStats of a domain as soon as a delivery attempt has failed and ended."""

        def deferred():
            assert self._is_idle(), "a delivery is in progress"
            stats = self.queue(domain)
            assert stats, "the message has left the queue"
            return stats.cause != "none" and self._is_idle() and stats

        return wait_until(f"mail for {domain} is deferred", deferred)

    def wait_for_logged_deferral(self, recipient):
        """Is for mail that has no route of ours. Fails if the message bounces."""
        deferral = rf"== {recipient} .* defer|to=<{recipient}>.* status=deferred"
        wait_until(f"mail to {recipient} is deferred", lambda: re.search(deferral, read(self.log)))
        self.wait_until_idle()

    def wait_for_empty_queue(self, domain):
        wait_until(f"no mail is queued for {domain}", lambda: not self.queue(domain))

    def retry_now(self, domain):
        """Makes the MTA attempt delivery with the routes as they are now."""
        self.driver("flush", domain)

    @staticmethod
    def sendmail(sender, recipient, text="Subject: x\n\nx\n"):
        """Submits a message as a local user's program does."""
        run("sendmail", "-f", sender, recipient, input=text)

    @staticmethod
    def job(name, request):
        """Runs one of meshd's jobs, and returns its result."""
        return run("meshd", "--net", "libre", "--job", name, input=request).stdout


class Postfix(Mta):
    name, group = "postfix", "postdrop"
    log = "/var/log/mail.log"

    def _install(self):
        sandbox.overlay("/etc", "/home", "/var/mail", "/var/log")
        sandbox.tmpfs("/var/spool/postfix", "/var/lib/postfix")
        if os.path.exists("/dev/log"):
            run("mount", "--bind", "/dev/null", "/dev/log")
        shutil.chown("/var/lib/postfix", "postfix", "postfix")
        self._create_queue()
        shutil.copy("/usr/share/postfix/main.cf.debian", "/etc/postfix/main.cf")
        shutil.copy("/usr/share/postfix/master.cf.dist", "/etc/postfix/master.cf")
        self._replace_service_command(
            'if [ "$1" = postfix ] && postfix status; then postfix stop && postfix start; fi'
        )
        self._make_reload_wait()
        self.configure(
            myhostname="rosa.test",
            mydestination="rosa.test, localhost",
            inet_interfaces=f"127.0.0.1, {VPN}, {PUBLIC}",
            mynetworks="127.0.0.0/8 [::ffff:127.0.0.0]/104 [::1]/128",
            compatibility_level="3.6",
            smtpd_relay_restrictions="permit_mynetworks permit_sasl_authenticated defer_unauth_destination",
            alias_maps="",
            alias_database="",
            smtpd_peername_lookup="no",
            recipient_delimiter="+",
            in_flow_delay="0",
            address_verify_poll_count="30",  # by default, a probe that takes over 2 s gives 450
            maillog_file=self.log,
            maillog_file_prefixes="/var",
        )
        sandbox.show_logs_on_failure(self.log)

    @staticmethod
    def _make_reload_wait():
        """`postfix reload` only sends a signal. The old processes answer until the master has acted on it."""
        script = """#!/bin/sh
            old=
            [ "$1" != reload ] || old=$(pgrep -x 'qmgr|smtpd')
            /usr/sbin/postfix "$@" || exit
            for pid in $old; do while kill -0 "$pid" 2>/dev/null; do sleep 0.02; done; done\n"""
        sandbox.tmpfs("/usr/local/sbin")
        write("/usr/local/sbin/postfix", script, mode=0o755)

    @contextlib.contextmanager
    def client_before_reload(self):
        """Lets a client connect when the files have changed, just before Postfix is told of it."""
        wrapper = read("/usr/local/sbin/postfix")
        client = f"timeout 3 bash -c 'read -r _ </dev/tcp/{PUBLIC}/25'"
        hook = f'#!/bin/sh\n[ "$1" != status ] || {client}\n'
        write("/usr/local/sbin/postfix", wrapper.replace("#!/bin/sh\n", hook), mode=0o755)
        yield
        write("/usr/local/sbin/postfix", wrapper, mode=0o755)

    @staticmethod
    def _create_queue():
        owners = {"$mail_owner": "postfix", "$setgid_group": "postdrop", "-": "root"}
        for line in read("/etc/postfix/postfix-files").splitlines():
            if line.startswith("$queue_directory/"):
                path, _, owner, group, mode, _ = line.split(":")
                directory = path.replace("$queue_directory", "/var/spool/postfix")
                os.mkdir(directory)
                shutil.chown(directory, owners.get(owner, owner), owners.get(group, group))
                os.chmod(directory, int(mode, 8))
        write("/var/spool/postfix/quick-start", "")

    @staticmethod
    def postconf(*arguments):
        """Runs postconf, and backdates the files: every Postfix program waits until they are 2 s old."""
        output = run("postconf", *arguments).stdout.strip()
        run("touch", "-d", "-9 seconds", "/etc/postfix/main.cf", "/etc/postfix/master.cf")
        return output

    def configure(self, **parameters):
        """Edits main.cf as the operator would."""
        self.postconf("-e", *(f"{name} = {value}" for name, value in parameters.items()))

    def reconfigure(self, **parameters):
        self.configure(**parameters)
        run("postfix", "reload")

    def settings(self):
        return self.postconf("-n") + self.postconf("-M")

    def start(self):
        run("/usr/lib/postfix/configure-instance.sh", "-", check=False)
        run("postfix", "start")

    def install_amavis(self):
        """Installs it as its package does, and makes it the content filter, without XFORWARD."""
        package, state = UNPACKED / "amavisd-new", "/var/lib/amavis"
        copies = {
            "etc/amavis": "/etc/amavis",
            "usr/share/amavis": "/etc/amavis",
            "usr/share/perl5": "/etc/perl",
        }
        for source, target in copies.items():
            shutil.copytree(package / source, target, dirs_exist_ok=True)
        files = f"$pid_file = '{state}/pid'; $lock_file = '{state}/lock';"
        write("/etc/amavis/conf.d/50-user", f"$myhostname = 'mail.rosa.test'; $enable_db = 0; {files} 1;\n")
        write("/etc/mailname", "rosa.test\n")
        run("useradd", "-r", "-d", state, "amavis", check=False)
        run("install", "-d", "-o", "amavis", state, f"{state}/tmp", f"{state}/virusmails")
        back = "127.0.0.1:10025"
        self.postconf("-M", "smtp-amavis/unix=smtp-amavis unix - - n - 2 smtp")
        self.postconf("-M", f"{back}/inet={back} inet n - n - - smtpd")
        self.postconf("-P", f"{back}/inet/content_filter=")
        for stage in ("client", "recipient"):
            self.postconf("-P", f"{back}/inet/smtpd_{stage}_restrictions=permit_mynetworks,reject")
        self.configure(content_filter="smtp-amavis:[127.0.0.1]:10024")

    @staticmethod
    def start_amavis():
        names = sorted(os.listdir("/etc/amavis/conf.d"))
        options = [word for name in names for word in ("-c", f"/etc/amavis/conf.d/{name}")]
        run(UNPACKED / "amavisd-new/usr/sbin/amavisd", *options)
        wait_until("amavis listens", lambda: "127.0.0.1:10024" in run("ss", "-Hlnt").stdout)

    def use_certificate(self, certificate):
        """Installs a certificate for the operator's own name."""
        self.reconfigure(smtpd_tls_cert_file=certificate.chain, smtpd_tls_key_file=certificate.key)

    def trust_client(self, address):
        self.reconfigure(mynetworks=f"{self.postconf('-h', 'mynetworks')} {address}")

    def _is_idle(self):
        queues = "maildrop", "incoming", "active"  # in the order in which a message passes them
        return not any(os.listdir(f"/var/spool/postfix/{queue}") for queue in queues)

    def retry_now(self, domain):
        run("postfix", "reload")  # the queue manager remembers the route of its last recipient
        self.force_queue_run()

    @staticmethod
    def force_queue_run():
        run("postqueue", "-f")

    @staticmethod
    def empty_queue():
        run("postsuper", "-d", "ALL")

    def age_queue(self, domain):
        """Makes the next delivery attempt the last one."""

        def has_expired():
            self.driver("flush", domain)
            self.wait_until_idle()
            return not self.queue(domain)

        self.reconfigure(maximal_queue_lifetime="1s")
        wait_until("the mail has expired", has_expired)
        self.reconfigure(maximal_queue_lifetime="14d")


class Exim(Mta):
    """Unpacked in build/beside, since its packages conflict with Postfix."""

    name, group = "exim", "nogroup"
    log = "/var/log/exim4/mainlog"
    debconf = "/etc/exim4/update-exim4.conf.conf"

    def _install(self):
        packages = [UNPACKED / name for name in ("exim4-daemon-light", "exim4-config", "exim4-base")]
        assert all(package.is_dir() for package in packages), "Exim is missing: run dev/install-packages"
        sandbox.overlay("/usr", layers=[package / "usr" for package in packages])
        sandbox.overlay("/etc", layers=[package / "etc" for package in packages[1:]])
        sandbox.overlay("/var/spool", "/var/log", "/var/mail")
        sandbox.tmpfs("/home", "/run")
        user = "Debian-exim"
        run("groupadd", "-g", "64400", user)
        run("useradd", "-u", "64400", "-g", "64400", "-d", "/var/spool/exim4", user)
        for directory in ("/var/spool/exim4", "/var/log/exim4", "/run/exim4"):
            run("install", "-d", "-o", user, "-g", user, "-m", "750", directory)
        os.mkdir("/var/lib/exim4")
        write("/etc/mailname", "rosa.test\n")
        write("/etc/aliases", "postmaster: root\n")
        options = {
            "dc_eximconfig_configtype": "internet",
            "dc_other_hostnames": "rosa.test",
            "dc_local_interfaces": f"127.0.0.1 ; {VPN} ; {PUBLIC}",
            "dc_relay_domains": "old.test",
            "dc_relay_nets": "",
            "dc_minimaldns": "false",
            "dc_use_split_config": "false",
            "dc_localdelivery": "mail_spool",
            "CFILEMODE": "644",
        }
        write(self.debconf, "".join(f"{name}='{value}'\n" for name, value in options.items()))
        # Debian's init script sleeps for seconds between stop and start.
        self._replace_service_command(
            """set -e
            listens() { ss -Hlnt | grep -qF -e 127.0.0.1:25 -e 0.0.0.0:25; }
            update-exim4.conf
            [ ! -e /run/exim4/exim.pid ] || kill "$(cat /run/exim4/exim.pid)"
            while listens; do sleep 0.05; done
            exim4 -bd
            until listens && [ -s /run/exim4/exim.pid ]; do sleep 0.05; done"""
        )
        sandbox.show_logs_on_failure(self.log, "/var/log/exim4/paniclog")

    def configure(self, **options):
        """Edits update-exim4.conf.conf as the operator would."""
        for name, value in options.items():
            write(self.debconf, re.sub(f"{name}='.*'", f"{name}='{value}'", read(self.debconf)))

    @staticmethod
    def settings():
        paths = (os.path.join(top, name) for top, _, names in os.walk("/etc/exim4") for name in names)
        return {path: read(path) for path in paths}

    @staticmethod
    def start():
        run("service", "exim4", "restart")

    def _is_idle(self):
        """Only the daemon is left. Zombies don't count."""
        return int(run("pgrep", "-cx", "--runstates", "R,S,D", "exim4|sendmail", check=False).stdout) <= 1

    @staticmethod
    def force_queue_run():
        run("exim4", "-qf")

    @staticmethod
    def empty_queue():
        if ids := re.findall(r"\w+-\w+-\w+(?= <)", run("exim4", "-bpr").stdout):
            run("exim4", "-Mrm", *ids, check=False)
        run("sh", "-c", "rm -f /var/spool/exim4/db/retry")

    def use_certificate(self, certificate):
        """Installs a certificate for the operator's own name."""
        for source, name in ((certificate.chain, "exim.crt"), (certificate.key, "exim.key")):
            run("install", "-g", self.group, "-m", "640", source, f"/etc/exim4/{name}")

    def trust_client(self, address):
        self.configure(dc_relay_nets=address)
        self.start()

    def set_lifetime(self, lifetime_s=14 * 86400, last_chance_s=7200):
        path = "/etc/exim4/conf.d/router/160_meshd"
        text = re.sub(r"(LIFETIME_S = )\d+", rf"\g<1>{lifetime_s}", read(path))
        write(path, re.sub(r"(LAST_CHANCE_S = )\d+", rf"\g<1>{last_chance_s}", text))
        self.start()

    def age_queue(self, domain):
        """Makes the next delivery attempt the last one."""
        self.set_lifetime(0, 0)
        wait_until("the mail has expired", lambda: not (self.driver("flush", domain) or self.queue(domain)))
        self.set_lifetime()


class Relay(Mta):
    """The relay's own Postfix instance, which is not running."""

    name, group = "relay", "postdrop"

    def _install(self):
        sandbox.overlay("/etc", "/home")
        write(f"{RELAY_ETC}/main.cf", "compatibility_level = 3.6\n")
        run("touch", "-d", "-9 seconds", f"{RELAY_ETC}/main.cf")
        run("rm", "-f", "/etc/postfix/main.cf")


class Other(Mta):
    """An MTA that meshd does not control. None is installed."""

    name, group = "other", "nogroup"

    def _install(self):
        sandbox.overlay("/etc", "/home")
        self._replace_service_command("true")
