# SPDX-License-Identifier: GPL-3.0-or-later
"""Receivers that get one message each in test_mta_sts.py, and what must happen to it.

Each function sets up one sts_receivers.Domain. In the cases that end in CLEAR, the server offers no STARTTLS,
so the message arrives only if no policy is enforced.
"""

from tests.systemd.sts_receivers import SIGNED, UNSIGNED, issue, policy

ENCRYPTED, CLEAR = "encrypted", "clear"
# Why mail is held.
REASONS = (
    "does not offer TLS",
    "invalid certificate or is not listed",
    "verified with DANE",
    "TLSA lookup error",
)
NO_TLS, BAD_CERTIFICATE, NO_DANE_HOST, NO_TLSA_ANSWER = REASONS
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


def set_odd_policy(domain):
    domain.policy = policy("", "old_mx.example", max_age="86400;") + f"  mx: .{domain.name}\n"


@case(ENCRYPTED)
def odd_policy(domain, _):
    set_odd_policy(domain)
    domain.add_mx()


@case(NO_TLS)
def stripped_under_an_odd_policy(domain, _):
    set_odd_policy(domain)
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
def postfix_keywords_in_the_policy(domain, _):
    domain.policy = policy("hostname", "nexthop", "dot-nexthop", f"mx.{domain.name}")
    domain.add_mx("other")


@case(NO_TLS)
def tab_in_the_record(domain, _):
    domain.announcement = [r'TXT "v=STSv1;\009id=1"']
    domain.add_mx(certificate=None)


@case(ENCRYPTED)
def healthy_with_a_tab_in_the_record(domain, _):
    domain.announcement = [r'TXT "v=STSv1;\009id=1"']
    domain.add_mx()


def add_unlisted_hosts(domain):
    for number in range(6):
        domain.add_mx(f"gate{number}", preference=5)


@case(ENCRYPTED)
def six_unlisted_hosts_first(domain, _):
    add_unlisted_hosts(domain)
    domain.add_mx()


@case(NO_TLS)
def stripped_after_six_unlisted_hosts(domain, _):
    add_unlisted_hosts(domain)
    domain.add_mx(certificate=None)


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
unenforced("preference_in_mx", policy=lambda domain: policy(f"10 mx.{domain.name}", "spare.example"))
unenforced("two_on_a_line", policy=lambda domain: policy(f"spare.example mx.{domain.name}"))
unenforced("postfix_syntax", policy=policy("x.example:hostname", "x.example,may", "spare.example"))
unenforced("negative_max_age", policy=policy("old.example", max_age=-1))
unenforced("nul_byte", policy=lambda domain: policy("spare.example") + f"\0\nmx: mx.{domain.name}\n")
unenforced("endless_trailers", has_endless_trailers=True)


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


# --- A first MX host that Postfix cannot use. The policy lists every host. ---


def with_and_without_tls(name, add_first_host, tlsa=None):
    """Adds a case whose second host is healthy, and a twin in which it offers no TLS."""

    def set_up(domain, certificate):
        domain.policy = policy(f"*.{domain.name}")
        add_first_host(domain, f"first.{domain.name}.")
        domain.add_mx(
            certificate=certificate, preference=20, tlsa=tlsa and (tlsa if certificate else WRONG_KEY)
        )

    CASES[name] = lambda domain, _: set_up(domain, "valid"), SIGNED, ENCRYPTED
    CASES[f"{name}_stripped"] = lambda domain, _: set_up(domain, None), SIGNED, NO_TLS


def ipv6_only(domain, host):
    domain.records += [f"{domain.name}. MX 10 {host}", f"{host} AAAA 2001:db8::25"]
    domain.records.append(f"_25._tcp.{host} TLSA {WRONG_KEY}")


def private_address(domain, host):
    domain.records += [f"{domain.name}. MX 10 {host}", f"{host} A 10.66.0.21"]


def failing_tlsa_lookup(domain, _):
    domain.servers.remove(domain.add_mx("first"))  # mail that arrives here does not count
    domain.break_lookups("_tcp.first")


with_and_without_tls("ipv6_only_first", ipv6_only, DANE_EE)
with_and_without_tls("private_first", private_address, DANE_EE)
with_and_without_tls("tlsa_lookup_fails_first", failing_tlsa_lookup)


@case(NO_TLSA_ANSWER, SIGNED)
def every_tlsa_lookup_fails(domain, _):
    domain.add_mx()
    domain.break_lookups("_tcp.mx")


def add_unsigned_alias(domain, receivers, has_tls):
    provider = receivers.add_domain(domain.name.partition(".")[0] + "-provider")
    host = f"alias.{provider.name}"
    domain.policy = policy(host)
    domain.records.append(f"{domain.name}. MX 10 {host}.")
    domain.servers.append(provider.add_mx("real", receivers.certify(host) if has_tls else None, None))
    provider.records.append(f"{host}. CNAME real.{provider.name}.")
    provider.break_lookups("_tcp.alias")


@case(ENCRYPTED, SIGNED)
def unsigned_alias(domain, receivers):
    add_unsigned_alias(domain, receivers, has_tls=True)


@case(NO_TLS, SIGNED)
def unsigned_alias_stripped(domain, receivers):
    add_unsigned_alias(domain, receivers, has_tls=False)


@case(ENCRYPTED, SIGNED)
def signed_alias_with_dane(domain, receivers):
    provider, certificate = receivers.add_domain("target"), issue(["any.example"])
    domain.servers.append(provider.add_mx("real", certificate, None))
    domain.records += [
        f"{domain.name}. MX 10 mx.{domain.name}.",
        f"mx.{domain.name}. CNAME real.{provider.name}.",
    ]
    domain.records.append(f"_25._tcp.mx.{domain.name}. TLSA 3 1 1 {certificate.pin}")


@case(NO_DANE_HOST, SIGNED)
def only_the_first_host_has_dane_and_is_down(domain, _):
    """The guide lists this among the differences from direct delivery."""
    domain.add_mx("first", preference=5, tlsa=DANE_EE).close()
    domain.add_mx()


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
