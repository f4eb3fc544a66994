"""The order of the course's pages: which are required, and which one comes next."""
from __future__ import annotations

import functools
import itertools
from typing import NamedTuple

from common.chapter import names
from common.numbering import Lesson, lessons_in
from pages.course_map import ROUTE

FIRST_PAGE = "exercises/warmup/README.md"
LAST_PAGE = "final/README.md"
APPLICATIONS = "final/real-applications.md"  # the last optional page


class Stop(NamedTuple):
    path: str
    chapter: str  # its number
    lesson: Lesson | None
    is_optional: bool


@functools.cache
def stops() -> dict[str, Stop]:
    """Every overview and lesson by its path, in the order of their numbers."""
    found = [Stop(FIRST_PAGE, "", None, False)]
    for name in names():
        number = name[:2]
        found.append(Stop(f"chapters/{name}/README.md", number, None, number not in ROUTE))
        found += [Stop(lesson.page, number, lesson, not lesson.is_required) for lesson in lessons_in(name)]
    found.append(Stop(LAST_PAGE, "final", None, False))
    found += [Stop(lesson.page, "final", lesson, True) for lesson in lessons_in("final")]
    found.append(Stop(APPLICATIONS, "final", None, True))
    return {stop.path: stop for stop in found}


@functools.cache
def lessons() -> list[str]:
    """The pages of the required lessons, in order."""
    return [stop.path for stop in stops().values() if stop.lesson and not stop.is_optional]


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
    """The overviews of the optional chapters between this page and the next."""
    following = next_page(path)
    between = itertools.takewhile(lambda stop: stop.path != following, stops_after(path))
    return [stop for stop in between if stop.lesson is None]


def ends_chapter(path: str) -> bool:
    """Whether this is the last required lesson of its chapter."""
    return [path] == [page for page in lessons() if stops()[page].chapter == stops()[path].chapter][-1:]
