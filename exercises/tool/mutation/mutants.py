"""Mutants prove that the tests are not too weak, alternates that they are not too strong.

A patch on the chapter's source: its first line is a sentence (what a mutant does wrong, how an alternate
differs), the second says what a user would lose, or why it is right. Each is compiled as an overlay, as a
learner's files are. A verdict depends on the patch, the files that it changes and the suites: on the one
that caught it, or on all if none did. A right verdict is cached under build/ with the hash of these, and the
patch is skipped until one of them changes. `make mutants` writes build/MUTANTS.md, which names the test that caught
each mutant. That one goes first next time, then those of the step whose function is changed.

A mistake that learners make has a line `Says: found nothing after the second put`: words that `make grade` has to
print for it, in the one report that it shows in full, from the tests of its own step.
A red test that says nothing useful is a defect, too.

In a chapter without an exercise all suites judge, not only graded ones, or those that a third line names:
`Suites: sim/test_sim_cluster`. A chapter with an exercise has that line for bugs outside of its holes.
"""
import glob
import hashlib
import os
import re
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor

from common import cfile, layout
from common.chapter import BUILD, WORK, Chapter, Trouble, read, with_patches, write
from grading import grade, grading
from grading.overlay import CORES, Overlay, build_reference

TABLE = f"{BUILD}/MUTANTS.md"
CACHE = f"{BUILD}/exercise/verdicts"


