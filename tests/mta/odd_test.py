#!/usr/bin/python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""What real people's Postfix has in its settings, and what once cost letters: python3 odd_test.py SHARE MESHD BESIDE
One server is a relay, and a home, too."""
import os
import shutil
import socketserver
import sys
import threading

import place
from place import begins, converse, equal, rcpt, send, sh

place.enter(["ip", "unshare", "setpriv", "postfix", "postmap", "openssl"])
import promises  # noqa: E402
from home import Home  # noqa: E402
from promises import HOME, HOME2, KEY, OUTSIDE, PUBLIC, VPN, arrives, ask, relay, row, setup, stranger, waiting  # noqa: E402

relay.name, relay.group, relay.share = "postfix", "postdrop", place.readable(sys.argv[1])
relay.forget = lambda: sh("sh", "-c", "postfix reload; postqueue -f")
ROUTER = "192.168.7.1"
friend = {"to": VPN, "source": VPN, "port": 2525}


def admin(*settings):
    sh("postconf", "-e", *settings)
    place.settle()
    sh("postfix", "reload")


# --- at a relay --------------------------------------------------------------------------------------------------

def a_relay_that_wants_tls_and_known_clients():
    """Strangers without TLS, and tests from addresses without a name, are answered."""
    admin("smtpd_tls_security_level = encrypt", "smtpd_client_restrictions = reject_unknown_client_hostname",
          "smtpd_helo_required = yes", "smtpd_helo_restrictions = reject_unknown_helo_hostname",
          "smtpd_relay_restrictions =", f"smtpd_recipient_restrictions = check_client_access inline:{{{HOME2}=OK}}, reject_unauth_destination")
    setup("relay")
    ask("tables", f"rosa-kx4t.pool.test probe {KEY}")
    answer = rcpt("mesh-probe@rosa-kx4t.pool.test", **stranger)
    assert "carried by " + KEY in answer, answer
    # ana's server is behind the same router. What this one takes isn't asked in her name.
    equal(sh("meshd", "--net", "libre", "--job", "relay-probe", input=f"{PUBLIC} ana-x3t7.pool.test {KEY[::-1]} ana.test\nluz.test\n*\n").stdout,
          "wrong-host rosa.test\n")
    admin("smtpd_client_restrictions = " + sh("postconf", "-h", "smtpd_client_restrictions").stdout.split(", reject_")[0],
          "smtpd_helo_restrictions =")
    begins(rcpt("x@example.com", to=PUBLIC, source=HOME2), "250")  # a customer
    begins(rcpt("x@example.com", **stranger), "454 4.7.1")


def an_old_relay_domains_entry():
    admin("relay_domains = luz.test, " + sh("postconf", "-h", "relay_domains").stdout.strip())
    relay.home = Home(HOME, users=["luz", "postmaster"], certificate=relay.certificate)
    equal(ask("local", "luz.test"), [])
    row("relayed")
    begins(rcpt("nobody@luz.test", **stranger), "550")
    send("luz@luz.test", **stranger)
    arrives(1)
    relay.home.answers[b"RCPT"] = b"451 4.3.0 Later"
    begins(rcpt("postmaster@luz.test", **stranger), "450")
    begins(rcpt("postmaster@luz.test", to="127.0.0.1", source="127.0.0.1"), "250")  # webmail on this machine
    relay.home.answers.clear()


def old_entries_for_one_address():
    """Such a relay doesn't serve the friend, and both are told."""
    place.write("/etc/postfix/old", "luz@luz.test x\n")
    place.write("/etc/postfix/everywhere", "/^(postmaster|abuse)@/ ana\n")
    transport = sh("postconf", "-h", "transport_maps").stdout.strip()
    for setting in ("virtual_alias_maps = texthash:/etc/postfix/old", "relocated_maps = texthash:/etc/postfix/old",
                    "virtual_alias_maps = regexp:/etc/postfix/everywhere", "transport_maps = inline:{luz.test=smtp:[old.test]}, " + transport):
        admin(setting)
        equal(ask("local", "luz.test"), ["local luz.test"])
        admin("virtual_alias_maps =", "relocated_maps =", "transport_maps = " + transport)
    place.write("/etc/postfix/everywhere", "/^info@/ ana\n")
    admin("virtual_alias_maps = regexp:/etc/postfix/everywhere")
    equal(ask("local", "luz.test"), [])
    ask("lists", "@luz.test", "info", "luz")
    equal(ask("local", "luz.test", "sol.test"), ["local luz.test"])
    ask("lists")
    admin("virtual_alias_maps =")


