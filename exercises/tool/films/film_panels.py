"""What a film of the project shows of each node, from the trace of the grader. It uses these kinds of line:

  start, crash   the node's power
  state          its latest report, as in "role=leader term=3 vote=1 last=9 commit=8 applied=7"
  log            a line that it has logged
  links          all links that are now cut, as in "1>2 2>1"

Reports are optional. Without them, a panel still has the node's power, links and log lines.
"""
from __future__ import annotations

import re
from typing import Any, Iterator, Sequence

from project.project_trace import Line

LINES_SHOWN, LINE_MAX = 3, 160
Links = set[tuple[int, int]]
Panel = dict[str, Any]


def logged_text(node: int, text: str) -> str:
    text = re.sub(rf"^info +| node={node}\b", "", text, count=2)
    return text if len(text) <= LINE_MAX else text[:LINE_MAX - 1] + "…"


class Panels:
    """A panel is never changed, only replaced, so events can share it."""

    def __init__(self, node_count: int) -> None:
        self.nodes: list[Panel] = [{"up": True, "role": "running", "cut": [], "lines": []} for _ in range(node_count)]

    def update(self, node: int, dropped: Sequence[str] = (), **fields: Any) -> None:
        kept = {key: value for key, value in self.nodes[node - 1].items() if key not in dropped}
        self.nodes = [*self.nodes[:node - 1], {**kept, **fields}, *self.nodes[node:]]

    def observe(self, line: Line) -> None:
        kind, ms, node, _, text = line[:5]
        if kind == "links":
            cut = {(int(sender), int(to)) for sender, to in re.findall(r"(\d+)>(\d+)", text)}
            for each in range(1, len(self.nodes) + 1):
                self.update(each, cut=list(describe_links(each, cut)))
        elif not 1 <= node <= len(self.nodes):
            return
        elif kind in ("start", "crash"):
            reported = [key for key in self.nodes[node - 1] if key not in ("cut", "lines")]
            self.update(node, reported, up=kind == "start", role="running" if kind == "start" else "off")
        elif kind == "state" and self.nodes[node - 1]["up"]:
            report = {key: word for key, word in line.fields.items() if key != "us"}  # 0: none, or not reported
            self.update(node, list(report),
                        **{key: word for key, word in report.items() if word != "0" or key == "term"})
        elif kind == "log":
            logged = f"{ms / 1000:.3f} {logged_text(node, text)}"
            self.update(node, lines=[*self.nodes[node - 1]["lines"], logged][-LINES_SHOWN:])

    def observe_log(self, node: int, text: str) -> None:
        """From a record of kind L (project_record.py). Node 0 says that the logs are no longer recorded."""
        if node == 0:
            for each in range(1, len(self.nodes) + 1):
                self.update(each, ("log", "start"))
        elif self.nodes[node - 1]["up"] and not text.endswith(" 0 0"):
            applied, commit, start, *terms = map(int, text.split())
            self.update(node, applied=applied, commit=commit, start=start, last=start + len(terms),
                        log=[[term] for term in terms])


def describe_links(node: int, cut: Links) -> Iterator[str]:
    outgoing = {to for sender, to in cut if sender == node}
    incoming = {sender for sender, to in cut if to == node}
    for words, others in (("no link to", outgoing & incoming), ("cannot send to", outgoing - incoming),
                          ("cannot hear", incoming - outgoing)):
        if others:
            yield f"{words} node{'s' if len(others) > 1 else ''} {', '.join(map(str, sorted(others)))}"


def describe_change(node: int, old: tuple[str, ...], new: tuple[str, ...]) -> tuple[str, str]:
    """The sentence and the label for a new role, term or vote."""
    role, term, vote = new
    if role == "leader" and old[:2] != new[:2]:
        return f"becomes the leader of term {term}", f"leads t{term}"
    if role == "candidate" and old[:2] != new[:2]:
        return f"starts an election in term {term}", f"election t{term}"
    if vote != "0" and old[1:] != new[1:]:
        return (f"{'becomes a follower and ' if old[0] != role else ''}votes for "
                f"{'itself' if vote == str(node) else f'node {vote}'} in term {term}", f"votes for {vote}")
    if old[1] == term and old[2] != vote:
        return f"is a {role} and has forgotten its vote in term {term}", "forgets vote"
    return f"becomes a follower in term {term}", f"follows t{term}"


def changes(events: Sequence[Line]) -> Iterator[tuple[int, dict[str, Any]]]:
    """An event for each report of another role, term or vote, with its position."""
    last: dict[int, tuple[str, ...]] = {}
    for at, line in enumerate(events):
        if line.kind == "state":
            node = line.node
            old = last.get(node, ("follower", "0", "0"))
            last[node] = tuple(line.fields.get(name, "0") for name in ("role", "term", "vote"))
            if old != last[node]:
                says, word = describe_change(node, old, last[node])
                yield at, {"kind": "role", "node": node, "says": f"node {node} {says}", "word": word}
