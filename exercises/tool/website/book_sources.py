"""The site's pages for source files.

They outnumber the written pages five to one, so mkdocs builds only one empty page, the frame, and each source file is
put into a copy of it. Until then an empty file stands in for each, so that links to it can be checked.
"""
from __future__ import annotations

import html
import re
from collections.abc import Callable
from pathlib import Path

from website.book_search import address_of
from website.book_snippets import highlight

FRAME = "source/frame"
FRAME_TEXT = "---\ntemplate: source.html\ntitle: SOURCE_PATH\n---\n"


def home_of(path: str, pages: list[str]) -> str | None:
    """The overview of the chapter that a source file, stub or test belongs to, or else the nearest README above it."""
    in_chapter = re.sub(r"^(exercises|tests)/final/", "final/", re.sub(r"^(exercises|tests)/(?=\d)", "chapters/", path))
    overviews = (f"{folder}/README.md" for folder in Path(in_chapter).parents)
    return next((page for page in overviews if page in pages), None)


def page_of(frame: str, path: str, text: str, home: tuple[str, str] | None = None) -> str:
    """`home` is the path and title of the page to link to. The frame is one folder deep, so its relative addresses
    begin with `..`."""
    root = "/".join([".."] * path.count("/")) or "."
    code = highlight(text) if path.endswith((".c", ".h", ".proto")) else html.escape(text)
    moved = re.sub(r'(?<=")\.\.(?=[/"])', root, frame)
    parts = {"PATH": html.escape(path), "TEXT": code,
             "HOME": f'<a href="{root}/{address_of(home[0])}">{html.escape(home[1])}</a> ›' if home else "",
             "NUMBERS": "\n".join(str(number + 1) for number in range(text.removesuffix("\n").count("\n") + 1))}
    return re.sub(r"SOURCE_([A-Z]+)", lambda name: parts[name[1]], moved)


def write_pages(site: Path, texts: dict[str, str], pages: list[str], title_of: Callable[[str], str]) -> None:
    frame_path = site / f"{FRAME}.html"
    frame = re.sub(r"\n\s+", "\n", frame_path.read_text("utf-8"))
    frame_path.unlink()
    for path, text in texts.items():
        home = home_of(path, pages)
        page = page_of(frame, path, text, (home, title_of(home)) if home else None)
        (site / f"{path}.html").write_text(page, "utf-8")
