#!/usr/bin/python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Postfix' script with a real Postfix, as user meshd runs it: python3 postfix_test.py SHARE MESHD tables|relay|home"""
import os
import re
import smtplib
import socket
import ssl
import sys

import place
from place import begins, equal, rcpt, send, sh

place.enter(["ip", "unshare", "setpriv", "postfix", "postmap", "openssl"])
import promises  # noqa: E402
from home import Certificate  # noqa: E402
from promises import HOME, KEY, OUTSIDE, PUBLIC, VAR, VPN, ask, relay, setup, stranger, undo, waiting  # noqa: E402

relay.name, relay.group, relay.share = "postfix", "postdrop", place.readable(sys.argv[1])
relay.forget = lambda: sh("sh", "-c", "postfix reload; postqueue -f")
TABLES = VAR + "/tables"


def settings():
    return sh("postconf", "-n").stdout + sh("postconf", "-M").stdout


def query(table, key):
    return sh("postmap", "-q", key, f"lmdb:{TABLES}/{table}", check=False).stdout.strip()


def makes_tables():
    equal(ask("tables", f"rosa-kx4t.pool.test probe {KEY}", f"luz.test relayed {HOME} 25 {'ab' * 32}"), [])
    equal(query("transport", "luz.test"), f"mesh:[{HOME}]:25")
    equal(query("transport", f"[{HOME}]:25"), "fingerprint match=" + ":".join(["AB"] * 32))
    equal(query("relay_domains", "luz.test"), "relayed")
    equal(query("access", "luz.test"), "permit_mynetworks, permit_sasl_authenticated, reject_unverified_recipient")
    equal(query("probe", "mesh-probe@rosa-kx4t.pool.test"), "550 5.1.1 carried by " + KEY)
    ask("tables", "luz.test gone - 0 -")
    equal(query("transport", "luz.test") + query("relay_domains", "luz.test"), "")


def refuses_hostile_values():
    """Each is left out, and the others are written."""
    key = "ab" * 32
    ask("tables", f"* relayed {HOME} 25 {key}", f".test relayed {HOME} 25 {key}", f"a.test relayed x]:25,smtp:[evil 25 {key}",
        f"b.test relayed {HOME} 25;rm {key}", f"c.test relayed {HOME} 25 zz|{key}", f"d.test relayed {HOME} 25 {key}",
        f"$(id).test relayed {HOME} 25 {key}", "x.test probe a;b", "e.test open")
    equal(sorted(line.split("\t")[0] for line in sh("postmap", "-s", f"lmdb:{TABLES}/transport").stdout.splitlines()), [f"[{HOME}]:25", "d.test"])
    ask("lists", "@d.test", "luz", "a b", "x@y", "#c", "@../x", "ana")
    equal(sh("postmap", "-s", f"lmdb:{TABLES}/recipients").stdout, "luz@d.test\tDUNNO\n")
    ask("lists")
    ask("tables", "d.test gone")


