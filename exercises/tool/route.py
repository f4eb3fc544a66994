"""The order of the course's pages: which are required, and which one comes next."""
from __future__ import annotations

import functools
import itertools
import os
from typing import NamedTuple

from chapter import FINAL_LESSON, Chapter, names
from course_map import ROUTE
from pages import lesson_files

FIRST_PAGE = "exercises/warmup/README.md"
LAST_PAGE = "final/README.md"
APPLICATIONS = "final/real-applications.md"  # the last optional page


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
    found += [Stop(LAST_PAGE, "final", None, False), Stop(FINAL_LESSON, "final", 1, True),
              Stop(APPLICATIONS, "final", None, True)]
    return {stop.path: stop for stop in found}


@functools.cache
def lessons() -> list[str]:
    """The pages of the required lessons, in order."""
    return [Chapter(number).lesson(step) for number, steps in ROUTE.items() for step in steps]


def is_optional(path: str) -> bool:
    return path in stops() and stops()[path].is_optional


def stops_after(path: str) -> list[Stop]:
    position = list(stops()).index(path)
    return list(stops().values())[position + 1:]


def next_required(path: str) -> str | None:
    return next((stop.path for stop in stops_after(path) if not stop.is_optional), None)


def next_page(path: str) -> str | None:
    """A reader who has chosen an optional page continues with that chapter, and rejoins the course at its end."""
    later = stops_after(path)
    if later and is_optional(path) and later[0].chapter == stops()[path].chapter:
        return later[0].path
    return next_required(path)


def previous_page(path: str) -> str | None:
    """The page whose "Next" leads here. None leads to the first of several optional pages, so the numbers decide."""
    earlier = list(stops())[:list(stops()).index(path)]
    return next((page for page in earlier if next_page(page) == path), earlier[-1] if earlier else None)


def skipped_by_next(path: str) -> list[Stop]:
    """The optional lessons and chapters that explain a jump in the numbers between this page and the next.
    A chapter is represented by its overview. Optional lessons at the end of a chapter cause no jump by themselves."""
    here, following = stops()[path], next_page(path)
    between = list(itertools.takewhile(lambda stop: stop.path != following, stops_after(path)))
    lessons = [stop for stop in between if stop.chapter == here.chapter]
    chapters = [stop for stop in between if stop.chapter != here.chapter and stop.lesson is None]
    is_jump = chapters or following and stops()[following].chapter == here.chapter
    return lessons + chapters if is_jump else []


def ends_chapter(path: str) -> bool:
    """Whether this is the last required lesson of its chapter."""
    here = stops()[path]
    return not here.is_optional and here.lesson is not None and here.lesson == ROUTE[here.chapter][-1]


def place(path: str) -> str:
    """A required lesson's place in the course, such as "9 of 27"."""
    return f"{lessons().index(path) + 1} of {len(lessons())}"
