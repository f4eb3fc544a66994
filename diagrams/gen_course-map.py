#!/usr/bin/env python3
"""Prints course-map.dot, from exercises/tool/course_map.py and the hours that the pages state. Sizes are in points."""
import importlib
import re
import sys
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "exercises" / "tool"))
course = importlib.import_module("course_map")

COLUMN, ROW, TOP, TEXT_WIDTH = 150, 50, 106, 130
BOTTOM = TOP + ROW * len(course.SUBJECTS)
MAIN, SIDE = "color=royalblue, penwidth=3", "style=dashed"


def place(name: str, x: float, y: float, attributes: str) -> str:
    print(f'    {name} [pos="{x},{-y}!", {attributes}]')
    return name


def text(name: str, column: int, y: float, title: str, lines: list[str], width: int = TEXT_WIDTH) -> None:
    rows = "".join(f'{line}<BR ALIGN="LEFT"/>' for line in [f"<B>{title}</B>"] * bool(title) + lines)
    place(name, column * COLUMN + 8 + width / 2, y, 'shape=plain, style="", label=<<TABLE BORDER="0" CELLPADDING="0" '
          f'CELLSPACING="0"><TR><TD WIDTH="{width}" ALIGN="LEFT">{rows}</TD></TR></TABLE>>')


def station(name: str, column: int, y: float, is_main: bool) -> str:
    colours = "color=royalblue, fillcolor=royalblue" if is_main else "fillcolor=snow"
    return place(name, column * COLUMN, y, f'shape=circle, style=filled, label="", width=0.13, height=0.13, {colours}')


def corner(name: str, x: float, y: float) -> str:
    return place(name, x, y, 'shape=point, width=0.03, height=0.03, color=royalblue, fillcolor=royalblue')


def line(names: list[str], style: str) -> None:
    print(f"    {' -> '.join(names)} [dir=none, {style}]")


def hours() -> list[list[str]]:
    """The route's hours are rounded to fives, so that editing a lesson rarely changes the picture."""
    low, high = map(sum, zip(*(course.stage_hours(each.stage) for each in course.SUBJECTS if each.stage)))
    route = [5 * round(int(word) / 5) for word in re.findall(r"\| (\d+) to (\d+) \|", course.GUIDE.read_text())[-1]]
    return [[f"{low} to {high} hours, or a", "third if you type along"],
            [f"{route[0]} to {route[1]} hours on", "the short route"],
            ["optional challenges,", "each after its chapter"]]


def captions(subject: Any) -> list[str]:
    """Where the subject is found in each part."""
    def span(chapters: list[str]) -> str:
        return "&#8211;".join(dict.fromkeys(chapters[:1] + chapters[-1:]))

    numbered = [each for each in subject.chapters if each != "final"]
    main_path = [each for each in numbered if course.is_on_main_path(each, 1)] or numbered
    others = [each for each in numbered if each not in main_path]
    stage = subject.stage and "Stage {}: {}&#8211;{} h".format(subject.stage, *course.stage_hours(subject.stage))
    return [stage or "", f"Chapter{'s' * (len(main_path) > 1)} {span(main_path)}" + f" ({span(others)})" * bool(others),
            f"Stage {subject.optional_stage}" if subject.optional_stage else ""]


def main() -> None:
    print('// Drawn by diagrams/gen_course-map.py; do not edit.\ndigraph "The map of the course" {\n'
          '    layout=neato; inputscale=72; splines=line; pad=0.1; outputorder=nodesfirst')
    for column, (part, lines) in enumerate(zip(course.PARTS, hours())):
        text(f"part{column}", column, 20, f"{column + 1}. {part}",
             [f'<FONT POINT-SIZE="10">{each}</FONT>' for each in lines])
    text("warmup", 0, 62, "", ["The first five minutes"])
    stops: list[list[str]] = [[station("start", 0, 62, True)], [], []]
    for number, subject in enumerate(course.SUBJECTS):
        y = TOP + number * ROW
        if number % 2 == 0:
            place(f"band{number}", 1.5 * COLUMN - 12, y, f'label="", penwidth=0, width={3 * COLUMN / 72:.2f}, '
                  f"height={ROW / 72:.2f}")
        where = captions(subject)
        for column, builds in enumerate(subject.builds):
            if builds:
                is_first = not any(subject.builds[:column])
                remark = [f'<FONT COLOR="dimgray">{where[column]}</FONT>'] * bool(where[column])
                text(f"text{column}_{number}", column, y, subject.name * is_first, [*builds.split("\n"), *remark])
                stops[column].append(station(f"stop{column}_{number}", column, y, column < 2 and bool(subject.stage)))
    gutter, last_y = COLUMN - 14, BOTTOM - 2 * ROW + 34
    turns = [(0, last_y), (gutter, last_y), (gutter, TOP - 24), (COLUMN, TOP - 24)]
    line([*stops[0], *(corner(f"turn{number}", *at) for number, at in enumerate(turns)), *stops[1][:-1]], MAIN)
    text("finished", 1, BOTTOM - 6, "The finished database", [], 2 * TEXT_WIDTH)
    line([*stops[1][-2:], station("end", 1, BOTTOM - 6, False)], SIDE)
    line(stops[2], SIDE)
    text("legend", 0, BOTTOM - 24, "", ['<FONT COLOR="royalblue">solid: main path</FONT>', "dashed, ( ): optional"])
    print("}")


main()
