# SPDX-License-Identifier: GPL-3.0-or-later
"""Lists the names that operators' scripts rely on, one per line."""

import json
import re
import tempfile

from tests.support import sandbox
from tests.support.build import SOURCE
from tests.support.schema import SCHEMA

SAMPLES = SOURCE / "tests/web/metrics.txt"  # tests/web checks that it is accurate and complete


def commands(meshctl):
    """Yields each command, and each of its options and fixed arguments. These include the settings."""

    def complete(*words):
        with tempfile.TemporaryDirectory() as empty:
            argv = (meshctl, "--prefix", empty, "complete", "--", *words)
            return sandbox.run(*argv, check=False).stdout.split()

    general = complete("-")
    yield from (f"command meshctl {option}" for option in general)
    for command in SCHEMA["properties"].keys() - general | set(complete("")):
        words = command.split()
        if words[-1] not in complete(*words[:-1], ""):
            continue
        yield f"command meshctl {command}"
        for word in {*complete(*words, "-"), *complete(*words, "")} - set(general):
            yield f"command meshctl {command} {word}"


def metrics():
    """Yields each metric with the names of its labels."""
    for name, labels in re.findall(r"^(\w+)\{(.*)\}", sandbox.read(SAMPLES), re.M):
        yield " ".join(["metric", name, *sorted(re.findall(r'(\w+)="', labels))])


def resolve(shape):
    return resolve(SCHEMA["$defs"][shape["$ref"].rpartition("/")[2]]) if "$ref" in shape else shape


def type_of(shape):
    """Returns all possible types of a value, so that adding one changes the line."""
    shape = resolve(shape)
    if "oneOf" in shape:
        return " or ".join(map(type_of, shape["oneOf"]))
    types = shape.get("type", "string")  # an enum has none
    return types if isinstance(types, str) else " or ".join(types)


def fields(path, shape):
    """Yields a line for each field that the JSON Schema defines below `path`."""
    shape = resolve(shape)
    for alternative in shape.get("oneOf", ()):
        yield from fields(path, alternative)
    yield from (f"status {path} can be {json.dumps(value)}" for value in shape.get("enum", ()))
    yield from (f"status {path}.{name} is always there" for name in shape.get("required", ()))
    children = {f"{path}.{name}": child for name, child in shape.get("properties", {}).items()}
    if "items" in shape:
        children[f"{path}[]"] = shape["items"]
    for child_path, child in children.items():
        yield f"status {child_path} has the type {type_of(child)}"
        yield from fields(child_path, child)


def describe(meshctl):
    """Returns the set of lines for this tree. `meshctl` is the path of the program built from it."""
    return {*commands(meshctl), *metrics(), *fields("", SCHEMA["properties"]["status"])}


def retired_names(version):
    """Returns the names in backticks under "Renamed or removed" in the releases after `version`."""
    changelog = sandbox.read(SOURCE / "CHANGELOG.md")
    changelog = changelog[: changelog.index(f"\n## {version} ")]
    sections = re.findall(r"^### Renamed or removed$(.*?)(?=^#|\Z)", changelog, re.M | re.S)
    return {name.removeprefix("meshctl ") for name in re.findall(r"`([^`]+)`", "".join(sections))}


def is_retired(line, names):
    """Tests whether `names` covers a line of describe().

    A command covers its options, and a field the fields inside it. Settings cannot be retired.
    """
    kind, subject, *rest = line.split()
    if kind == "metric":
        return subject in names
    if kind == "command":
        prefixes = {" ".join(rest[:count]) for count in range(1, len(rest) + 1)}
        prefixes -= {"status", "setup", "undo"}  # the changelog names these for context
        return rest[0] != "config" and bool(prefixes & names)
    if rest[:2] == ["can", "be"] and json.loads(rest[2]) in names:
        return True
    path = subject.replace("[]", "") + "."
    return any(f".{name.replace('[]', '').strip('.')}." in path for name in names)
