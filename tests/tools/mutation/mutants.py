# SPDX-License-Identifier: GPL-3.0-or-later
"""Generates one-line mutants of a C file and instruments it so that each can be enabled at run time.

No parser is needed, because clang-format puts function braces in the first column and spaces around binary
operators. Mull and Dextool do this with compiler plugins, but Debian packages neither.
"""

import dataclasses
import re

FUNCTION_BODY = re.compile(r"^\{\n(.*?)^\}$", re.M | re.S)
NOT_CODE = re.compile(r"""/\*.*?\*/ | "(?:\\.|[^"\\])*" | '(?:\\.|[^'\\])*'""", re.S | re.VERBOSE)

# (pattern, replacement); each match yields one mutant.
REPLACEMENTS = [
    (r"(?<= )==", "!="),
    (r"(?<= )!=", "=="),
    (r"(?<= )<(?= |$)", "<="),
    (r"(?<= )<=", "<"),
    (r"(?<= )>(?= |$)", ">="),
    (r"(?<= )>=", ">"),
    (r"&&", "||"),
    (r"\|\|", "&&"),
    (r"(?<= )\+(?=[ =]|$)", "-"),
    (r"(?<= )-(?=[ =]|$)", "+"),
    (r"!(?!=)", ""),
    (r"\btrue\b", "false"),
    (r"\bfalse\b", "true"),
    (r"\bmin_ms\b", "max_ms"),
    (r"\bmax_ms\b", "min_ms"),
]
_OPERAND = r"[!*]?\w(?:[\w.]|->|\[[^]]*\]|\((?:[^()]|\([^()]*\))*\))*"
_CONDITION = rf"{_OPERAND}(?: [=!<>]=? {_OPERAND})?"
REPLACEMENTS += [
    (rf"(?:^|(?<=\()|(?<=&& |\|\| )|(?<= = )|(?<=return )){_CONDITION} (?:&&|\|\|) ?", ""),
    (rf" (?:&&|\|\|) {_CONDITION}(?=[;)])", ""),
]

# A call, assignment or jump that can be deleted. Declarations start with two words and do not match.
STATEMENT = re.compile(rf"(?:{_OPERAND}(?: [-+|&]?= .*|\+\+|--)?);")
# Never mutated: only a sanitizer would detect a leak, and assertions should never fire.
EXEMPT = re.compile(r"#|(?:INVARIANT|MEMORY|(?:\w+_)?(?:free|fini|destroy|decref))\(")


@dataclasses.dataclass(frozen=True)
class Mutant:
    file: str
    line: int  # 1-based
    before: str  # the line, without its indentation
    after: str


def _blank(match):
    """Masks a literal or comment while preserving offsets."""
    return re.sub(r"[^\n]", " " if match[0].startswith("/*") else "_", match[0])


def _bodies(text):
    """Yields the range of the line numbers in each function's body."""
    for body in FUNCTION_BODY.finditer(text):
        first = text.count("\n", 0, body.start(1)) + 1
        yield range(first, first + body[1].count("\n"))


def _variants(line, code):
    """Yields the mutations of `line`. `code` is the same line with literals and comments masked."""
    start, code = len(code) - len(code.lstrip()), code.strip()
    if EXEMPT.match(code):
        return
    for pattern, replacement in REPLACEMENTS:
        for match in re.finditer(pattern, code):
            yield line[: start + match.start()] + replacement + line[start + match.end() :]
    if STATEMENT.fullmatch(code):
        yield line[:start] + ";" + line[start + len(code) :]


def find(file, text):
    """Returns a list of mutants for each line that has any. Some may not compile."""
    lines, code = text.split("\n"), NOT_CODE.sub(_blank, text).split("\n")
    places = []
    for number in (number for body in _bodies(text) for number in body):
        line = lines[number - 1]
        variants = dict.fromkeys(_variants(line, code[number - 1]))
        places.append([Mutant(file, number, line.strip(), variant.strip()) for variant in variants])
    return [place for place in places if place]


def plant(text, numbered):
    """Returns the source with a mutated copy of the function body for each entry in {number: mutant}."""
    lines = text.split("\n")
    for body in reversed(list(_bodies(text))):
        original, branches = lines[body.start - 1 : body.stop - 1], []
        for number, mutant in numbered.items():
            if mutant.line in body:
                wrong = [mutant.after if n == mutant.line else line for n, line in zip(body, original)]
                branches += [f"if (mutant_is_on({number})) {{", *wrong, "} else"]
        if branches:
            lines[body.start - 1 : body.stop - 1] = [*branches, "{", *original, "}"]
    return "\n".join(['#include "tests/tools/mutation/switch.h"', *lines])
