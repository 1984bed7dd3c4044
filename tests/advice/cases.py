# SPDX-License-Identifier: GPL-3.0-or-later
"""The zones that operators start from. To cover another one, add a Case to a list at the end.

Records are separated by "; ", and can use these placeholders:

    {home} {relay} {provider} ...   a server's IPv4 address; lab.py lists the third parties
    {home6} {home_tlsa} ...         its IPv6 address and its TLSA value
    {key} {typo}                    the first label of the home's MX name, and a mistyped copy
    {zone}                          the name of the zone

Every third party is also NAME.others.example and, with a TLSA record, NAME.dane.example.
"""

import dataclasses
import enum

from tests.support.world import POOL


class Goal(enum.Enum):
    MOVE = "all mailboxes are at home, and the relays are to share the mail"
    BACKUP = "the relays are to be a backup for the home"
    STAY = "the mail must keep its present path"
    DONE = "the records are correct, so nothing may change"
    BLOCKED = "the operator wants to move, but DNS records alone cannot achieve that"


MOVE, BACKUP, STAY, DONE, BLOCKED = Goal


@dataclasses.dataclass
class Case:
    name: str  # the zone is NAME.example
    goal: Goal
    records: list
    subdomain: str = ""  # the mail domain's name within the zone
    is_signed: bool = False
    sts_hosts: tuple = ()  # the hosts in its MTA-STS policy
    correction: tuple = ()  # (wrong, right): an SPF term that the operator corrects once a screen names it
    is_hidden: bool = False  # the home's resolver treats the zone as a local domain
    stops: tuple = ()  # how many copies of a wildcard the operator enters before each interruption
    known_harm: str = ""  # one that the advice cannot avoid, and that doc/getting-started.md describes

    @property
    def zone(self):
        return f"{self.name}.example"

    @property
    def domain(self):
        return f"{self.subdomain}.{self.zone}".lstrip(".")


def spf(terms, name="@"):
    return f'{name} TXT "v=spf1 {terms}"'


def signed(*arguments, **options):
    return Case(*arguments, is_signed=True, **options)


IN_EVERY_ZONE = 'www A {web}; @ TXT "site-verification=1"'
SELF = "@ MX 10 mail; mail A {home}"
SELF_DANE = SELF + "; _25._tcp.mail TLSA {home_tlsa}"
ALIAS = "@ MX 10 mail; mail CNAME box; box A {home}"
PROVIDER = "@ MX 1 provider.others.example.; @ MX 10 alt.others.example."
PROVIDER_DANE = "@ MX 10 provider.dane.example."
INCLUDE = "include:_spf.others.example"
PROVIDER_SPF = spf(f"{INCLUDE} -all")
MX_SPF = spf("mx -all")
RELAY_SPF = spf("ip4:{relay} mx ~all")
RELAY_HOST = "{key} A {relay}"
RELAY_DANE = RELAY_HOST + "; _25._tcp.{key} TLSA {relay_tlsa}"
STS_RECORD = '_mta-sts TXT "v=STSv1;id=1"'
WILDCARD_MX = "* MX 10 mail; mail A {home}"
WILDCARD_SITE = WILDCARD_MX + "; * A {web}; * AAAA {web6}"
WILDCARD_SPF = spf("ip4:{home} -all", "*")
NINE_LOOKUPS = ' " "'.join(f"include:_spf{number}.others.example" for number in range(9))

