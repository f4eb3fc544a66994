"""Finds the functions that a program can reach from main, by following names through its C sources.

Taking a function's address counts as calling it, and conditions are not evaluated. The result can therefore
include a function that no particular run calls.
"""
import re
from collections.abc import Iterable, Iterator

from common import cfile

NAME = re.compile(r"(?<![.\w])(?<!->)[A-Za-z_]\w*")  # not a field
MACRO = re.compile(r"^[ \t]*#define (\w+)((?:\\\n|[^\n])*)", re.M)
VARIABLE = re.compile(r"(\w+)\s*(?:\[[^]]*\]\s*)*(?:\)\s*\([^()]*\)\s*)?=([^;]*)")


def definitions(text: str) -> Iterator[tuple[str, bool, str]]:
    """Yields (name, is local to the file, body) for each function, initialized variable and macro."""
    code = cfile.blank_noise(text)
    outside, offset = "", 0
    for name, function in cfile.functions(text).items():
        yield name, "static" in function.signature.split(), code[function.body:function.end]
        outside += code[offset:function.start]
        offset = function.end
    for declaration in (outside + code[offset:]).split(";"):
        variable = VARIABLE.search(declaration)
        if variable:
            yield variable[1], "static" in declaration.split(), variable[2]
    for name, body in MACRO.findall(text):
        yield name, True, body


def from_main(sources: dict[str, str], excluded: Iterable[str] = (),
              entries: Iterable[tuple[str, str]] = ()) -> set[tuple[str, str]]:
    """Returns the reachable (path, name) pairs. `sources` maps paths to text; `excluded` names are not followed.
    `entries`, if given, take the place of main: each is a path, and code that is read as if it stood in that file."""
    bodies: dict[tuple[str, str], str] = {}
    exported: dict[str, str] = {}
    for path, text in sources.items():
        for name, is_local, body in definitions(text):
            bodies[path, name] = body
            if not is_local or path.endswith(".h"):
                exported[name] = path
    pending = list(entries) or [(exported["main"], "main")]
    reached = set()
    while pending:
        path, code = pending.pop()
        for name in set(NAME.findall(code)).difference(excluded):
            target = (path if (path, name) in bodies else exported.get(name, ""), name)
            if target in bodies and target not in reached:
                reached.add(target)
                pending.append((target[0], bodies[target]))
    return reached
