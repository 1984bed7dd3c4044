# SPDX-License-Identifier: GPL-3.0-or-later
"""The one-line bugs that a C file can have, and a form of the file in which each can be switched on.

No parser is needed, since clang-format puts the braces of a function alone in the first column, and spaces
around each binary operator. Mull and Dextool would do the same with a compiler's plugin; Debian has neither.
"""

import dataclasses
import re

FUNCTION_BODY = re.compile(r"^\{\n(.*?)^\}$", re.M | re.S)
NOT_CODE = re.compile(r"""/\*.*?\*/ | "(?:\\.|[^"\\])*" | '(?:\\.|[^'\\])*'""", re.S | re.VERBOSE)

# A pattern, and what replaces one match of it.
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

# A call, an assignment or a jump, which can be left out. A declaration begins with two words.
STATEMENT = re.compile(rf"(?:{_OPERAND}(?: [-+|&]?= .*|\+\+|--)?);")
# Lines that are left alone: only a sanitizer sees a leak, and no input may trigger an assertion.
EXEMPT = re.compile(r"#|(?:INVARIANT|MEMORY|(?:\w+_)?(?:free|fini|destroy|decref))\(")


@dataclasses.dataclass(frozen=True)
class Mutant:
    file: str
    line: int  # from 1
    before: str  # the line, without its indentation
    after: str


def _blank(match):
    """Hides the contents of a literal, or all of a comment. Every position stays as it is."""
    return re.sub(r"[^\n]", " " if match[0].startswith("/*") else "_", match[0])


def _bodies(text):
    """Yields the range of the line numbers in each function's body."""
    for body in FUNCTION_BODY.finditer(text):
        first = text.count("\n", 0, body.start(1)) + 1
        yield range(first, first + body[1].count("\n"))


def _variants(line, code):
    """Yields the wrong forms of `line`. `code` is the same line without literals and comments."""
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
    """Returns the file with one more copy of a function's body for each of {number: mutant}."""
    lines = text.split("\n")
    for body in reversed(list(_bodies(text))):
        original, branches = lines[body.start - 1 : body.stop - 1], []
        for number, mutant in numbered.items():
            if mutant.line in body:
                wrong = [mutant.after if n == mutant.line else line for n, line in zip(body, original)]
                branches += [f"if (mutant_is_on({number})) {{", *wrong, "} else"]
        if branches:
            lines[body.start - 1 : body.stop - 1] = [*branches, "{", *original, "}"]
    return "\n".join(['#include "tests/mutation/switch.h"', *lines])
