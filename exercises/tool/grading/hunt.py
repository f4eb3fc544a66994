"""`make hunt CH=01`: one of the chapter's mutants, unnamed, in a copy of its source. Whoever hunts it reads the copy and
writes a test; that is right if it is green on the reference and red on the planted bug.

The copy is for reading and for trying things out. What is judged is the bug as it was planted, so nothing that is done to
the copy can spoil the hunt.
"""
import hashlib
import itertools
import os
import random
import re
from pathlib import Path

from common import layout
from common.chapter import BUILD, LEARNERS, WORK, Trouble, read, write
from common.source_file import encode
from grading import grading
from grading.overlay import DIGESTS, Overlay, build_reference, remembered, run, shortened, tell_editors
from mutation import mutants

TEST = "test_hunt.c"
MARK = ".planted"  # the hash of the patch's path: nobody reads the answer by accident


def beginning(chapter):
    """A test that is right and catches nothing, with the headers that the chapter's own suites include."""
    first = read(f"tests/{chapter.suites[0]}.c")
    headers = [name for name in re.findall(r'^#include "(\w+\.h)"', first, re.M) if os.path.exists(chapter.path(name))]
    return ("/* A test catches the bug if it passes on the reference and fails on this copy. tests/" + chapter.name + " shows how such tests\n"
            " * are written, and you can use its helpers here. */\n" + "".join(f'#include "{name}"\n' for name in headers) +
            '\n#include "harness.h"\n\nTEST("1", 0, what_the_header_promises_is_kept) {\n    assert_true(true);\n}\n')


def key(patch):
    return hashlib.sha256(f"{patch.chapter.name}/{patch.name}".encode()).hexdigest()[:16]


def save_work(chapter, folder, patch, planted):
    """Renames the hunter's test, and each file of the copy that is no longer as it was planted."""
    changed = patch.apply(f"{WORK}/hunt/{chapter.name}/plant") if patch else {}
    given = {os.path.basename(path): path for path in layout.sources(chapter.source, (".c", ".h"))}
    names = [name for name, path in {**given, **changed}.items()
             if Path(folder, name).exists() and Path(folder, name).read_bytes() != Path(path).read_bytes()]
    if planted and Path(folder, TEST).exists():
        names.append(TEST)
    stem = (planted or "old")[:4]
    prefixes = (stem if count == 1 else f"{stem}-{count}" for count in itertools.count(1))
    prefix = next(each for each in prefixes if not any(Path(folder, f"{each}-{name}").exists() for name in names))
    for name in names:
        os.rename(f"{folder}/{name}", f"{folder}/{prefix}-{name}")
        print(f"Your {name} is kept as {folder}/{prefix}-{name}.")


def plant(chapter, folder, bugs, last):
    patch = random.choice([bug for bug in bugs if key(bug) != last] or bugs)
    changed = patch.apply(f"{WORK}/hunt/{chapter.name}/plant")
    for path in layout.sources(chapter.source, (".c", ".h")):
        name = os.path.basename(path)
        write(f"{folder}/{name}", read(changed.get(name, path)))
    if not os.path.exists(f"{folder}/{TEST}"):
        write(f"{folder}/{TEST}", beginning(chapter))
    write(f"{folder}/{MARK}", key(patch) + "\n")
    tell_editors()
    print(f"A bug is planted in {folder}/, a copy of {chapter.source}. It would harm a user.\n"
          f"Read the code, and write a test that catches the bug in {folder}/{TEST}.\n"
          f"Then: make hunt CH={chapter.number}    Another bug: make hunt CH={chapter.number} AFRESH=1")


class Judge:
    """The hunter's test in place of one of the chapter's suites, on sources of one's choice."""

    def __init__(self, chapter, path):
        self.chapter, self.path, self.suite = chapter, path, chapter.suites[0]
        command = [word for word in remembered(f"obj/tests/{chapter.name}/.flags") if word != "-Werror"]
        headers = "".join(map(DIGESTS.of, layout.folders(chapter.source)))
        digest = hashlib.sha256(encode(" ".join(command) + read(path) + headers)).hexdigest()[:16]
        self.object = f"{WORK}/hunt/{chapter.name}/{digest}.o"
        os.makedirs(os.path.dirname(self.object), exist_ok=True)
        done = run([*command, "-Wno-unused", "-c", "-o", self.object, path])
        if done.returncode != 0:
            raise Trouble(f"{path} does not compile:\n{shortened(done.stdout)}")

    def red(self, tag, sources):
        """Its tests that fail, and how many there are."""
        overlay = Overlay(f"hunt/{self.chapter.name}/{tag}", {self.chapter.name: sources}, "plain")
        own = f"{BUILD}/obj/tests/{self.suite}.o"
        words = [self.object if word == own else word for word in overlay.objects_of(remembered(f"lists/tests/{self.suite}"))]
        program = f"{overlay.folder}/{self.suite}"
        os.makedirs(os.path.dirname(program), exist_ok=True)
        done = run([*remembered("lists/link"), "-o", program, *words, "-lm"])
        if done.returncode != 0:
            raise Trouble(f"{self.path} does not link:\n{shortened(done.stdout)}")
        tests = grading.tests_in(self.chapter, self.suite, program)
        for test in tests:
            test.passed, test.output = test.run_once(program, grading.PATIENT_MS)
        return [test for test in tests if not test.passed], len(tests)


def judge(chapter, folder, patch):
    build_reference(chapter)
    hunter = Judge(chapter, f"{folder}/{TEST}")
    red, count = hunter.red("reference", {})
    if count == 0:
        raise Trouble(f"{folder}/{TEST} holds no TEST")
    if red:
        print(f"red on the reference, too: {red[0].sentence}\n" + "\n".join(f"  {line}" for line in red[0].what_happened()) +
              "\nThe reference keeps the chapter's contracts, so this test requires more than they do.")
        return 1
    red, _ = hunter.red("planted", patch.apply(f"{WORK}/hunt/{chapter.name}/judged"))
    if not red:
        print("green on the reference, and green on the planted bug: the bug is not caught yet")
        return 1
    print(f"caught, by: {red[0].sentence}\n  the bug    {patch.title}\n  its effect {re.sub('^Lost: ', '', patch.loss)}\n"
          f"  it was in  {', '.join(patch.files)}\nAnother one: make hunt CH={chapter.number} AFRESH=1")
    return 0


def hunt(chapter, afresh):
    folder = f"{LEARNERS}/{chapter.name}/hunt"
    bugs = [patch for patch in mutants.patches_of(chapter) if patch.kind == "mutant"]
    planted = read(f"{folder}/{MARK}").strip() if os.path.exists(f"{folder}/{MARK}") else None
    patch = next((bug for bug in bugs if key(bug) == planted), None)
    if patch and not afresh:
        return judge(chapter, folder, patch)
    if not bugs:
        raise Trouble(f"there are no mutants of {chapter.name}")
    save_work(chapter, folder, patch, planted)
    plant(chapter, folder, bugs, planted)
    return 0
