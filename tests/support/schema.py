# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the output of `meshctl --json` against doc/meshctl.schema.json.

The published schema allows unknown fields for forward compatibility. Tests forbid them to keep it complete.
"""

import json

import jsonschema

from tests.support.build import SOURCE

SCHEMA = json.loads((SOURCE / "doc/meshctl.schema.json").read_text(encoding="utf-8"))
COMMANDS = set(SCHEMA["properties"])


def _closed(schema):
    if isinstance(schema, list):
        return [_closed(each) for each in schema]
    if not isinstance(schema, dict):
        return schema
    closed = {name: _closed(value) for name, value in schema.items()}
    return {"additionalProperties": False, **closed} if schema.get("type") == "object" else closed


def validate(value, schema, is_explained=False):
    """Asserts that `value` matches `schema`. Human-readable text is allowed only with `is_explained`."""
    definitions = _closed(SCHEMA["$defs"])
    if not is_explained:
        definitions["explanation"] = False
    validator = jsonschema.Draft202012Validator({**_closed(schema), "$defs": definitions})
    errors = list(validator.iter_errors(value))
    causes = [cause for error in errors for cause in error.context or [error]]
    assert not errors, [f"{list(cause.absolute_path)}: {cause.message[:200]}" for cause in causes]


def check(line, output):
    """Parses, validates and returns the output of `meshctl --json LINE`. Error objects are valid."""
    value, words = json.loads(output), line.split()
    if isinstance(value, dict) and "error" in value:
        schema = {"$ref": "#/$defs/error"}
    else:
        command = next(name for name in (" ".join(words[:2]), words[0]) if name in COMMANDS)
        schema = SCHEMA["properties"][command]
    validate(value, schema, "--explain" in words)
    return value
