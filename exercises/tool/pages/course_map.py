"""The course's subjects and required chapters. The pictures, the site and `make progress` all follow this map."""
from __future__ import annotations

from typing import NamedTuple


class Subject(NamedTuple):
    name: str
    chapters: dict[str, str]  # each one's number, and its layer in a word or two
    stage: int | None  # of the project
    optional_stage: int | None = None  # it counts as a challenge


SUBJECTS = [
    Subject("Storage", {"00": "tools", "01": "write-ahead log", "02": "engines"}, 1),
    Subject("RPC", {"03": "calls between machines"}, 2),
    Subject("Raft", {"04": "a replicated log"}, 3),
    Subject("Persistence", {"05": "Raft on disk", "06": "simulation"}, 4),
    Subject("Sharding", {"07": "gossip", "08": "store", "09": "ranges"}, 5, 8),
    Subject("Transactions", {"10": "versions", "11": "atomicity"}, 6),
    Subject("SQL", {"12": "values", "13": "plans", "14": "rows"}, 7),
    Subject("Clients", {"15": "psql", "16": "etcd", "17": "operations", "18": "functions", "19": "search"},
            None, 9)]

# The required chapters. Their lessons with a digit are required, and those with a letter optional (numbering.py).
ROUTE = [*(f"{number:02}" for number in range(16)), "final"]
# The exercises that finished a chapter in a release, where its route was shorter than the chapter and has since gained
# a new lesson. Other releases required all their lessons.
RELEASED_ROUTES: dict[tuple[int, int], dict[str, list[str]]] = {
    (0, 8): {"11": ["validation", "two-phase", "coordinator"], "13": ["precedence", "planning"],
             "14": ["index-entries", "batches"]},
    (0, 9): {"03": ["frames", "limits", "client"], "09": ["timestamps", "splitting", "range-lookup"],
             "13": ["parsing", "precedence", "planning"], "14": ["tables", "index-entries", "batches", "hash-join"]}}


def subject_of_chapter(name: str) -> Subject:
    """final/, and a chapter that is not on the map yet, belong to the last subject."""
    return next((each for each in SUBJECTS if name.split("-")[0] in each.chapters), SUBJECTS[-1])


def subject_of_stage(stage: int) -> Subject:
    return next(each for each in SUBJECTS if stage in (each.stage, each.optional_stage))
