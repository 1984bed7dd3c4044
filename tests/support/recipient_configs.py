# SPDX-License-Identifier: GPL-3.0-or-later
"""Random recipient configurations for Postfix and Exim.

They do not say which recipients are valid. A test asks the real server about each of `local_parts`.
"""

import collections
import random

from tests.support import smtp
from tests.support.seed import seed_of

SEED = seed_of("agent/drivers", "tests/support/recipient_configs.py")
UNRELATED = "unrelated"

# `script` applies the configuration. `is_listable` means that each domain must have a list.
Configuration = collections.namedtuple("Configuration", "script local_parts is_listable")

_NAMES = ["info", "Sales", "first.last", "no-reply", "a_b", "c++", "o'neil", "x=y", "owner-news", "r2d2"]
# No list can hold these, but a server may take them for a name that is listed.
_SPELLINGS = ['"postmaster"', "\N{LATIN SMALL LETTER LONG S}ales", "info+ñ", '"info-a b"', "info+" + 70 * "x"]


def _write(path, lines):
    return f"cat >{path} <<'END'\n" + "".join(f"{line}\n" for line in lines) + "END\n"


def _with_extensions(names, rng):
    return [*names, *(f"{name}{rng.choice('+-_.=')}shop" for name in names)]


def postfix(number, domains, is_listable=None):
    """Returns configuration `number`, which puts each domain in a random address class."""
    rng = random.Random(f"{SEED} {number}")
    is_listable = is_listable or rng.random() < 0.7
    classes = {"mydestination": ["localhost"], "virtual_mailbox_domains": [], "virtual_alias_domains": []}
    for domain in domains:
        rng.choice(list(classes.values())).append(domain)
    settings = {name: ", ".join(members) for name, members in classes.items()}
    origin = rng.choice([*domains, "localhost"])
    script = _write("/etc/postfix/random_origin", [origin])
    settings |= {
        "myorigin": rng.choice([origin, "/etc/postfix/random_origin"]),
        "recipient_delimiter": rng.choice(["", "+", "-", "+-_", ".", "="]),
        "local_recipient_maps": "proxy:unix:passwd.byname $alias_maps",
        "smtpd_reject_unlisted_recipient": "yes",
        "receive_override_options": "",
    }
    names = rng.sample(_NAMES, len(_NAMES))
    for parameter in "virtual_alias", "virtual_mailbox", "canonical", "recipient_canonical", "alias":
        keys = [names.pop() + rng.choice(["", *(f"@{domain}" for domain in domains)]) for _ in range(2)]
        if parameter == "virtual_alias":
            keys += [f"postmaster@{domain}" for domain in domains]
        if not is_listable and rng.random() < 0.1:
            keys.append(f"@{rng.choice(domains)}")
        path = f"/etc/postfix/random_{parameter}"
        kind = rng.choice(["hash", "texthash", "inline", *(["regexp"] * ("canonical" in parameter))])
        if kind == "regexp":
            patterns = (key.replace(".", r"\.").replace("+", r"\+") for key in keys)
            lines = [f"/^{each}$/ root" if "@" in each else f"/^{each}@/ root" for each in patterns]
        else:
            lines = [f"{key} root" for key in keys]
        script += _write(path, ["# a comment", *lines]) + (f"postmap {path}\n" if kind == "hash" else "")
        inline = "{" + ", ".join(f"{key}=root" for key in keys) + "}"
        settings[f"{parameter}_maps"] = f"{kind}:{inline if kind == 'inline' else path}"
    if not is_listable:
        name, value = rng.choice(
            [
                ("local_recipient_maps", ""),
                ("virtual_mailbox_maps", "static:root"),
                ("recipient_canonical_maps", "unionmap:{inline:{info=root}}"),
                ("recipient_delimiter", "s"),
                ("smtpd_reject_unlisted_recipient", "no"),
                ("receive_override_options", "no_unknown_recipient_checks"),
            ]
        )
        settings[name] = value
    script += _write("/tmp/settings", (f"{name} = {value}" for name, value in settings.items()))
    script += "xargs -d '\\n' postconf -e </tmp/settings\n"
    script += "touch -d '-9 seconds' /etc/postfix/*.cf /etc/postfix/random_*\n"  # or Postfix waits
    fixed = ["root", "postmaster", "MAILER-DAEMON", "double-bounce"]
    local_parts = [*_with_extensions([*_NAMES, *fixed], rng), "infoshop", *_SPELLINGS]
    return Configuration(script, local_parts, is_listable)


def exim(number):
    """Returns configuration `number`, an /etc/aliases for Debian's routers."""
    rng = random.Random(f"{SEED} {number}")
    forms = ["{}: root", "{} root", "{}\troot", "{} : root", '"{}": root', '"{}" root', "{}:\n  root"]
    lines = [rng.choice(forms).format(name) for name in rng.sample(_NAMES, 7)]
    lines += ["# old: root", "postmaster: root", f"{UNRELATED}: :fail: has left", "*: root", "@x: root"]
    script = _write("/etc/aliases", rng.sample(lines, len(lines)))
    return Configuration(script, [*_NAMES, *_SPELLINGS, "root", "postmaster", "old"], True)


def accepted(addresses, **connection):
    """Returns the addresses that an SMTP server accepts. Few share a session, since errors slow it down."""
    replies = []
    for start in range(0, len(addresses), 3):
        commands = (f"RCPT TO:<{address}>" for address in addresses[start : start + 3])
        opening = f"EHLO {smtp.HELO_NAME}", f"MAIL FROM:<{smtp.SENDER}>"
        replies += smtp.converse(*opening, *commands, **connection)[3:]
    return {address for address, reply in zip(addresses, replies, strict=True) if reply.startswith("250")}
