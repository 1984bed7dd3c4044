# SPDX-License-Identifier: GPL-3.0-or-later
"""What any mail server of a relay does, whichever it is. Each test builds upon those before it."""
import os
import subprocess

import place
from home import Certificate, Home
from place import begins, equal, rcpt, send, sh

VPN, PUBLIC, OUTSIDE, HOME, HOME2 = "10.66.0.11", "203.0.113.1", "198.51.100.9", "10.66.0.21", "10.66.0.22"
VAR, USER, KEY = "/var/lib/meshd/libre", "64999", "kx4t7m2qv5wd3ayz"
MANY = [f"{i}.many.test" for i in range(20000)]  # a relay can have so many domains
stranger = {"to": PUBLIC, "source": OUTSIDE}


class Relay:
    """The server under test: its name in meshd.conf, the group in which meshd may ask it, and its home."""
    name = group = share = certificate = home = None

    def forget(self):
        """It may remember the way of its last letter. Now it forgets it, and tries all that waits."""


relay = Relay()


def make_place(program, install):
    """install: brings the mail server of rosa.test. Program: meshd."""
    sh("ip", "link", "add", "vpn", "type", "veth", "peer", "name", "other")
    for name in ("vpn", "other"):
        sh("ip", "link", "set", name, "up")
    sh("ip", "address", "add", VPN + "/24", "dev", "vpn")
    place.addresses(HOME + "/24", HOME2 + "/24", PUBLIC + "/24", OUTSIDE + "/24")
    place.own("/var/lib")
    install()
    place.answer_names({("sol.test", 15): "mx.pool.test", ("mx.pool.test", 1): PUBLIC,
                        ("11.0.66.10.bl.test", 1): "127.0.0.2", ("9.100.51.198.bl.test", 1): "127.0.0.2",  # a blocklist
                        (f"{KEY}.pool.test", 15): "ana.out.pool.test", ("ana.out.pool.test", 1): HOME2})
    sh("useradd", "-o", "-u", USER, "meshd", check=False)
    place.install_meshd(program, f"name rosa\nvpn_address {VPN}\npublic_address {PUBLIC}\ntest_networks 203.0.113.0/24\npool pool.test\n")
    sh("install", "-d", "-o", USER, "-m", "755", "/var/lib/meshd", VAR)
    relay.certificate = Certificate("/mnt/luz")


def ask(word, *lines, check=True):
    """As meshd does: an ordinary user, for whom setgid programs do nothing."""
    done = subprocess.run(["setpriv", "--reuid", USER, "--regid", USER, "--groups", relay.group, "--no-new-privs", "env", "-i",
                           "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C", f"{relay.share}/{relay.name}", word, VAR,
                           "/etc/meshd/libre", VPN, "2525"],
                          input="".join(line + "\n" for line in lines), stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                          check=False)
    assert (done.returncode == 0) == check, (done.returncode, done.stderr)
    return done.stdout.splitlines() if check else done.stderr.strip()


def setup(part, *words, check=True, **values):
    """What `meshctl setup PART` prints, piped into sh."""
    values = {"MESHD_LANGUAGE": "en", "share": relay.share, "net": "libre", "etc": "/etc/meshd/libre", "var": VAR, "name": "rosa",
              "key": KEY, "mta": relay.name, "vpn_address": VPN, "port": "10655", "ingress_port": "2525", "public4": PUBLIC,
              "public6": "", "relay": "yes", "publish": "no", "outbound_limit": "0", "pools": "pool.test", "domains": "rosa.test", **values}
    text = "".join(f"{name}='{value}'\n" for name, value in values.items())
    text += "{\n"
    for name in ("lib.sh", f"setup/{relay.name}.sh", f"setup/{relay.name}-{part}.sh"):
        if os.path.exists(f"{relay.share}/{name}"):
            with open(f"{relay.share}/{name}", encoding="utf-8") as file:
                text += file.read()
    text += "} </dev/null\n"
    done = sh("sh", "-s", "--", *words, input=text, check=False)
    print("\n".join("# " + line for line in done.stdout.splitlines()))
    assert (done.returncode == 0) == check, done.returncode
    return done.stdout


