"""The map of the course: its three parts and its subjects. The picture, the site and `make progress` all follow it."""
from __future__ import annotations

import re
from pathlib import Path
from typing import NamedTuple

from chapter import ROOT
from project_build import page_of

GUIDE = Path(ROOT, "chapters/README.md")
PARTS = ("Build it", "Learn the real one", "Make yours do it")


class Subject(NamedTuple):
    name: str
    stage: int | None  # of part one
    chapters: tuple[str, ...]
    optional_stage: int | None  # it counts as a challenge
    builds: tuple[str, str, str]  # in each part


SUBJECTS = [
    Subject("Storage", 1, ("00", "01", "02"), None, ("a write-ahead log", "recovery, engines", "group commit")),
    Subject("RPC", 2, ("03",), None, ("safe retries", "frames, deadlines", "")),
    Subject("Raft", 3, ("04",), None, ("a replicated log", "pre-vote, leases", "fast reads,\na stable leader")),
    Subject("Persistence", 4, ("05", "06"), None, ("snapshots", "one shared log", "batching")),
    Subject("Sharding", 5, ("07", "08", "09"), 8, ("three groups", "splits and moves", "moving shards")),
    Subject("Transactions", 6, ("10", "11"), None, ("two-phase commit", "parallel commits",
                                                    "garbage collection,\nfast commit")),
    Subject("SQL", 7, ("12", "13", "14"), None, ("tables and a join", "a planner, indexes", "pushdown")),
    Subject("Clients, operations", None, ("15", "16", "17", "18", "19", "final"), 9,
            ("", "protocols, backups", "psql connects"))]


def subject_of_chapter(name: str) -> Subject:
    """A chapter that is not on the map yet belongs to the last subject."""
    return next((each for each in SUBJECTS if name.split("-")[0] in each.chapters), SUBJECTS[-1])


def subject_of_stage(stage: int) -> Subject:
    return next(each for each in SUBJECTS if stage in (each.stage, each.optional_stage))


def stage_hours(stage: int) -> tuple[int, int]:
    """The estimate on the stage's page, for a design of one's own."""
    (low, high), = re.findall(r"Allow roughly (\d+) to (\d+) hours", Path(ROOT, page_of(stage)).read_text())
    return int(low), int(high)


def is_on_main_path(chapter: str, lesson: int) -> bool:
    """Whether the guide's short route asks for this lesson's exercise."""
    route, = re.findall(r"<!-- table: route (.*) -->", GUIDE.read_text())
    spans = re.findall(rf"(?<!\S){chapter}(?::(\d)(?:-(\d))?)?(?!\S)", route)
    return any(not first or int(first) <= lesson <= int(last or first) for first, last in spans)
