"""The films in the walkthrough: `<!-- table: run NAME ARGUMENTS -->` shows exercises/project/films/NAME.json.

The arguments are those of `make film`, and three that edit its film: ROWS=2:9,-3: keeps these slices of its events,
OPEN=1 opens its rounds, and TITLE= renames it. `tests/course/project/films --fill NAME` records it.
GitHub shows the still picture NAME.svg.
"""
from __future__ import annotations

import json
import os
import re
import shlex
from pathlib import Path
from typing import Any, Iterator

from common.chapter import ROOT, Trouble
from films import film
from films.film_cluster import film_text
from films.lesson_films import IN_A_FRAME

FOLDER = "exercises/project/films"
BLOCK = re.compile(r"^<!-- table: run (\S+) (.*?) -->\n.*?<!-- end -->", re.M | re.S)
EDITS = ("ROWS", "OPEN", "TITLE")
LEFT_OUT = ("number", "handled", "ran", "bytes")  # they would change with every edit of the reference or the grader


def options_of(arguments: str) -> dict[str, str]:
    return {name: value for name, _, value in (word.partition("=") for word in shlex.split(arguments))}


def command_of(arguments: str) -> str:
    return "make film " + " ".join(f"{name}={shlex.quote(value)}" for name, value in options_of(arguments).items()
                                   if name not in EDITS)


def load(name: str) -> film.Film:
    if not Path(ROOT, FOLDER, f"{name}.json").exists():
        raise Trouble(f"there is no {FOLDER}/{name}.json; tests/course/project/films --fill {name} records it")
    return film.load(f"{ROOT}/{FOLDER}/{name}.json")


def block(page: str, words: str) -> list[str]:
    name, _, arguments = words.partition(" ")
    title = re.sub(r"[\[\]]", "", load(name).title).replace("\u00a0", " ")
    return [f"![{title}]({os.path.relpath(f'{FOLDER}/{name}.svg', os.path.dirname(page))})", "",
            f"To step through this run: `{command_of(arguments)}`"]


def framed_page(name: str) -> str:
    return film.page(load(name), []).replace("</html>", IN_A_FRAME + "</html>")


def edited(recorded: Path, options: dict[str, str]) -> str:
    """The text of a film for a page, without the other events."""
    *rows, end = map(json.loads, recorded.read_text().splitlines())
    shared = end.pop("shared")

    def unpacked(events: list[dict[str, Any]]) -> Iterator[dict[str, Any]]:
        for row in events:
            yield {**{key: value for key, value in row.items() if key not in LEFT_OUT},
                   **{key: [shared[each] for each in row.get(key, [])] for key in ("nodes", "stack")},
                   "inside": list(unpacked(row.get("inside", []))), "open": "inside" in row and "OPEN" in options}

    rows = [row for row in rows if row["kind"] != "others"]
    slices = [slice(*(int(end) if end else None for end in each.split(":")))
              for each in options.get("ROWS", ":").split(",")]
    end.update({"title": options["TITLE"]} if "TITLE" in options else {})
    return film_text(list(unpacked([row for each in slices for row in rows[each]])), {**end, "debug": "", "opens": ""})
