# SPDX-License-Identifier: GPL-3.0-or-later
"""Somebody who reads what `meshctl status` and `meshctl doctor` say is to be done, and does it as it stands there, until all is well
again. A command that names the next one is followed, too. No cure is done twice for one fault: then it led back to itself.

Each fault names the cures that it is made for, by @shows. As a program this fails if the product has a cure that no fault names.
"""

import ast
import glob
import os
import re
import sys
import time

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))
from tests.e2e.machine import HERE, SOURCE, Failed, wait_until  # noqa: E402
from tests.support.world import NET, POOL_PARENT  # noqa: E402

SECONDS = 400  # until a fault is seen: what a publisher has met counts for five minutes
CHECK_SECONDS = 12  # between two times `meshctl check`, which starts many programs
TEXT = r'"(?:\\.|[^"\\])*"'

# --- all cures ------------------------------------------------------------------------------------------------------


def read(path):
    with open(os.path.join(SOURCE, path), encoding="utf-8") as file:
        return file.read()


def pattern(text):
    """What is filled in can be anything."""
    return ".*".join(map(re.escape, re.split(r"\{\w+\}|\$\{[^}]*\}|\$\w+", text)))


def cures_of_status():
    """{name of the row: pattern of its English sentence and cure}"""
    found = {}
    for name, row in re.findall(r"^ +\[(\w+)\] = (\{\{.*?[})_D]\},)$", read("agent/report/troubles.c") + read("agent/report/remarks.c"), re.M | re.S):
        texts = ["".join(map(ast.literal_eval, re.findall(TEXT, text))) for text in re.findall(rf"\{{((?:{TEXT}\s*)+),", row)]
        sentence, cure = (texts[-1], "{a record}") if "_RECORD" in row else texts[-2:]
        if cure:
            found[name] = pattern(sentence + "\n" + cure.replace("{a record}", "{record}"))
    return found


def cures_of_doctor():
    """{the English cure: its pattern}"""
    script = read("cli/scripts/doctor.sh").replace("\\\n", "")
    cures = re.findall(rf'\b(?:fault |advise |cure=)(?:"?\$\(translate )?({TEXT})', script)
    cures = [cure.replace("%s", "$x") for cure in cures]
    return {cure[1:-1]: ".*\n" + pattern(cure[1:-1]) for cure in cures if cure != '"$cure"'}


OF_STATUS, OF_DOCTOR = cures_of_status(), cures_of_doctor()


def name_of(word):
    """A row of `status` is called by its name, a cure of the doctor by its first words."""
    name, = [word] if word in OF_STATUS else [cure for cure in OF_DOCTOR if cure.startswith(word)]
    return name


def is_cure(name, text, cure):
    return re.fullmatch({**OF_STATUS, **OF_DOCTOR}[name], f"{text}\n{cure}", re.S)


def shows(*words):
    """The fault has to bring these cures to the screen. Nothing is done before the first one is there."""
    def mark(fault):
        fault.cures = [name_of(word) for word in words]
        return fault
    return mark


# --- doing ----------------------------------------------------------------------------------------------------------

by_hand, followed = {}, []


def when_told(words, act):
    """What can't be typed: how it is done when a cure has these words. act gets what stands in their brackets."""
    by_hand[words] = act


def write(c, name, cure):
    """What isn't typed: a record, a setting, and what the fault has named."""
    done = re.findall(r"^\S+\. MX .*$", cure, re.M)
    for domain in {record.partition(". ")[0] for record in done}:
        mail = re.search(r"^mail A .*$", c.zones[domain], re.M)[0]
        c.set_zone(domain, "\n".join([*(record for record in done if record.startswith(domain)), mail]))
    for setting, value in re.findall(r"meshd\.conf: (\w+) (\S+)$", cure, re.M):
        c[name].sh(f"sed -i 's/^{setting} .*/{setting} {value}/' /etc/meshd/{NET}/meshd.conf")
        done.append(f"{setting} {value}")
    for words, act in by_hand.items():
        found = re.search(words, cure)
        if found:
            act(*found.groups())
            done.append(found[0])
    return done


def advice(said):
    """The first thing that a screen says is to be done."""
    found = re.search(r"^  (?:To do|Advice): (.*)$", said, re.M)
    return found and found[1]


