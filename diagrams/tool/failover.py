"""Draws diagrams/manual/failover.svg, the README's animation, from a run of the simulated cluster: `make animation`.

Each shape is visible during one interval of a CSS animation. Without animations, the last frame is shown.
"""
import html
from collections.abc import Iterator
from pathlib import Path

from website import recording
from website.recording import Frame

SCENARIO = """sql 1 CREATE TABLE stones (id int PRIMARY KEY);
# The leader replicates each write to its followers.
sql leader INSERT INTO stones VALUES (1);
= INSERT 0 1
# The leader dies. The other two elect a new one.
crash leader
= group=16 role=leader
# Two of three are a majority, so writes continue.
sql other INSERT INTO stones VALUES (2);
= INSERT 0 1
# The old leader restarts, and catches up.
start it
sql it SELECT count(*) FROM stones;
= 2
"""
WIDTH, HEIGHT, GROUND, WIRES = 420, 250, 156, 202
SLOWDOWN, CAPTION_MS, END_MS, MESSAGE_MS = 4, 900, 1500, 350
STYLE = """svg{--paper:#fff;--ink:#1f2328;--soft:#8c959f;--leader:#2f6f5e;--alarm:#c2410c}
text{font:14px system-ui,sans-serif;text-anchor:middle;fill:var(--ink)}rect{fill:var(--paper);stroke:var(--soft)}
.wire{fill:none;stroke:var(--soft)}.leader,circle{fill:var(--leader);font-weight:600}.alarm{fill:var(--alarm)}
.index{font-size:11px;fill:#14161a}.off{opacity:.25}.open{fill-opacity:.4;stroke:var(--soft);stroke-dasharray:3}
@media (prefers-reduced-motion:reduce){g{animation:none!important}circle{display:none}}
@media (prefers-color-scheme:dark){svg{--paper:#1b2028;--ink:#e6e9ee;--leader:#7fd0b8;--alarm:#ff9b6a}}"""
TERM_COLOURS = ("#a5a294", "#8ba1bd", "#cfa671", "#9ab583")


def column(node: int) -> int:
    return WIDTH * (2 * node - 1) // 6


def wire(sender: int, receiver: int) -> str:
    start, end = column(sender), column(receiver)
    return f"M{start} {WIRES}Q{(start + end) // 2} {WIRES + abs(end - start) // 4} {end} {WIRES}"


def shapes_of(node: Frame) -> Iterator[str]:
    x, role = column(node["id"]), node.get("role", "starting") if node["up"] else "crashed"
    kind = role if role in ("leader", "follower") else "alarm"
    label = f"{role}, term {node['term']}" if role in ("leader", "follower", "candidate") else role
    yield f'<text x="{x}" y="{GROUND + 37}" class="{kind}">{label}</text>'
    for height, (index, term) in enumerate(node["entries"]):
        y, state = GROUND - 10 - 19 * height, "off" if not node["up"] else "open" * (index > node["commit"])
        yield (f'<ellipse cx="{x}" cy="{y}" rx="{44 - 5 * height}" ry="9" fill="{TERM_COLOURS[term % 4]}" '
               f'class="{state}"/><text x="{x}" y="{y + 4}" class="index">{index}</text>')
    if role == "leader":
        yield f'<path class="leader" d="M{x - 1} {GROUND - 19 * len(node["entries"])}v-24l20 7l-18 6v11z"/>'


def timeline() -> Iterator[tuple[int, list[str], list[list[int]]]]:
    """For each frame: its time in the animation, its shapes, and the messages that it sends."""
    setup, *steps = recording.record(SCENARIO, __file__)
    nodes, now_ms = {node["id"]: node for node in setup[0]["nodes"]}, 0
    for caption, frames in zip((line[2:] for line in SCENARIO.splitlines() if line[0] == "#"), steps):
        for at, frame in enumerate([{"wait": 0}, *frames]):
            now_ms += frame["wait"] * SLOWDOWN + CAPTION_MS * (at == 1)
            for node in frame.get("nodes", []):
                nodes[node["id"]] = node if node["up"] else {**nodes[node["id"]], "up": False}
            yield (now_ms, [f'<text x="{WIDTH // 2}" y="25">{html.escape(caption)}</text>',
                            *(shape for node in nodes.values() for shape in shapes_of(node))], frame.get("sent", []))


def draw() -> str:
    frames = list(timeline())
    total_ms = frames[-1][0] + END_MS
    frames.append((total_ms, [], []))
    since: dict[str, int] = {}
    intervals: dict[tuple[int, int], str] = {}
    departures: dict[str, list[int]] = {}
    for now_ms, shapes, sent in frames:
        for shape in (shape for shape in since if shape not in shapes and since[shape] < now_ms):
            intervals[since[shape], now_ms] = intervals.get((since[shape], now_ms), "") + shape
        since = {shape: since.get(shape, now_ms) for shape in shapes}
        for sender, receiver, *_ in sent:
            times = departures.setdefault(wire(sender, receiver), [])
            if not times or now_ms >= times[-1] + MESSAGE_MS:  # one dot at a time in each direction
                times.append(now_ms)
    style, body = [], [f'<path class="wire" d="{wire(1, 2)}{wire(2, 3)}{wire(1, 3)}"/>']
    body += [f'<text x="{column(node)}" y="{GROUND + 19}" font-weight="600">node {node}</text>' for node in (1, 2, 3)]
    for number, ((start, end), markup) in enumerate(intervals.items()):
        style.append(f"@keyframes k{number}{{0%{{opacity:0}}{start / total_ms:.2%}{{opacity:1}}"
                     f"{end / total_ms:.2%},to{{opacity:0}}}}")
        body.append(f'<g opacity="{int(end == total_ms)}" style="animation:k{number} {total_ms}ms step-end infinite">'
                    f"{markup}</g>")
    body.append(f'<set id="loop" attributeName="opacity" to="1" begin="0s;loop.end" dur="{total_ms}ms"/>')
    for path, times in departures.items():
        timing = f'begin="{";".join(f"loop.begin+{ms}ms" for ms in times)}" dur="{MESSAGE_MS}ms"'
        body.append(f'<circle r="0"><set attributeName="r" to="3" {timing}/><animateMotion path="{path}" {timing}/>'
                    "</circle>")
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{HEIGHT}" role="img" '
                      f'viewBox="0 0 {WIDTH} {HEIGHT}"><title>A leader dies</title><style>', *style, f"{STYLE}</style>",
                      f'<rect x=".5" y=".5" width="{WIDTH - 1}" height="{HEIGHT - 1}" rx="8"/>', *body, "</svg>\n"])


if __name__ == "__main__":
    (Path(__file__).resolve().parents[1] / "manual/failover.svg").write_text(draw())
