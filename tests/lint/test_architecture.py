# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules of doc/dev/architecture.md, checked on the #include lines and with nm."""

import graphlib
import re
from pathlib import Path

import pytest

from tests.lint import sources
from tests.support import sandbox
from tests.support.build import SOURCE

# A file includes only from its own layer and from those before it.
LAYERS = (
    "proto/util",
    "proto/types",
    "proto/wire",
    "proto/jobs",
    "proto",  # settings, jobs, events, effects, context
    "proto/membership",
    "proto/smtp",
    "proto/ingress",
    "proto/upstream",
    "proto/milter",
    "proto/peer",
    "proto/mta",
    "proto/relay",
    "proto/outbound",
    "proto/reports",
    "proto/pool",
    "proto/canary",
    "proto/announce",
    "proto/monitors",
    "proto/health",
    "proto/health/diagnosis",
    "proto/health/dns_advice",
    "proto/health/warnings",
    "proto/health/alerts",
    "proto/core",  # the files core*.[ch]
    "store/os",
    "store/codec",
    "store/config",
    "store/ipc",
    "store/state",
    "agent",
    "cli/common",
    "cli/render",
    "cli/web",
    "cli/host",
    "cli/rescue",
    "cli/commands",
    "cli",  # main, the command table, help
)

NOTICE_SENDER = "agent/jobs/smtp/alert_mail.c"  # calls meshctl for the text, since all prose is in cli/

# External symbols allowed in proto/. None may read a clock, file, socket or random device.
PURE_SYMBOLS = re.compile(
    r"""_GLOBAL_OFFSET_TABLE_ | __stack_chk_fail
    | malloc | calloc | realloc | free | qsort | bsearch | tsearch | tdelete | bcmp
    | (__)? mem (chr|cmp|cpy|mem|move|set) (_chk)?
    | (__)? str (n?casecmp|r?chr|n?cmp|n?cpy|c?spn|n?len|n?cat|n?dup|str|pbrk|chrnul) (_chk)?
    | (__)? stpcpy (_chk)?
    | (__)? v?snprintf (_chk)? | (__isoc23_)? strtoul | inet_ntop | inet_pton | ntoh[ls] | hton[ls]
    | idn2_ (to_ascii_8z|free)
    | sodium_ (memzero|memcmp|is_zero|increment|bin2hex|hex2bin|base642bin)
    | crypto_ (?!.*(keypair|keygen|random|seal)) \w+""",
    re.VERBOSE,
)
ABORT_SYMBOLS = {"_Exit", "abort", "stderr", "fprintf", "__fprintf_chk", "fwrite"}  # for a failed assertion


@pytest.fixture(scope="module")
def includes():
    """Returns {file: the project's headers that it includes, directly or not}."""
    graph, files = sources.c_includes(), sources.c_files(sources.PRODUCT)
    found = {file: sources.reachable(graph, file) for file in files}
    assert set().union(*found.values()) <= set(
        files
    ), "include only product headers, by their path from the source root"
    return found


@pytest.fixture(scope="module")
def symbols(build):
    """Returns the name and the section of each symbol in libproto.a. An imported one has section *UND*."""
    output = sandbox.run("nm", "--format=sysv", build.path("proto/libproto.a")).stdout
    table = [line.split("|") for line in output.splitlines() if "|" in line]
    assert table
    return [(fields[0].strip(), fields[-1].strip()) for fields in table]


def module(file):
    """A module is a header and its .c file. proto/core*.[ch] counts as a single module."""
    return "proto/core" if file.startswith("proto/core") else str(Path(file).with_suffix(""))


def layer(file):
    if module(file) == "proto/core":
        return LAYERS.index("proto/core")
    path = Path(file)
    return LAYERS.index("agent" if path.parts[0] == "agent" else str(path.parent))


