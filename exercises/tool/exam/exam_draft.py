"""Completes an unfinished file of the examination with the reference's functions, so that the others can be graded."""
from __future__ import annotations

import re
from typing import Collection

from common import cfile
from common.chapter import read
from exam.paper import File


def reached_from(names: Collection[str], functions: dict[str, cfile.Function]) -> list[str]:
    """Those of `functions` that are named, or that the named ones use directly or indirectly, in the file's order."""
    reached = set(names)
    while True:
        code = " ".join(cfile.blank_noise(functions[name].text) for name in reached if name in functions)
        more = set(re.findall(r"(?<![.\w])(?<!->)\w+", code)) & functions.keys() - reached
        if not more:
            return [name for name in functions if name in reached]
        reached |= more


def unfinished(file: File, text: str) -> list[str]:
    """The paper's functions that have a TODO, themselves or in a helper."""
    todos = set(file.unwritten(text))
    if not todos:
        return []
    functions = cfile.functions(text)
    helpers = {name: function for name, function in functions.items() if name not in file.contracts}
    return [name for name in file.contracts if name in functions
            and not todos.isdisjoint(reached_from([name], {**helpers, name: functions[name]}))]


def completed(file: File, text: str, path: str) -> str:
    """Each unfinished function becomes a declaration, and the reference's follows at the end. Its helpers get a prefix,
    since the candidate's may have the same names. Lines keep their numbers and their file's `path`."""
    source, names = read(file.path), unfinished(file, text)
    taken = file.taken(source)
    borrowed = reached_from(names, {name: function for name, function in cfile.functions(source).items()
                                    if name in names or (name in taken and name not in file.contracts)})
    for name in names:
        function = cfile.find(text, name, path)
        blank_lines = "\n" * text.count("\n", function.body, function.end)
        text = cfile.splice(text, name, f"{function.signature};{blank_lines}", path)
    helpers = [name for name in borrowed if name not in names]
    lines = [f'#line 1 "{path}"', text, *(f"{taken[name].signature};" for name in helpers)]
    for name in borrowed:
        lines += [f'#line {source.count(chr(10), 0, taken[name].start) + 1} "{file.path}"', taken[name].text]
    appended = "\n".join(lines[2:])
    for name in helpers:
        appended = re.sub(rf'(?<![./\w])(?<!->){name}\b', f"reference_{name}", appended)
    return "\n".join([*lines[:2], appended, ""])
