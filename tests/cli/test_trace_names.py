# SPDX-License-Identifier: GPL-3.0-or-later
"""`meshctl trace` finds a sender's name as people type it."""

import json
import time
import unicodedata

import pytest

from tests.cli.server import NET

ANGELA = "Ángela García"
DECOMPOSED = unicodedata.normalize("NFD", ANGELA)
# Each name has the texts that find it, and some near misses.
CASES = [
    (ANGELA, ["garcia", "ángela", "ÁNGELA GARCÍA", "ngel", DECOMPOSED, "García, Ángela"], ["ángela gil"]),
    (DECOMPOSED, ["garcia", "ángela"], ["\u0301"]),
    ("Gil, Mariana Rosa", ["mariana gil"], ["ana gil"]),
    ("Jörg Strauß", ["strauss", "STRAUẞ", "jorg"], []),
    ("İpek Yılmaz", ["ipek", "YILMAZ", "İPEK"], []),
    ("Łukasz O’Neil", ["lukasz", "o'neil"], []),
    ("Иван Петров", ["петров"], ["петрова"]),
    ("Tia@Far.example via list", ["tia@far.example", "far.example", "@far.example"], ["ar.example"]),
]


@pytest.mark.parametrize("lang", ["C", "C.UTF-8"])
@pytest.mark.parametrize("name, hits, misses", CASES, ids=range(len(CASES)))
def test_finds_a_name(server, daemon, lang, name, hits, misses):
    record = {
        **{"id": "20261226-100000-00000001", "time": int(time.time()), "relay": "r", "relay_key": "a" * 58},
        **{"client": "203.0.113.4", "sender": "x@y.test", "recipient": "z@luz.test", "size": 9},
        **{"outcome": "delivered", "cause": "", "reply": "250 Ok", "from": "x@y.test", "from_name": name},
    }
    directory = server.prefix / "var/lib/meshd-ingress" / NET
    directory.mkdir(parents=True)
    (directory / "messages.log").write_text(json.dumps(record) + "\n")
    daemon.reply = json.dumps({"result": {"id": 1, "queues": []}}).encode()

    def finds(text):
        return json.loads(server.ok("--json", "trace", text, lang=lang))["messages"] != []

    assert [text for text in hits + misses if finds(text)] == hits
