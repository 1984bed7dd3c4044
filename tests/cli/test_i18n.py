# SPDX-License-Identifier: GPL-3.0-or-later
"""Translation in C and in the shell, without a generated Spanish locale."""

import re
import subprocess

import pytest

from tests.support.languages import catalog, messages

SPANISH = "es_AR.UTF-8"


def run_lib(server, code, language):
    """Runs shell code after lib.sh, as undo.sh does."""
    environment = {"PATH": "/usr/bin:/bin", "LANG": language, "MESHD_LOCALEDIR": f"{server.share}/locale"}
    command = ["sh", "-c", f"share={server.share}; . $share/lib.sh\n{code}", "sh", "--dry-run"]
    return subprocess.run(command, env=environment, capture_output=True, encoding="utf-8", check=True).stdout


@pytest.mark.parametrize(
    "lang, usage", [(SPANISH, "uso:"), ("es", "uso:"), ("fr_FR", "usage:"), ("", "usage:")]
)
@pytest.mark.translation
def test_lang_selects_the_language(blank, lang, usage):
    assert blank.ok("--help", lang=lang).startswith(usage)


@pytest.mark.translation
def test_spanish_is_utf8(blank):
    assert "todavía" in blank.fails("key", lang=SPANISH)


@pytest.mark.parametrize("setting, lang, prefix", [("es", "C", "Prueba con:"), ("en", SPANISH, "Try:")])
@pytest.mark.translation
def test_setting_overrides_lang(server, setting, lang, prefix):
    server.append("meshd.conf", f"language {setting}\n")
    assert prefix in server.refuses("domain", "remove", "luz.example", lang=lang)


@pytest.mark.parametrize("command", ["--help", "why --help", "trace x y"])
@pytest.mark.translation
def test_language_setting_applies_to_help_and_usage_errors(server, command):
    server.append("meshd.conf", "language es\n")
    assert "uso: meshctl" in server.run(*command.split())[1]


@pytest.mark.translation
def test_setup_script_inherits_language(server):
    server.stub_script("setup/publisher.sh", 'info "No changes are needed."\n')
    script = server.ok("setup", "publisher", "--print", lang=SPANISH)
    done = subprocess.run(
        ["sh", "-s", "--", "--dry-run"], input=script, capture_output=True, encoding="utf-8"
    )
    assert done.stdout == "No hace falta ningún cambio.\n"


@pytest.mark.translation
def test_shell_message_may_be_continued_on_an_indented_line(blank):
    assert (
        run_lib(blank, 'info "No changes are \\\n\t\tneeded."', SPANISH) == "No hace falta ningún cambio.\n"
    )


def test_shell_arguments_are_neither_formats_nor_terminal_codes(blank):
    assert run_lib(blank, "info '<%s>' '%s \\n \x1b[31m'", "C") == "<%s \\n [31m>\n"


@pytest.mark.parametrize("removal", ["MESHD_LOCALEDIR=/nonexistent", "env() { return 127; }"])
def test_shell_falls_back_to_english_without_the_package(blank, removal):
    assert run_lib(blank, f'{removal}\ninfo "No changes are needed."', SPANISH) == "No changes are needed.\n"


def test_only_untranslated_messages_fall_back_to_english(blank):
    assert blank.ok("--help", lang=SPANISH) != blank.ok("--help")
    assert run_lib(blank, 'info "A new message about %s." luz', SPANISH) == "A new message about luz.\n"


@pytest.mark.parametrize(
    "pattern",
    [
        pytest.param(r"\{if\b", id="contains a condition"),
        pytest.param(r"\A([,;:.] | \w)", id="continues another message"),
        pytest.param(r"[ ,(]\Z", id="stops in mid-sentence"),
        pytest.param(r"[a-z]{2}%s|\}\{", id="takes a suffix"),
    ],
)
def test_each_message_can_be_translated_on_its_own(pattern):
    assert [message for message in messages("en") if re.search(pattern, message)] == []


@pytest.mark.translation
def test_translations_use_only_the_placeholders_of_the_original():
    """msgfmt checks only printf formats, and an unknown {placeholder} prints nothing."""
    for forms in filter(None, catalog("es")):
        original, *others = (set(re.findall(r"\{.*?\}", form)) for form in forms)
        assert all(placeholders <= original for placeholders in others), forms
