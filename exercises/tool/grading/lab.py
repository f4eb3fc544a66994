"""`make lab`: creates a lab's file, and later grades it group by group, up to the first failing test."""
from __future__ import annotations

import os
import re
import sys

from common import cfile, layout
from common.chapter import BUILD, DEBUG_COMMAND, DEBUGGER, Chapter, Trouble, read, source_of, write
from exam import exam
from grading import grading
from grading.lab_files import LABS, Lab
from grading.overlay import Overlay, build, tell_editors

# See tests/support/harness/lab_meter.h. An optimizer would turn loops into library calls, whose steps are not counted.
INSTRUMENTATION = ["-O0", "-fsanitize-coverage=trace-pc", "-include", "tests/support/harness/lab_hooks.h"]
INCLUDE = re.compile(r'^\s*#\s*include\s*"(.*?)"', re.M)
COST = re.compile(r"^ *cost: (.*)\t(.*)\t(.*)\t(.*)\t(.*)$", re.M)


class LabTest(grading.Test):
    """Infinite loops are found by counting steps, so the time limit only ends a test that blocks."""

    @staticmethod
    def limit_ms(reference_ms: float) -> int:
        return int(grading.PATIENT_MS)

    def run_once(self, program: str, limit_ms: int, options: str = "", **more: str) -> tuple[bool, str]:
        """Filling ASan's default quarantine of freed memory would take a large part of the time."""
        passed, output = super().run_once(program, limit_ms, f"{options}:quarantine_size_mb=8", **more)
        return passed, output

    def what_happened(self) -> list[str]:
        if excesses := re.findall(r"^ *too costly: (.*)", self.output, re.M):
            return excesses
        reasons = re.findall(r"^ *stopped: (.*)", self.output, re.M)
        if reasons:
            return [*reasons, *grading.stacks(self.printed, "it was in:")]
        return [line for line in super().what_happened() if not COST.match(line)]


def check_includes(lab: Lab) -> None:
    allowed = INCLUDE.findall(lab.stubs())
    in_lib = {os.path.basename(path) for path in layout.sources("lib")}
    for name in INCLUDE.findall(read(lab.path)):
        if name not in allowed and name not in in_lib:
            raise Trouble(f"{lab.path} includes {name}. A lab is one file, which may include the C library, "
                          f"the headers in lib/, and {', '.join(allowed)}.")


def check_exports(lab: Lab) -> None:
    """Another global name might clash with one in a higher chapter, which the lab's tests do not link."""
    exports = cfile.functions(lab.stubs())
    for name, function in cfile.functions(read(lab.path)).items():
        if name not in exports and "static" not in function.signature.split():
            raise Trouble(f"{lab.path}: {name} is not in the header, so it must be static")


def tests_on(lab: Lab, tag: str, sources: dict[str, dict[str, str]]) -> list[LabTest]:
    overlay = Overlay(f"labs/{tag}", sources, more_flags=INSTRUMENTATION)
    program = overlay.link(f"tests/{lab.suite}")
    sys.stderr.write(overlay.warnings())
    chapter, plain = Chapter(lab.chapter), f"{BUILD}/tests/{lab.suite}"
    lines = grading.listed(plain, os.stat(plain).st_mtime_ns)
    return [LabTest(chapter, lab.suite, program, line.split("\t")) for line in lines]


def reference_costs(lab: Lab) -> list[tuple[str, ...]]:
    """The reference's range directory is built on the memtable, so that is instrumented too."""
    sources = {each.chapter: {each.file: layout.resolve(source_of(each.chapter), each.file)} for each in (LABS[0], lab)}
    tests = [test for test in tests_on(lab, "reference", sources) if int(test.step) == len(lab.groups())]
    red = exam.first_red(tests)
    if red:
        raise Trouble("\n".join([f"the reference fails: {red.sentence}", *exam.why_red(red)]))
    return costs(tests)


def costs(tests: list[LabTest]) -> list[tuple[str, ...]]:
    return [row for test in tests for row in COST.findall(test.output)]


def print_costs(own: list[tuple[str, ...]], reference: list[tuple[str, ...]]) -> None:
    row = "  {:<44}{:>9}{:>11}{:>14}{:>11}"
    heading = ""
    for (what, small, large, *yours), (*_, at_small, at_large) in zip(own, reference):
        if heading != small:
            heading = small
            print(f"\n{small:>66}{large:>25}")
            print(row.format("", "yours", "reference", "yours", "reference"))
        print(row.format(what, yours[0], at_small, yours[1], at_large))


def report_red(lab: Lab, heading: str, red: LabTest) -> None:
    debug = f"{DEBUG_COMMAND} {red.program} --no-fork {red.name}"
    exam.report(heading, [f"failed: {red.sentence}", *exam.why_red(red),
                          *grading.labelled(f"under {DEBUGGER}", [debug]), *grading.labelled("read", [lab.page]),
                          *grading.labelled("only this", [f"make lab CH={lab.number} TEST={red.name}"])])


def grade_one(lab: Lab, tests: list[LabTest], name: str) -> bool:
    """The result is not recorded."""
    test = next((each for each in tests if each.name == name), None)
    if not test:
        raise Trouble(f"no test is named {name!r} in lab {lab.number}")
    if exam.is_green(test):
        exam.report(test.sentence, ["passed"])
    else:
        report_red(lab, f"group {test.step}", test)
    return bool(test.passed)


def grade(lab: Lab, name: str | None = None) -> bool:
    digest = lab.digest()
    check_includes(lab)
    build([f"tests/{lab.suite}"])
    tests = tests_on(lab, "yours", {lab.chapter: {lab.file: lab.path}})
    check_exports(lab)
    if name:
        return grade_one(lab, tests, name)
    groups = lab.groups()
    for number, title in enumerate(groups, 1):
        heading = f"group {number} of {len(groups)}, {title}"
        red = exam.first_red([test for test in tests if int(test.step) == number])
        if red:
            lab.record(digest, number - 1)
            report_red(lab, heading, red)
            return False
        exam.report(heading, ["passed"])
    # As in the database: without the hooks, whose includes could hide a missing one.
    Overlay("labs/plain", {}, "plain").compile_one(source_of(lab.chapter), lab.path, True)
    if digest != lab.digest():
        raise Trouble(f"{lab.path} was edited while it was graded: make lab CH={lab.number}")
    lab.record(digest, len(groups))
    print_costs(costs(tests), reference_costs(lab))
    print(f"\nLab {lab.number} has passed. To run the database with your {lab.file}: make run MINE=1")
    return True


def main(given: dict[str, str]) -> int:
    choices = [f"  make lab CH={each.number}   {each.title}" for each in LABS]
    if not given.get("CH"):
        print("The labs:", *choices, sep="\n")
        return 0
    lab = next((each for each in LABS if given["CH"].zfill(2) in (each.number, each.chapter)), None)
    if not lab:
        raise Trouble("\n".join(["name a chapter that has a lab:", *choices]))
    if os.path.exists(lab.path):
        return 0 if grade(lab, given.get("TEST")) else 1
    write(lab.path, lab.stubs())
    tell_editors()
    print(f"  created  {lab.path}\n\nRead {lab.page}. To grade your file: make lab CH={lab.number}")
    return 0
