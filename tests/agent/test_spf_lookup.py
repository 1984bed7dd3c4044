# SPDX-License-Identifier: GPL-3.0-or-later
"""Checking an SPF record for our exits and suggesting a corrected one, against scripted name servers."""

import dns.flags
import pytest

from tests.agent.dns_rig import DOMAIN, POOL, configure, failing, host, refusing
from tests.agent.scripted_dns import ONE, RESOLVER, ROOT, Zone

pytestmark = [pytest.mark.namespaces(seconds=8), pytest.mark.usefixtures("net")]

EXIT, EXIT6 = "203.0.113.77", "2001:db8::77"
LABEL = "kx4t7m2qv5wd3ayz"
KEY16 = "fgwlvykbxtfpbmro"
OTHERS = f"""vps A {EXIT}
{EXIT}._spf A 127.0.0.2
77.113.0.203.in-addr A 127.0.0.2
far A 203.0.113.78
{LABEL} A {EXIT}
{LABEL}2 A {EXIT}
mailserverbackup A {EXIT}
relays TXT "v=spf1 a:{LABEL}.{DOMAIN}"
yes TXT "v=spf1 ip4:{EXIT} -all"
no TXT "v=spf1 -all"
ours TXT "v=spf1 mx:{DOMAIN}"
theirs TXT "v=spf1 mx"
macro TXT "v=spf1 redirect=%{{l}}.%{{d}}"
typo TXT "v=spf1 ipv4:{EXIT} -all"
lan A 192.168.1.2
{KEY16} A 203.0.113.78
loop TXT "v=spf1 include:loop.{DOMAIN}"
late-typo TXT "v=spf1 ip4:{EXIT} ipv6:{EXIT6} -all"
not-mx TXT "v=spf1 -mx:{DOMAIN} +all"
theirs MX 10 vps
"""
DEAD = "a:old1.%{d} a:old2.%{d}"  # as many void lookups as receivers allow


@pytest.fixture
def look_up(net, job):
    def run(*records, senders=({"address": EXIT},), mx="@ MX 10 vps", settings="", **request):
        configure(settings)
        host(net, {ONE: f"{OTHERS}{mx}\n" + "".join(f'@ 77 TXT "{record}"\n' for record in records)})
        return job("spf-lookup", domain=DOMAIN, senders=list(senders), **request)

    return run


@pytest.mark.parametrize(
    "terms",
    [
        f"ip4:{EXIT} -all",
        f"  +IP4:{EXIT}/32",
        "ip6:2001:db8::/32 ip4:203.0.113.64/28 -all",
        f"a:VPS.{DOMAIN}./24 -all",
        f"-include:no.{DOMAIN} include:yes.{DOMAIN} -all",
        f"redirect=yes.{DOMAIN} exp=why.{DOMAIN}",
        "mx " * 9 + f"a:vps.{DOMAIN}",
        'ip4:203.0." "113.77 ip4:192.0.2.1',
        "+all",
        "exists:%{i}._spf.%{d} -all",
        "exists:%{ir}.%{v}.%{d} -all",
        "redirect=yes.%{d}",
        f"a:far.{DOMAIN}/30 -all",
        f"a:vps.{DOMAIN}//64 -all",
        f"{DEAD} ip4:{EXIT} -all",
        f"{DEAD} exists:%{{i}}._spf.%{{d}} -all",
        f"ip4:{EXIT} {DEAD} a:old3.%{{d}} include:typo.%{{d}} -mx -all",
        f"include:not-mx.%{{d}} ptr ip4:{EXIT} -all",
        f"ip4:{EXIT} exists:%{{l1r+-}}.1/86400.%%%_.%{{d2}} ra=postmaster all=x",
    ],
)
def test_suggests_no_change_if_record_lists_exit(look_up, terms):
    found = look_up(f"v=spf1 {terms}", "v=spf10 -all", "site-verification")
    assert found["senders"][0]["is_listed"] and found["wanted"] == ""
    assert found["has_record"] and found["ttl_s"] == 77


