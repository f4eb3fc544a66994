"""The folders of exercises/project/challenges: their settings, and the sources of a solution or a wrong variant.

exercises/project/AUTHORING.md describes the files. Those named solution* may be absent, as in a handout.
"""
from __future__ import annotations

import itertools
import json
import re
import shutil
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Iterable, NamedTuple

from common.chapter import Trouble
from project.project_build import PROJECT, REQUIRED_STAGES, reference
from project.project_mistakes import Edit, apply_edits
from project.project_snippets import Sources

FOLDER = PROJECT / "challenges"
BASE_STAGE = REQUIRED_STAGES[-1]  # solutions are changes to its reference
CONTEXT_LINES = 3
ENTRY = re.compile(r"= (?P<name>[a-z-]+): (?P<title>.+)\n(?P<cause>.+)\n"
                   r"! (?P<test>\S+), (?P<kind>\S+): (?P<symptom>.+)\n"
                   r"(?P<edits>(?:@ .+\n(?:- .+\n\+.*\n)+)+)")
# Reports are optional, so the grader must catch a wrong variant without them.
WITHOUT_REPORTS = [("raft.c", "report_raft(", "(void)("), ("store.c", "report_applied(", "(void)(")]


class Mistake(NamedTuple):
    name: str
    title: str
    cause: str
    test: str  # that catches it
    kind: str  # of that failure; see project_trace.py
    symptom: str  # the first sentence of that test's message
    edits: list[Edit]  # of the solution


@dataclass
class Challenge:
    name: str
    stage: int
    chapters: list[str]
    goal: str
    unit: str
    targets: list[float]  # falling, since lower is better
    costs_per: str = "request"  # what a row of the score's table counts
    builds_on: list[str] = field(default_factory=list)  # whose solutions come before its own
    later_tests: dict[str, str] = field(default_factory=dict)  # each is required if the test that it maps to passes
    measured: dict[str, Any] = field(default_factory=dict)  # generated: the scores of "reference" and "solution"

    @property
    def folder(self) -> Path:
        return FOLDER / self.name

    @property
    def page(self) -> Path:
        return self.folder / "README.md"

    @property
    def title(self) -> str:
        return self.page.read_text().partition("\n")[0].removeprefix("# Challenge: ")

    def hints(self) -> list[str]:
        return re.findall(r"<summary>Hint \d</summary>\n\n(.*?)\s*</details>", self.page.read_text(), re.S)

    def targets_met(self, figure: float) -> int:
        return sum(figure <= target for target in self.targets)

    def solution_file(self, name: str) -> str:
        if not (self.folder / name).exists():
            raise Trouble(f"This copy of the course has no {self.folder / name}.")
        return (self.folder / name).read_text()

    def mistakes(self) -> list[Mistake]:
        mistakes = []
        for text in self.solution_file("solution-mistakes.txt").strip().split("\n\n"):
            entry = ENTRY.fullmatch(text + "\n")
            if not entry:
                raise Trouble(f"{self.folder}/solution-mistakes.txt: this entry is malformed:\n{text}")
            edits = [(file, old, new.strip())
                     for file, pairs in re.findall(r"^@ (.+)\n((?:[-+].*\n)+)", entry["edits"], re.M)
                     for old, new in re.findall(r"^- (.+)\n\+(.*)", pairs, re.M)]
            mistakes.append(Mistake(entry["name"], entry["title"], entry["cause"], entry["test"], entry["kind"],
                                    entry["symptom"], edits))
        return mistakes

    def find_mistake(self, name: str) -> Mistake:
        known = {mistake.name: mistake for mistake in self.mistakes()}
        if name not in known:
            raise Trouble(f"MISTAKE= must be one of: {', '.join(known)}.")
        return known[name]


def all_challenges() -> list[Challenge]:
    """In the order of the chapters."""
    found = [Challenge(path.parent.name, **json.loads(path.read_text())) for path in FOLDER.glob("*/challenge.json")]
    return sorted(found, key=lambda each: (each.chapters, len(each.builds_on), each.name))


def find_challenge(name: str) -> Challenge:
    known = {challenge.name: challenge for challenge in all_challenges()}
    if name not in known:
        raise Trouble(f"NAME= must be one of: {', '.join(known)}.")
    return known[name]


def apply_change(lines: list[str], before: list[str], change: list[str], after: list[str]) -> list[str]:
    """Finds the place by the text alone. Context is dropped from both ends until the rest is there, so that two
    solutions may change neighboring lines."""
    removed, added = ([line[1:] for line in change if line[0] == sign] for sign in "-+")
    for front, back in sorted(itertools.product(range(len(before) + 1), range(len(after) + 1)), key=sum, reverse=True):
        old = before[len(before) - front:] + removed + after[:back]
        found = [at + front for at in range(len(lines) + 1) if lines[at:at + len(old)] == old]
        if len(found) == 1:
            return lines[:found[0]] + added + lines[found[0] + len(removed):]
    raise Trouble("this change has no single place:\n" + "\n".join(change))


def apply_hunk(lines: list[str], hunk: list[str]) -> list[str]:
    at = 0
    for is_context, run in itertools.groupby(hunk, key=lambda line: line[0] == " "):
        change = list(run)
        if not is_context:
            before = [line[1:] for line in hunk[:at] if line[0] != "-"]
            after = [line[1:] for line in hunk[at + len(change):] if line[0] != "+"]
            lines = apply_change(lines, before[-CONTEXT_LINES:], change, after[:CONTEXT_LINES])
        at += len(change)
    return lines


def apply_patch(sources: Sources, patch: str) -> Sources:
    result = dict(sources)
    for part in re.split(r"^(?:diff .*\n(?:(?:index|new file) .*\n)*)?--- .*\n\+\+\+ ", patch, flags=re.M)[1:]:
        header, *hunks = re.split(r"^@@ .*\n", part, flags=re.M)
        name = Path(header.split()[0]).name
        lines = result.get(name, "").splitlines()
        for hunk in hunks:
            try:
                lines = apply_hunk(lines, [line or " " for line in hunk.splitlines()])
            except Trouble as trouble:
                raise Trouble(f"{name}: {trouble}") from None
        result[name] = "".join(line + "\n" for line in lines)
    return result


def with_foundations(names: Iterable[str]) -> list[str]:
    """Each challenge once, after those that it builds on."""
    return list(dict.fromkeys(each for name in names
                              for each in [*with_foundations(find_challenge(name).builds_on), name]))


def solved(names: Iterable[str]) -> Sources:
    """The reference with the solutions of these challenges."""
    sources = reference(BASE_STAGE)
    for name in with_foundations(names):
        sources = apply_patch(sources, find_challenge(name).solution_file("solution.patch"))
    return sources


def write_sources(folder: Path, sources: Sources, mistake: Mistake | None = None) -> Path:
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    for name, text in sources.items():
        (folder / name).write_text(text)
    if mistake:
        apply_edits(folder, [*mistake.edits, *WITHOUT_REPORTS])
    return folder
