#!/usr/bin/python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""meshctl without a meshd, or with a false one: python3 cli_test.py MESHCTL SHARE"""
import base64
import hashlib
import ipaddress
import os
import re
import shutil
import socket
import stat
import subprocess
import sys
import tempfile
import threading
import unittest

MESHCTL, SHARE = (os.path.abspath(path) for path in sys.argv[1:3])
NOBODY = 65534


class Server(unittest.TestCase):
    """A machine's /etc/meshd below a directory of its own."""

    def setUp(self):
        self.prefix = tempfile.mkdtemp(prefix="meshctl-")
        self.addCleanup(shutil.rmtree, self.prefix)
        self.etc = f"{self.prefix}/etc/meshd/libre"

    def type(self, *words, prefix=None, user=None, text="", language="C", share=SHARE):
        """Returns the exit status, and what was said."""
        command = [MESHCTL, "--prefix", prefix or self.prefix, *words]
        if user is not None:
            command = ["setpriv", "--reuid", str(user), "--regid", str(user), "--clear-groups", *command]
        done = subprocess.run(command, input=text, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace",
                              env={"LANG": language, "MESHD_SHARE": share, "PATH": os.environ["PATH"]}, timeout=20, check=False)
        return done.returncode, done.stdout

    def good(self, *words, **options):
        status, said = self.type(*words, **options)
        self.assertEqual(status, 0, said)
        return said

    def bad(self, expected, *words, status=1, **options):
        found, said = self.type(*words, **options)
        self.assertEqual(found, status, said)
        self.assertIn(expected, said)
        return said

    def init(self, *words, prefix=None):
        return self.good("--net", "libre", "init", "--yes", "--name", "luz", "--vpn-address", "10.66.0.21",
                         "--test-networks", "203.0.113.0/24", *words, prefix=prefix)

    def line_of(self, name, address="10.66.0.11"):
        """What `meshctl key` prints at somebody else's."""
        prefix = tempfile.mkdtemp(prefix="meshctl-")
        self.addCleanup(shutil.rmtree, prefix)
        self.good("init", "--yes", "--name", name, "--vpn-address", address, prefix=prefix)
        return self.good("key", prefix=prefix).strip()

    def file(self, name):
        with open(f"{self.etc}/{name}", encoding="utf-8") as file:
            return "".join(line for line in file if not line.startswith("#"))

    def all_files(self):
        return {name: self.file(name) for name in os.listdir(self.etc)}


class Beginning(Server):
    def test_init_makes_all_files_and_nobody_else_reads_the_key(self):
        self.init("--public-address", "203.0.113.21", "--pool", "mx.libre.example", "--ingress-port", "26")
        self.assertEqual(self.file("meshd.conf").split("\n")[0].split(), ["name", "luz"])
        self.assertNotIn("relay", self.file("meshd.conf"))
        self.assertIn("\ningress_port 26\n", self.file("meshd.conf"))
        self.assertRegex(self.file("key"), "^[0-9a-f]{64}\n$")
        self.assertEqual(stat.S_IMODE(os.stat(f"{self.etc}/key").st_mode), 0o640)
        self.assertEqual([self.file(name) for name in ("friends", "domains", "denied")], ["", "", ""])

    def test_init_never_replaces_a_key(self):
        self.init()
        key = self.file("key")
        self.bad("is in the net libre already", "--net", "libre", "init", "--yes")
        os.remove(f"{self.etc}/meshd.conf")
        self.init()
        self.assertEqual(self.file("key"), key)

    def test_init_refuses_wrong_values_before_it_writes(self):
        self.bad("is no address", "init", "--yes", "--vpn-address", "10.66.0.300")
        self.bad("needs a name", "init", "--yes", "--vpn-address", "10.66.0.21")
        self.bad("no setting", "init", "--yes", "--colour", "red")
        self.bad("needs a value", "init", "--yes", "--name")
        self.bad("needs a value", "init", "--yes", "--name", "luz\npublish yes")
        self.bad("doesn't know", "init", "luz")
        self.assertFalse(os.path.exists(self.etc))

    def test_other_commands_need_init(self):
        for words in (["status"], ["key"], ["claim", "luz.example"], ["setup", "dns"], ["doctor"]):
            self.bad("meshctl init", *words)

    def test_several_nets_have_to_be_told_apart(self):
        self.init()
        self.good("--net", "otra", "init", "--yes", "--name", "luz", "--vpn-address", "10.67.0.21")
        self.bad("Say which one", "key")
        self.good("--net", "otra", "key")

    def test_a_copy_brings_the_server_back(self):
        self.init()
        line, copy = self.good("key"), f"{self.prefix}/copy.tar"
        self.assertIn("secret key", self.good("copy", copy))
        self.assertEqual(stat.S_IMODE(os.stat(copy).st_mode), 0o600)
        self.bad("is there already", "copy", copy)
        new = f"{self.prefix}/new"
        os.mkdir(new)
        subprocess.run(["tar", "-C", new, "-xpf", copy], check=True)
        self.assertEqual(self.good("key", prefix=new), line)


