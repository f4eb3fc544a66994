#!/usr/bin/env python3
"""Prints course-map.dot, from exercises/tool/pages/course_map.py. Sizes are in points, and chosen to fit a phone."""
import importlib
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "exercises" / "tool"))
course = importlib.import_module("pages.course_map")

ROUTE_WIDTH, OPTIONAL_WIDTH, GAP = 180, 110, 22
LINE_HEIGHT, PADDING, ARROW = 12, 10, 14


def box(name: str, x: float, y: float, width: int, lines: list[str], style: str) -> None:
    height = len(lines) * LINE_HEIGHT + PADDING
    print(f'    {name} [pos="{x},{-y}!", width={width / 72:.2f}, height={height / 72:.2f}, {style}, '
          f'label=<{"<BR/>".join(lines)}>]')


def rows() -> list[tuple[list[str], list[str]]]:
    """The lines of each box on the route, and those of the box beside it."""
    found: list[tuple[list[str], list[str]]] = [(["<B>The first five minutes</B>"], [])]
    for subject in course.SUBJECTS:
        required = [f"<B>{subject.name}</B>"]
        optional: list[str] = []
        for chapter, layer in subject.chapters.items():
            lines = required if chapter in course.ROUTE else optional
            lines.append(f"{chapter} {layer}")
        found.append((required, optional))
    return [*found, (["<B>The complete database</B>"], [])]


def main() -> None:
    print('// Drawn by diagrams/tool/gen_course-map.py; do not edit.\ndigraph "The map of the course" {\n'
          '    layout=neato; inputscale=72; splines=line; pad=0.05; node [margin=0]')
    top = 0
    for number, (required, optional) in enumerate(rows()):
        height = len(required) * LINE_HEIGHT + PADDING
        y = top + height / 2
        box(f"route{number}", 0, y, ROUTE_WIDTH, required, "color=royalblue, fillcolor=lightblue")
        if number > 0:
            print(f"    route{number - 1} -> route{number} [color=royalblue]")
        if optional:
            x = (ROUTE_WIDTH + OPTIONAL_WIDTH) / 2 + GAP
            box(f"optional{number}", x, y, OPTIONAL_WIDTH, ["<I>optional</I>", *optional], 'style="rounded,dashed"')
            print(f"    route{number} -> optional{number} [dir=none, style=dashed]")
        top += height + ARROW
    print("}")


main()
