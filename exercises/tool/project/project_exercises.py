"""What a page of the walkthrough leaves to the learner. exercises/project/AUTHORING.md describes the two forms."""
from __future__ import annotations

import re
from pathlib import Path
from typing import NamedTuple

from common.chapter import Trouble
from project.project_snippets import SNIPPET, Snippet, definitions
from project.project_steps import STUB_MARK

EXERCISE = re.compile(r'^\*\*(?P<kind>Exercise|Task)\.\*\* (?P<text>.*?)\n\n(?:\*\*Test:\*\* (?P<goal>.*?)\n\n)?'
                      r'<details markdown="1"><summary>[^\n]*\n\n(?P<answer>.*?)^</details>$', re.M | re.S)


class Exercise(NamedTuple):
    is_task: bool  # a small change to a function that the learner wrote earlier
    lines: range  # of the page, with the fold
    title: str  # the first sentence
    signature: str  # empty if it only changes existing code
    goal: list[str]  # the code spans of the paragraph Test
    answer: str

    def has(self, snippet: Snippet) -> bool:
        return int(snippet.origin.rpartition(":")[2]) in self.lines


def read_exercises(page: Path) -> list[Exercise]:
    text, exercises = page.read_text(), []
    for match in EXERCISE.finditer(text):
        fence = re.search(r"^```text\n(.*?\))\n```$", match["text"], re.M | re.S)
        lines = range(text.count("\n", 0, match.start()) + 1, text.count("\n", 0, match.end()) + 2)
        title = re.split(r"(?<=\.) ", " ".join(match["text"].split()))[0]
        exercises.append(Exercise(match["kind"] == "Task", lines, title, fence[1] if fence else "",
                                  re.findall(r"`(.+?)`", match["goal"] or ""), match["answer"]))
    is_complete = all(SNIPPET.search(each.answer) and (each.is_task or each.goal) for each in exercises)
    if len(exercises) != len(re.findall(r"\*\*(?:Exercise|Task)", text)) or not is_complete:
        raise Trouble(f"{page}: an exercise is a contract, a test and a fold with its snippets; a task has no test")
    return exercises


def function_of(exercise: Exercise) -> str:
    """The name in its signature."""
    return next(iter(definitions(exercise.signature + " {}")), "")


def stub_of(exercise: Exercise, snippet: Snippet, page: Path) -> Snippet | None:
    """An empty function in place of the answer's snippet that defines it. None for the answer's other snippets."""
    if not exercise.signature or snippet.is_diff or f"{exercise.signature} {{" not in "\n".join(snippet.lines):
        return None
    struct = re.match(r"(?:static )?(struct \w+) \w", exercise.signature)
    value = f"({struct[1]}){{0}}" if struct else "0"
    if re.match(r"(static )?const char \*", exercise.signature):  # NULL would crash the given code that calls it
        value = f'"ERROR {function_of(exercise)} is not written yet"'
    returns = [] if re.match(r"(static )?void \w", exercise.signature) else [f"    return {value};"]
    todo = f"    {STUB_MARK}{function_of(exercise)} ({page.name}) */"
    return snippet._replace(lines=[*f"{exercise.signature} {{".split("\n"), todo, *returns, "}"])
