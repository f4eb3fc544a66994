"""A film as a still picture, laid out like film.html and narrow enough for a phone."""
from __future__ import annotations

import html
import textwrap
from typing import Any, Iterator

from films import film

WIDTH, EDGE, LETTER, TOP = 440, 4, 7.25, 28
LETTERS_MAX = int((WIDTH - 2 * EDGE - 8) / LETTER)
STYLE = """text{font:12px ui-monospace,Menlo,'DejaVu Sans Mono',monospace;fill:var(--ink,#1f2328);text-anchor:middle}
rect{fill:var(--paper,#fff)}.lane{stroke:var(--soft,#8c959f)}.leads{stroke-width:4}.off{stroke-dasharray:3 4}
.bold text{font-weight:700}.box rect{stroke:var(--soft,#8c959f)}.role rect{fill:var(--ink,#1f2328)}
.role text,.end text{fill:var(--paper,#fff)}.end rect{fill:var(--bad,#b3261e)}.bad text{fill:var(--bad,#b3261e)}
.bad.box rect{stroke:var(--bad,#b3261e)}path{stroke:var(--line,#0b5cad);stroke-width:2;fill:none}
path.bad{stroke:var(--bad,#b3261e)}.bar{stroke:var(--line,#0b5cad);stroke-width:2}"""
Row = dict[str, Any]


def unfolded(rows: list[Row]) -> Iterator[Row]:
    for row in rows:
        yield from unfolded(row["inside"]) if row.get("open") else [row]


def is_band(row: Row) -> bool:
    return "word" not in row


def label(x: float, y: float, text: str, classes: str, rounding: int = 0) -> str:
    text = text if len(text) <= LETTERS_MAX else text[:LETTERS_MAX - 1] + "…"
    half = len(text) * LETTER / 2 + 4
    x = min(max(x, EDGE + half), WIDTH - EDGE - half)
    return (f'<g class="{classes}"><rect x="{x - half:.0f}" y="{y}" width="{2 * half:.0f}" height="17" '
            f'rx="{rounding}"/><text x="{x:.0f}" y="{y + 13}">{html.escape(text)}</text></g>')


def band(y: float, text: str, classes: str) -> tuple[str, int]:
    lines = textwrap.wrap(text, LETTERS_MAX)
    texts = "".join(f'<text x="{WIDTH // 2}" y="{y + 17 + 15 * at}">{html.escape(line)}</text>'
                    for at, line in enumerate(lines))
    return (f'<g class="{classes}"><rect x="{EDGE}" y="{y + 3}" width="{WIDTH - 2 * EDGE}" '
            f'height="{15 * len(lines) + 5}"/>{texts}</g>', 15 * len(lines) + 11)


def arrow(start: float, end: float, y: float, row: Row) -> str:
    way = 1 if end > start else -1
    if row.get("lost") or row.get("held"):
        tip = "m-5 -5l10 10m0 -10l-10 10" if row.get("lost") else f"m0 -6v12m{4 * way} 0v-12"
        return f'<path class="bad" d="M{start:.0f} {y}H{end - 24 * way:.0f}{tip}"/>'
    return f'<path d="M{start:.0f} {y}H{end:.0f}m{-8 * way} -5l{8 * way} 5l{-8 * way} 5"/>'


def sectors(y: float, where: str, states: list[str]) -> str:
    left = WIDTH * 3 / 4 - 48 * max(0, len(states) - 2)
    boxes = [label(left + 48 * at, y, state, "box" if state == "data" else "box bad")
             for at, state in enumerate(states)]
    return label(left - 76, y, where, "") + "".join(boxes)


def draw_row(row: Row, places: dict[int, float], y: float) -> tuple[str, int]:
    """Its markup and its height."""
    if is_band(row):
        return band(y, row["says"], {"end": "end bold", "fault": "bad box"}.get(row["kind"], "box"))
    x, fate = places[row["node"]], row.get("fate", "")
    detail = f' "{textwrap.shorten(row["detail"], 26, placeholder="…")}"' if row.get("detail") else ""
    text = f"{row['word']}{detail}" + (f": {fate}" if fate else "")
    text += f" ({row['summary']})" if row.get("summary") and row["kind"] != "round" else ""
    if row["kind"] == "message":
        return (label((x + places[row["to"]]) / 2, y + 2, text, "bold bad" if fate else "bold") +
                arrow(x, places[row["to"]], y + 24, row), 33)
    if row["kind"] == "round":
        ends = [x - 14, x + 14, *(places[each["to"]] for each in row["inside"] if each.get("to") in places)]
        return (label(x, y + 2, f"round: {text}", "") + f'<rect class="bar" x="{min(ends):.0f}" y="{y + 21}" '
                f'width="{max(ends) - min(ends):.0f}" height="7" rx="3"/>', 33)
    box = "box bad" if fate else "box"
    classes = "role bold" if row["kind"] == "role" else box
    markup = label(x, y + 4, text, classes, 0 if row["kind"] == "disk" else 8)
    if states := row.get("sectors"):
        cached = ["data"] * len(states)
        return markup + sectors(y + 26, "page cache", cached) + sectors(y + 46, "reaches disk", states), 68
    return markup, 25


def still(shot: film.Film) -> str:
    rows = list(unfolded(film.rows_of(shot)))
    used = {lane for row in rows if not is_band(row) for lane in (row["node"], row.get("to")) if lane}
    lanes = sorted(used, key=lambda lane: (shot.lanes[lane - 1] != "client", lane))
    places = {lane: WIDTH * (at + 0.5) / len(lanes) for at, lane in enumerate(lanes)}
    parts, y = [label(x, 4, shot.lanes[lane - 1], "bold") for lane, x in places.items()], TOP
    for row in rows:
        remark, above = band(y, f"{row['mark']}:", "bold") if row.get("mark") else ("", 0)
        markup, height = draw_row(row, places, y + above)
        nodes = [shot.end["shared"][each] if isinstance(each, int) else each for each in row.get("nodes", [])]
        parts += [f'<line class="lane {film.lane_class(nodes, lane)}" x1="{x:.0f}" x2="{x:.0f}" y1="{y}" '
                  f'y2="{y + above + height}"/>' for lane, x in places.items()] + [remark + markup]
        y += above + height
    story = " ".join(f"{row['says']}." for row in rows)
    return (f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{y + EDGE}" '
            f'viewBox="0 0 {WIDTH} {y + EDGE}" role="img">'
            f'<title>{html.escape(shot.title)}</title><desc>{html.escape(story)}</desc>'
            f'<style>{STYLE}{film.DARK}</style><rect width="{WIDTH}" height="{y + EDGE}"/>\n' +
            "\n".join(parts) + "</svg>\n")