def knows_its_own_domains():
    sh("postconf", "-e", "virtual_mailbox_domains = inline:{ {Sol.test=1}, {b.test=1} }, /etc/postfix/more",
       "virtual_mailbox_maps = texthash:/etc/postfix/mailboxes", "virtual_alias_maps = hash:/etc/postfix/virtual",
       "alias_maps = hash:/etc/aliases")
    place.write("/etc/postfix/more", "luna.test\nmar.test\n")
    place.write("/etc/postfix/mailboxes", "# old\nluz@sol.test sol/luz/\n\nAna@sol.test x\n@mar.test all\n")
    place.write("/etc/postfix/virtual", "info@sol.test luz\nana@dia.test x\ndia.test -\n")
    place.write("/etc/aliases", "postmaster: root\n")
    sh("postmap", "/etc/postfix/virtual")
    sh("postalias", "/etc/aliases")
    place.settle()
    names = ["rosa.test", "sol.test", "luna.test", "dia.test", "other.test", "mar.test"]
    equal(ask("local", *names), [f"local {name}" for name in ("dia.test", "luna.test", "mar.test", "rosa.test", "sol.test")])
    lists = " ".join(ask("recipients", *names))
    for wanted in ("@sol.test ana info luz", "@mar.test *", "@dia.test ana", "postmaster", "root"):
        assert wanted in lists, lists
    sh("postconf", "-e", "virtual_mailbox_maps =", "local_recipient_maps =")  # it takes mail for all
    place.settle()
    equal([name for name in ask("recipients", "sol.test", "rosa.test") if name in "@*"], ["*", "*"])
    sh("postconf", "-X", "local_recipient_maps")
    place.write("/etc/postfix/sql.cf", "password = secret\n", mode=0o600)
    sh("postconf", "-e", "virtual_mailbox_domains = proxy:texthash:/etc/postfix/sql.cf")
    place.settle()
    begins(ask("local", *names, check=False), f"Postfix doesn't answer at {VPN}")
    sh("postconf", "-X", "virtual_mailbox_domains", "virtual_mailbox_maps", "virtual_alias_maps")
    sh("postconf", "-e", "alias_maps =")
    place.settle()


first = [None, None, None]  # settings before the relay, and before the home; and then filters' files


def sets_up_a_relay():
    """Of an old Postfix, too."""
    sh("postconf", "-M", "smtp/inet=25 inet n - y - - smtpd")
    sh("postconf", "-P", "25/inet/smtpd_recipient_restrictions=$last")
    sh("postconf", "-e", "base = permit_mynetworks, permit_mx_backup, reject_unauth_destination", "last = $base, reject_unlisted_recipient, permit",
       "smtpd_relay_restrictions = $base", "proxy_read_maps = $local_recipient_maps",
       "mailbox_size_limit = $message_size_limit", "relay_domains = libre.org, /etc/postfix/more, texthash:/etc/postfix/customers")
    place.write("/etc/postfix/more", "more.test # a customer\n")
    place.write("/etc/postfix/customers", "customer.test x\n")
    place.settle()
    begins(setup("relay", check=False), "Take permit_mx_backup out")
    sh("postconf", "-e", "base = permit_mynetworks, reject_unauth_destination")
    place.settle()
    before = first[0] = settings()
    setup("relay", "--check", check=False)
    equal(settings(), before)
    assert "Illegal number" not in setup("relay")
    after = settings()
    equal(setup("relay"), "Nothing is missing.\n")
    equal(settings(), after)
    place.start_postfix()
    for domain in "libre.org", "lists.libre.org", "more.test", "lists.more.test", "customer.test", "lists.customer.test":
        begins(rcpt("x@" + domain, **stranger), "250")


def subdomains_of_its_own_stay_so():
    """Postfix looks for a domain's parents, too, where restrictions are asked."""
    own = {"virtual_mailbox_domains": "sub.luz.test", "virtual_mailbox_maps": "inline:{x@sub.luz.test=x}", "virtual_uid_maps": "static:5000",
           "virtual_gid_maps": "static:5000", "virtual_mailbox_base": "/var/mail"}
    sh("postconf", "-e", *(f"{name} = {value}" for name, value in own.items()))
    place.settle()
    sh("postfix", "reload")
    for state in ("ended", "relayed"):
        promises.row(state)
        begins(rcpt("x@sub.luz.test", **stranger), "250")
    sh("postconf", "-X", *own)


def files():
    return {path: open(path, encoding="utf-8").read() for path in
            ("/etc/rspamd/local.d/settings.conf", "/etc/spamassassin/local.cf", "/etc/opendmarc.conf") if os.path.exists(path)}


