"""Types one snippet of the walkthrough into a learner's file, whose layout and answers may differ from ours.

Code is compared without white space and comments. A line is deleted only if all of it is ours, comments included.
"""
from __future__ import annotations

import contextlib
import functools
import itertools
import re
from collections import Counter
from typing import Callable, NamedTuple, Sequence

from common.chapter import Trouble
from project.project_snippets import Snippet, apply_code, apply_diff, blanked, comments_in, definitions, find_definition

Form = Callable[[str], str]  # reduces a text to what is compared, and keeps its line breaks
WHOLE_FILE = ("new file", "replace the whole file")


class Change(NamedTuple):
    """A given snippet, or the stub of an exercise, with our versions of its file."""
    snippet: Snippet
    is_stub: bool
    earlier: list[str]  # from the start of the page up to this snippet
    final: str  # at the end of the page


def with_comments(text: str) -> str:
    return re.sub(r"[^\S\n]+", "", text)


@functools.cache
def code_only(text: str) -> str:
    """A diff may begin in the middle of a comment."""
    return with_comments(blanked("/*" + text if text.startswith(" * ") else text))


def flat(text: str, form: Form = code_only) -> str:
    return form(text).replace("\n", "")


def lines_in(text: str) -> list[str]:
    """str.splitlines would also split at characters that a comment may hold."""
    return text.removesuffix("\n").split("\n") if text else []


def scope_of(snippet: Snippet, text: str) -> range:
    """The lines that the snippet may change: a definition, which may be missing, or the whole file."""
    named = re.fullmatch(r"(?:in|replace) `(.+)`", snippet.place)
    return definitions(text).get(named[1], range(0)) if named else range(len(lines_in(text)))


def text_in_scope(snippet: Snippet, text: str) -> str:
    scope = scope_of(snippet, text)
    return "\n".join(lines_in(text)[scope.start:scope.stop])


def searched_text(snippet: Snippet, text: str) -> str:
    """Where to look for the snippet's lines. Code that replaces a definition may define other names too."""
    if not snippet.place.startswith("replace `"):
        return text_in_scope(snippet, text)
    spans = [span for name, span in definitions(text).items()
             if name in definitions("\n".join(snippet.lines)) or span == scope_of(snippet, text)]
    return "\n".join(line for span in spans for line in lines_in(text)[span.start:span.stop])


def side_of(diff: Sequence[str], mark: str) -> list[str]:
    """With + the lines of the new text, and with - those of the old."""
    return [line for line in diff if line[:1] in ("", " ", mark)]


def unmarked(diff: Sequence[str]) -> str:
    return "\n".join(line[1:] for line in diff)


def distinctive_lines(change: Change, mark: str, form: Form = code_only) -> list[str]:
    """The lines that show whether the snippet has been typed: with the mark + those that it adds for good, and with -
    those that it removes."""
    snippet = change.snippet
    before, after = (flat(searched_text(snippet, text), form) for text in (change.earlier[-1], change.final))
    has, lacks = (after, before) if mark == "+" else (before, after)
    if snippet.is_diff:
        side = side_of(snippet.lines, mark)
        lines = [line for line, marked in zip(form(unmarked(side)).split("\n"), side) if marked.startswith(mark)]
    else:
        text = "\n".join(snippet.lines) if mark == "+" else text_in_scope(snippet, change.earlier[-1])
        lines = form(text).split("\n")
    return [line for line in lines if line in has and line not in lacks]


def typed_share(change: Change, text: str) -> float:
    """How much of the snippet the text has already, from 0 to 1. It is 1 for one that the page undoes later."""
    forms: list[Form] = [code_only, with_comments]
    for form, mark in itertools.product(forms, "+-"):
        if lines := distinctive_lines(change, mark, form):
            present = flat(searched_text(change.snippet, text), form)
            return sum(len(line) for line in lines if (line in present) == (mark == "+")) / sum(map(len, lines))
    return 1


def comment_counts(text: str) -> Counter[str]:
    """Comments are equal if they differ only in their layout."""
    return Counter(re.sub(r"[\s*/]", "", comment[0]) for comment in comments_in(text))


def loses_comment(change: Change, before: str, after: str) -> bool:
    """Whether a comment is gone or changed, other than those that the snippet removes from our own file."""
    snippet = change.snippet
    apply = apply_diff if snippet.is_diff else apply_code
    kept = comment_counts("\n".join(apply(lines_in(change.earlier[-1]), snippet.place, snippet.lines)))
    removed: Counter[str] = Counter()
    for version in change.earlier:
        removed |= comment_counts(version) - kept
    return bool(comment_counts(before) - comment_counts(after) - removed)


def is_ours(change: Change, text: str) -> bool:
    """Whether the code that the snippet would replace is nothing but ours."""
    return flat(text_in_scope(change.snippet, text)) in (
        flat(text_in_scope(change.snippet, version)) for version in change.earlier)


