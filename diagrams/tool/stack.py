"""The picture at the top of each chapter, stack-NN.svg: the layers so far, with that chapter's on top."""
import importlib
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "exercises" / "tool"))
course = importlib.import_module("pages.course_map")

COLUMNS = 6  # a row divides them among its one, two or three chapters
COLUMN_POINTS = 36
LAYERS = [chapter for subject in course.SUBJECTS for chapter in subject.chapters if chapter != "00"]
PICTURES = {f"stack-{chapter}": chapter for chapter in LAYERS}


def row(name: str, layers: dict[str, str], current: str) -> str:
    cells = [f'<TD BORDER="0" ALIGN="RIGHT"><FONT COLOR="dimgray">{name} </FONT></TD>']
    columns = COLUMNS // len(layers)
    size = f'COLSPAN="{columns}" WIDTH="{columns * COLUMN_POINTS}"'
    for chapter, layer in layers.items():
        if chapter == current:
            cells.append(f'<TD {size} BGCOLOR="lightblue" COLOR="royalblue"><B>{chapter} {layer}</B></TD>')
        else:
            cells.append(f'<TD {size} BGCOLOR="white">{chapter} {layer}</TD>')
    return f"<TR>{''.join(cells)}</TR>"


def to_dot(current: str) -> str:
    """An optional chapter appears only in its own picture."""
    shown = [chapter for chapter in LAYERS if chapter < current and chapter in course.ROUTE] + [current]
    rows = []
    for subject in reversed(course.SUBJECTS):
        layers = {chapter: layer for chapter, layer in subject.chapters.items() if chapter in shown}
        if layers:
            rows.append(row(subject.name, layers, current))
    rows.append(row("Library", {"lib/": "disk, network, clock"}, current))
    return (f'digraph "The layers up to chapter {current}" {{\n    pad=0.03\n'
            '    stack [shape=plain, style="", fontsize=11, label=<<TABLE BORDER="0" CELLBORDER="1" CELLSPACING="2" '
            f'CELLPADDING="1">{"".join(rows)}</TABLE>>]\n}}\n')