def opens_nothing_to_neighbours():
    """Without a value, mynetworks has the networks of all addresses where Postfix listens."""
    own = sh("postconf", "inet_interfaces", "mynetworks").stdout.splitlines()
    sh("postconf", "-X", "mynetworks")
    sh("postconf", "-e", "mynetworks_style = subnet", "inet_interfaces = 127.0.0.1")
    place.start_postfix()
    before = settings()
    with socket.create_server((OUTSIDE, 25)):
        begins(setup("home", check=False), "Friends have to reach Postfix at " + VPN)
        equal(settings(), before)
    setup("home")
    equal(sh("postconf", "-h", "inet_interfaces", "mynetworks").stdout, f"all\n!10.66.0.0/24, 127.0.0.0/8\n")
    undo("home")
    equal(settings(), before)
    sh("postfix", "stop")
    sh("postconf", "-X", "mynetworks_style")
    sh("postconf", "-e", *own)


def sets_up_a_home():
    sh("postconf", "-e", "virtual_mailbox_domains = mar.test", "virtual_mailbox_maps = inline:{luz@mar.test=x}",
       "smtpd_recipient_restrictions = check_recipient_access inline:{old@rosa.test=REJECT, info@rosa.test=REJECT}")
    place.write("/etc/opendmarc.conf", "# RejectFailures false\nRejectFailures true\nSyslog true\n")
    sh("postconf", "-e", "receive_override_options = no_address_mappings")
    sh("postconf", "-P", "smtp/inet/content_filter=smtp:[127.0.0.1]:10024")
    for port, problem in (("2525", "Port 2525 is taken by another service"), ("127.0.0.1:25", "/etc/postfix/master.cf must have")):
        sh("postconf", "-M", f"{port}/inet={port} inet n - y - - smtpd")
        sh("postconf", "-P", f"{port}/inet/syslog_name=own")
        before = settings()
        begins(setup("home", check=False), problem)
        equal(settings(), before)
        sh("postconf", "-MX", port + "/inet")
    place.settle()
    place.start_postfix()
    before = first[1] = settings()
    first[2] = files()
    setup("home", "--check", check=False)
    equal(settings(), before)
    setup("home", domains="rosa.test mar.test")
    equal(sh("postconf", "-P", "2525/inet/content_filter", "2525/inet/receive_override_options").stdout,
          "2525/inet/content_filter = smtp:[127.0.0.1]:10024\n2525/inet/receive_override_options = no_address_mappings,no_header_body_checks\n")
    after = settings()
    equal(setup("home", domains="rosa.test mar.test"), "Nothing is missing.\n")
    equal(settings(), after)


def lets_friends_in():
    """By a port of their own, that takes mail for this server's users only."""
    friend = {"to": VPN, "source": VPN, "port": 2525}
    begins(rcpt("postmaster@rosa.test", **friend), "250")
    begins(rcpt("nobody-has-this@rosa.test", **friend), "550 5.1.1")
    begins(rcpt("x@example.com", **friend), "454 4.7.1")
    begins(rcpt("postmaster@rosa.test", to=PUBLIC, source=OUTSIDE, port=2525), "450 4.3.2")


def is_asked_when_its_tables_are_secret():
    place.write("/etc/postfix/sql", "mar.test x\n", mode=0o600)
    sh("postconf", "-e", "virtual_mailbox_domains = texthash:/etc/postfix/sql")
    place.settle()
    sh("postfix", "reload")
    equal(ask("local", "rosa.test", "luna.test", "mar.test", *(f"d{i}.test" for i in range(50))), ["local mar.test", "local rosa.test"])
    sh("postconf", "-e", "virtual_mailbox_maps = texthash:/none")
    place.settle()
    sh("postfix", "reload")
    begins(ask("local", "rosa.test", "luna.test", "mar.test", check=False), "Postfix can't tell whether mar.test is its own: 451")
    sh("postconf", "-e", "virtual_mailbox_maps = inline:{luz@mar.test=x}")
    sh("postconf", "-e", "virtual_mailbox_domains = mar.test")
    place.settle()