@pytest.mark.parametrize(
    "terms",
    [
        "mx -all",
        "a:far.%{d}/31 a:far.%{d}//8 exists:%{l}.%{d} -all",
        f"a a:far.{DOMAIN} ptr exists:%{{i}}.{DOMAIN} ~all",
        "ip4:203.0.113.64/29 ip4:203.0.113.76 ip6:cb00:714d::/32 ?all",
        f"~ip4:{EXIT} +all",
        f"-all include:yes.{DOMAIN}",
        f"include:vps.{DOMAIN} include:yes.{DOMAIN}",
        f"include:loop.{DOMAIN} +all",
        f"redirect=no.{DOMAIN}",
        " ".join(f"mx:{number}.{DOMAIN}" for number in range(10)) + f" a:vps.{DOMAIN}",
        "redirect=late-typo.%{d}",
        "include:late-typo.%{d} -all",
        f"include=yes.{DOMAIN} a=vps.{DOMAIN} all=x",
    ],
)
def test_prepends_unlisted_exit_to_existing_record(look_up, terms):
    found = look_up(f"v=spf1 {terms}")
    assert not found["senders"][0].get("is_listed")
    assert found["wanted"] == f"v=spf1 ip4:{EXIT} {terms}"


@pytest.mark.parametrize(
    "terms",
    [
        f"{DEAD} a:old3.%{{d}}",
        f"{DEAD} mx:none.%{{d}}",
        f"{DEAD} exists:%{{l}}.%{{d}}",
        "include:typo.%{d}",
        "include:%{l}.%{d}",
        "-mx",
        "~mx",
        "?mx",
        "-include:ours.%{d}",
        "-ptr",
        f"-a:{LABEL}.{DOMAIN}",
    ],
)
def test_moves_the_exit_before_terms_that_may_keep_it_from_passing(look_up, terms):
    """SPEC 9.11"""
    found = look_up(f"v=spf1 {terms} ip4:{EXIT} -all", own_label=LABEL)
    assert not passes(found) and not is_rejected(found)
    assert found["wanted"] == f"v=spf1 ip4:{EXIT} {terms} -all"
    assert passes(look_up(found["wanted"], own_label=LABEL))


def test_an_earlier_mx_that_cannot_match_is_harmless(look_up):
    assert passes(look_up(f"v=spf1 -mx ip4:{EXIT} -all", mx="@ MX 10 far"))


@pytest.mark.parametrize("count", [10, 11])
def test_mx_allows_ten_hosts(look_up, count):
    mx = "".join(f"@ MX 10 mx{number}\nmx{number} A 203.0.113.78\n" for number in range(count))
    assert passes(look_up(f"v=spf1 mx ip4:{EXIT} -all", mx=mx)) == (count == 10)


@pytest.mark.parametrize(
    "term",
    "ipv4:192.0.2.1 ip4:nonsense ip4:192.0.2.1/33 ip4:2001:db8::1 ip6:192.0.2.1 192.0.2.1 a:192.0.2.1 mx, "
    "include: include redirect:x.example -all; all:x a/33 mx/ a//129 ip4:192.0.2.1/24//64 ptr/24 "
    f"include:x.example/24 exp= -exp=x.example 1x=y a:%{{x}}.example x=% "
    f"exists:%{{i}}x include:{DOMAIN}".split(),
)
def test_invalid_term_is_named_and_not_copied(look_up, term):
    found = look_up(f"v=spf1 ip4:{EXIT} {term} ~all")
    assert found["error"] == f"invalid term: {term}"
    assert not found["senders"][0].get("is_listed") and found["wanted"] == found["unchanged"] == ""


def test_a_second_redirect_is_invalid(look_up):
    found = look_up(f"v=spf1 ip4:{EXIT} redirect=yes.{DOMAIN} redirect=no.{DOMAIN}")
    assert found["error"] == f"invalid term: redirect=yes.{DOMAIN}" and not passes(found)


def passes(found):
    return found["senders"][0].get("is_listed", False)


def is_rejected(found):
    return found["senders"][0].get("is_rejected", False)


@pytest.mark.parametrize(
    "terms",
    [
        "-all",
        "ip4:192.0.2.1 ip6:2001:db8::/32 exp=%{l}.%{d} -all",
        f"-ip4:{EXIT} mx +all",
        "-include:yes.%{d} +all",
        "a a:none.%{d} a:far.%{d} include:no.%{d} -all",
        "redirect=no.%{d}",
    ],
)
def test_reports_a_hard_fail(look_up, terms):
    assert is_rejected(look_up(f"v=spf1 {terms}"))