class Friends(Server):
    def setUp(self):
        super().setUp()
        self.init()

    def test_a_friend_is_added_and_gets_our_line(self):
        line = self.line_of("ana")
        said = self.good("friend", line)
        self.assertEqual(self.file("friends"), line.replace("correomesh1 ", "") + "\n")
        self.assertIn(self.good("key").strip(), said)
        self.assertIn("stood there already", self.good("friend", *line.split()))
        self.assertEqual(self.file("friends").count("\n"), 1)

    def test_a_line_may_be_wrapped_and_quoted_by_mail_programs(self):
        line = self.line_of("ana")
        self.good("friend", text=f"> {line[:50]}\n> {line[50:]}\n")
        self.assertEqual(self.file("friends"), line.replace("correomesh1 ", "") + "\n")

    def test_a_key_that_lacks_its_end_is_called_cut(self):
        word, name, key, *rest = self.line_of("ana").split()
        self.assertIn("KEY: it is cut", self.type("friend", word, name, key[:-1], *rest)[1])

    def test_hostile_lines_change_nothing(self):
        line, before = self.line_of("ana"), self.all_files()
        word, name, key, address, port = line.split()
        for hostile in ("", "'", "$(id)", f"{line} # more", f"{word} a;b {key} {address} {port}", f"{word} `id` {key} {address} {port}",
                        f"{word} {name} {key[:-1]}b {address} {port}", f"{word} {name} {key} 0.0.0.0 {port}", f"{word} {name} {key} {address} 0",
                        f"{word} {name} {key} {address} 70000", f"{word} \x1b[31m{name} {key} {address} {port}", "x" * 100000,
                        self.good("key")):
            for status, said in (self.type("friend", hostile), self.type("friend", text=hostile + "\n")):
                self.assertEqual(status, 1, hostile)
                self.assertNotIn("\x1b", said)
                self.assertEqual(self.all_files(), before)

    def test_one_line_is_one_friend(self):
        ana, rosa = self.line_of("ana"), self.line_of("rosa", "10.66.0.12")
        for said in (self.type("friend", f"{ana}\n{rosa}"), self.type("friend", text=f"{ana}\n{rosa}\n")):
            self.assertEqual(said[0], 1, said[1])
        self.assertEqual(self.file("friends"), "")

    def test_two_friends_cant_have_one_name(self):
        self.good("friend", self.line_of("ana"))
        said = self.bad("another friend with the name ana", "friend", self.line_of("ana", "10.66.0.12"))
        self.assertIn("meshctl deny ana", said)
        self.good("deny", "ana")
        self.good("friend", self.line_of("ana", "10.66.0.12"))

    def test_deny_takes_a_friend_and_what_was_accepted_for_him(self):
        line = self.line_of("ana")
        self.good("friend", line)
        self.good("accept", "lan.ana.example", "from", "ana")
        self.assertEqual(self.file("domains"), "lan.ana.example from ana\n")
        self.good("deny", "ana")
        self.assertEqual((self.file("friends"), self.file("domains")), ("", ""))
        self.assertRegex(self.file("denied"), f"^{line.split()[2]} ana [0-9-]{{10}}\n$")
        self.good("friend", line)
        self.assertEqual(self.file("denied"), "")

    def test_deny_knows_a_key_and_its_beginning(self):
        line = self.line_of("ana")
        self.good("deny", line.split()[2])
        self.good("friend", line)
        self.good("deny", line.split()[2][:8])
        self.bad("no member rosa", "deny", "rosa")
        self.bad("own key", "deny", self.good("key").split()[2])