def gives_the_settings_of_before_back():
    undo("home")
    equal(settings(), first[1])
    equal(files(), first[2])


def lets_friends_write_to_the_world():
    """meshd decides, by the TLS key that they show."""
    friend = Certificate("/mnt/friend")
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.load_cert_chain(friend.cert, friend.key)
    for setting in "default_transport = smtp:[smarthost.test]:587", "transport_maps = inline:{ {* = relay:[smarthost.test]:587} }":
        sh("postconf", "-e", setting)
        place.settle()
        begins(setup("relay", outbound_limit="200", check=False), "This server gives its mail to a smarthost.")
        sh("postconf", "-X", "default_transport")
    begins(setup("out", check=False), "Your transport_maps lead all mail to relay:[smarthost.test]:587")
    sh("postconf", "-X", "transport_maps")
    setup("relay", outbound_limit="200")
    equal(setup("relay", outbound_limit="200"), "Nothing is missing.\n")
    for word, code in (("OK", 250), ("DEFER the sender's domain isn't this friend's", 450), ("", 450)):
        place.write("/mnt/meshctl.policy", word + "\n")
        with smtplib.SMTP(VPN, 2587, local_hostname="luz.test", timeout=20) as leaving:
            leaving.starttls(context=context)
            leaving.mail("luz@luz.test")
            answer = leaving.rcpt("x@example.com")
            equal(answer[0], code)
    with open("/mnt/asked", encoding="ascii") as asked:
        equal(asked.readlines()[-1], friend.key_digest + " luz@luz.test\n")


def slow_homes_hold_up_nobody_else():
    """A friend has brought many whose servers never greet."""
    slow = {f"d{number}.test": socket.create_server((HOME, 3000 + number)) for number in range(24)}
    ask("tables", *(f"{name} relayed {HOME} {server.getsockname()[1]} {'ab' * 32}" for name, server in slow.items()),
        f"luz.test relayed {HOME} 25 {relay.certificate.key_digest}")
    ask("lists", "@luz.test", "luz", *(line for name in slow for line in ("@" + name, "x")))
    with smtplib.SMTP(PUBLIC, source_address=(OUTSIDE, 0), local_hostname="outside.test") as stranger_in:
        for name in 5 * list(slow):
            stranger_in.sendmail("ana@outside.test", ["x@" + name], "Subject: x\n\nx\n")
    place.wait_for(lambda: sh("ss", "-Hnt", "state", "established", "dport", ">=", "3000").stdout.count("\n") >= 48, "letters on their way")
    send("luz@luz.test", **stranger)
    promises.arrives(len(relay.home.messages) + 1)
    for server in slow.values():
        server.close()
    sh("postsuper", "-d", "ALL")
    ask("lists")
    ask("tables", *(f"{name} gone" for name in slow))


def gives_all_settings_back():
    """What the admin has added since then stays."""
    sh("postconf", "-e", "relay_domains = lists.libre.org.ar, " + sh("postconf", "-h", "relay_domains").stdout.strip() + ", new.test")
    place.settle()
    ask("tables", f"luz.test relayed {HOME} 26 {'ab' * 32}")
    begins(undo("relay", relay="yes", check=False), "Friends' mail still comes here")
    ask("tables", f"luz.test open {HOME} 26 {'ab' * 32}")
    send("luz@luz.test", **stranger)
    begins(undo(check=False), "Nothing was changed. Mail for friends waits here")
    ask("tables", f"luz.test ended {HOME} 25 {relay.certificate.key_digest}")
    sh("postfix", "reload")
    sh("postqueue", "-f")
    place.wait_for(lambda: not waiting(), "an empty queue")
    undo()
    equal(sh("postconf", "-h", "relay_domains").stdout, "lists.libre.org.ar, libre.org, /etc/postfix/more, texthash:/etc/postfix/customers, new.test\n")
    sh("postconf", "-e", "relay_domains = libre.org, /etc/postfix/more, texthash:/etc/postfix/customers")
    equal(settings(), first[0])
    equal(os.listdir("/etc/meshd/undo"), [])