def what_returns_has_no_words_of_the_home():
    """It could write anything to anybody whose address it has forged."""
    forged = Home(HOME2, certificate=relay.certificate)
    ask("tables", f"sol.test relayed {HOME2} 25 {relay.certificate.key_digest}")
    ask("lists", "@luz.test", "luz")
    relay.home.answers[b"RCPT"] = b"550 5.1.1 Buy pills"
    converse("EHLO x.example", "MAIL FROM:<ana@sol.test>", "RCPT TO:<luz@luz.test>", "DATA", "Subject: x\r\n\r\nx\r\n.", **stranger)
    place.wait_for(lambda: forged.messages, "a letter that returns")
    assert "pills" not in forged.messages[0].text, forged.messages[0].text
    forged.close()
    relay.home.answers.clear()
    ask("lists")
    ask("tables", "sol.test gone")


def returned():
    with open("/var/log/mail.log", encoding="utf-8") as log:
        return log.read().count("status=bounced")


def a_letter_in_a_circle_returns_at_once():
    before = returned()
    relay.home.answers[b"DATA"] = b"554 5.4.0 Error: too many hops"
    send("luz@luz.test", **stranger)
    place.wait_for(lambda: returned() > before, "a letter that returns")
    relay.home.answers[b"DATA"] = b"554 5.7.1 I don't like it"
    send("luz@luz.test", **stranger)
    place.wait_for(lambda: waiting() and waiting()[0][4], "a letter that waits")
    relay.home.answers.clear()
    relay.forget()
    arrives(2)


def a_letter_that_is_too_large():
    """Relays take what most homes take, and who writes more than this home takes hears it."""
    before = returned()
    begins(sh("postconf", "-h", "message_size_limit").stdout, "51200000")
    relay.home.limit = 100
    send("luz@luz.test", **stranger)
    place.wait_for(lambda: returned() > before, "a letter that returns")
    relay.home.limit = 50000000


def a_home_without_smtputf8():
    """It can't read this letter, today or in 14 days."""
    before = returned()
    relay.home.lacks = b"SMTPUTF8"
    answers = converse("EHLO stranger.example", "MAIL FROM:<x@stranger.example> SMTPUTF8", "RCPT TO:<luz@luz.test>", "DATA",
                       "Subject: ma\u00f1ana\r\n\r\nx\r\n.", **stranger)
    begins(answers[-1], "250")
    place.wait_for(lambda: returned() > before, "a letter that returns")
    relay.home.lacks = None


def a_vpn_that_loses_large_packets():
    """Small tests would find nothing."""
    def test():
        return sh("meshd", "--net", "libre", "--job", "home-probe", input=f"{HOME} 25 {relay.certificate.key_digest} luz.test\n").stdout
    equal(test(), "ok\n")
    sh("nft", "-f", "-", input=f"table ip hole {{ chain output {{ type filter hook output priority 0; ip daddr {HOME} meta length > 1400 drop; }}; }}")
    begins(test(), "unreachable")
    sh("nft", "delete", "table", "ip", "hole")


def a_program_that_changes_senders():
    """postsrsd, as its README says. Friends' letters get their senders back."""
    place.write("/etc/postsrsd.secret", "secret\n")
    sh(sys.argv[3] + "/postsrsd/usr/sbin/postsrsd", "-D", "-d", "rosa.test", "-s", "/etc/postsrsd.secret")
    admin("sender_canonical_maps = tcp:127.0.0.1:10001", "sender_canonical_classes = envelope_sender",
          "recipient_canonical_maps = tcp:127.0.0.1:10002", "recipient_canonical_classes = envelope_recipient,header_recipient")
    setup("relay")
    before = len(relay.home.messages)
    send("luz@luz.test", **stranger)
    arrives(before + 1)
    equal(relay.home.messages[-1].sender, "x@stranger.example")