def type_there(c, name, who, line):
    """who: as the cure calls whoever is to type this. Follows what the screen says then."""
    friends = {"a": ["rosa"], "your": ["ana", "rosa"], "the": ["ana"], "publishes": ["ana"], "the other machine": ["twin"],
               "your friends and you": list(c.members)}.get(who, [who or name])
    whose = "ana" if friends == [name] else name
    line = re.sub("LINE", lambda _: c[whose].sh("meshctl key").splitlines()[0], line).replace("DOMAIN", f"{name}.example")
    asks, done = line.startswith(("meshctl doctor", "meshctl why")), []
    for friend in friends:
        said = c[friend].sh(line, check=not asks and not line.startswith(("grep", "sed")))
        what = f"{friend}: {line.partition(' ' + chr(39) + 'corr')[0]}"
        if "add these lines there" in said:
            c.set_zone(POOL_PARENT, c.zones[POOL_PARENT] + said.partition("add these lines there:")[2].replace("\n  ", "\n"))
        if asks and advice(said):
            done.append(f"{what} -> {follow(c, friend, '', advice(said))}")
        elif not asks:
            done.append(what)
    return " / ".join(done)


def follow(c, name, text, cure):
    """Does what stands there, line by line. What begins with "If" is for whom the lines before haven't helped. Returns all that was done."""
    followed.append((text, cure))
    done = write(c, name, cure)
    for number, line in enumerate(cure.splitlines()):
        if number and done and line.startswith("If "):
            break
        typed = re.search(r"(?:(?:ask|give) (?:who runs )?(\w+)\S* .*|on (the other machine) |(your friends and you) )?type(?:: (.*)| the same)"
                          r"|that (publishes) it: (.*)", line)
        if typed and (typed[4] or "").endswith("meshctl friend") or typed and "NAME" in line:
            continue  # the fault says with whom
        if typed:
            done.append(type_there(c, name, typed[1] or typed[2] or typed[3] or typed[5], typed[4] or typed[6] or "meshctl doctor"))
        elif not number and not done:
            done.append(type_there(c, name, None, line.partition("    ")[0]))
        done = [what for what in done if what]
    if not done:
        raise Failed(f"this leads nowhere: {cure}")
    return " / ".join(done)


# --- reading --------------------------------------------------------------------------------------------------------

def troubles(c, name, known, wanted=()):
    """Sentence and cure of all that `status` has. Of the remarks that were true before the fault, only those that are wanted."""
    status = c.status(name)
    found = [(domain["text"], domain["cure"]) for domain in status["domains"] if domain["broken"]]
    return found + [(remark["text"], remark["cure"]) for remark in status["remarks"]
                    if not any(words in remark["text"] for words in known) or any(is_cure(cure, remark["text"], remark["cure"]) for cure in wanted)]


def ask_the_doctor(c, name, first):
    """What `status` doesn't see."""
    def cure():
        return advice(c[name].sh("meshctl doctor", check=False)) or ""
    wait_until("the doctor says what is to be done", 60, lambda: is_cure(first, "", cure()), 2)
    done = follow(c, name, "", cure())
    wait_until(f"the doctor is content after: {done}", 60, lambda: not cure(), 2)
    return done


def read_status(c, name, wanted, known):
    """What is typed needs a moment, so the same words may still stand there."""
    cures, done, checked = [""], [], 0

    def look():
        nonlocal checked
        if time.monotonic() > checked + CHECK_SECONDS:
            c[name].sh("meshctl check", check=False)
            checked = time.monotonic()
        return troubles(c, name, known, wanted)

    def is_there():
        found = look()
        for trouble in found:
            if is_cure(wanted[0], *trouble):
                return trouble
        raise Failed(found)

    def do(text, cure):
        cures.append(cure)
        done.append(follow(c, name, text, cure))

    def is_well():
        found = look()
        text, cure = next((trouble for trouble in found if trouble[1]), ("", ""))
        if cure not in cures:
            do(text, cure)
        if found or troubles(c, "luz", known):
            raise Failed(f"after {done}: " + c[name].sh("meshctl status", check=False))
        return True
    do(*wait_until(f"{name}'s status says {wanted[0]}", SECONDS, is_there, 2))
    wait_until("all is well", 240, is_well, 2)
    return ", ".join(done)


def heal(c, fault, known=()):
    """Makes the fault, which returns who is to see it. Returns all that was done."""
    by_hand.clear()
    followed.clear()
    name = fault(c)
    done = read_status(c, name, fault.cures, known) if fault.cures[0] in OF_STATUS else ask_the_doctor(c, name, fault.cures[0])
    missing = [cure for cure in fault.cures if not any(is_cure(cure, *seen) for seen in followed)]
    if missing:
        raise Failed(f"no screen has said {missing}, but: {followed}")
    return done


if __name__ == "__main__":
    named = {name_of(word) for path in glob.glob(f"{HERE}/*_test.py")
             for words in re.findall(r"shows(\(.*\))$", read(path), re.M) for word in ast.literal_eval(words[:-1] + ",)")}
    untried = [cure for cure in (*OF_STATUS, *OF_DOCTOR) if cure not in named]
    print(f"{len(named)} cures are tried.", *(f"No fault in {HERE} is made for: {cure}" for cure in untried), sep="\n")
    sys.exit(bool(untried))