class Vpn(Server):
    """That `init` has made; tinc.sh isn't run here."""
    KEY = "MIIBCgKCAQEA" + "ab/+" * 87
    LUZ, ANA = "fd42:6d65:7368:1::21", "fd42:6d65:7368:1::11"

    def setUp(self):
        super().setUp()
        self.init("--vpn-address", self.LUZ, "--public-address", "203.0.113.21")
        self.tinc = f"{self.prefix}/etc/tinc/libre"
        self.share = f"{self.prefix}/share"
        os.makedirs(f"{self.tinc}/hosts")
        os.mkdir(self.share)
        with open(f"{self.share}/tinc.sh", "w", encoding="ascii") as script:
            script.write('echo "$tinc"; for word; do echo "<$word>"; done\n')
        self.write("tinc.conf", "# Made by meshctl init.\nName = fd42_6d65_7368_1__21\n")
        self.write("hosts/fd42_6d65_7368_1__21", f"Subnet = {self.LUZ}/128\n\n-----BEGIN RSA PUBLIC KEY-----\n" +
                   "\n".join(re.findall(".{1,64}", self.KEY)) + "\n-----END RSA PUBLIC KEY-----\n")

    def write(self, name, text):
        with open(f"{self.tinc}/{name}", "w", encoding="ascii") as file:
            file.write(text)

    def address_of(self, line):
        key = base64.b32decode(line.split()[2].upper() + "======")
        return ipaddress.IPv6Address(bytes.fromhex("fd426d6573680001") + hashlib.blake2b(b"correomesh vpn address" + key[:32], digest_size=32).digest()[:8])

    def test_the_line_brings_friends_into_the_vpn(self):
        self.assertEqual(self.good("key").split()[5:], ["203.0.113.21", self.KEY])
        line = self.line_of("ana", self.ANA)
        line = f"{line.replace(self.ANA, str(self.address_of(line)))} - {self.KEY}"
        wrapped = "".join(f"> {part}\n" for part in re.findall(".{1,60}", line.replace(" ", "  ", 1)))
        said = self.good("friend", text=wrapped, share=self.share)
        self.assertIn(f"{self.tinc}\n<add-peer>\n<{self.address_of(line)}>\n<{self.KEY}>\n<>\n", said)

    def test_who_is_denied_is_shut_out(self):
        line = self.line_of("ana")
        self.assertIn(f"{self.tinc}\n<remove-peer>\n<{self.address_of(line)}>\n", self.good("deny", line.split()[2], share=self.share))

    def test_who_loses_the_vpn_with_a_friend_is_told(self):
        self.write("../../../share/tinc.sh", f"systemctl() {{ :; }}; sleep() {{ :; }}; share={SHARE}; . $share/tinc.sh\n")
        lines = [self.line_of(name) for name in ("ana", "rosa")]
        for line in lines:
            self.write("hosts/" + str(self.address_of(line)).replace(":", "_"), "")
        said = [self.type("deny", line.split()[2], share=self.share)[1] for line in lines]
        self.assertNotIn("meshctl friend", said[0])
        self.assertIn("no friend connects this server with the VPN", said[1])

    def test_init_goes_on_where_it_was_broken_off(self):
        words, before = ("--net", "libre", "init", "--yes"), self.all_files()
        self.bad("is in the net libre already", *words, share=self.share)
        shutil.rmtree(self.tinc)
        said = self.good(*words, share=self.share)
        self.assertIn(f"{self.tinc}\n<create>\n", said)
        self.assertIn("correomesh1 luz ", said)
        self.assertEqual(self.all_files(), before)

    def test_wrong_keys_of_tinc_change_nothing(self):
        line = self.line_of("ana", self.ANA)
        for end in ("", "203.0.113.1", "x " + self.KEY, "- " + self.KEY[1:], "- " + "$(id)" * 72, f"- {self.KEY} more"):
            self.bad("", "friend", f"{line} {end}", share=self.share)
            self.assertEqual(self.file("friends"), "")

    def test_who_has_another_vpn_is_told(self):
        self.bad("another VPN", "friend", self.line_of("ana"), share=self.share)
        shutil.rmtree(self.etc)
        shutil.rmtree(self.tinc)
        self.init()
        self.bad("init --vpn-address new", "friend", f"{self.line_of('ana', self.ANA)} - {self.KEY}", share=self.share)
        self.assertEqual(self.file("friends"), "")

    def test_a_net_of_the_operators_own_isnt_touched(self):
        self.write("tinc.conf", "Name = luz\n")
        self.assertEqual(len(self.good("key").split()), 5)
        line = self.line_of("ana", self.ANA)
        self.assertNotIn("add-peer", self.good("friend", f"{line.replace(self.ANA, str(self.address_of(line)))} - {self.KEY}", share=self.share))
        os.remove(f"{self.etc}/meshd.conf")
        self.bad("tinc has a net libre already", "--net", "libre", "init", "--yes", "--name", "luz", "--vpn-address", "new")


