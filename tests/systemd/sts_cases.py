# SPDX-License-Identifier: GPL-3.0-or-later
"""Receivers that get one message each in test_mta_sts.py, and what must happen to it.

Each function sets up one sts_receivers.Domain. In the cases that end in CLEAR, the server offers no STARTTLS,
so the message arrives only if no policy is enforced.
"""

from tests.systemd.sts_receivers import SIGNED, UNSIGNED, issue, policy

ENCRYPTED, CLEAR = "encrypted", "clear"
REASONS = "does not offer TLS", "invalid certificate or is not listed", "verified with DANE"  # for held mail
NO_TLS, BAD_CERTIFICATE, NO_DANE_HOST = REASONS
DANE_EE, WRONG_KEY = "3 1 1 {pin}", f"3 1 1 {'ab' * 32}"

CASES = {}  # name: (function, zone, outcome)


def case(outcome, zone=UNSIGNED):
    def register(function):
        CASES[function.__name__] = function, zone, outcome
        return function

    return register


# --- An enforced policy ---


@case(ENCRYPTED)
def healthy(domain, _):
    domain.add_mx()


@case(NO_TLS)
def stripped(domain, _):
    domain.add_mx(certificate=None)


@case(BAD_CERTIFICATE)
def self_signed(domain, _):
    domain.add_mx(certificate=issue([f"mx.{domain.name}"]))


@case(BAD_CERTIFICATE)
def expired(domain, receivers):
    domain.add_mx(certificate=receivers.certify(f"mx.{domain.name}", days=-1))


@case(BAD_CERTIFICATE)
def wrong_name(domain, receivers):
    domain.add_mx(certificate=receivers.certify(domain.name))


@case(BAD_CERTIFICATE)
def unlisted_mx(domain, _):
    domain.add_mx("other")


@case(BAD_CERTIFICATE)
def too_deep_for_the_wildcard(domain, _):
    domain.policy = policy(f"*.{domain.name}")
    domain.add_mx("two.labels")


@case(ENCRYPTED)
def only_the_backup_is_listed(domain, _):
    domain.add_mx("other", certificate=None)
    domain.add_mx(preference=20)


def long_policy(domain):
    """Returns a policy just below 64 KiB, whose last pattern is the MX host."""
    return policy(*(f"mx{number}.pool.example" for number in range(2700)), f"mx.{domain.name}")


@case(NO_TLS)
def stripped_under_a_long_policy(domain, _):
    domain.policy = long_policy(domain)
    domain.add_mx(certificate=None)


@case(ENCRYPTED)
def last_in_a_long_policy(domain, _):
    domain.policy = long_policy(domain)
    domain.add_mx()


@case(ENCRYPTED)
def implicit_mx(domain, _):
    domain.policy = policy(domain.name)
    domain.add_mx("", preference=None)


@case(BAD_CERTIFICATE)
def postfix_syntax_in_the_policy(domain, _):
    domain.policy = policy("hostname", "nexthop", "x.example:hostname", "x.example,may", f"mx.{domain.name}")
    domain.add_mx("other")


# --- No usable policy ---


def unenforced(name, **changes):
    def set_up(domain, _):
        domain.add_mx(certificate=None)
        for attribute, value in changes.items():
            setattr(domain, attribute, value(domain) if callable(value) else value)

    CASES[name] = set_up, UNSIGNED, CLEAR


unenforced("no_record", announcement=[])
unenforced("two_records", announcement=['TXT "v=STSv1; id=1"', 'TXT "v=STSv1; id=2"'])
unenforced("testing", policy=lambda domain: policy(f"mx.{domain.name}", mode="testing"))
unenforced("mode_none", policy=policy(mode="none"))
unenforced("no_mx_lines", policy=policy())
unenforced("web_page", policy="<html>Parked</html>")
unenforced("host_down", web_address="203.0.113.4")
unenforced("host_hangs", hangs=True)
unenforced("not_found", status=404)
unenforced("redirect", status=301)
unenforced("untrusted_host", web_certificate=lambda domain: issue([f"mta-sts.{domain.name}"]))
unenforced("too_large", policy=lambda domain: domain.policy + "padding: x\n" * 7000)