# Port 25 is blocked in both directions, so meshd can probe none of these hosts.
BEHIND_NAT = [
    Case("new", MOVE, []),
    Case("blocked", MOVE, [SELF, MX_SPF]),
    Case("blocked-with-backup", MOVE, [SELF, "@ MX 20 backup.others.example."]),
    Case("blocked-with-provider", STAY, [SELF, "@ MX 20 provider.others.example.", PROVIDER_SPF]),
    Case("null-mx", MOVE, ["@ MX 0 .", spf("-all")]),
    Case("unseen-parked", MOVE, ["@ MX 10 parked.others.example.", MX_SPF]),
    Case("unseen-provider", STAY, [PROVIDER, PROVIDER_SPF]),
    Case("unseen-gateway", STAY, ["@ MX 10 gateway.others.example."]),
    Case("leaves-provider", MOVE, [PROVIDER, spf("redirect=_spf.others.example")]),
    Case("leaves-mx-0", MOVE, ["@ MX 0 provider.others.example.", MX_SPF]),
    signed("leaves-dane-provider", MOVE, [PROVIDER_DANE, PROVIDER_SPF]),
    signed("leaves-implicit-mx", MOVE, ["@ A {provider}; _25._tcp TLSA {provider_tlsa}", spf("a -all")]),
    Case("new-subdomain", MOVE, [PROVIDER, PROVIDER_SPF], "home"),
    Case("web-wildcard", MOVE, ["@ A {web}; * A {web}"]),
    signed("alias-wildcard", MOVE, [PROVIDER_DANE, "@ A {web}; @ AAAA {web6}; * CNAME www"]),
    Case("previous-key", MOVE, ["@ MX 5 kx4t7m2qv5wd3ayz; kx4t7m2qv5wd3ayz A {relay}"]),
    Case("mistyped-twice", MOVE, ["@ MX 5 {typo}; {typo} A {relay}"]),
    Case("mistyped-only-mx", MOVE, ["@ MX 5 {typo}", RELAY_HOST]),
    Case("mistyped-in-wildcard", MOVE, ["@ MX 5 {typo}; * A {parked}"]),
    Case("address-forgotten", MOVE, ["@ MX 5 {key}; * A {web}"]),
    Case("former-tunnel", MOVE, ["@ MX 10 tunnel; tunnel A {relay}", MX_SPF]),
    Case("appended-to-value", MOVE, ["@ MX 5 {key}.{zone}", RELAY_HOST]),
    # The relay is already an MX.
    Case("relay-first", DONE, ["@ MX 5 {key}", RELAY_HOST, SELF, RELAY_SPF]),
    Case("relay-tied-at-0", DONE, ["@ MX 0 {key}; @ MX 0 mail; mail A {home}", RELAY_HOST, RELAY_SPF]),
    signed("relay-only", DONE, ["@ MX 50 {key}", RELAY_DANE, RELAY_SPF]),
]

