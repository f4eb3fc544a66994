"""Merges a learner's file declaration by declaration, where a merge of its lines is not possible. Text in, text out."""
from __future__ import annotations

import re
from typing import Callable, NamedTuple

from common import cfile


class Item(NamedTuple):
    """A directive, declaration or function, with the comments and blank lines above it."""
    key: str  # identifies it in another version of the file
    text: str
    is_function: bool


def key_of(text: str) -> str:
    code = " ".join(cfile.without_comments(text).split())
    named = re.match(r"(?:struct|union|enum) \w+(?= ?\{)|# ?define \w+", code)
    return named[0] if named else code


def items(text: str) -> list[Item]:
    """Each begins with a newline, so they can be joined in any order. The last holds what follows all code."""
    text = "\n" + text
    code = list(cfile.blank_noise(text))
    for match in cfile.NOISE.finditer(text):
        if match[0].lstrip().startswith("#"):
            code[match.end() - 1] = ";"
    blanked, found, start, depth = "".join(code), [], 0, 0
    name = None
    for match in re.finditer("[{};]", blanked):
        if match[0] == "{" and depth == 0:
            name = cfile.defined_name(blanked[start:match.start()])
        depth += (match[0] == "{") - (match[0] == "}")
        if depth == 0 and (name or match[0] == ";"):
            piece = text[start:match.end()]
            found.append(Item(name or key_of(piece), piece if "\n" in piece else "\n" + piece.lstrip(), bool(name)))
            start, name = match.end(), None
    return [*found, Item("", text[start:], False)]


def joined(pieces: list[Item]) -> str:
    return "".join(item.text for item in pieces).removeprefix("\n")


def graft(text: str, laid: str, newer: str, choose: Callable[[Item, Item, Item], str]) -> str:
    """`newer`, with what the learner has added to `laid` and without what they have removed. For an item that all three
    versions have, `choose` gets them in this order, and returns its text."""
    own = items(text)
    mine, given, today = ({item.key: item for item in version} for version in (own, items(laid), items(newer)))
    result = []
    for item in items(newer):
        if item.key in mine:
            result.append(item._replace(text=choose(mine[item.key], given.get(item.key, item), item)))
        elif item.key not in given:
            result.append(item)
    at = 0  # just below the item that precedes this one in the learner's file
    for item in own:
        if item.key in today:
            at = 1 + next(index for index, each in enumerate(result) if each.key == item.key)
        elif item.key not in given:
            if item.is_function:  # the release may have moved its caller up
                calls = [index for index, each in enumerate(result)
                         if each.is_function and re.search(rf"\b{item.key}\b", cfile.blank_noise(each.text))]
                at = min([at, *calls])
            result.insert(at, item)
            at += 1
    return joined(result)