def a_filter_that_throws_letters_away():
    """amavis, as its package and its README have it: it keeps letters with programs to itself, and tells nobody."""
    package, home, conf = sys.argv[3] + "/amavisd-new", "/var/lib/amavis", "/etc/amavis/conf.d"
    for directory, there in (("/etc/amavis", "/etc/amavis"), ("/usr/share/amavis", "/etc/amavis"), ("/usr/share/perl5", "/etc/perl")):
        shutil.copytree(package + directory, there, dirs_exist_ok=True)
    place.write(conf + "/50-user",
                f"$myhostname = 'mail.rosa.test'; $enable_db = 0; $pid_file = '{home}/pid'; $lock_file = '{home}/lock'; 1;\n")
    place.write("/etc/mailname", "rosa.test\n")
    sh("useradd", "-r", "-d", home, "amavis", check=False)
    sh("install", "-d", "-o", "amavis", home, home + "/tmp", home + "/virusmails")
    sh("postconf", "-M", "smtp-amavis/unix=smtp-amavis unix - - n - 2 smtp", "127.0.0.1:10025/inet=127.0.0.1:10025 inet n - n - - smtpd")
    sh("postconf", "-P", *("127.0.0.1:10025/inet/" + option for option in (
        "content_filter=", "smtpd_client_restrictions=permit_mynetworks,reject", "smtpd_recipient_restrictions=permit_mynetworks,reject")))
    setup("relay")
    files = [word for name in sorted(os.listdir(conf)) for word in ("-c", f"{conf}/{name}")]
    sh(package + "/usr/sbin/amavisd", *files)
    place.wait_for(lambda: "127.0.0.1:10024" in sh("ss", "-Hlnt").stdout, "amavis")
    admin("content_filter = smtp-amavis:[127.0.0.1]:10024")
    before = len(relay.home.messages)
    converse("EHLO x.example", "MAIL FROM:<x@stranger.example>", "RCPT TO:<luz@luz.test>", "DATA",
             "Content-Type: application/octet-stream; name=photos.exe\r\n\r\nx\r\n.", **stranger)
    arrives(before + 1)
    admin("content_filter =")


def a_server_that_writes_from_another_address():
    """Friends' own mail may leave only where the community's SPF record says so."""
    sh("postconf", "-P", "smtp/unix/smtp_bind_address=" + OUTSIDE)
    place.settle()
    begins(setup("relay", "--check", check=False, outbound_limit="200"), f"Your mail server writes to others from {OUTSIDE}, not from {PUBLIC}.")
    begins(setup("relay", "--check", check=False, outbound_limit="200", public4=OUTSIDE), "This is missing, and setup can write it for you:\nsmtp_address_preference = ipv4")
    sh("postconf", "-PX", "smtp/unix/smtp_bind_address")
    interfaces = sh("postconf", "-h", "inet_interfaces").stdout.strip()
    sh("postconf", "-e", "inet_interfaces = " + OUTSIDE, "inet_protocols = ipv4")
    sh("ip", "address", "add", "fd42::11/64", "dev", "vpn", "nodad")
    place.settle()
    begins(setup("relay", "--check", check=False, outbound_limit="200"), f"Your mail server writes to others from {OUTSIDE}, not from {PUBLIC}.")
    relay.home.close()  # else another program would have port 25
    wanted = setup("relay", "--check", check=False, vpn_address="fd42::11")
    relay.home = Home(HOME, users=["luz", "postmaster"], certificate=relay.certificate)
    for setting in (f"smtp_bind_address = {OUTSIDE}", "smtp/unix/inet_protocols = ipv4", "relay/unix/inet_protocols = ipv4"):
        assert setting in wanted, wanted
    sh("postconf", "-e", "inet_interfaces = " + interfaces, "inet_protocols = all")
    place.settle()