class Deciding(Server):
    def setUp(self):
        super().setUp()
        self.init()

    def test_domains_are_claimed_once_and_released(self):
        self.good("claim", "Luz.Example.", "tienda.example")
        self.good("claim", "luz.example")
        self.assertEqual(self.file("domains"), "luz.example\ntienda.example\n")
        self.good("release", "luz.example")
        self.assertEqual(self.file("domains"), "tienda.example\n")
        self.bad("wasn't claimed", "release", "luz.example")

    def test_wrong_domains_change_nothing(self):
        for name in ("luz", "luz example.org", "luz.example\nevil.example", "-x.example", "a..b", "10.66.0.21", "*.example", "x" * 300 + ".example", ""):
            self.bad("", "claim", "good.example", name)
            self.assertEqual(self.file("domains"), "")

    def test_the_zone_has_no_mailboxes(self):
        with open(f"{self.etc}/meshd.conf", "a", encoding="utf-8") as file:
            file.write("pool mx.libre.example\n")
        self.bad("can't have mailboxes", "claim", "mx.libre.example")
        self.assertEqual(self.file("domains"), "")

    def test_accept_needs_a_friend(self):
        self.bad("no friend rosa", "accept", "rosa.example", "from", "rosa")
        self.bad("it is: meshctl accept DOMAIN from NAME", "accept", "rosa.example", "of", "rosa", status=2)

    def test_drain_and_leave_say_what_comes_next(self):
        self.good("drain")
        self.assertIn("\ndrain yes\n", self.file("meshd.conf"))
        self.good("drain", "off")
        self.assertNotIn("drain", self.file("meshd.conf"))
        self.good("claim", "luz.example")
        self.assertIn("MX of luz.example", self.good("leave"))
        self.assertIn("\nrelay no\n", self.file("meshd.conf"))
        self.good("leave")

    def test_comments_stay(self):
        with open(f"{self.etc}/domains", "a", encoding="utf-8") as file:
            file.write("# mine\nluz.example   # the house\n\n")
        self.good("claim", "tienda.example")
        with open(f"{self.etc}/domains", encoding="utf-8") as file:
            self.assertTrue(file.read().endswith("# mine\nluz.example   # the house\n\ntienda.example\n"))

    def test_a_broken_file_is_named_and_stays(self):
        with open(f"{self.etc}/meshd.conf", "a", encoding="utf-8") as file:
            file.write("realy yes\n")
        before = self.all_files()
        self.assertRegex(self.bad("Do you mean relay?", "claim", "luz.example"), r"meshd.conf, line \d+")
        self.assertEqual(self.all_files(), before)


