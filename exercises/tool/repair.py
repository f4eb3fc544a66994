"""Makes a learner's merged file compile against today's headers. Text in, text out.

Code that has passed its tests compiled at that time. If it no longer does, the release is the cause, and the
reference's code may take its place. Any other code may have a typing error, and is never replaced.
"""
from __future__ import annotations

import re
from typing import Callable, Collection, Mapping, NamedTuple

import cfile
import merge


class Repaired(NamedTuple):
    text: str
    replaced: list[str]  # by the reference's functions
    removed: list[str]  # functions that the reference lacks


def renamed(text: str, names: Mapping[str, str]) -> str:
    """The text with today's names in place of old ones, except in comments and literals."""
    def rename(match: re.Match[str]) -> str:
        if match[0].lstrip().startswith("#"):
            before, _, directive = match[0].partition("#")
            return f"{before}#{token.sub(rename, directive)}"
        return match[0] if match[0] in defined else names.get(match[0], match[0])

    members = "".join(rf"{re.escape(name)}\b|" for name in names if not name.isidentifier())  # such as table->id
    token, defined = re.compile(rf"{cfile.NOISE.pattern}|{members}\w+", cfile.NOISE.flags), cfile.functions(text)
    return token.sub(rename, text)


def helpers(text: str, reference: str) -> list[str]:
    """The functions that the reference lacks: the learner's own, and those that a release has deleted."""
    return [name for name in cfile.functions(text) if name not in cfile.functions(reference)]


def unreachable(text: str, reference: str, roots: Collection[str] = ()) -> list[str]:
    """The helpers that are not among the roots, and that no other code calls, directly or through helpers."""
    left = [name for name in helpers(text, reference) if name not in roots]
    while True:
        words = set(re.findall(r"\w+", cfile.without_comments(without(text, left))))
        if words.isdisjoint(left):
            return left
        left = [name for name in left if name not in words]


def without(text: str, names: Collection[str]) -> str:
    for name in names:
        text, _ = merge.take_out(text, name)
    return text


def own_functions(text: str, reference: str) -> list[str]:
    """The functions of the reference that the learner has written or changed."""
    theirs = cfile.functions(reference)
    return [name for name, function in cfile.functions(text).items()
            if name in theirs and not function.is_stub and function.text.split() != theirs[name].text.split()]


def with_only(text: str, reference: str, kept: Collection[str]) -> str:
    """The text with these functions of the learner's and the helpers that they call. The rest is the reference's."""
    for name in own_functions(text, reference):
        if name not in kept:
            text = cfile.splice(text, name, cfile.functions(reference)[name].text, name)
    return without(text, unreachable(text, reference, kept))


def repair(text: str, reference: str, proven: Collection[str], compiles: Callable[[str], bool]) -> Repaired | None:
    """Replaces each function of `proven` that does not compile together with its helpers. One that the reference lacks
    is removed. Returns None if the error lies outside all functions."""
    units = [*own_functions(text, reference), *unreachable(text, reference)]
    suspects = [name for name in units if name in proven]
    if compiles(with_only(text, reference, suspects)):
        return Repaired(text, [], [])
    if not compiles(with_only(text, reference, [])):
        return None
    broken = [name for name in suspects if not compiles(with_only(text, reference, [name]))]
    result = with_only(text, reference, [name for name in units if name not in broken])
    return Repaired(result, [name for name in broken if name in cfile.functions(reference)],
                    [name for name in cfile.functions(text) if name not in cfile.functions(result)])
