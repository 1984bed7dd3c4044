# SPDX-License-Identifier: GPL-3.0-or-later
"""Every meshctl command in a message, translation or document must be valid.

A command must be complete if it starts a line or follows a colon, a prompt or another command. Inline
mentions in backticks may omit arguments.
"""

import json
import re
import shlex

import pytest

from tests.support import sandbox
from tests.support.build import SOURCE
from tests.support.languages import LANGUAGES, documents, messages

TYPED = re.compile(r"(?:^\s*|[:;#&] )(meshctl [a-z-].*?)(?=$|  |[.,:;] |[.:;]$| &&| [>|#(\[]|`)", re.M)
MENTIONED = re.compile(r"`(meshctl [^`;|&>]*)")
PROSE = re.compile(
    r"meshctl (cannot|has|no|shows|is|sets|key prints|\w+ (lists|shows|says|los|muestra|dice))\b"
)

# Sample values for placeholders. All other placeholders are replaced with a domain name.
SAMPLES = {
    "(?<=alert_to )(ADDRESS|DIRECCIÓN)": "nico@outside.example",
    "ADDRESS|DIRECCIÓN": "203.0.113.5",
    "PORT|PUERTO|N|MESSAGES|MENSAJES|MIB": "2600",
    "COMMAND": "status",
    "PART|PARTE": "relay",
    "SETTING|AJUSTE": "pool",
    "SERVICE|SERVICIO": "meshd",
    "KEY_FILE|CHAIN_FILE|(ARCHIVO|FICHERO)_\\w+": "/etc/ssl/a.pem",
    "{handle}|FRIEND|AMIGO": "ana",
    "{as}": "",
    "{larger_quarantine}": "forever 8192",
}
# Sample values for %s, keyed by the preceding words.
FORMAT_SAMPLES = {
    "setup": "relay",
    "set": "pool",
    "add": "pool",
    "unset": "pool",
    "home localhost": "26",
    "ingress_port": "2600",
}


def untranslated_texts():
    """Yields remedies that consist of just a command, which are not in the catalogs."""
    for path in (SOURCE / "cli").rglob("*.c"):
        yield from re.findall(r'(?<!_\()" *(meshctl [a-z][a-z -]*)"[,;]', sandbox.read(path))


def screens(language):
    """Yields only remedies, because other lines are wrapped and errors echo invalid input."""
    for path in (SOURCE / "tests/cli/screens").glob(f"*.{language}.txt"):
        yield from re.findall(r"(?<=:\n)(?: +(?:meshctl|systemctl) .*\n)+", sandbox.read(path))


def document_texts(language):
    paths = documents(language) + documents(language, "*.[158]")
    return [sandbox.read(path).replace("\\\n", "").replace("\\-", "-") for path in paths]


def words_of(command):
    for words, sample in FORMAT_SAMPLES.items():
        command = command.replace(f" {words} %s", f" {words} {sample}")
    for names, sample in SAMPLES.items():
        command = re.sub(rf"(?<![\w/-])({names})(?![\w.])" if sample else names, sample, command)
    command = re.sub(r"%s|\{\w+\}|\b[A-ZÁÉÍÓÚ_]{2,}\b", "luz.example", command)
    words = shlex.split(command)[1:]
    for option in {"--net", "--prefix"} & set(words):  # the test gives its own
        del words[words.index(option) : words.index(option) + 2]
    return tuple(word for word in words if word not in ("--json", "--explain", "..."))


def find(pattern, texts):
    commands = {command for text in texts for command in pattern.findall(text)}
    return {words_of(command): command for command in commands if not PROSE.match(command)}


def error_of(server, *words):
    """Returns the code and the text of the error, or two empty strings."""
    output = server.run("--json", "--explain", *words, stderr=None)[1]
    error = json.loads(output).get("error", {}) if output.startswith("{") else {}
    return error.get("code", ""), error.get("text", "")


def refusal_of(server, words):
    """Returns meshctl's error for these arguments, or "". Only `config` commands are actually executed."""
    # The network name is validated after the command, its options and the argument count.
    code, text = error_of(server, "--net", "-", *words)
    if code == "usage":
        return text
    if words[:1] == ("config",) and len(words) > 2:
        before = sandbox.read(server.etc / "meshd.conf")
        if words[1] == "add":
            server.run("config", "unset", words[2])
        code, text = error_of(server, *words)
        (server.etc / "meshd.conf").write_text(before, encoding="utf-8")
        return "" if "has no line" in text or "is not a friend" in text else text
    if words[:1] == ("init",):
        own = ("--yes", "--vpn", "--allow", "--deny")
        settings = [word[2:].split("=")[0] for word in words if word.startswith("--") and word not in own]
        return "".join(error_of(server, "config", "get", each.replace("-", "_"))[1] for each in settings)
    if words[:1] in (("setup",), ("undo",), ("service",)):
        known = 2 if words[0] == "service" else 1
        choices = server.ok("complete", "--", *words[:known], "").split()
        names = words[known:] if words[0] == "service" else words[known : known + 1]
        return "".join(f"there is no {name}" for name in names if name not in choices and name[0] != "-")
    return ""


@pytest.fixture
def refusals(server, key_line_of):
    server.ok("friend", "add", key_line_of("ana"))
    server.ok("config", "set", "public_address", "203.0.113.21")

    def of(commands):
        assert len(commands) > 20
        found = {command: refusal_of(server, words) for words, command in commands.items()}
        return {command: refusal for command, refusal in found.items() if refusal}

    return of


@pytest.mark.parametrize("language", LANGUAGES)
def test_each_command_in_a_message_is_accepted(refusals, language):
    texts = [text.replace("{remote}", "") for text in messages(language)]
    texts = [text for text in texts if not text.startswith("#")]  # comments for the files that init writes
    assert refusals(find(TYPED, [*texts, *untranslated_texts(), *screens(language)])) == {}


@pytest.mark.parametrize("language", LANGUAGES)
def test_each_command_in_a_document_is_accepted(refusals, language):
    assert refusals(find(TYPED, document_texts(language))) == {}


@pytest.mark.parametrize("language", LANGUAGES)
def test_each_command_that_a_document_mentions_exists(refusals, language):
    assert set(refusals(find(MENTIONED, document_texts(language))).values()) <= {"an argument is missing"}


@pytest.mark.parametrize(
    "command",
    [
        "meshctl chek",
        "meshctl doctor --sts",
        "meshctl trace x y",
        "meshctl setup relays",
        "meshctl service restart ingress realy",
        "meshctl config set public_adress ADDRESS",
        "meshctl config set public_address _dc-mx.luz.example",
        "meshctl init --pol mx.libre.example",
    ],
)
def test_detects_invalid_command(server, command):
    (words,) = find(TYPED, [f"If so, run: {command}. Then wait."])
    assert refusal_of(server, words)
