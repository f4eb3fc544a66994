"""Lays out a sequence diagram, NAME.seq, as Graphviz source that is narrow enough for a phone.

    // a comment
    title: What the picture shows, in a sentence
    lanes: client | node
    client -> node: PUT a 1             a message; `-->` is a late one, and `-x` one that is lost
    node: logs it\\nand syncs [palegreen]  a note on a lane, with an optional colour of the palette
    == after a restart                  a heading

Each line gets a row of its own, so labels cannot overlap. A lane's name may contain \\n, and its first line is then
enough to refer to it. The layout does not depend on Graphviz or on fonts.
"""
import re

# All in points.
WIDTH, MARGIN, CHARACTER, LINE = 284, 4, 5.7, 12
TEXT = 'fontsize=10, width=0, height=0, margin="0.08,0.04"'
ARROWS = {"->": "color=royalblue", "-->": "color=firebrick, style=dashed", "-x": "color=firebrick, arrowhead=none"}


class Layout:
    def __init__(self, lanes: list[str]) -> None:
        inset = max(46 - 6 * len(lanes), *(width_of(name) / 2 + 4 for name in (lanes[0], lanes[-1])))
        step = (WIDTH - 2 * inset) / (len(lanes) - 1)
        self.lanes = {name.split("\\n")[0]: inset + step * at for at, name in enumerate(lanes)}
        self.nodes: list[str] = []
        self.edges: list[str] = []
        self.y = max(map(height_of, lanes)) + 10.0
        for name, x in zip(lanes, self.lanes.values()):
            self.text(x, self.y / 2 - 2, name, "fillcolor=lightgray")
        self.top = self.y

    def place(self, x: float, y: float, attributes: str) -> str:
        name = f"n{len(self.nodes)}"
        self.nodes.append(f'{name} [pos="{x:.1f},{-y:.1f}!", {attributes}]')
        return name

    def text(self, x: float, y: float, label: str, attributes: str) -> None:
        half = width_of(label) / 2 + MARGIN
        if 2 * half > WIDTH:
            raise ValueError(f"too long for one line: {label}")
        quoted = label.replace('"', '\\"')
        self.place(min(max(x, half), WIDTH - half), y, f'{TEXT}, label="{quoted}", {attributes}')

    def line(self, start: tuple[float, float], end: tuple[float, float], attributes: str) -> None:
        ends = [self.place(x, y, "shape=point, width=0, height=0, style=invis") for x, y in (start, end)]
        self.edges.append(f"{ends[0]} -> {ends[1]} [{attributes}]")

    def row(self, height: float) -> float:
        """Adds a row, and returns its middle."""
        self.y += height
        return self.y - height / 2

    def message(self, sender: str, arrow: str, receiver: str, label: str) -> None:
        start, end = self.lanes[sender], self.lanes[receiver]
        self.row(5)
        self.text((start + end) / 2, self.row(height_of(label) + 4), label,
                  'style=filled, color=none, fillcolor=snow, margin="0.02,0"')
        y = self.row(6)
        if arrow == "-x":
            end = start + 0.7 * (end - start)
            self.place(end, y, 'label="×", shape=plain, style="", fontsize=16, fontcolor=firebrick')
        self.line((start, y), (end, y), ARROWS[arrow])

    def note(self, lane: str, label: str, colour: str) -> None:
        self.row(5)
        self.text(self.lanes[lane], self.row(height_of(label) + 8), label, f"fillcolor={colour}")

    def heading(self, label: str) -> None:
        self.row(8)
        self.text(WIDTH / 2, self.row(height_of(label) + 8), label,
                  f"style=filled, color=none, fillcolor=white, fontcolor=dimgray, width={WIDTH / 72:.2f}")

    def statements(self) -> list[str]:
        for x in self.lanes.values():
            self.line((x, self.top), (x, self.y + 6), "arrowhead=none, style=dotted")
        return self.nodes + self.edges


def width_of(label: str) -> float:
    """An estimate, in which capitals count for more."""
    return max(CHARACTER * (len(line) + 0.2 * sum(map(str.isupper, line))) for line in label.split("\\n"))


def height_of(label: str) -> int:
    return LINE * len(label.split("\\n"))


def to_dot(source: str) -> str:
    """Raises ValueError for a line that it cannot draw."""
    head = re.match(r"(?://.*\n)*title: ([^\"\n]+)\nlanes: (.+ \| .+)\n", source)
    if not head:
        raise ValueError("the first lines must be `title: ...` and `lanes: a | b`")
    layout = Layout(head[2].split(" | "))
    lane = "|".join(map(re.escape, layout.lanes))
    for line in filter(None, source[head.end():].splitlines()):
        if message := re.fullmatch(rf"({lane}) (->|-->|-x) ({lane}): (.+)", line):
            layout.message(*message.groups())
        elif note := re.fullmatch(rf"({lane}): (.+?)(?: \[([a-z]+)\])?", line):
            layout.note(note[1], note[2], note[3] or "white")
        elif line.startswith("== "):
            layout.heading(line[3:])
        else:
            raise ValueError(f"not a message, a note or a heading, or an unknown lane: {line}")
    settings = ["layout=neato", "inputscale=72", "splines=line", "outputorder=edgesfirst", "pad=0.06"]
    return f'digraph "{head[1]}" {{\n' + "\n".join(settings + layout.statements()) + "\n}\n"