# The home and its VPS have public IPv4 and IPv6 addresses.
PUBLIC = [
    Case("direct", MOVE, [SELF, "mail AAAA {home6}", MX_SPF]),
    signed("direct-dane", MOVE, [SELF_DANE, spf("a:mail.{zone} ip6:{home6} -all")]),
    signed("partial-dane", MOVE, [SELF_DANE, "@ MX 20 backup.others.example.", MX_SPF]),
    signed("aliased-tlsa", MOVE, [SELF, "_25._tcp.mail CNAME pin; pin TLSA {home_tlsa}"]),
    signed("aliased-dane", MOVE, [ALIAS, "_25._tcp.box TLSA {home_tlsa}"]),
    signed("aliased-no-dane", MOVE, [ALIAS]),
    Case("aliased-host", BACKUP, ["@ MX 65535 mail; mail CNAME box; box A {home}", MX_SPF]),
    Case("address-as-host", MOVE, ["@ MX 10 {home}."]),
    Case("direct-mx-0", MOVE, ["@ MX 0 mail; mail A {home}"]),
    Case("stays-backup", BACKUP, [SELF, "@ MX 20 backup.others.example.", MX_SPF]),
    signed("implicit-home", BACKUP, ["@ A {home}; _25._tcp TLSA {home_tlsa}", spf("a -all")]),
    Case("implicit-provider", STAY, ["@ A {provider}"]),
    Case("implicit-ipv6", STAY, ["@ AAAA {provider6}"]),
    Case("provider", STAY, [PROVIDER, MX_SPF]),
    Case("provider-in-zone", STAY, ["@ MX 10 mail; mail A {provider}"]),
    Case("provider-ipv6", STAY, ["@ MX 10 mail; mail AAAA {provider6}", MX_SPF]),
    Case("provider-shares-host", STAY, [SELF, "mail A {provider}"]),
    Case("provider-refuses-probe", STAY, ["@ MX 10 picky.others.example.", MX_SPF]),
    Case("provider-behind-dead", STAY, ["@ MX 5 dead.others.example.; @ MX 10 provider.others.example."]),
    Case("provider-and-typo", STAY, [PROVIDER, "@ MX 50 {typo}"]),
    Case("provider-and-null-mx", STAY, [PROVIDER, "@ MX 0 ."]),
    Case("gateway", STAY, ["@ MX 5 gateway.others.example.", SELF]),
    Case("leaves-picky", MOVE, ["@ MX 10 picky.others.example.", MX_SPF]),
    Case("leaves-tied-at-0", MOVE, ["@ MX 0 provider.others.example.; @ MX 0 mail; mail A {home}", MX_SPF]),
    Case("parked", MOVE, ["@ MX 10 parked.others.example.", MX_SPF]),
    Case("dead", MOVE, ["@ MX 10 old; old A {dead}", MX_SPF]),
    Case("dangling", MOVE, ["@ MX 10 mial; mail A {home}"]),
    Case("mistyped", MOVE, [SELF, "@ MX 5 {typo}"]),
    Case("stale-ipv6", MOVE, ["@ MX 5 {key}; {key} AAAA {parked6}", RELAY_HOST]),
    signed("subdomain", MOVE, [PROVIDER_DANE, PROVIDER_SPF, "a.b MX 10 mail; mail A {home}"], "a.b"),
    Case("wildcard", MOVE, [WILDCARD_MX], "home", stops=(1,)),
    Case("wildcard-spf", MOVE, [WILDCARD_MX, WILDCARD_SPF], "home", stops=(1,)),
    Case("wildcard-site", MOVE, [WILDCARD_SITE, WILDCARD_SPF], "a.b", stops=(1, 1, 5)),
    Case("wildcard-web", MOVE, [WILDCARD_SITE], "home", stops=(2,)),
    Case("wildcard-address", BACKUP, ["* A {home}; * AAAA {home6}"], "home", stops=(1,)),
    Case("wildcard-self", MOVE, ["* MX 10 home; * A {home}", spf("a -all", "*")], "home", stops=(1,)),
    Case("wildcard-below", MOVE, ["* MX 10 mail.home; * A {home}"], "home", stops=(2,)),
    Case("wildcard-dangling", MOVE, [WILDCARD_MX, "* MX 5 mial.others.example."], "home", stops=(2,)),
    # These subdomains differ from their wildcards on purpose.
    Case("wildcard-unused", MOVE, [WILDCARD_SITE, "home MX 10 mail; *.home MX 10 mail"], "home"),
    Case("wildcard-own-mx", MOVE, [WILDCARD_SITE, WILDCARD_SPF, "home MX 20 mail"], "home"),
    Case("wildcard-no-sender", MOVE, [WILDCARD_SITE, spf("-all", "*"), "home MX 10 mail"], "home"),
    Case("wildcard-other-spf", MOVE, [WILDCARD_MX, spf(f"{INCLUDE} -all", "*"), "home MX 10 mail"], "home"),
    Case("wildcard-own-address", BACKUP, ["* MX 0 .; * A {home}; home A {home}"], "home"),
    Case("alias", BLOCKED, [PROVIDER, PROVIDER_SPF, "home CNAME @"], "home"),
    Case("mta-sts", BLOCKED, [PROVIDER, STS_RECORD], sts_hosts=("provider.others.example",)),
    Case("hidden", MOVE, [SELF, MX_SPF], is_hidden=True),
    Case(
        "hidden-mta-sts",
        BLOCKED,
        [SELF, STS_RECORD],
        sts_hosts=("mail.hidden-mta-sts.example",),
        is_hidden=True,
    ),
    Case("two-spf", BACKUP, [SELF, PROVIDER_SPF, spf("ip4:{home} ~all")]),
    Case("invalid-spf", BACKUP, [SELF, spf("ipv4:{web} mx ~all")], correction=("ipv4:", "ip4:")),
    Case("ten-lookups", MOVE, [SELF, spf(f"{NINE_LOOKUPS} mx -all")]),
    Case("unusual-spf", BACKUP, [SELF, spf("-ip4:{dead} +MX/32 exists:%{{ir}}.%{{d}} exp=why.{zone} ~ALL")]),
    Case(
        "void-lookups",
        BACKUP,
        [SELF, "@ A {web}", spf(f"a mx {INCLUDE} -all")],
        known_harm="SPF for provider goes from pass to permerror",
    ),
    # The relay is already an MX.
    Case("relay-as-backup", DONE, [SELF, "@ MX 50 {key}", RELAY_HOST, RELAY_SPF]),
    signed("dane-backup", DONE, [SELF_DANE, "@ MX 50 {key}; {key} AAAA {relay6}", RELAY_DANE, RELAY_SPF]),
]