@pytest.mark.parametrize(
    "terms",
    [
        f"ip4:{EXIT} -all",
        "ip4:192.0.2.1",
        "~all",
        "?all",
        "include:no.%{d} ~all",
        "mx -all",
        "ptr -all",
        f"a:{KEY16}.{DOMAIN} -all",
        f"+A:{KEY16.upper()}.{DOMAIN}/32 -all",
        "a:%{l}.%{d} -all",
        "include:%{l}.%{d} -all",
        "exists:none.%{d} -all",
        "include:theirs.%{d} -all",
        "include:macro.%{d} -all",
        "mx redirect=no.%{d}",
        "redirect=%{l}.%{d}",
        "a:lan.%{d} -all",  # split-horizon DNS
        # Receivers report an error for the rest.
        "ipv4:192.0.2.1 -all",
        "include:typo.%{d} -all",
        "include:none.%{d} -all",
        "a a:none.%{d} a:void.%{d} -all",
        "include:loop.%{d} -all",
    ],
)
def test_an_uncertain_or_soft_result_is_not_a_hard_fail(look_up, terms):
    """SPEC 9.11"""
    assert not is_rejected(look_up(f"v=spf1 {terms}"))


MOVED = "v=spf1 ip4:203.0.113.78 a mx -all"
OWN_MX = f"@ MX 10 {KEY16}"
DNS_COMMAND = "dns_command /bin/true"


@pytest.mark.parametrize(
    "mx, settings",
    [
        ("@ MX 10 far", ""),
        ("@ MX 10 far", DNS_COMMAND),
        (OWN_MX, ""),
        (f"{OWN_MX}\n@ MX 20 alias\nalias CNAME far", ""),
        ("@ MX 0 .", ""),
    ],
)
def test_mx_hosts_without_the_exit_give_a_hard_fail(look_up, mx, settings):
    """SPEC 9.11"""
    assert is_rejected(look_up(MOVED, mx=mx, settings=settings, own_label=KEY16))


@pytest.mark.parametrize(
    "mx, settings",
    [
        ("@ MX 10 far\n@ MX 20 vps", ""),
        ("@ MX 10 alias\nalias CNAME vps", ""),
        (OWN_MX, DNS_COMMAND),
        (f"@ MX 10 alias\nalias CNAME {KEY16}", DNS_COMMAND),
        (f"@ MX 10 {KEY16}.{POOL}.", ""),
        (f"@ MX 10 ana.{POOL}.", ""),
        (f"@ MX 10 {KEY16}.other\n{KEY16}.other A 203.0.113.78", ""),
    ],
)
def test_mx_hosts_that_have_or_may_get_the_exit_neither_list_nor_reject_it(net, look_up, mx, settings):
    """SPEC 9.11"""
    net.cache = [Zone(POOL, f"{KEY16} A 203.0.113.78\nana A 203.0.113.78")]
    found = look_up(MOVED, mx=mx, settings=settings, own_label=KEY16)
    assert not passes(found) and not is_rejected(found)


@pytest.mark.parametrize("servers", [[ONE], [ONE, RESOLVER]])
@pytest.mark.parametrize("kind", ["MX", "A"])
def test_mx_is_a_doubt_unless_the_name_servers_answer(net, look_up, servers, kind):
    net.tamper = dict.fromkeys(servers, failing(kind))
    found = look_up("v=spf1 mx -all", mx="@ MX 10 far")
    assert not passes(found) and not is_rejected(found)


def test_mx_applies_its_prefix_length(look_up):
    assert not is_rejected(look_up("v=spf1 mx/30 -all", mx="@ MX 10 far"))
    assert is_rejected(look_up("v=spf1 mx/31//1 -all", mx="@ MX 10 far"))


@pytest.mark.parametrize("term", ["a:far.%{d}", "include:no.%{d}"])
def test_the_resolvers_local_data_gives_no_hard_fail_unless_confirmed(net, look_up, term):
    def from_hosts_file(response, is_tcp):
        if response.question[0].name.labels[0] in (b"far", b"no"):
            response.flags |= dns.flags.AA

    net.tamper[RESOLVER] = from_hosts_file
    assert is_rejected(look_up(f"v=spf1 {term} -all"))
    net.tamper[ROOT] = refusing  # port 53 is intercepted
    assert not is_rejected(look_up(f"v=spf1 {term} -all"))


@pytest.mark.parametrize("address", ["203.0.113.78", "0.0.0.0"])
def test_name_servers_overrule_a_filtering_resolver(net, look_up, address):
    net.cache = [Zone(DOMAIN, f"vps A {address}")]
    assert passes(look_up("v=spf1 a:vps.%{d} -all"))


