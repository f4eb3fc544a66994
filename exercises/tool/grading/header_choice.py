"""Which header a failing test should send the learner to: one that concerns the function that it tests."""
from __future__ import annotations

import functools
import os
import re

from common import cfile, layout
from common.chapter import Chapter, Hole, read


@functools.cache
def headers_by_name(source: str) -> dict[str, str]:
    return {os.path.basename(path): path for path in layout.sources(source, (".h",))}


@functools.cache
def included(source: str, path: str) -> list[str]:
    """The chapter's headers that a file includes, directly or not. Its own includes come first."""
    headers, found = headers_by_name(source), [path]
    for each in found:
        names = re.findall(r'^#include "(\w+\.h)"', read(each), re.M)
        found += [headers[name] for name in names if name in headers and headers[name] not in found]
    return found[1:]


def of_suite(chapter: Chapter, suite: str, holes: list[Hole]) -> str | None:
    """The first header that the suite's file includes, if the files of most of these functions include it too."""
    match = re.search(r'^#include "(\w+\.h)"', read(suite), re.M)
    header = headers_by_name(chapter.source).get(match[1]) if match else None
    users = [hole for hole in holes if header in included(chapter.source, chapter.path(hole.file))]
    return header if 2 * len(users) > len(holes) else None


def of_function(chapter: Chapter, suite: str, hole: Hole) -> str | None:
    """The header that declares it. For a static function, that of the suite, or else the first of its file."""
    headers = included(chapter.source, chapter.path(hole.file))
    declaring = (path for path in headers if re.search(rf"\b{hole.function}\(", cfile.blank_noise(read(path))))
    return next(declaring, None) or of_suite(chapter, suite, [hole]) or next(iter(headers), None)


def suspects(chapter: Chapter, step: str, needed: int, unwritten: str | None) -> list[Hole]:
    """The function that is not written yet, or the one that the test's tag names, or else all of that step."""
    of_step = [hole for hole in chapter.holes if hole.step == step]
    named = of_step[needed - 1:needed] if needed else []
    return [hole for hole in chapter.holes if hole.function == unwritten] or named or of_step


def to_read(chapter: Chapter, suite: str, holes: list[Hole]) -> str | None:
    """None if several functions may be at fault, and no header concerns most of them."""
    own = {of_function(chapter, suite, hole) for hole in holes}
    return own.pop() if len(own) == 1 else of_suite(chapter, suite, holes)
