"""The catalogue of common mistakes in the project: reads it, plants a mistake in the reference, and writes its pages.

exercises/project/AUTHORING.md describes the format of mistakes/N.txt.
"""
from __future__ import annotations

import re
import textwrap
from pathlib import Path
from typing import Iterable, NamedTuple

from common.chapter import Trouble
from project.project_build import PROJECT, STAGES, page_of
from project.project_steps import steps_of

FOLDER = PROJECT / "mistakes"
HUNT_MARK = ".planted"  # in the folder of a hunt
ENTRY = re.compile(r"= (?P<name>[a-z-]+), step (?P<step>\d): (?P<title>.+)\n(?P<cause>.+)\n"
                   r"! (?:harmless|(?P<test>\S+), (?P<kind>\S+): (?P<symptom>.+))\n"
                   r"(?P<edits>(?:@ .+\n(?:- .+\n\+.*\n)+)*)")

Edit = tuple[str, str, str]  # file, old text, new text


class Mistake(NamedTuple):
    stage: int
    step: int
    name: str
    title: str
    cause: str
    test: str | None  # that catches it; None if it does no harm in the reference's design
    kind: str | None  # of that failure; see project_trace.py
    symptom: str  # the first sentence of that test's message
    edits: list[Edit]  # none in a handout


def catalogue_of(stage: int) -> Path:
    return FOLDER / f"{stage}.txt"


def mistakes_page_of(stage: int) -> Path:
    return FOLDER / f"{stage}-{STAGES[stage]}.md"


def mistakes_of(stage: int) -> list[Mistake]:
    mistakes = []
    for text in catalogue_of(stage).read_text().strip().split("\n\n"):
        entry = ENTRY.fullmatch(text + "\n")
        if not entry:
            raise Trouble(f"{catalogue_of(stage)}: this entry is malformed:\n{text}")
        edits = [(file, old, new.strip()) for file, pairs in re.findall(r"^@ (.+)\n([^@]+)", entry["edits"], re.M)
                 for old, new in re.findall(r"^- (.+)\n\+(.*)", pairs, re.M)]
        mistakes.append(Mistake(stage, int(entry["step"]), entry["name"], entry["title"], entry["cause"],
                                entry["test"], entry["kind"], entry["symptom"] or "", edits))
    return mistakes


def find_mistake(stage: int, name: str) -> Mistake:
    for mistake in mistakes_of(stage):
        if mistake.name == name:
            return mistake
    raise Trouble(f"MISTAKE= must be one of the names in {mistakes_page_of(stage)}.")


def apply_edits(folder: Path, edits: Iterable[Edit]) -> None:
    """The old text must occur once. White space does not count."""
    for name, old, new in edits:
        text = (folder / name).read_text()
        found = list(re.finditer(r"\s*".join(map(re.escape, re.findall(r"\w+|\S", old))), text))
        if len(found) != 1:
            raise Trouble(f"{name} has {len(found)} occurrences of: {old}")
        (folder / name).write_text(text[:found[0].start()] + new + text[found[0].end():])


def symptom_of(message: str) -> str:
    """The first sentence."""
    return re.split(r"(?<=\.) (?=[A-Z])", message.split("\n")[0])[0]


def describe_mistake(mistake: Mistake) -> list[str]:
    if not mistake.test:
        shown = "The grader accepts this."
    else:
        symptom = textwrap.fill(mistake.symptom, 95, initial_indent=" " * 5, subsequent_indent=" " * 5)
        shown = f"```text\nFAIL {mistake.stage} {mistake.test}\n{symptom}\n```"
    return [f"### {mistake.title}", textwrap.fill(mistake.cause, 140), shown,
            f"    make project STAGE={mistake.stage} MISTAKE={mistake.name}"]


def render_page(stage: int) -> str:
    parts = [f"# Common mistakes in stage {stage}",
             f"Search this page for the message that you got in [stage {stage}](../{page_of(stage).name}). Each "
             "command plants the mistake in a copy of the\nreference and plays its failure, without touching your "
             "files. Your own program may show the same mistake in another way."]
    mistakes = mistakes_of(stage)
    for step in steps_of(stage):
        if own := [mistake for mistake in mistakes if mistake.step == step.number]:
            parts += [f"## Step {stage}.{step.number}: {step.title}",
                      *(part for mistake in own for part in describe_mistake(mistake))]
    return "\n\n".join(parts) + "\n"