class Rights(Server):
    def setUp(self):
        super().setUp()
        self.init()

    def test_no_symbolic_link_is_followed(self):
        target = f"{self.prefix}/target"
        with open(target, "w", encoding="utf-8") as file:
            file.write("root's\n")
        os.symlink(target, f"{self.etc}/.domains.new")
        self.good("claim", "luz.example")
        os.remove(f"{self.etc}/friends")
        os.symlink(target, f"{self.etc}/friends")
        self.bad("symbolic link", "friend", self.line_of("ana"))
        os.rename(self.etc, f"{self.prefix}/moved")
        os.symlink(f"{self.prefix}/moved", self.etc)
        self.bad("symbolic link", "claim", "tienda.example")
        with open(target, encoding="utf-8") as file:
            self.assertEqual(file.read(), "root's\n")

    def test_a_directory_that_others_may_write_to_is_refused(self):
        os.chmod(self.etc, 0o775)
        self.bad("chmod 755", "claim", "luz.example")

    def test_owner_and_rights_stay(self):
        os.chmod(f"{self.etc}/domains", 0o640)
        if os.getuid() == 0:
            os.chown(f"{self.etc}/domains", 0, 42)
        before = os.stat(f"{self.etc}/domains")
        self.good("claim", "luz.example")
        after = os.stat(f"{self.etc}/domains")
        self.assertEqual((after.st_mode, after.st_uid, after.st_gid), (before.st_mode, before.st_uid, before.st_gid))

    @unittest.skipIf(os.getuid() != 0, "needs root")
    def test_who_isnt_root_is_told(self):
        os.chmod(self.prefix, 0o755)
        before = self.all_files()
        for words in (["claim", "luz.example"], ["key"], ["friend", self.line_of("ana")], ["drain"], ["copy", f"{self.prefix}/x"]):
            self.bad("type it as root", *words, user=NOBODY)
        self.assertEqual(self.all_files(), before)
        self.bad("type it as root", "--prefix", "", "--net", "nobodys", "init", user=NOBODY)


class Asking(Server):
    """With a false meshd, which says what it is told to."""

    def setUp(self):
        super().setUp()
        self.init()
        self.heard = []

    def listen(self, answer):
        path = f"{self.prefix}/run/meshd/libre/control.sock"
        os.makedirs(os.path.dirname(path), exist_ok=True)
        server = socket.socket(socket.AF_UNIX)
        server.bind(path)
        server.listen(8)
        self.addCleanup(server.close)

        def serve():
            while True:
                try:
                    client = server.accept()[0]
                except OSError:
                    return
                self.heard.append(client.recv(65536).decode())
                client.sendall(answer)
                client.close()
        threading.Thread(target=serve, daemon=True).start()

    def test_without_meshd_it_says_how_to_start_it(self):
        for words in (["status"], ["why", "luz.example"], ["check"], ["members"], ["domains"], ["queue"], ["log"], ["metrics"]):
            self.bad("meshd@libre", *words, status=3)

    def test_watching_goes_on_without_meshd(self):
        with self.assertRaises(subprocess.TimeoutExpired):
            subprocess.run([MESHCTL, "--prefix", self.prefix, "status", "--watch"], capture_output=True, timeout=2.5, check=False)

    def test_the_request_is_one_line_of_json(self):
        self.listen(b'{"result": []}\n')
        self.good("log", "a\tb\nc")
        self.assertEqual(self.heard, ['{"command":"log","arguments":["a\\tb\\nc"]}\n'])

    def test_others_words_cant_steer_the_terminal(self):
        self.listen(rb'{"result": [{"line": "\u001b]0;x\u0007 \u009b31m \u007f\r"}]}')
        self.assertTrue(self.good("log").endswith(" ?]0;x? ?31m ??\n"))

    def test_a_failure_is_a_status(self):
        self.listen(b'{"error": {"code": "unknown_domain"}}\n')
        self.bad("no member claims luz.example", "why", "luz.example")
        self.bad("no member rosa", "queue", "hold", "rosa")

    def test_a_meshd_that_dies_is_no_answer(self):
        self.listen(b"")
        self.bad("doesn't answer", "status", status=3)


