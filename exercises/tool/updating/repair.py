"""Makes a learner's merged file compile against today's headers. Text in, text out.

The caller's `Compiler` decides which errors are the release's fault. Code with such an error gives way to the
reference's. Code with any other error stays as it is.
"""
from __future__ import annotations

import re
from typing import Callable, Collection, Mapping, NamedTuple

from common import cfile
from updating import graft, merge


class Compiler(NamedTuple):
    first_error: Callable[[str], str]  # of a text; "" if it compiles
    blames_release: Callable[[str, str], bool]  # for an error in a function, or outside all if the name is ""


class Repaired(NamedTuple):
    text: str
    errors: dict[str, str]  # of the functions that are now the reference's, or gone if it lacks them
    dropped: list[str]  # the learner's directives and declarations that are gone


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


def redirected(text: str, wrappers: Mapping[str, str]) -> str:
    """The text in which calls of an unwritten hole go to its wrapper."""
    for name, wrapper in wrappers.items():
        functions = cfile.functions(text)
        if name in functions and functions[name].is_stub:
            for call in reversed(list(re.finditer(rf"\b{name}(?=\s*\()", cfile.blank_noise(text)))):
                if any(each.body < call.start() < each.end for each in functions.values()):
                    text = text[:call.start()] + wrapper + text[call.end():]
    return text


def clashes(text: str, laid: str, newer: str) -> dict[str, str]:
    """A new name for each helper of the learner's whose name the release has given to a different function."""
    mine, today, names = cfile.functions(text), cfile.functions(newer), {}
    for name in helpers(text, laid):
        if name in today and mine[name].text.split() != today[name].text.split():
            names[name] = f"my_{name}"
            while re.search(rf"\b{names[name]}\b", text):
                names[name] = f"my_{names[name]}"
    return names


def without_clashes(text: str, names: Mapping[str, str]) -> str:
    """Renames these functions. If a member has the same name, only definitions and calls are renamed."""
    for name, new_name in names.items():
        code = cfile.blank_noise(text)
        suffix = r"(?=\s*\()" if re.search(rf"(\.|->){name}\b", code) else r"\b"
        for word in reversed(list(re.finditer(rf"(?<![.\w])(?<!->){name}{suffix}", code))):
            text = text[:word.start()] + new_name + text[word.end():]
    return text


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


def with_sound_declarations(text: str, reference: str, compiler: Compiler) -> tuple[str, list[str]]:
    """The reference's file with the learner's functions, and those of their declarations that compile in it.
    Also returns the others."""
    def build(allowed: Collection[str]) -> str:
        own = graft.joined([item for item in graft.items(text) if item.is_function or item.key in allowed])
        return graft.graft(own, "", reference, lambda mine, *_: mine.text)

    given = {item.key: cfile.without_comments(item.text).split() for item in graft.items(reference)}
    kept: list[str] = []
    dropped = []
    for item in graft.items(text):
        if not item.is_function and cfile.without_comments(item.text).split() != given.get(item.key):
            if compiler.first_error(with_only(build([*kept, item.key]), reference, [])):
                dropped.append(item.key)
            else:
                kept.append(item.key)
    return build(kept), dropped


def repair(text: str, reference: str, compiler: Compiler) -> Repaired:
    """Replaces each function that the release keeps from compiling together with its helpers. One that the reference
    lacks is removed."""
    dropped: list[str] = []
    if error := compiler.first_error(with_only(text, reference, [])):
        if not compiler.blames_release("", error):
            return Repaired(text, {}, [])
        rebuilt, dropped = with_sound_declarations(text, reference, compiler)
        if compiler.first_error(with_only(rebuilt, reference, [])):
            return Repaired(text, {}, [])
        text = rebuilt
    dropped_names = {f"'{word}'" for key in dropped for word in re.findall(r"\w+", key)}
    units = [*own_functions(text, reference), *unreachable(text, reference)]
    errors = {name: compiler.first_error(with_only(text, reference, [name])) for name in units}
    broken = {name: error for name, error in errors.items()
              if error and (any(word in error for word in dropped_names) or compiler.blames_release(name, error))}
    if broken:
        text = with_only(text, reference, [name for name in units if name not in broken])
    return Repaired(text, broken, dropped)