def test_includes_point_to_lower_layers(includes):
    upward = [f"{file}: {h}" for file in includes for h in includes[file] if layer(h) > layer(file)]
    assert not upward, "\n".join(upward)


def test_meshctl_includes_no_agent_headers(includes):
    """meshctl communicates with meshd only through the control socket."""
    cli = (file for file in includes if file.startswith("cli/"))
    wrong = [f"{file}: {h}" for file in cli for h in includes[file] if h.startswith("agent/")]
    assert not wrong, "\n".join(wrong)


def runs_meshctl(file, text):
    """In C, matches a string that is or ends in the program name. In scripts, ignores messages."""
    if file.endswith((".c", ".h", ".def")):
        return bool(re.search(r'["/]meshctl"', text))
    code = re.sub(r'(?m)(^|\s)#.*|\b(fail|echo) "[^"`(]*"', "", text)
    return bool(re.search(r"\bmeshctl\b", code))


def test_meshd_runs_meshctl_only_to_render_a_notice():
    """Running meshctl is a dependency cycle invisible to the #include checks. systemd units are exempt."""
    paths = (path for layer in ("proto", "store", "agent") for path in (SOURCE / layer).rglob("*"))
    files = {str(path.relative_to(SOURCE)): path for path in paths if path.is_file()}
    callers = [file for file, path in files.items() if runs_meshctl(file, path.read_text())]
    assert [file for file in callers if not file.startswith("agent/systemd/")] == [NOTICE_SENDER]


@pytest.mark.parametrize(
    "file, text",
    [
        ("a.c", '{"/usr/bin/meshctl", NULL}'),
        ("driver", 'echo "$(meshctl key)"'),
        ("b", "timeout 1 meshctl x"),
    ],
)
def test_detects_meshctl_calls(file, text):
    assert runs_meshctl(file, text)


def test_modules_form_no_cycle(includes):
    sorter = graphlib.TopologicalSorter()
    for file, headers in includes.items():
        sorter.add(module(file), *{module(header) for header in headers} - {module(file)})
    sorter.prepare()  # raises CycleError, which names the modules


def test_core_state_is_private(includes):
    """Code outside proto/ must use proto/core_view.h."""
    outside = (file for file in includes if not file.startswith("proto/"))
    assert [file for file in outside if "proto/core_state.h" in includes[file]] == []


def test_the_core_does_no_io(symbols):
    imported = {name for name, section in symbols if section == "*UND*"}
    imported -= {name for name, section in symbols if section != "*UND*"}
    assert sorted(name for name in imported - ABORT_SYMBOLS if not PURE_SYMBOLS.fullmatch(name)) == []


@pytest.mark.parametrize("name", ["time", "open", "socket", "getrandom", "randombytes_buf", "strftime"])
def test_detects_io_functions(name):
    assert not PURE_SYMBOLS.fullmatch(name)


def test_the_core_has_no_writable_global(symbols):
    """The simulator runs many cores in one process."""
    writable = re.compile(r"\.t?(bss|data)(?!\.rel\.ro)|\*COM\*")
    assert [name for name, section in symbols if writable.match(section)] == []


def test_every_tls_connection_limits_its_reads():
    """Without tls_attach(), a peer can keep OpenSSL from ever returning."""
    attaches = re.compile(r"\bSSL_set0?_[rw]?(fd|bio)\(")
    users = [path for path in SOURCE.glob("agent/**/*.c") if attaches.search(path.read_text("utf-8"))]
    assert users == [SOURCE / "agent/net/tls.c"]


def test_only_the_dns_library_reads_packets():
    """Jobs get answers that state their source (agent/dns/lookup.h). agent/net/ serves zone transfers."""
    reads = re.compile(r"\bldns_pkt|\bdns_query_resolver\(")
    paths = (path for folder in ("jobs", "sts") for path in SOURCE.glob(f"agent/{folder}/**/*.[ch]"))
    assert [path for path in paths if reads.search(path.read_text("utf-8"))] == []
