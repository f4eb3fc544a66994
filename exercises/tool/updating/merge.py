"""Merges a newer skeleton into a learner's file, function by function. Text in, text out.

The result never has conflict markers.
"""
from __future__ import annotations

import re
import shutil
import subprocess
import sys
import tempfile
from typing import Callable, NamedTuple

from common import cfile, source_file
from common.chapter import Trouble, write
from updating import graft

CONFLICT = re.compile(r"^<{7} yours\n(.*?)^\|{7} laid before\n(.*?)^={7}\n(.*?)^>{7} newer\n", re.M | re.S)


class Merged(NamedTuple):
    text: str
    overruled: list[str]  # provided functions in which the learner's change has won over the release's
    is_rebuilt: bool  # both sides changed the same lines outside the functions, and the release's change has won


def resolve(conflict: re.Match[str]) -> str:
    """Lines that the learner has only added, such as a helper beside a reworded comment, are kept with the change."""
    mine, laid, newer = conflict.groups()
    if mine.startswith(laid):
        return newer + mine.removeprefix(laid)
    before, found, after = mine.rpartition("\n" + laid)
    if found:
        return f"{before}\n{newer}{after}"
    return conflict[0]


def merge_lines(mine: str, laid: str, newer: str) -> tuple[str, bool]:
    """The result, and whether it has conflicts."""
    install = ["sh", "lib/make/deps.sh", "install", "exercises/tool/updating/merge-deps"]
    if not shutil.which("git") and subprocess.run(install, stdout=sys.__stderr__, check=False).returncode != 0:
        raise Trouble("your files are from an earlier release, and merging them needs git")
    versions = {"yours": mine, "laid before": laid, "newer": newer}
    with tempfile.TemporaryDirectory() as folder:
        for name, version in versions.items():
            write(f"{folder}/{name}", version)
        done = subprocess.run(["git", "merge-file", "-p", "--diff3", *versions], cwd=folder, encoding="utf-8",
                              errors="surrogateescape", stdout=subprocess.PIPE, check=False)
    if done.returncode < 0 or done.returncode > 127:
        raise Trouble("git merge-file failed")
    result = CONFLICT.sub(resolve, done.stdout)
    return result, CONFLICT.search(result) is not None


def merge_function(mine: cfile.Function, laid: cfile.Function, newer: cfile.Function) -> str | None:
    """None if both sides have changed the same lines of a provided function."""
    if newer.text == laid.text:
        return mine.text
    if mine.text.split() == laid.text.split() or (mine.is_stub and laid.is_stub and not newer.is_stub):
        return newer.text
    if mine.is_stub and newer.signature.split() != laid.signature.split():
        return newer.text
    if laid.is_stub or newer.is_stub:
        return mine.text
    text, has_conflicts = merge_lines(*(function.text + "\n" for function in (mine, laid, newer)))
    return None if has_conflicts else text.removesuffix("\n")


def merge_item(mine: graft.Item, laid: graft.Item, newer: graft.Item) -> str:
    """Where both sides have changed the same lines, a function is the learner's, and all else the release's."""
    if newer.text == laid.text:
        return mine.text
    if newer.is_function:
        own, given, today = (cfile.functions(item.text)[item.key] for item in (mine, laid, newer))
        return newer.text[:today.start] + (merge_function(own, given, today) or own.text)
    text, has_conflicts = merge_lines(*(item.text + "\n" for item in (mine, laid, newer)))
    return newer.text if has_conflicts else text.removesuffix("\n")


def outline(text: str, names: list[str]) -> str:
    """The text with a placeholder for each of these functions."""
    for name, function in sorted(cfile.functions(text).items(), key=lambda item: -item[1].start):
        if name in names:
            text = f"{text[:function.start]}@@{name}@@{text[function.end:]}"
    return text


def start_with_comment(text: str, function: cfile.Function) -> int:
    """Where a function begins, together with a comment on the lines directly above it."""
    for match in cfile.NOISE.finditer(text, 0, function.start):
        is_first_on_line = not text[:match.start()].rpartition("\n")[2]
        if match[0].startswith("/*") and is_first_on_line and text[match.end():function.start] == "\n":
            return match.start()
    return function.start


def take_out(text: str, name: str) -> tuple[str, str]:
    """The text without a function and its comment, and what was taken."""
    function = cfile.functions(text)[name]
    start = start_with_comment(text, function)
    before, after = text[:start], text[function.end:].lstrip("\n")
    return before + after if after else before.rstrip("\n") + "\n", text[start:function.end]


def callers(text: str, name: str) -> list[cfile.Function]:
    return [each for caller, each in cfile.functions(text).items()
            if caller != name and re.search(rf"\b{name}\b", cfile.blank_noise(each.text))]


def merge(text: str, laid: str, newer: str, is_declared: Callable[[str], bool] = lambda name: False) -> Merged:
    """A function that the release has deleted stays in the learner's file if they wrote it or call it. One that has
    only moved to another file does not: `is_declared` says whether one of today's headers declares a name."""
    mine, given = cfile.functions(text), cfile.functions(laid)
    deleted = {}
    for name in (name for name in mine if name in given and name not in cfile.functions(newer)):
        if not callers(newer, name) and (given[name].is_static or not is_declared(name)):
            text, deleted[name] = take_out(text, name)
            laid, _ = take_out(laid, name)
    merged = merge_remaining(text, laid, newer)
    text = merged.text
    for name in reversed(deleted):  # a function calls only those above it
        if calling := callers(text, name):
            start = start_with_comment(text, calling[0])
            text = f"{text[:start]}{deleted[name]}\n\n{text[start:]}"
        elif mine[name].text.split() != given[name].text.split():
            text += f"\n{deleted[name]}\n"
    return merged._replace(text=text)


def merge_remaining(text: str, laid: str, newer: str) -> Merged:
    """Three ways: the learner's text, the skeleton that it was made from, and today's.
    A line that the learner's editor has only indented otherwise counts as unchanged."""
    ending = "" if text.endswith("\n") else "\n"
    aligned = source_file.indented_like(laid, text + ending)
    versions = ["".join(aligned), laid, newer]
    functions = [cfile.functions(version) for version in versions]
    shared = [name for name in functions[0] if all(name in each for each in functions)]
    result, has_conflicts = merge_lines(*(outline(version, shared) for version in versions))
    overruled = []
    for name in shared:
        function = merge_function(*(each[name] for each in functions))
        if function is None:
            overruled.append(name)
        result = result.replace(f"@@{name}@@", function or functions[0][name].text)
    if has_conflicts:
        result = graft.graft(versions[0], laid, newer, merge_item)
    lines = source_file.lines_of(result)
    result = "".join(source_file.carry_over(aligned, source_file.lines_of(text + ending), lines, lines))
    return Merged(result.removesuffix(ending), overruled, has_conflicts)