def postscreen_lets_everybody_come_twice():
    """Tests, too. It stays for the home, below."""
    sh("postconf", "-M", "smtp/inet=smtp inet n - n - 1 postscreen", "smtpd/pass=smtpd pass - - n - - smtpd")
    admin("postscreen_access_list =", "postscreen_greet_wait = 1s", "postscreen_greet_action = enforce",
          "postscreen_bare_newline_enable = yes")
    place.restart_postfix()
    setup("relay")
    row("relayed")

    def test():
        return sh("meshd", "--net", "libre", "--job", "relay-probe", input=f"{PUBLIC} rosa-kx4t.pool.test {KEY} rosa.test\n").stdout
    begins(test(), "inconclusive 450 4.3.2")
    equal(test(), "confirmed\n")
    begins(converse("EHLO x.example", "MAIL FROM:<x@x.example>", "RCPT TO:<luz@luz.test>", "QUIT", **stranger)[3], "450 4.3.2")
    before = len(relay.home.messages)
    send("luz@luz.test", **stranger)
    arrives(before + 1)


# --- at a home ---------------------------------------------------------------------------------------------------

class Quota(socketserver.StreamRequestHandler):
    """As Dovecot's quota-status: ana's mailbox is full."""
    def handle(self):
        question = b""
        for line in self.rfile:
            question += line
            if line == b"\n":
                self.wfile.write(b"action=" + (b"552 5.2.2 Mailbox is full" if b"recipient=ana@" in question else b"DUNNO") + b"\n\n")
                question = b""


def a_home_with_full_mailboxes():
    """Who brings a letter hears it, so that it isn't sent back to somebody whose address was forged."""
    server = socketserver.ThreadingTCPServer(("127.0.0.1", 12340), Quota)
    server.daemon_threads = True
    threading.Thread(target=server.serve_forever, daemon=True).start()
    rules = sh("postconf", "-h", "smtpd_recipient_restrictions").stdout.strip()
    admin(f"smtpd_recipient_restrictions = {rules}, check_policy_service inet:127.0.0.1:12340, reject_rbl_client bl.test, "
          "check_policy_service unix:private/spf",
          "smtpd_sender_restrictions = reject_unknown_sender_domain",
          "smtpd_client_recipient_rate_limit = 2", "smtpd_client_event_limit_exceptions = 127.0.0.1")
    sh("ip", "address", "add", "192.168.7.2/24", "dev", "other")
    sh("ip", "route", "add", "default", "via", ROUTER)
    place.write("/etc/opendmarc.conf", "Syslog true\nrejectfailures\tYes\n")
    place.write("/etc/opendkim.conf", "Mode sv\nOn-BadSignature Reject\nOn-Security\treject\n")
    os.makedirs("/etc/spamassassin", exist_ok=True)
    place.write("/etc/spamassassin/local.cf", "required_score 5")
    setup("home")
    equal(sh("postconf", "-P", "2525/inet/smtpd_recipient_restrictions").stdout.split(" = ")[1], "check_policy_service,inet:127.0.0.1:12340\n")
    begins(rcpt("ana@rosa.test", **friend), "552 5.2.2")
    begins(rcpt("postmaster@rosa.test", **friend), "250")


def a_home_that_checks_senders():
    """Their domains are the senders' affair, and what relays are called is no reason to refuse a letter."""
    begins(converse("EHLO nowhere.test", "MAIL FROM:<x@nowhere.test>", "RCPT TO:<postmaster@rosa.test>", **friend)[-1], "250")


def a_home_that_asks_blocklists():
    """Many friends have a line at home, and these are listed. Only strangers are asked about."""
    begins(rcpt("postmaster@rosa.test", **stranger), "554 5.7.1 Service unavailable; Client host")
    begins(rcpt("postmaster@rosa.test", **friend), "250")


def a_home_that_lets_nobody_come_often():
    """Few friends bring the letters of the whole world."""
    for _ in range(3):
        begins(rcpt("postmaster@rosa.test", **friend), "250")


