"""The order of the course's pages: which lie on the short route, and which one comes next."""
from __future__ import annotations

import functools
import os
from typing import NamedTuple

from chapter import FINAL_LESSON, Chapter, names
from course_map import ROUTE
from pages import lesson_files

FIRST_PAGE = "exercises/warmup/README.md"
LAST_PAGE = "final/real-applications.md"


class Stop(NamedTuple):
    path: str
    chapter: str  # its number
    lesson: int | None
    is_optional: bool


@functools.cache
def stops() -> dict[str, Stop]:
    """Every overview and lesson by its path, in the order of their numbers."""
    found = [Stop(FIRST_PAGE, "", None, False)]
    for name in names():
        number = name[:2]
        found.append(Stop(f"chapters/{name}/README.md", number, None, number not in ROUTE))
        for path in lesson_files(name):
            lesson = int(os.path.basename(path).partition("-")[0])
            found.append(Stop(path, number, lesson, lesson not in ROUTE.get(number, [])))
    found += [Stop("final/README.md", "final", None, False), Stop(FINAL_LESSON, "final", 1, 1 not in ROUTE["final"]),
              Stop(LAST_PAGE, "final", None, False)]
    return {stop.path: stop for stop in found}


def lessons() -> list[str]:
    """The pages of the lessons on the short route, in its order."""
    return [Chapter(number).lesson(step) for number, steps in ROUTE.items() for step in steps]


def is_optional(path: str) -> bool:
    return path in stops() and stops()[path].is_optional


def stops_after(path: str) -> list[Stop]:
    position = list(stops()).index(path)
    return list(stops().values())[position + 1:]


def next_on_route(path: str) -> Stop:
    return next(stop for stop in stops_after(path) if not stop.is_optional)


def next_stop(path: str) -> Stop:
    """A reader who has chosen an optional page continues with that chapter, and rejoins the route at its end."""
    following = stops_after(path)[0]
    if is_optional(path) and following.chapter == stops()[path].chapter:
        return following
    return next_on_route(path)


def new_node_after(path: str) -> str | None:
    """The last section of the chapter's overview, if the reader leaves a chapter of the route after this lesson."""
    here = stops()[path]
    if here.lesson is None or here.chapter not in ROUTE or next_stop(path).chapter == here.chapter:
        return None
    return f"{os.path.dirname(path)}/README.md#the-new-node"


def solution_to_read(path: str) -> str | None:
    """The solution of a plain module is part of the route."""
    folder, name = os.path.split(path)
    here = stops()[path]
    is_plain = here.lesson is not None and here.chapter in ROUTE and Chapter(here.chapter).is_plain(here.lesson)
    return f"{folder}/solutions/{name}" if is_plain else None


def skipped_after(path: str) -> list[Stop]:
    """The optional pages between this one and the next: the first in each chapter."""
    later = stops_after(path)
    first: dict[str, Stop] = {}
    for stop in later[:later.index(next_stop(path))]:
        first.setdefault(stop.chapter, stop)
    return list(first.values())
