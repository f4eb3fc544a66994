"""Descriptions in standard terms for the test names and header invariants that use the source's private words.

exercises/NN-name/descriptions has a line for each:

    tickets_only_grow | timestamps only increase
    clock_core.h:2 | Every timestamp that the oracle issues is below the committed bound.

The first form describes a graded test, the second a numbered invariant of a header.
"""
import functools
import os
import re

from common.chapter import Trouble, read

# Words that always need a description. Ambiguous ones, such as "cut" and "look", are left to the author.
PRIVATE_WORDS = re.compile(r"(?<![a-z])(tickets?|heirs?|patience|askers?|fates?|errands?|strangers?|drawers?|reigns?"
                           r"|chores?|borders?|rumours?|wish(es)?|births?|born|founders?|rehearsals?)(?![a-z])", re.I)


@functools.lru_cache(maxsize=None)
def of(chapter: str) -> dict[str, str]:
    path = f"exercises/{chapter}/descriptions"
    found = {}
    for number, line in enumerate(read(path).splitlines() if os.path.exists(path) else [], 1):
        name, _, description = (field.strip() for field in line.partition("|"))
        if not name or name.startswith("#"):
            continue
        if not description or name in found:
            raise Trouble(f"{path}:{number}: expected `name | description`, once for each name")
        found[name] = description
    return found


def of_test(chapter: str, name: str) -> str:
    """What a test requires: its description, or else its name as a sentence."""
    return of(chapter).get(name) or name.replace("_", " ")
