#!/usr/bin/python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""The Debian package under a real systemd, from installation to purge: python3 package_test.py DEB [ROOT]

The system is the host's, or that in ROOT, under a layer in memory, so nothing of it is seen outside. It has Postfix. Needs root.
"""
import os
import shutil
import sys

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))
from tests.e2e import machine  # noqa: E402
from tests.e2e.machine import Failed, wait_until  # noqa: E402
from tests.package.system import System  # noqa: E402

UNIT = "meshd@libre"
MAX_EXPOSURE = 2.0


def has(text, part):
    if part not in text:
        raise Failed(f"there is no {part!r} in {text!r}")


def settings(debian):
    return debian.type("postconf -n; postconf -M; postconf -P")


def installing_changes_no_mail(debian, deb):
    debian.type("printf 'postfix postfix/main_mailer_type select Internet Site\\npostfix postfix/mailname string ana.example\\n' | "
                "debconf-set-selections; rm -rf /etc/meshd /var/lib/meshd /etc/postfix/main.cf /usr/sbin/policy-rc.d; dpkg-reconfigure postfix; systemctl start postfix")
    debian.before = settings(debian)
    shutil.copy(deb, debian.path("/home/meshd.deb"))
    debian.type("apt-get -qq -y install /home/meshd.deb")
    if settings(debian) != debian.before:
        raise Failed("Postfix has other settings")
    has(debian.type("meshctl status", check=False), "meshctl init")


def init_starts_the_unit(debian, _):
    has(debian.type("meshctl --net libre init --yes --name ana --vpn-address 10.66.0.11 --public-address 203.0.113.11 "
                    "--pool mx.libre.example --test-networks 203.0.113.0/24"), "meshd runs now")
    has(debian.type("meshctl status"), "ana in libre")
    has(debian.type(f"systemctl is-enabled {UNIT}"), "enabled")


def the_unit_is_locked_up(debian, _):
    last = debian.type(f"systemd-analyze security --no-pager {UNIT}").split("exposure level")[-1]
    if float(last.split()[2]) > MAX_EXPOSURE:
        raise Failed(last)


def systemd_hears_that_it_lives(debian, _):
    debian.type(f"mkdir -p /run/systemd/system/{UNIT}.service.d; printf '[Service]\\nWatchdogSec=5\\n' >/run/systemd/system/{UNIT}.service.d/x.conf; "
                f"systemctl daemon-reload; systemctl restart {UNIT}; sleep 12")
    has(debian.type(f"systemctl show -p NRestarts {UNIT}"), "NRestarts=0")


def it_may_listen_where_the_name_server_asks(debian, _):
    debian.type("echo publish yes >>/etc/meshd/libre/meshd.conf")
    wait_until("port 42 is meshd's", 150, lambda: "127.0.0.1:42 " in debian.type("ss -lnt"))


def it_writes_postfix_tables(debian, _):
    debian.type("meshctl setup relay | sh")
    has(debian.type("meshctl setup relay | sh -s -- --check"), "missing")
    debian.type(f"systemctl restart {UNIT}; sleep 8")
    said = debian.type(f"meshctl status; meshctl log; journalctl -q -o cat -u {UNIT}")
    if "can't" in said:
        raise Failed(said)
    has(debian.type("postmap -s lmdb:/var/lib/meshd/libre/tables/probe"), "carried by")


def the_group_may_ask_but_not_decide(debian, _):
    debian.type("useradd -m pepe; usermod -aG meshd pepe")
    has(debian.type("su - pepe -c 'meshctl status'"), "ana in libre")
    has(debian.type("su - pepe -c 'meshctl claim ana.example'", check=False), "type it as root")
    has(debian.type("su - nobody -s /bin/sh -c 'meshctl status'", check=False), "group meshd")


def nothing_of_roots_is_writable_by_it(debian, _):
    found = debian.type("setpriv --reuid meshd --regid meshd --init-groups find /etc/meshd /usr/share/meshd /usr/sbin/meshd /etc/postfix -writable ! -type l")
    if found:
        raise Failed(found)


def another_version_goes_on(debian, _):
    pid = debian.type(f"systemctl show -p MainPID {UNIT}")
    debian.type("apt-get -qq -y install --reinstall /home/meshd.deb")
    if debian.type(f"systemctl is-active {UNIT}; systemctl show -p MainPID {UNIT}") == f"active\n{pid}":
        raise Failed("the old one runs still")


def removing_it_leaves_a_mail_server_that_works(debian, _):
    during = settings(debian)
    has(debian.type("apt-get -y remove meshd"), "sh /etc/meshd/undo.sh")
    if settings(debian) != during:
        raise Failed("Postfix has other settings")
    has(debian.type("apt-get -y purge meshd"), "sh /etc/meshd/undo.sh")
    debian.type("systemctl restart postfix; sleep 1; echo hola | sendmail root@localhost")
    wait_until("the letter is in the mailbox", 120, lambda: "hola" in debian.type("cat /var/mail/root /var/mail/nobody /root/Maildir/new/*", check=False))


def undo_gives_the_old_settings_back(debian, _):
    debian.type("sh /etc/meshd/undo.sh")
    after = settings(debian)
    if after != debian.before:
        raise Failed(f"{debian.before}\n--- now:\n{after}")


def main(deb, root="/"):
    machine.enter()
    debian = System("ana", "ana", root, "basic.target")
    debian.wait_until_booted()
    debian.type("ip address add 10.66.0.11/24 dev lo")
    tests = [installing_changes_no_mail, init_starts_the_unit, the_unit_is_locked_up, systemd_hears_that_it_lives,
             it_may_listen_where_the_name_server_asks, it_writes_postfix_tables, the_group_may_ask_but_not_decide,
             nothing_of_roots_is_writable_by_it, another_version_goes_on,
             removing_it_leaves_a_mail_server_that_works, undo_gives_the_old_settings_back]
    print(f"1..{len(tests)}", flush=True)
    failed = 0
    try:
        for number, test in enumerate(tests, 1):
            name = test.__name__.replace("_", " ")
            try:
                test(debian, deb)
                print(f"ok {number} - {name}", flush=True)
            except Failed as error:
                failed += 1
                print(f"not ok {number} - {name}\n# " + str(error).replace("\n", "\n# "), flush=True)
    finally:
        debian.end()
    return failed > 0


if __name__ == "__main__":
    sys.exit(main(*map(os.path.abspath, sys.argv[1:])))