def hunks_of(diff: Sequence[str]) -> list[range]:
    """The runs of marked lines."""
    runs = (list(run) for is_marked, run in itertools.groupby(range(len(diff)), lambda at: diff[at][:1] in ("+", "-"))
            if is_marked)
    return [range(run[0], run[-1] + 1) for run in runs]


def locate(keys: Sequence[str], old: Sequence[str], removed: range, ours: str) -> range | None:
    """The lines of `keys` that stand for old[removed], wherever their line breaks are. The learner may have added lines
    nearby, so less and less context is required, but it must be unique both there and in `ours`."""
    text, middle = "".join(keys), "".join(old[removed.start:removed.stop])
    offsets = [0, *itertools.accumulate(map(len, keys))]
    starts = {offsets[at]: at for at, key in enumerate(keys) if key}
    ends = {offsets[at + 1]: at + 1 for at, key in enumerate(keys) if key}
    above, below = list(filter(None, old[:removed.start])), list(filter(None, old[removed.stop:]))
    contexts: list[tuple[list[str], list[str]]] = [(above, below), (above[-1:], []), ([], below[:1]), ([], [])]
    for head, tail in contexts:
        wanted = "".join([*head, middle, *tail])
        found = [at for at in starts if wanted and text.startswith(wanted, at) and at + len(wanted) in ends]
        if len(found) != 1 or ours.count(wanted) > 1:
            continue
        start = found[0] + len("".join(head))
        if not middle and start in (ends if head else starts):
            at = ends[start] if head else starts[start]
            return range(at, at)
        if middle and start in starts and start + len(middle) in ends:
            return range(starts[start], ends[start + len(middle)])
    return None


def apply_hunk(lines: list[str], change: Change, hunk: range) -> list[str]:
    """The hunks above it have been applied."""
    diff, text = change.snippet.lines, "\n".join(lines)
    above, below = side_of(diff[:hunk.start], "+"), side_of(diff[hunk.stop:], "-")
    removed, added = (side_of(diff[hunk.start:hunk.stop], mark) for mark in "-+")
    changes_code = flat(unmarked(above + removed)) != flat(unmarked(above + added))
    scope = scope_of(change.snippet, text)
    forms: list[Form] = [with_comments, code_only] if changes_code else [with_comments]
    for form in forms:
        keys, old = form(text).split("\n")[scope.start:scope.stop], form(unmarked(above + removed + below)).split("\n")
        ours = flat(text_in_scope(change.snippet, change.earlier[-1]), form)
        span = locate(keys, old, range(len(above), len(above + removed)), ours)
        if span is not None:
            start, stop = scope.start + span.start, scope.start + span.stop
            return [*lines[:start], *(line[1:] for line in added), *lines[stop:]]
    if changes_code:
        raise Trouble("your code differs from ours there")
    return lines


def type_diff(lines: list[str], change: Change) -> list[str]:
    with contextlib.suppress(Trouble):
        return apply_diff(lines, change.snippet.place, change.snippet.lines)
    if inside := re.fullmatch(r"in `(.+)`", change.snippet.place):
        find_definition(lines, inside[1])
    old, new = (flat(unmarked(side_of(change.snippet.lines, mark))) for mark in "-+")
    for hunk in hunks_of(change.snippet.lines):
        before, lines = lines, apply_hunk(lines, change, hunk)
        if lines == before and old == new:
            raise Trouble("it only changes a comment, which differs from ours")
    return lines


def type_code(change: Change, text: str) -> str:
    """Keeps the learner's code, but perhaps not their comments."""
    snippet = change.snippet
    replaces = snippet.place.startswith("replace")
    names = set() if snippet.is_diff else set(definitions("\n".join(snippet.lines))) & set(definitions(text))
    if change.is_stub and names and not (replaces and is_ours(change, text)):
        return text
    share = 0 if change.is_stub else typed_share(change, text)
    if text and share == 1:
        return text
    if snippet.is_diff:
        if share > 0:
            raise Trouble("you have a part of it already")
        return "\n".join([*type_diff(lines_in(text), change), ""])
    if snippet.place in WHOLE_FILE or replaces:
        if text.strip() and not is_ours(change, text):
            raise Trouble("it would replace lines of yours")
        names -= set(definitions(text_in_scope(snippet, text)))
    if names:
        raise Trouble(f"you have your own version of {', '.join(sorted(names))}")
    if share > 1 / 2 and not replaces and snippet.place not in WHOLE_FILE:
        raise Trouble("you have a part of it already")
    return "\n".join([*apply_code(lines_in(text), snippet.place, snippet.lines), ""])


def type_change(change: Change, text: str | None) -> str:
    """The file with the snippet in it. `text` is None if the file is missing. Raises Trouble if it does not fit."""
    if text is None and change.snippet.place != "new file":
        raise Trouble("there is no such file")
    text = text or ""
    typed = type_code(change, text)
    if not loses_comment(change, text, typed):
        return typed
    if change.is_stub and change.snippet.place.startswith("replace"):  # the learner rewrites that function anyway
        return text
    raise Trouble("it would change your comment there")