# As above, but the friend "amy" is a second relay, and only receives.
BACKUP_MX = "@ MX 20 web.others.example."  # it also sends the domain's mail
FRIEND_PASSES = "SPF for amy goes from fail to pass"
WITH_FRIEND = [
    Case("mx-term", MOVE, [SELF, "mail AAAA {home6}", MX_SPF]),
    Case("mx-spellings", BACKUP, [SELF, BACKUP_MX, spf("+MX/32//128 mx:{zone}. -all")]),
    Case("mx-ten-lookups", BACKUP, [SELF, BACKUP_MX, "mail AAAA {home6}", spf(f"mx {NINE_LOOKUPS} -all")]),
    Case("mx-void-lookups", BACKUP, [SELF, "@ A {web}", spf(f"a mx {INCLUDE} -all")]),
    Case("mx-leaves-provider", MOVE, [PROVIDER, MX_SPF]),
    Case(
        "mx-installed",
        BACKUP,
        [SELF, "@ MX 50 {key}; {key} A {amy}; {key} AAAA {relay6}", RELAY_HOST, RELAY_SPF],
    ),
    Case("mx-friend-joins", BACKUP, [SELF, "@ MX 50 {key}", RELAY_HOST, RELAY_SPF]),
    Case(
        "mx-included",
        BACKUP,
        [SELF, spf("include:_spf.{zone} -all"), spf("mx:{zone} -all", "_spf")],
        known_harm=FRIEND_PASSES,
    ),
    Case(
        "mx-no-room",
        BACKUP,
        [SELF, BACKUP_MX, "@ MX 30 backup.others.example.", spf(f"mx {NINE_LOOKUPS} -all")],
        known_harm=FRIEND_PASSES,
    ),
]

# The pool is unsigned at first.
IN_POOL = [
    signed("pool-dane", MOVE, [SELF_DANE, MX_SPF]),
    signed("pool-partial-dane", MOVE, [SELF_DANE, "@ MX 20 backup.others.example."]),
    Case("pool-backup", BACKUP, [SELF]),
    Case("pool-provider", STAY, [PROVIDER, PROVIDER_SPF]),
    signed("pool-leaves-provider", MOVE, [PROVIDER_DANE, PROVIDER_SPF]),
    Case("pool-subdomain", MOVE, [PROVIDER, PROVIDER_SPF], "home"),
    Case("pool-mistyped", MOVE, [SELF, f"@ MX 5 {{typo}}.{POOL}."]),
    Case("pool-provider-and-typo", STAY, [PROVIDER, f"@ MX 50 {{typo}}.{POOL}."]),
    Case("pool-appended", MOVE, [f"@ MX 5 {{key}}.{POOL}"]),
    Case("pool-backup-appended", BACKUP, [SELF, f"@ MX 50 {{key}}.{POOL}"]),
    signed("pool-from-static", MOVE, [SELF_DANE, "@ MX 50 {key}", RELAY_DANE]),
    Case("pool-only", DONE, [f"@ MX 10 {{key}}.{POOL}.", RELAY_SPF]),
]