def a_home_behind_a_router_that_masquerades():
    """All friends come with the router's address. Nobody can write to others by it."""
    sh("ip", "address", "add", ROUTER, "dev", "lo")
    router = {**friend, "source": ROUTER}
    begins(rcpt("postmaster@rosa.test", **router), "250")
    begins(rcpt("x@example.com", **router), "454 4.7.1")


def filters_refuse_in_words_of_their_own():
    """opendmarc's names have any case, and of a value only the first letter counts."""
    with open("/etc/opendmarc.conf", encoding="utf-8") as file:
        equal(file.read(), "Syslog true\nRejectFailures false\n")
    with open("/etc/opendkim.conf", encoding="utf-8") as file:
        equal(file.read(), "Mode sv\nOn-BadSignature accept\nOn-Security\taccept\n")


def the_last_line_of_a_file_has_no_end():
    with open("/etc/spamassassin/local.cf", encoding="utf-8") as file:
        begins(file.read(), "required_score 5\ntrusted_networks ")


def mailman_has_its_domain_in_relay_domains():
    """And a way for each address of a list. Who writes to any other hears at once that there is none. A domain can have lists and mailboxes."""
    place.write("/etc/postfix/postfix_domains", "lists.test lists.test\nrosa.test rosa.test\n")
    place.write("/etc/postfix/postfix_lmtp", "news@lists.test lmtp:[127.0.0.1]:8024\n")
    admin("relay_domains = texthash:/etc/postfix/postfix_domains, " + sh("postconf", "-h", "relay_domains").stdout.strip())
    equal(ask("local", "lists.test"), [])
    place.write("/etc/meshd/libre/domains", "rosa.test\nlists.test\n")
    equal(ask("local", "lists.test", "luz.test"), ["local lists.test"])
    admin("transport_maps = texthash:/etc/postfix/postfix_lmtp, " + sh("postconf", "-h", "transport_maps").stdout.strip())
    setup("home", domains="rosa.test lists.test")
    for user, code in ("nobody", "550 5.1.1"), ("news", "250"), ("postmaster", "250"):
        begins(rcpt(user + "@lists.test", **friend), code)
    begins(rcpt("daemon@rosa.test", **friend), "250")


def sympa_has_a_table_that_nobody_else_reads():
    """So its lists can't be listed, and friends have to take mail for all while this server is away."""
    place.write("/etc/postfix/sympa", "lists.test error:x\nsympa@lists.test sympa:x\n")
    place.write("/etc/postfix/sympa_transport", "news@lists.test sympa:x\n", 0o600)
    admin("virtual_mailbox_domains = texthash:/etc/postfix/sympa",
          "virtual_mailbox_maps = texthash:/etc/postfix/sympa, texthash:/etc/postfix/sympa_transport")
    equal(ask("recipients", "lists.test"), [])


if __name__ == "__main__":
    promises.make_place(sys.argv[2], lambda: place.install_postfix(
        myhostname="rosa.test", mydestination="rosa.test, localhost", inet_interfaces=f"127.0.0.1, {VPN}, {PUBLIC}"))
    place.write("/etc/meshd/libre/domains", "rosa.test\n")
    sh("useradd", "-m", "ana", check=False)
    place.start_postfix()
    sys.exit(place.run([
        a_relay_that_wants_tls_and_known_clients, an_old_relay_domains_entry, old_entries_for_one_address, what_returns_has_no_words_of_the_home,
        a_letter_in_a_circle_returns_at_once, a_letter_that_is_too_large, a_home_without_smtputf8, a_vpn_that_loses_large_packets,
        a_program_that_changes_senders, a_filter_that_throws_letters_away, a_server_that_writes_from_another_address,
        postscreen_lets_everybody_come_twice, a_home_with_full_mailboxes, a_home_that_checks_senders, a_home_that_asks_blocklists,
        a_home_that_lets_nobody_come_often, a_home_behind_a_router_that_masquerades, filters_refuse_in_words_of_their_own,
        the_last_line_of_a_file_has_no_end, mailman_has_its_domain_in_relay_domains, sympa_has_a_table_that_nobody_else_reads]))
