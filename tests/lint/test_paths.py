# SPDX-License-Identifier: GPL-3.0-or-later
"""System-specific paths must be options in meson_options.txt, not hardcoded."""

import re

from tests.lint import sources
from tests.support import sandbox
from tests.support.build import SOURCE

PATH = re.compile(r"(?<![\w.@*)}/-])/(?:etc|usr|var|opt|srv|lib)/[\w.@*/-]*")
COMMENT = re.compile(r"/\*.*?\*/(?=\s)", re.S), re.compile(r"(?m)(^|\s)#.*")

PORTABLE = re.compile(
    r"""/(etc|var/lib|var/spool)/meshd.*  # our own
    | /etc/(aliases|default/grub|dnsmasq\.d/.*|resolv\.conf|(sysctl\.d|systemd|tinc|wireguard)(/.*)?)
    | /etc/nsswitch\.conf
    | (/usr)?/lib/systemd/resolv\.conf
    | /etc/(unbound/.*|dhcp/.*|dhcpcd\.enter-hook)  # `setup exit` uses them only on a system with apt
    | /etc/yunohost/.*
    | /var/(log/journal/.*|spool)
    | /usr(/local)?/s?bin  # parts of PATH
    | /usr/bin/logger | /etc/ssl/mail/.*  # examples
    | /opt/postfix/.*  # inside mailcow's container
    | /etc/(exim4/exim4.conf.template|mailname)  # in sentences about Debian
    """,
    re.VERBOSE,
)


def nonportable_paths(text, is_c=False):
    code = COMMENT[0 if is_c else 1].sub("", text)
    return [path for path in PATH.findall(code) if not PORTABLE.fullmatch(path.rstrip("."))]


def test_no_hardcoded_system_paths():
    files = (
        path for layer in sources.PRODUCT for path in sorted((SOURCE / layer).rglob("*")) if path.is_file()
    )
    found = [
        f"{file.relative_to(SOURCE)}: {path}"
        for file in files
        for path in nonportable_paths(sandbox.read(file), file.suffix in (".c", ".h"))
    ]
    assert not found, "\n".join(found)


def test_detects_every_configurable_path():
    defaults = re.findall(r"value: '(/.*?)'", sandbox.read(SOURCE / "meson_options.txt"))
    assert defaults
    for path in defaults:
        assert nonportable_paths(f'cat "{path}/file"') == [f"{path}/file"]
