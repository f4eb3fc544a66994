"""The site's search index: the text of each page by section, which theme/search.js scans in the browser.

The index is a script, because a page that is opened as a file may not fetch anything.
"""
import html
import json
import posixpath
import re
from pathlib import Path

INDEX = "assets/search_index.js"
HEADING = re.compile(r'<h[1-3] id="([^"]*)">(.*?)</h[1-3]>', re.S)
UNSEARCHED = re.compile(r'<a class="headerlink".*?</a>|<p class="crumb">.*?</p>|<div class="cairn-live".*?</div>'
                        r'|<summary>What the tests check</summary>.*?</details>', re.S)
ROW = re.compile(r"<tr>\s*<td[^>]*>(.*?)</td>.*?</tr>", re.S)
ASIDE = re.compile(r"<pre\b.*?</pre>|<details\b.*?(?:</details>|\Z)", re.S)  # a block of code, or a fold
IDENTIFIER = re.compile(r"--[\w-]+|\w+_\w+|[0-9A-Z]{5}")  # a flag, a setting or function, or a SQLSTATE
GLOSSARY = "chapters/glossary.md"
KINDS = {"solution": r"/solutions/|/mistakes/|/(hints|mistakes|solution)\.md$", "history": r"/changelog\.md$",
         "lesson": r"^chapters/[^/]+/lessons/\w-|/walkthrough/\d", "manual": r"^final/docs/"}


def address_of(page: str) -> str:
    """Where mkdocs puts a Markdown page."""
    return re.sub(r"(^|/)README\.md$", r"\1index.md", page).removesuffix(".md") + ".html"


def plain(markup: str) -> str:
    return " ".join(html.unescape(re.sub(r"<[^>]*>", "", markup)).split())


def split_sections(markup: str) -> list[tuple[str, str, str]]:
    """The anchor of each section of a built page, and the markup of its heading and its body."""
    article = markup.partition("<article")[2].partition(">")[2].rpartition("</article>")[0]
    before, *parts = HEADING.split(UNSEARCHED.sub("", article))
    sections = [("", "", before), *zip(parts[::3], parts[1::3], parts[2::3])]
    return [(anchor, heading, body) for anchor, heading, body in sections if heading or plain(body)]


def asides_of(body: str) -> list[tuple[int, int]]:
    """Where each block of code and each fold begins and ends in the section's text."""
    return [(len(plain(body[:aside.start()])), len(plain(body[:aside.end()]))) for aside in ASIDE.finditer(body)]


def sections_of(markup: str) -> list[tuple[str, str, str, list[tuple[int, int]]]]:
    """The anchor, heading, text and asides of each section of a built page."""
    return [(anchor, plain(heading), plain(body), asides_of(body)) for anchor, heading, body in split_sections(markup)]


def terms_of(cell: str) -> list[str]:
    """The names in a table's first cell. "write-ahead log (WAL)" has two, and "--port=N" is "--port"."""
    names = (name.partition("=")[0].strip(" †") for name in re.split(r"[,()]", plain(cell)))
    return [name for name in names if name]


def definitions_of(markup: str) -> list[tuple[str, int, int]]:
    """Each term that begins a row of a table, with the number of its section and the row's offset in that text."""
    return [(term, number, plain(body).find(plain(row[0])))
            for number, (_, _, body) in enumerate(split_sections(markup))
            for row in ROW.finditer(body) for term in terms_of(row[1])]


def introductions(glossary: str) -> dict[str, list[str]]:
    """The address of each page that the built glossary links to, and the terms of those rows."""
    terms: dict[str, list[str]] = {}
    for row in ROW.finditer(glossary):
        for link in re.findall(r'href="([^"#]+)', row[0]):
            address = posixpath.normpath(posixpath.join(posixpath.dirname(GLOSSARY), link))
            terms.setdefault(address, []).extend(terms_of(row[1]))
    return terms


def entry(page: str, title: str, place: str, markup: str, introduces: list[str]) -> dict[str, object]:
    kind = next((kind for kind, pattern in KINDS.items() if re.search(pattern, page)), "page")
    defines = [definition for definition in definitions_of(markup)
               if page == GLOSSARY or kind == "manual" and IDENTIFIER.fullmatch(definition[0])]
    return {"address": address_of(page), "title": title, "place": place, "kind": kind, "sections": sections_of(markup),
            "defines": defines, "introduces": introduces}


def write_index(site: Path, pages: list[tuple[str, str, str]]) -> None:
    """`pages` has the path, the title and the place in the course of each page to search."""
    def built(page: str) -> str:
        return (site / address_of(page)).read_text("utf-8")

    terms = introductions(built(GLOSSARY))
    entries = [entry(page, title, place, built(page), terms.get(address_of(page), [])) for page, title, place in pages]
    (site / INDEX).write_text(f"window.cairnSearchIndex = {json.dumps(entries)};\n", "utf-8")