class Typing(Server):
    def test_help_has_every_command(self):
        said = self.good("--help")
        names = re.findall(r"^  ([a-z]+)", said, re.M)
        self.assertEqual(len(names), 21)
        self.init()
        for name in names:
            self.assertNotIn("there is no command", self.type(name, "--nothing", "--like", "--it")[1])
        self.assertIn("uso: meshctl", self.good("--help", language="es_AR.UTF-8"))

    def test_a_misspelt_command_names_the_near_one(self):
        self.bad("meshctl status", "stauts", status=2)
        self.bad("meshctl --help", "conquer", status=2)

    def test_wrong_usage_says_the_right_one(self):
        self.init()
        for words in (["why"], ["members", "x"], ["claim"], ["setup", "everything"], ["queue", "hold"], ["queue", "eat", "ana"], ["drain", "on"], ["status", "x"]):
            self.bad("meshctl", *words, status=2)


class Scripts(Server):
    def setUp(self):
        super().setUp()
        self.share = f"{self.prefix}/share"
        os.makedirs(f"{self.share}/setup")
        shutil.copy(f"{SHARE}/lib.sh", self.share)
        self.init("--pool", "mx.libre.example")

    def write(self, name, text):
        with open(f"{self.share}/{name}", "w", encoding="utf-8") as file:
            file.write(text)
        os.chmod(f"{self.share}/{name}", 0o755)

    def test_setup_prints_a_script_with_its_values(self):
        os.symlink(f"{SHARE}/locale", f"{self.share}/locale")
        self.write("setup/dns.sh", 'cat\necho "$net|$name|$vpn_address|$pools|$etc"\ninfo "Nothing is missing."\n')
        script = self.good("setup", "dns", share=self.share, language="es_AR.UTF-8")
        done = subprocess.run(["sh", "-s", "--", "--check"], input=script, capture_output=True, text=True, check=True)
        self.assertEqual(done.stdout, f"libre|luz|10.66.0.21|mx.libre.example|{self.etc}\nNo falta nada.\n")

    def test_a_script_that_was_cut_does_nothing(self):
        self.write("setup/dns.sh", "echo done\necho more\n")
        script = self.good("setup", "dns", share=self.share)
        done = subprocess.run(["sh", "-s", "--", "--check"], input=script[:script.index("echo more")], capture_output=True, text=True, check=False)
        self.assertEqual(done.stdout, "")

    def test_the_part_of_the_mail_server_comes_with_what_its_parts_share(self):
        self.write("setup/postfix.sh", "shared=1\n")
        self.write("setup/postfix-home.sh", "echo $shared\n")
        script = self.good("setup", "home", share=self.share)
        self.assertEqual(subprocess.run(["sh", "-s", "--", "--check"], input=script, capture_output=True, text=True, check=True).stdout, "1\n")
        self.bad("can't set up relay", "setup", "relay", share=self.share)

    def test_doctor_and_undo_get_the_values_too(self):
        self.write("doctor.sh", 'echo "$net $1"\n')
        self.write("undo.sh", 'echo "$net $1"\nexit 1\n')
        self.assertEqual(self.good("doctor", share=self.share), "libre \n")
        self.bad("libre dns\n", "undo", "dns", share=self.share)

    def test_queue_goes_to_the_mail_servers_script(self):
        self.write("postfix", f'#!/bin/sh\necho "$@" >{self.prefix}/said\ncat >>{self.prefix}/said\n')
        self.good("queue", "hold", "Rosa.Example", share=self.share)
        with open(f"{self.prefix}/said", encoding="utf-8") as file:
            self.assertEqual(file.read(), f"hold {self.prefix}/var/lib/meshd/libre {self.etc} 10.66.0.21 2525\nrosa.example\n")


unittest.main(argv=sys.argv[:1])