def undo(*parts, check=True, **values):
    values = {"share": relay.share, "etc": "/etc/meshd/libre", "relay": "no", **values}
    done = sh("env", *(f"{name}={value}" for name, value in values.items()), "sh", relay.share + "/undo.sh", *parts, check=False)
    print("\n".join("# " + line for line in done.stdout.splitlines()))
    assert (done.returncode == 0) == check, done.returncode
    return done.stdout


def row(state, key=None, host=HOME):
    """What meshd wants of luz.test."""
    ask("tables", f"rosa-kx4t.pool.test probe {KEY}", f"luz.test {state} {host} 25 {key or relay.certificate.key_digest}")


def waiting():
    return [line.split(" ", 4) for line in ask("queue", "luz.test", "sol.test") if line.startswith("luz.test")]


def arrives(count):
    place.wait_for(lambda: len(relay.home.messages) >= count, f"{count} letters at the home")
    equal(len(relay.home.messages), count)


# --- tests -------------------------------------------------------------------------------------------------------

def keeps_what_nobody_names():
    ask("tables", f"luz.test relayed {HOME} 25 {'ab' * 32}")
    equal(ask("tables", f"sol.test relayed {HOME2} 2525 {'cd' * 32}"), [f"luz.test {HOME} 25"])
    equal(ask("tables"), [f"luz.test {HOME} 25", f"sol.test {HOME2} 2525"])
    equal(ask("tables", "luz.test kept - 0 -", "sol.test ended - 0 -"), [])
    equal(ask("tables"), ["luz.test - 0", f"sol.test {HOME2} 2525"])
    equal(ask("tables", "luz.test gone - 0 -", "sol.test gone - 0 -"), [])
    equal(ask("tables"), [])


def handles_20000_rows():
    rows = [f"d{number}.example.org relayed 10.1.{number // 250}.{number % 250} 25 {number:064x}" for number in range(20000)]
    for text in (rows, rows, [row.replace("relayed", "gone") for row in rows]):
        began = os.times()
        ask("tables", *text)
        now = os.times()
        took = now.children_user + now.children_system - began.children_user - began.children_system
        print(f"# {took:.2f} s of a processor")
        assert took < 2, took


def takes_mail_for_a_friend():
    relay.home = Home(HOME, users=["luz", "ana", "postmaster"], certificate=relay.certificate)
    for _ in range(6):
        begins(rcpt("luz@luz.test", **stranger), "454 4.7.1")
    row("relayed")
    for _ in range(6):  # by whichever process of the server
        begins(rcpt("luz@luz.test", **stranger), "250")
    answer = rcpt("mesh-probe@rosa-kx4t.pool.test", **stranger)
    begins(answer, "550 5.1.1")
    assert "carried by " + KEY in answer, answer
    begins(rcpt("luz@luz.test", **stranger), "250")
    begins(rcpt("nobody@luz.test", **stranger), "550")
    begins(rcpt("x@sub.luz.test", **stranger), "454 4.7.1")
    begins(rcpt("x@example.com", **stranger), "454 4.7.1")
    begins(rcpt("x@example.com", to=VPN, source=VPN), "454 4.7.1")
    text = "A line of 2000 characters: whoever breaks it breaks its signature, too.".ljust(2000, "x")
    send("luz@luz.test", text, **stranger)
    arrives(1)
    assert relay.home.messages[0].tls and text in relay.home.messages[0].text