@pytest.mark.parametrize("records", [(), ("v=spf1 -all", "v=spf1 ip4:192.0.2.1 -all")])
def test_only_a_single_record_gives_a_hard_fail(look_up, records):
    assert not is_rejected(look_up(*records))


def test_control_character_is_not_copied(look_up):
    assert look_up("v=spf1 ~all\\010")["error"] == "invalid term: ~all?"


@pytest.mark.parametrize("lookups, term", [(9, f"include:yes.{DOMAIN}"), (10, f"ip4:{EXIT}")])
def test_include_must_fit_within_ten_lookups(look_up, lookups, term):
    terms = " ".join(f"mx:{number}.{DOMAIN}" for number in range(lookups))
    found = look_up(
        f"v=spf1 {terms}", senders=[{"address": EXIT, "is_dynamic": True}], include=f"yes.{DOMAIN}"
    )
    assert found["wanted"] == f"v=spf1 {term} {terms}"


def test_suggests_neutral_record_if_none_exists(look_up):
    found = look_up(senders=[{"address": EXIT}, {"address": EXIT6}])
    assert not found["has_record"] and found["wanted"] == f"v=spf1 ip4:{EXIT} ip6:{EXIT6} ?all"


@pytest.mark.parametrize(
    "terms, mx_term",
    [
        ("+MX/24", "MX"),
        (f"mx:{DOMAIN}.", f"mx:{DOMAIN}."),
        ("-mx", ""),
        ("mx:other.example", ""),
        (f"a:{LABEL}.{DOMAIN} mx", "mx"),
        (f"mx a:{LABEL}.{DOMAIN}", "mx"),
        (f"include:none.{DOMAIN} mx", "mx"),  # the evaluation ends at the include
    ],
)
def test_reports_whether_the_record_relies_on_the_mx(look_up, terms, mx_term):
    assert look_up(f"v=spf1 {terms} -all", senders=(), own_label=LABEL)["mx_term"] == mx_term


@pytest.mark.parametrize(
    "terms, spare",
    [
        ("", (9, 2, 2)),
        ("a:far.%{d} include:no.%{d}", (7, 2, 1)),
        ("exists:%{l}.%{d} a:none.%{d}", (7, 0, 0)),
        ("include:%{l}.%{d}", (0, 0, 0)),
    ],
)
def test_counts_the_lookups_that_are_left(look_up, terms, spare):
    found = look_up(f"v=spf1 mx {terms} -all", senders=())
    assert tuple(found.get(f"spare_{name}", 0) for name in ("lookups", "voids4", "voids6")) == spare


@pytest.mark.parametrize("name, is_found", [("ours", True), ("theirs", False)])
def test_finds_our_mx_in_an_included_record(look_up, name, is_found):
    found = look_up(f"v=spf1 include:{name}.{DOMAIN} -all", senders=())
    assert found["mx_term"] == (f"mx:{DOMAIN}" if is_found else "")


@pytest.mark.parametrize(
    "term, mx_term, is_listed",
    [
        (f"a:{LABEL}.{DOMAIN}", f"a:{LABEL}.{DOMAIN}", False),
        (f"+A:{LABEL.upper()}.%{{d}}/24", f"A:{LABEL.upper()}.{DOMAIN}", False),
        (f"include:relays.{DOMAIN}", f"a:{LABEL}.{DOMAIN}", False),
        ("mx/24", "mx", False),
        (f"-a:{LABEL}.{DOMAIN}", "", False),
        (f"a:{LABEL}2.{DOMAIN}", "", True),
        (f"a:mailserverbackup.{DOMAIN}", "", True),  # also 16 characters of base 32
    ],
)
def test_a_term_for_our_mx_name_counts_as_mx(look_up, term, mx_term, is_listed):
    """SPEC 9.10"""
    found = look_up(f"v=spf1 {term} -all", own_label=LABEL)
    assert (found["mx_term"], found["senders"][0].get("is_listed", False)) == (mx_term, is_listed)


def test_reports_an_include_that_could_not_be_read(net, look_up):
    record = f"v=spf1 include:ours.{DOMAIN} -all"
    assert not look_up(record, senders=())["is_partly_read"]
    net.tamper[RESOLVER] = failing("TXT")
    found = look_up(record, senders=())
    assert found["is_partly_read"] and found["lookup_error"] == f"ours.{DOMAIN}: SERVFAIL"


