"""The films that lessons show: `<!-- table: film MUTANT -->` names exercises/NN-name/films/MUTANT.json.

That file is the failing history which the grader found for the mutant, or a run of tests/course/films/stories.py.
GitHub shows the still picture beside it. `make soak CH=films` records both again.
"""
from __future__ import annotations

import os
import re

from common.chapter import ROOT, Trouble, read
from films import cycle, film

BLOCK = re.compile(r"^<!-- table: film (\S+) -->\n\n(.*?)\n\n.*?<!-- end -->", re.M | re.S)
# In a lesson, the film's page leaves out its list of events, and tells the lesson how high it is.
IN_A_FRAME = """<style>
html { font-size: 14px } body { padding: .8rem } h1 { font-size: 1.2rem }
h2, h2 ~ * { display: none } #film .chart { max-height: 36rem }
</style>
<script>
new ResizeObserver(() => parent.postMessage({ filmHeight: document.documentElement.offsetHeight }, "*"))
  .observe(document.documentElement);
</script>
"""


def path_of(chapter: str, mutant: str) -> str:
    return f"{ROOT}/exercises/{chapter}/films/{mutant}.json"


def load(chapter: str, mutant: str) -> film.Film | cycle.Cycle:
    if not os.path.exists(path_of(chapter, mutant)):
        raise Trouble(f"there is no exercises/{chapter}/films/{mutant}.json")
    return film.load(path_of(chapter, mutant))


def introduction(chapter: str, mutant: str) -> str:
    found = load(chapter, mutant)
    if "title" in found.end:  # a scripted run
        return f"**A film: {found.title[0].lower()}{found.title[1:]}.** {found.end['promise']}".strip()
    bug = read(f"{ROOT}/tests/{chapter}/mutants/{mutant}.patch").partition("\n")[0]
    return f"**A film of a bug.** The grader found this failure in a solution that {bug[0].lower()}{bug[1:]}"


def picture(chapter: str, mutant: str) -> list[str]:
    found = load(chapter, mutant)
    title = found.title.replace("\u00a0", " ")
    picture = f"../../../exercises/{chapter}/films/{mutant}.svg"
    return [] if isinstance(found, cycle.Cycle) else [f"![{title}]({picture})", ""]


def as_list(chapter: str, mutant: str) -> list[str]:
    found = load(chapter, mutant)
    lines = [f"{number}. {film.sentence(event['says'])}." for number, event in enumerate(found.events, 1)]
    if isinstance(found, cycle.Cycle):
        lines[:0] = ["In this test every key holds a list, and a transaction writes by appending its own name.", ""]
        lines += ["", f"{found.title}."]
    return [line.replace("\u00a0", " ") for line in lines]


def framed_page(chapter: str, mutant: str) -> str:
    found = load(chapter, mutant)
    told = "<style>h1, .lead { display: none }</style>" * ("title" in found.end)  # by the introduction
    return film.page(found, []).replace("</html>", IN_A_FRAME + told + "</html>")
