"""The site's pages for source files.

They outnumber the written pages five to one, so mkdocs builds only one empty page, the frame, and each source file is
put into a copy of it. Until then an empty file stands in for each, so that links to it can be checked.
"""
import html
import re
from pathlib import Path

from book_snippets import highlight

FRAME = "source/frame"
FRAME_TEXT = "---\ntemplate: source.html\ntitle: SOURCE_PATH\n---\n"


def page_of(frame: str, path: str, text: str) -> str:
    """The frame is one folder deep, so its relative addresses begin with `..`."""
    root = "/".join([".."] * path.count("/")) or "."
    code = highlight(text) if path.endswith((".c", ".h", ".proto")) else html.escape(text)
    moved = re.sub(r'(?<=")\.\.(?=[/"])', root, frame)
    return moved.replace("SOURCE_PATH", html.escape(path)).replace("SOURCE_TEXT", code)


def write_pages(site: Path, texts: dict[str, str]) -> None:
    frame_path = site / f"{FRAME}.html"
    frame = re.sub(r"\n\s+", "\n", frame_path.read_text("utf-8"))
    frame_path.unlink()
    for path, text in texts.items():
        (site / f"{path}.html").write_text(page_of(frame, path, text), "utf-8")
