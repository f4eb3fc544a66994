"""A learner's C file as their editor has saved it.

The tools work on text with LF and without a byte order mark. Bytes that are not UTF-8 become lone surrogates, which
`encode` turns into the same bytes again, so a file may use any encoding that the compiler takes.
"""
from __future__ import annotations

import difflib
import io
import re
from pathlib import Path
from typing import Sequence, TypeVar

Line = TypeVar("Line")
BYTE_ORDER_MARK = "\ufeff"


def read(path: str | Path) -> str:
    return Path(path).read_text("utf-8-sig", "surrogateescape")


def encode(text: str) -> bytes:
    return text.encode("utf-8", "surrogateescape")


def encode_like(original: bytes, text: str) -> bytes:
    """With the original's byte order mark and line ending. A file that mixes line endings gets LF."""
    with io.TextIOWrapper(io.BytesIO(original), "utf-8", "surrogateescape") as file:
        mark = BYTE_ORDER_MARK if file.read().startswith(BYTE_ORDER_MARK) else ""
        ending = file.newlines if isinstance(file.newlines, str) else "\n"
    return encode(mark + text.replace("\n", ending))


def as_in_marks(text: str) -> str:
    """The text from which stored passes are hashed. Their format takes a file that is not UTF-8 as Latin-1."""
    return encode(text).decode("latin-1") if re.search("[\udc80-\udcff]", text) else text


def lines_of(text: str) -> list[str]:
    """With their ends. str.splitlines would also split at characters that a comment may hold."""
    return re.findall(r".*\n|.+", text)


def carry_over(old_keys: Sequence[str], old: Sequence[Line], new_keys: Sequence[str],
               new: Sequence[Line]) -> list[Line]:
    """The new lines, with the old ones in their place wherever a diff of the keys finds no change."""
    result = list(new)
    for at_old, at_new, count in difflib.SequenceMatcher(None, old_keys, new_keys, False).get_matching_blocks():
        result[at_new:at_new + count] = old[at_old:at_old + count]
    return result


def indented_like(model: str, text: str) -> list[str]:
    """The lines of `text`. Where they differ from the model's only in the blanks around them, the model's."""
    old, new = lines_of(model), lines_of(text)
    return carry_over([line.strip() for line in old], old, [line.strip() for line in new], new)