def believes_only_that_a_recipient_is_unknown():
    """All else that a home says may be a mistake."""
    relay.home.answers = {b"RCPT": b"554 5.7.1 Client host blocked"}
    begins(rcpt("ana@luz.test", **stranger), "450")
    relay.home.answers = {b"MAIL": b"550 5.7.23 SPF says no"}
    begins(rcpt("postmaster@luz.test", **stranger), "450")
    relay.home.answers = {b"RCPT": b"550 5.1.1 Buy pills"}
    answer = rcpt("luz+x@luz.test", **stranger)
    begins(answer, "550")
    assert "pills" not in answer, answer  # else it could write anything to whose address was forged
    relay.home.answers = {}


def gives_it_only_to_the_right_key():
    row("relayed", key="ab" * 32)
    ask("lists", "@luz.test", "luz")
    send("luz@luz.test", **stranger)
    ask("lists")
    place.wait_for(lambda: waiting() and waiting()[0][4], "a letter that waits")
    print("#", waiting())
    equal(len(relay.home.messages), 1)
    row("relayed")
    ask("flush", "luz.test")
    arrives(2)


def keeps_it_while_the_home_is_away():
    relay.home.close()
    row("open")
    begins(rcpt("new@luz.test", **stranger), "250")
    ask("lists", "@luz.test", "luz", "carla")
    begins(rcpt("other@luz.test", **stranger), "450")
    send("carla@luz.test", **stranger)
    ask("lists")
    row("relayed")
    begins(rcpt("eva@luz.test", **stranger), "450")
    begins(rcpt("eva@luz.test", to="127.0.0.1", source="127.0.0.1"), "250")  # of her own users
    place.wait_for(lambda: waiting() and waiting()[0][4], "a letter that waits")
    for word in ("hold", "release"):
        sh(f"{relay.share}/{relay.name}", word, VAR, "/etc/meshd/libre", VPN, "2525", input="luz.test\n")
        equal(waiting()[0][4] == "on hold", word == "hold")
    row("full")
    begins(rcpt("late@luz.test", **stranger), "454 4.7.1")
    begins(rcpt("carla@luz.test", **stranger), "45")  # Postfix remembers that it took mail for her
    row("kept")
    begins(rcpt("later@luz.test", **stranger), "454 4.7.1")
    relay.home = Home(HOME, certificate=relay.certificate)
    ask("flush", "luz.test")
    # Postfix' queue manager may remember the way for its last recipient; then the home has no key any more.
    place.wait_for(lambda: "kept here" in waiting()[0][4] or "TLS configuration" in waiting()[0][4], "a letter that is kept")
    equal([waiting()[0][1], relay.home.messages], ["1", []])


def hands_on_what_waits_when_a_domain_leaves():
    row("ended")
    begins(rcpt("last@luz.test", **stranger), "454 4.7.1")
    relay.forget()
    ask("flush", "luz.test")
    arrives(1)
    place.wait_for(lambda: not waiting(), "an empty queue")
    ask("tables", "luz.test gone")
    begins(rcpt("luz@luz.test", **stranger), "454 4.7.1")


def lets_its_users_write_to_a_newcomer():
    """The MX of sol.test leads to this server, which doesn't know her yet."""
    sh("sendmail", "-f", "ana@rosa.test", "eva@sol.test", input="Subject: x\n\nx\n")
    place.wait_for(lambda: any(line.startswith("sol.test 1 ") for line in ask("queue", "sol.test", *MANY)), "a letter that waits")
    ask("tables", f"sol.test relayed {HOME} 25 {relay.certificate.key_digest}")
    relay.forget()
    ask("flush", "sol.test")
    arrives(2)
    ask("tables", "sol.test gone")


def sends_its_own_mail_by_friends():
    """The MX of this server's name leads to them."""
    friend = Home(HOME2, port=2587, certificate=relay.certificate)
    place.write("/mnt/meshctl.outbound-pins", relay.certificate.key_digest + "\n")
    setup("out")
    assert "missing" in setup("out")
    sh("sendmail", "-f", "ana@rosa.test", "x@example.com", input="Subject: x\n\nx\n")
    place.wait_for(lambda: friend.messages, "a letter at the friend who lets it out")
    assert friend.messages[0].tls
    friend.close()
    undo("out")
