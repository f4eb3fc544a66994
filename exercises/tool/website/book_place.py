"""The line below a page's title that says where it lies on the map of the course, with the map in miniature."""
from __future__ import annotations

import html
import os
import re

from common.chapter import source_of
from pages import route
from pages.course_map import SUBJECTS, Subject, subject_of_chapter, subject_of_stage
from project.challenge_files import find_challenge
from project.project_steps import steps_of

PARTS = ("Chapters", "Project", "Challenges")  # as the menu names them


def link(page: str, target: str, words: str) -> str:
    return f'<a href="{os.path.relpath(target, os.path.dirname(page))}">{words}</a>'


def locate(page: str, sections: list[str]) -> tuple[list[str], Subject | None]:
    """The page's place in words, beginning with its part, and its subject. `sections` surround it in the menu."""
    if match := re.match(r"exercises/project/(?:walkthrough/|mistakes/)?(\d)-(\d-)?", page):
        stage, subject = int(match[1]), subject_of_stage(int(match[1]))
        step = f", step {match[2][0]} of {len(steps_of(stage))}" if match[2] else ""
        return [PARTS[1 if stage == subject.stage else 2], subject.name, f"Stage {stage}{step}"], subject
    if match := re.match(r"exercises/project/challenges/([^/]+)/", page):
        subject = subject_of_chapter(find_challenge(match[1]).chapters[0])
        return [PARTS[2], subject.name, sections[-1]], subject
    if sections[0] == "Manual":
        return ["The finished database", *sections], None
    if match := re.match(r"(?:chapters/|exercises/)?(\d\d-[^/]+|final)/", page):
        subject = subject_of_chapter(match[1])
        title = "The last chapter" if match[1] == "final" else f"Chapter {match[1][:2]}"
        stop = route.stops().get(page)
        lesson = f", lesson {stop.lesson.number}" if stop and stop.lesson else ""
        if route.is_optional(page):
            lesson += " (optional)"
        return [PARTS[0], subject.name, link(page, f"{source_of(match[1])}/index.html", title) + lesson], subject
    return sections, None


def miniature(subject: Subject | None) -> str:
    """The subjects as a stack of layers, in which this one is marked."""
    if subject is None:
        return ""
    layers = []
    for row, each in enumerate(reversed(SUBJECTS)):
        mark = ' class="here"' if each == subject else ""
        layers.append(f'<rect y="{4 * row}" width="20" height="3"{mark}/>')
    return f'<svg width="20" height="{4 * len(SUBJECTS)}" aria-hidden="true">{"".join(layers)}</svg>'


def with_place(page: str, place: str, text: str) -> str:
    """`place` is the page's place in the menu, as book_nav.places gives it."""
    words, subject = locate(page, html.escape(place).split(", "))
    trail = " › ".join([link(page, "chapters/index.html", "Map"), *words])
    heading, _, rest = text.lstrip("\n").partition("\n")
    return f'{heading}\n\n<p class="crumb">{miniature(subject)}<span>{trail}</span></p>\n\n{rest}'
