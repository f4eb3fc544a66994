"""The snippets of the project's walkthrough: reads them from a page, and applies them to a set of source files.

The assembler sees what a reader sees, a caption and a fence. exercises/project/AUTHORING.md describes the format.
"""
import functools
import re
from pathlib import Path
from typing import NamedTuple

from common.chapter import Trouble

Sources = dict[str, str]  # the text of each file, by name

SNIPPET = re.compile(r"^\*\*`(?P<file>\w+\.[ch])`\*\*, (?P<place>[^\n]+):\n\n"
                     r"```(?P<language>c|diff)\n(?P<code>.*?)^```$", re.M | re.S)
COMMENT_OR_STRING = re.compile(r"""/\*[\s\S]*?(?:\*/|\Z)|//.*|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'""")
DEFINITION_HEAD = re.compile(r"\s*(?P<head>(?P<kind>struct|enum)\s+(?P<tag>\w+)"
                             r"|\w[^(=]*\b(?P<function>\w+)\s*\(.*\))\s*", re.S)
NEAR_LINES = 40  # "near the top" and "near the end"


class Snippet(NamedTuple):
    origin: str  # page:line
    file: str
    place: str
    is_diff: bool
    lines: list[str]


def read_snippets(page: Path) -> list[Snippet]:
    text = page.read_text()

    def origin(offset: int) -> str:
        return f"{page}:{len(text[:offset + 1].splitlines())}"

    matches = list(SNIPPET.finditer(text))
    for stray in re.finditer(r"^ *```(c|diff)$|^\*\*`\w+\.[ch]`\*\*", text, re.M):
        if not any(match.start() <= stray.start() < match.end() for match in matches):
            raise Trouble(f"{origin(stray.start())}: a snippet is a caption, an empty line and a c or diff fence")
    return [Snippet(origin(match.start()), match["file"], match["place"], match["language"] == "diff",
                    match["code"].splitlines()) for match in matches]


def blanked(text: str, with_strings: bool = False) -> str:
    """With spaces in place of the comments, so that everything else keeps its line and column."""
    def blank(match: re.Match[str]) -> str:
        return re.sub(r".", " ", match[0]) if with_strings or match[0][0] == "/" else match[0]

    return COMMENT_OR_STRING.sub(blank, text)


def comments_in(text: str) -> list[re.Match[str]]:
    return [match for match in COMMENT_OR_STRING.finditer(text) if match[0][0] == "/"]


@functools.cache
def definitions(text: str) -> dict[str, range]:
    """The lines of each function, `struct x` and `enum x`, with the comment above it, in any style of layout."""
    masked = blanked(text, with_strings=True)
    commented = {at for comment in comments_in(text)
                 for at in range(text.count("\n", 0, comment.start()), text.count("\n", 0, comment.end()) + 1)}
    is_comment = [at in commented and not code.strip() for at, code in enumerate(masked.split("\n"))]
    masked = re.sub(r"^[ \t]*#(?:.*\\\n)*.*", lambda match: re.sub(r".", " ", match[0]), masked, flags=re.M)
    found: dict[str, range] = {}
    depth = start = opened = 0
    for token in re.finditer(r"[{};]", masked):
        if token[0] == "{" and depth == 0:
            opened = token.start()
        depth += {"{": 1, "}": -1, ";": 0}[token[0]]
        if depth != 0:
            continue
        if token[0] == "}" and (head := DEFINITION_HEAD.fullmatch(masked, start, opened)):
            first = masked.count("\n", 0, head.start("head"))
            while first > 0 and is_comment[first - 1]:
                first -= 1
            name = head["function"] or f"{head['kind']} {head['tag']}"
            found.setdefault(name, range(first, masked.count("\n", 0, token.start()) + 1))
        start = token.end()
    return found


def find_definition(lines: list[str], name: str) -> range:
    found = definitions("\n".join(lines))
    if name not in found:
        raise Trouble(f"there is no definition of {name}")
    return found[name]


def apply_diff(lines: list[str], place: str, diff: list[str]) -> list[str]:
    if any(line[:1] not in ("", " ", "+", "-") for line in diff):
        raise Trouble("each line of a diff begins with a space, + or -")
    old = [line[1:] for line in diff if not line.startswith("+")]
    new = [line[1:] for line in diff if not line.startswith("-")]
    if inside := re.fullmatch(r"in `(.+)`", place):
        scope = find_definition(lines, inside[1])
    elif place in ("near the top", "near the end"):
        scope = range(len(lines))
    else:
        raise Trouble("the place of a diff is: in `name`, near the top, or near the end")
    found = [at for at in scope if lines[at:at + len(old)] == old and at + len(old) <= scope.stop]
    if len(found) != 1 or not any(old):
        raise Trouble(f"the unmarked and removed lines must occur once there, but occur {len(found)} times")
    start, stop = found[0], found[0] + len(old)
    if not inside and (start if place == "near the top" else len(lines) - stop) > NEAR_LINES:
        raise Trouble(f"line {start + 1} of {len(lines)} is not {place}")
    return lines[:start] + new + lines[stop:]


def apply_code(lines: list[str], place: str, code: list[str]) -> list[str]:
    if place in ("new file", "replace the whole file"):
        return code
    if place == "at the end":
        return [*lines, "", *code]
    named = re.fullmatch(r"(after|before|replace) `(.+)`", place)
    if not named:
        raise Trouble("the place of code is: new file, at the end, after `name`, before `name`, replace `name`, "
                      "or replace the whole file")
    span = find_definition(lines, named[2])
    definition = lines[span.start:span.stop]
    middle = {"after": [*definition, "", *code], "before": [*code, "", *definition], "replace": code}[named[1]]
    return lines[:span.start] + middle + lines[span.stop:]


def apply_snippet(sources: Sources, snippet: Snippet) -> Sources:
    try:
        if (snippet.file in sources) == (snippet.place == "new file"):
            raise Trouble("the file exists already" if snippet.file in sources else "there is no such file yet")
        apply = apply_diff if snippet.is_diff else apply_code
        lines = apply(sources.get(snippet.file, "").splitlines(), snippet.place, snippet.lines)
    except Trouble as trouble:
        raise Trouble(f"{snippet.origin}: {snippet.file}, {snippet.place}: {trouble}") from None
    return {**sources, snippet.file: "".join(line + "\n" for line in lines)}


def apply_page(sources: Sources, page: Path) -> Sources:
    """The files of a reader who had `sources` and has typed the page."""
    return functools.reduce(apply_snippet, read_snippets(page), sources)