def gives_changed_and_long_options_back():
    """In master.cf a value has no blanks, but in the long form. Strangers get "later" there, too."""
    option = "25/inet/smtpd_recipient_restrictions"
    sh("postconf", "-PX", option)
    sh("postconf", "-e", "compatibility_level = 2", "smtpd_relay_restrictions = permit_mynetworks, defer_unauth_destination")
    with open("/etc/postfix/master.cf", "r+", encoding="utf-8") as file:
        text = re.sub("(?m)^(25 .* smtpd)$", r"\1\n  -o { smtpd_recipient_restrictions = permit_mynetworks, reject_unauth_destination }", file.read())
        file.seek(0)
        file.write(text)
    place.settle()
    for added in "", ",permit":
        setup("relay")
        begins(rcpt("x@example.com", **stranger), "454")
        sh("postconf", "-P", option + "=" + sh("postconf", "-P", option).stdout.split(" = ")[1].strip() + added)
        place.settle()
        undo()
        equal(sh("postconf", "-P", option).stdout, option + " = permit_mynetworks,reject_unauth_destination" + added + "\n")


def lets_friends_in_by_port_25():
    """Its rules stand in master.cf. A blocklist has the VPN's address, and the stranger's. Nobody may come often. Port 587 takes all mail from private networks."""
    sh("postconf", "-M", "587/inet=587 inet n - y - - smtpd")
    sh("postconf", "-P", "25/inet/smtpd_client_restrictions=reject_rbl_client,bl.test", "25/inet/mynetworks=127.0.0.0/8",
       "587/inet/mynetworks=127.0.0.0/8,10.0.0.0/8", "587/inet/smtpd_relay_restrictions=permit_mynetworks,reject")
    sh("postconf", "-e", "smtpd_client_recipient_rate_limit = 2")
    place.settle()
    before = settings()
    setup("home", ingress_port="0")
    assert "This changes" not in setup("home", ingress_port="0")
    for _ in range(3):
        begins(rcpt("postmaster@rosa.test", to=VPN, source=VPN), "250")
    begins(rcpt("postmaster@rosa.test", **stranger), "554")
    begins(sh("postconf", "-h", "mynetworks").stdout, "!10.66.0.0/24, ")  # other ports go by it
    begins(rcpt("x@example.com", to=VPN, source=VPN, port=587), "554")
    undo()
    equal(settings(), before)


if __name__ == "__main__":
    promises.make_place(sys.argv[2], lambda: place.install_postfix(
        myhostname="rosa.test", mydestination="rosa.test, localhost", inet_interfaces=f"127.0.0.1, {VPN}, {PUBLIC}"))
    place.settle()
    TESTS = {
        "tables": [makes_tables, promises.keeps_what_nobody_names, refuses_hostile_values, knows_its_own_domains,
                   promises.handles_20000_rows],
        "relay": [sets_up_a_relay, promises.takes_mail_for_a_friend, subdomains_of_its_own_stay_so,
                  promises.believes_only_that_a_recipient_is_unknown, promises.gives_it_only_to_the_right_key,
                  promises.keeps_it_while_the_home_is_away, promises.hands_on_what_waits_when_a_domain_leaves,
                  promises.lets_its_users_write_to_a_newcomer, slow_homes_hold_up_nobody_else, gives_all_settings_back,
                  gives_changed_and_long_options_back, lets_friends_in_by_port_25],
        "home": [opens_nothing_to_neighbours, sets_up_a_home, lets_friends_in, is_asked_when_its_tables_are_secret, gives_the_settings_of_before_back,
                 promises.sends_its_own_mail_by_friends, lets_friends_write_to_the_world]}
    sys.exit(place.run(TESTS[sys.argv[3]]))