def test_merges_duplicate_records(look_up):
    found = look_up(f"v=spf1 ip4:{EXIT} mx -all", f"v=spf1 mx redirect=no.{DOMAIN}")
    wanted = found["wanted"].split()
    assert found["has_duplicate"]
    assert wanted[:2] == ["v=spf1", f"ip4:{EXIT}"] and wanted[-1] == "-all"
    assert sorted(wanted[2:-1]) == [f"include:no.{DOMAIN}", "mx"]


@pytest.mark.parametrize(
    "include, term",
    [(f"yes.{DOMAIN}", f"include:yes.{DOMAIN}"), (f"_spf.none.{DOMAIN}", f"ip4:{EXIT}"), ("", f"ip4:{EXIT}")],
)
def test_suggests_pool_include_for_dynamic_address(look_up, include, term):
    senders = [{"address": EXIT, "is_dynamic": True}, {"address": "203.0.113.9"}, {"address": "203.0.113.8"}]
    found = look_up("v=spf1 ip4:203.0.113.9 -all", senders=senders, include=include)
    assert found["wanted"] == f"v=spf1 {term} ip4:203.0.113.8 ip4:203.0.113.9 -all"


@pytest.mark.parametrize(
    "term, kind, name",
    [("a:vps.%{d}", "A", "vps"), ("include:yes.%{d}", "TXT", "yes"), ("include:relays.%{d}", "A", LABEL)],
)
def test_failed_lookup_is_named_and_does_not_mean_unlisted(net, look_up, term, kind, name):
    net.tamper[RESOLVER] = failing(kind)
    assert look_up(f"v=spf1 {term} ip4:{EXIT} -all") == f"{name}.{DOMAIN}: SERVFAIL\n"
    assert passes(look_up(f"v=spf1 ip4:{EXIT} {term} -all"))


@pytest.mark.parametrize(
    "terms, is_listed",
    [
        (f"ip4:{EXIT} -all", True),
        (f"mx +IP4:{EXIT}/32", True),
        (f"-ip4:{EXIT} ip4:{EXIT}/24 ip4:203.0.113.7 a:vps.{DOMAIN}", False),
    ],
)
def test_former_exit_is_found_by_its_address_and_left_out(look_up, terms, is_listed):
    found = look_up(
        f"v=spf1 {terms}",
        senders=[{"address": EXIT, "is_former": True, "is_removable": True}, {"address": EXIT6}],
    )
    assert found["senders"][0].get("is_listed", False) == is_listed
    kept = [term for term in terms.split() if not (is_listed and EXIT in term)]
    assert found["wanted"].split() == ["v=spf1", f"ip6:{EXIT6}", *kept]


def test_address_that_a_former_exit_only_claimed_stays(look_up):
    found = look_up(
        f"v=spf1 ip4:{EXIT} -all", senders=[{"address": EXIT, "is_former": True}, {"address": EXIT6}]
    )
    assert found["senders"][0]["is_listed"] and found["wanted"] == f"v=spf1 ip6:{EXIT6} ip4:{EXIT} -all"


def test_offered_exit_is_checked_but_not_added(look_up):
    found = look_up("v=spf1 mx -all", senders=[{"address": EXIT, "is_offered": True}])
    assert not found["senders"][0].get("is_listed")
    assert (found["wanted"], found["unchanged"]) == ("", "v=spf1 mx -all")


@pytest.mark.parametrize(
    "records, state, is_listed",
    [
        ("", "free", False),
        (f"vps A {EXIT}\nmeshd-wildcard A {EXIT}", "free", False),  # as a wildcard would answer
        (f'vps A {EXIT}\nvps TXT "v=spf1 a -all"', "right", True),
        (f'vps A {EXIT}\nvps TXT "v=spf1 -all"', "right", False),
        ('vps A 203.0.113.78\nvps TXT "v=spf1 a -all"', "stale", True),
        ("vps A 203.0.113.80", "claimed", False),
        ("vps A 203.0.113.79", "taken", False),
        (f"vps AAAA {EXIT6}", "taken", False),
        (f"vps CNAME www\nwww A {EXIT}", "taken", False),
    ],
)
def test_exit_name_is_free_only_without_records_of_its_own(net, job, records, state, is_listed):
    configure()
    host(net, {ONE: records})
    senders = [
        {"address": EXIT},
        {"address": "203.0.113.78", "is_former": True, "is_removable": True},
        {"address": "203.0.113.80", "is_former": True},
    ]
    found = job("exit-host", domain=f"vps.{DOMAIN}", senders=senders)
    assert (found["host"], found["senders"][0].get("is_listed", False)) == (state, is_listed)