@case(CLEAR)
def dns_hangs(domain, _):
    domain.announcement = []
    domain.silence("_mta-sts")
    domain.add_mx(certificate=None)


# --- DANE ---


@case(ENCRYPTED, SIGNED)
def dane_needs_no_authority(domain, _):
    domain.add_mx(certificate=issue(["any.example"]), tlsa=DANE_EE)


@case(BAD_CERTIFICATE, SIGNED)
def policy_cannot_override_dane(domain, _):
    domain.add_mx(tlsa=WRONG_KEY)


@case(NO_TLS, SIGNED)
def signed_without_tlsa(domain, _):
    domain.add_mx(certificate=None)


@case(ENCRYPTED, SIGNED)
def unusable_tlsa(domain, _):
    domain.add_mx(tlsa="1 1 1 {pin}")


@case(NO_DANE_HOST, SIGNED)
def no_clear_text_to_a_backup_without_tlsa(domain, _):
    domain.add_mx(tlsa=WRONG_KEY)
    domain.add_mx("backup", certificate=None, preference=20)


@case(ENCRYPTED, SIGNED)
def only_the_broken_backup_has_tlsa(domain, _):
    domain.add_mx()
    domain.add_mx("backup", preference=20, tlsa=WRONG_KEY)


@case(BAD_CERTIFICATE)
def forged_mx_with_dane(domain, receivers):
    attacker = receivers.add_domain("attacker", SIGNED)
    domain.servers.append(attacker.add_mx(tlsa=DANE_EE))
    domain.records.append(f"{domain.name}. MX 10 mx.{attacker.name}.")


# --- Imitations of large receivers, and mistakes seen in published policies ---


@case(ENCRYPTED)
def like_gmail(domain, receivers):
    """A name and its wildcard, CRLF, and the right certificate only with SNI. The first MX is busy."""
    host = f"smtp-in.l.{domain.name}"
    domain.policy = policy(host, f"*.{host}", newline="\r\n")
    domain.add_mx("smtp-in.l", preference=5).replies = {"greeting": "421 4.7.0 Try again later"}
    server = domain.add_mx("alt1.smtp-in.l", certificate=issue(["invalid2.invalid"]))
    server.certificates_by_name = {f"alt1.{host}": receivers.certify(host, f"alt1.{host}")}


@case(ENCRYPTED, SIGNED)
def like_microsoft(domain, receivers):
    """A signed customer, and a wildcard certificate in an unsigned zone that drops TLSA queries."""
    provider = receivers.add_domain("protection")
    domain.policy = policy(f"*.mail.{provider.name}", newline="\r\n")
    domain.servers.append(provider.add_mx("customer.mail", receivers.certify(f"*.mail.{provider.name}")))
    domain.records.append(f"{domain.name}. MX 0 customer.mail.{provider.name}.")
    provider.silence("_tcp.customer.mail")


@case(ENCRYPTED)
def exact_name_under_a_wildcard_certificate(domain, receivers):
    domain.policy = policy(f"MY--CO.{domain.name}", "unused.example").rstrip()
    domain.add_mx("my--co", certificate=receivers.certify(f"*.{domain.name}"))


@case(ENCRYPTED)
def address_in_the_policy(domain, _):
    """OpenSSL would require the certificate to contain the address too."""
    domain.policy = policy(f"mx.{domain.name}", "203.0.113.7")
    domain.add_mx()


@case(NO_TLS)
def delegated_by_cname(domain, _):
    domain.announcement = [f"CNAME provider.{domain.name}."]
    domain.records.append(f'provider.{domain.name}. TXT "v=STSv1;" " id=20190429T010101;"')
    domain.records.append(f'provider.{domain.name}. TXT "v=spf1 -all"')
    domain.policy = policy(f"*.{domain.name}", newline="\r\n")
    domain.add_mx(certificate=None)
