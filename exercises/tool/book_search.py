"""The site's search index: the text of each page by section, which site/search.js scans in the browser.

The index is a script, because a page that is opened as a file may not fetch anything.
"""
import html
import json
import re
from pathlib import Path

INDEX = "assets/search_index.js"
HEADING = re.compile(r'<h[1-3] id="([^"]*)">(.*?)</h[1-3]>', re.S)
UNSEARCHED = re.compile(r'<a class="headerlink".*?</a>|<p class="crumb">.*?</p>|<div class="cairn-live".*?</div>'
                        r'|<summary>What the tests check</summary>.*?</details>', re.S)
KINDS = {"solution": r"/solutions/|/hints\.md$", "lesson": r"^chapters/[^/]+/\d+-|/walkthrough/\d",
         "manual": r"^final/docs/"}


def address_of(page: str) -> str:
    """Where mkdocs puts a Markdown page."""
    return re.sub(r"(^|/)README\.md$", r"\1index.md", page).removesuffix(".md") + ".html"


def plain(markup: str) -> str:
    return " ".join(html.unescape(re.sub(r"<[^>]*>", "", markup)).split())


def sections_of(markup: str) -> list[tuple[str, str, str]]:
    """The anchor, heading and text of each section of a built page."""
    article = markup.partition("<article")[2].partition(">")[2].rpartition("</article>")[0]
    before, *parts = HEADING.split(UNSEARCHED.sub("", article))
    sections = [("", "", before), *zip(parts[::3], parts[1::3], parts[2::3])]
    return [(anchor, plain(heading), plain(text)) for anchor, heading, text in sections if heading or plain(text)]


def entry(page: str, title: str, place: str, markup: str) -> dict[str, object]:
    kind = next((kind for kind, pattern in KINDS.items() if re.search(pattern, page)), "page")
    return {"address": address_of(page), "title": title, "place": place, "kind": kind, "sections": sections_of(markup)}


def write_index(site: Path, pages: list[tuple[str, str, str]]) -> None:
    """`pages` has the path, the title and the place in the course of each page to search."""
    entries = [entry(page, title, place, (site / address_of(page)).read_text("utf-8")) for page, title, place in pages]
    (site / INDEX).write_text(f"window.cairnSearchIndex = {json.dumps(entries)};\n", "utf-8")