class Patch:
    def __init__(self, chapter, path):
        self.chapter, self.path = chapter, path
        self.kind = os.path.basename(os.path.dirname(path))[:-1]  # mutant or alternate
        self.name = os.path.basename(path)[:-len(".patch")]
        self.text = text = read(path)
        head = re.split(r"^--- ", text, maxsplit=1, flags=re.M)[0].strip()
        named = re.findall(r"^Suites: (.*)$", head, re.M)
        self.says = re.findall(r"^Says: (.*)$", head, re.M)
        head = re.sub(r"^(Suites|Says): .*$", "", head, flags=re.M).splitlines()
        if len(head) < 2:
            raise Trouble(f"{path}: opens with two lines, a sentence and what a user would lose")
        self.title, self.loss = head[0], " ".join(line.strip() for line in head[1:] if line.strip())
        self.suites = " ".join(named).split() or chapter.suites
        missing = [suite for suite in self.suites if not os.path.exists(layout.suite_source(f"tests/{suite}"))]
        if missing:
            raise Trouble(f"{path}: there is no tests/{missing[0]}.c")
        self.graded = bool(chapter.holes) and not named
        if named and (self.says or self.kind != "mutant"):
            raise Trouble(f"{path}: graded tests judge what a learner may write; it names no suites")
        if self.says and (self.kind != "mutant" or not chapter.holes):
            raise Trouble(f"{path}: only a mutant of a chapter with an exercise has words to check")
        touched = re.findall(r"^\+\+\+ b/(\S+)", text, re.M)
        self.files = {os.path.basename(name): name for name in touched}
        if not touched or not all(re.fullmatch(rf"{re.escape(chapter.source)}(/\w+)+\.[ch]", name) for name in touched):
            raise Trouble(f"{path}: changes C files and headers of {chapter.source}, nothing else")
        self.verdict = self.test = self.killer = None
        self.cache = f"{CACHE}/{chapter.name}/{self.kind}/{self.name}"

    def hash_of(self, test):
        """Names all that a verdict rests on that this test has caused; "": that none is red."""
        digest = hashlib.sha256(self.text.encode())
        for path in list(self.files.values()) + self.witnesses(test):
            digest.update((read(path).encode() if os.path.exists(path) else b"") + b"\0")
        return digest.hexdigest()[:12]

    def witnesses(self, test):
        """The suite that holds the test, and the helpers beside it. A test that a macro made for several engines is
        found without its first word; if that is nowhere either, any suite may hold it."""
        folders = sorted({layout.test_folder(os.path.dirname(suite)) for suite in self.suites})
        folders += [f"{layout.SIMULATED_TESTS}/*"] * (layout.SIMULATED_TESTS in folders)
        files = [path for folder in folders for path in sorted(glob.glob(f"{folder}/*.[ch]"))]
        names = {test.replace(" ", "_"), "_".join(test.split()[1:])} - {""}
        holders = [path for path in files if any(name in read(path) for name in names)]
        return [path for path in files if not holders or path in holders or not os.path.basename(path).startswith("test_")]

    @property
    def key(self):
        return (self.chapter.name, self.kind, self.name)

    @property
    def good(self):
        return self.verdict == {"mutant": "caught", "alternate": "passes"}[self.kind]

    def apply(self, folder):
        """The patched files, by name."""
        shutil.rmtree(folder, ignore_errors=True)
        for path in self.files.values():
            os.makedirs(os.path.dirname(f"{folder}/{path}"), exist_ok=True)
            if os.path.exists(path):
                shutil.copyfile(path, f"{folder}/{path}")
        done = subprocess.run(["patch", "-p1", "-s", "-d", folder], input=read(self.path), text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        if done.returncode != 0:
            raise Trouble(f"{self.path} does not apply:\n{done.stdout}")
        patched = {name: f"{folder}/{path}" for name, path in self.files.items()}
        for hole in [] if self.graded else [hole for hole in self.chapter.holes if hole.file in patched]:
            if cfile.find(read(patched[hole.file]), hole.function, self.path).text != self.chapter.solution(hole):
                raise Trouble(f"{self.path}: graded tests judge it, since a learner writes {hole.function}; it names no suites")
        return patched

    def judge(self):
        tag = f"{self.kind}/{self.chapter.name}/{self.name}"
        write(self.cache, "")
        try:
            # Memory is checked where learners' is: the coroutines of higher chapters need all of a program checked.
            patched = self.apply(f"{WORK}/{tag}/src")
            overlay = Overlay(tag, {self.chapter.name: patched}, "checked" if self.graded else "plain")
            self.test = (self.shown if self.says else self.first_red)(overlay, self.steps(patched))
        except Trouble as trouble:
            self.verdict, self.test = str(trouble), ""
            return
        self.verdict = {"mutant": ("survives", "caught"), "alternate": ("passes", "fails")}[self.kind][self.test != ""]
        if self.good:
            write(self.cache, f"{self.hash_of(self.test)}|{self.verdict}|{self.test}")
        shutil.rmtree(f"{WORK}/{tag}", ignore_errors=True)

    def steps(self, patched):
        """Those of the holes that it changes; if there are none, those of its files."""
        holes = [hole for hole in self.chapter.holes if hole.file in patched]
        changed = [hole for hole in holes
                   if cfile.find(read(patched[hole.file]), hole.function, self.path).text != self.chapter.solution(hole)]
        return {hole.step for hole in changed or holes}

    def shown(self, overlay, steps):
        """The sentence of the test that a learner is shown, once it says what it should; "" if none is red."""
        tests = overlay.adopt([test for test in grading.tests_of(self.chapter) if test.step in steps])
        red = [test for test in grading.run_all(tests) if not test.passed]
        if not red:
            return ""
        first = grade.plainest(red)
        said = " ".join(" ".join(first.input + first.what_happened()).split())
        for words in self.says:
            if words not in said:
                raise Trouble(f"does not say {words!r}, but ({first.sentence}): {said}")
        return first.sentence

    def first_red(self, overlay, steps):
        """The sentence of a test that is red; "" if there is none."""
        tests = sorted(grading.tests_of(self.chapter, suites=self.suites),
                       key=lambda test: (test.sentence != self.killer, test.step not in steps))
        for test in tests:
            if self.graded and self.chapter.hidden_files(test.step).issuperset(self.files):
                continue  # the grader runs this test on the reference's files
            test.program = overlay.link(f"tests/{test.suite}")
            test.run()
            if not test.passed:
                test.run_patiently()
            if not test.passed:
                return test.sentence
        return ""


def patches_of(chapter):
    return [Patch(chapter, path) for kind in ("mutants", "alternates")
            for path in sorted(glob.glob(f"tests/{chapter.name}/{kind}/*.patch"))]


def known_verdicts():
    """(chapter, kind, name) -> (verdict, test), as the table has them. They are no evidence for this tree."""
    known, chapter = {}, None
    for line in read(TABLE).splitlines() if os.path.exists(TABLE) else []:
        if line.startswith("## "):
            chapter = line[3:].strip()
        cells = [cell.strip() for cell in line.strip("|").split("|")]
        if len(cells) >= 5 and cells[1] in ("mutant", "alternate"):
            known[chapter, cells[1], cells[0]] = cells[3], cells[4]
    return known


def recall(patches, known, afresh=False):
    """Takes over the cached verdicts that still hold; returns the patches that have to be judged."""
    for patch in patches:
        _, patch.killer = known.get(patch.key, (None, None))
        cached = read(patch.cache).split("|") if os.path.exists(patch.cache) and not afresh else []
        if len(cached) == 3 and cached[0] == patch.hash_of(cached[2]):
            patch.verdict, patch.test = cached[1:]
    return [patch for patch in patches if not patch.good]


def table(patches):
    lines = ["# Mutants and alternates", "",
             "A mutant is a bug that somebody might write; a test has to catch it, a graded one where there is an exercise.",
             "An alternate is another right way; every graded test has to pass it. Written by `make mutants`.", ""]
    for name in sorted({patch.chapter.name for patch in patches}):
        of_chapter = [patch for patch in patches if patch.chapter.name == name]
        lines += [f"## {name}", "", "| patch | kind | what it does | verdict | by the test |",
                  "|---|---|---|---|---|"]
        lines += [f"| {p.name} | {p.kind} | {p.title} {p.loss} | {p.verdict} | {p.test} |"
                  for p in sorted(of_chapter, key=lambda p: (p.kind != "mutant", p.name))]
        lines.append("")
    return "\n".join(lines)


def judge_all(patches, say=lambda patch: None, is_late=lambda: False):
    """Patches whose turn comes too late get no verdict."""
    if patches:
        build_reference(*patches)
    with ThreadPoolExecutor(max_workers=CORES) as pool:
        for patch, late in zip(patches, pool.map(lambda patch: is_late() or patch.judge(), patches)):
            if not late:
                say(patch)


def line_of(patch, cached=False):
    return (f"  {'skip' if cached else 'ok  ' if patch.good else 'FAIL'} {patch.chapter.number} {patch.kind:<9} {patch.name:<40} "
            f"{patch.verdict}{', by: ' + patch.test if patch.test else ''}")


def run(chapters, afresh=False, name=""):
    known = known_verdicts()
    picked = [patch for chapter in chapters for patch in patches_of(chapter) if name in patch.name]
    fresh = recall(picked, known, afresh)
    for patch in picked:
        if patch not in fresh:
            print(line_of(patch, cached=True))

    def judged(patch):
        print(line_of(patch), flush=True)
        write_table([patch for patch in picked if patch.verdict], known)  # also if somebody stops this

    judge_all(fresh, judged)
    bad = [patch for patch in picked if not patch.good]
    print(f"{len(picked)} patches, {len(fresh)} run now, {len(bad)} with the wrong verdict, {len(picked) - len(fresh)} skipped (cached)")
    write_table(picked, known)
    print(f"the verdicts are in {TABLE}")
    return 1 if bad or not picked else 0


def write_table(picked, known):
    """What was not asked for keeps its line; a wrong verdict has none."""
    others = [patch for name in with_patches() for patch in patches_of(Chapter(name, with_patches))
              if patch.key not in {p.key for p in picked} and patch.key in known]
    for patch in others:
        patch.verdict, patch.test = known[patch.key]
    text = table([patch for patch in picked + others if patch.good])
    if not os.path.exists(TABLE) or read(TABLE) != text:
        write(TABLE, text)
