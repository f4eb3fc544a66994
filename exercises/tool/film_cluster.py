"""Makes a film's events from the trace of the project's grader, each with a panel for every node.

The panels use these kinds of line:

  start, crash   the node's power
  state          its latest report, as in "role=leader term=3 vote=1 last=9 commit=8 applied=7"
  log, disk      a line that it has logged, or a disk operation that a power cut has undone
  links          all links that are now cut, as in "1>2 2>1"

Reports are optional. Without them, a panel still has the node's power, links and log lines.
"""
import re
from collections import deque
from typing import Iterable, Iterator, Sequence

LINES_SHOWN, LINE_MAX, CHANGES_SHOWN = 4, 160, 300
FAULT_WORDS = {"crash": "power off", "start": "starts", "cut": "links cut", "heal": "healed", "fault": "fault"}
Event = tuple[str, int, int, str, str]  # kind, ms, node, topic and text
Links = set[tuple[int, int]]
Panel = dict[str, object]


class Node:
    def __init__(self, number: int) -> None:
        self.number, self.up = number, True
        self.report: dict[str, str] = {}
        self.lines: deque[tuple[int, int, str]] = deque(maxlen=LINES_SHOWN)  # position in the trace, ms and text

    def observe(self, at: int, kind: str, ms: int, text: str) -> None:
        if kind in ("start", "crash"):
            self.up, self.report = kind == "start", {}
        elif kind == "state":
            self.report = dict(re.findall(r"(\w+)=(\w+)", text))
        elif kind in ("log", "disk") and not (self.lines and self.lines[-1][1:] == (ms, text)):
            self.lines.append((at, ms, text))

    def format_line(self, ms: int, text: str) -> str:
        text = re.sub(rf"^info +| node={self.number}\b", "", text, count=2)
        return f"{ms / 1000:.3f} {text if len(text) <= LINE_MAX else text[:LINE_MAX - 1] + '…'}"

    def describe_links(self, cut: Links) -> Iterator[str]:
        outgoing = {to for sender, to in cut if sender == self.number}
        incoming = {sender for sender, to in cut if to == self.number}
        for words, others in (("no link to", outgoing & incoming), ("cannot send to", outgoing - incoming),
                              ("cannot hear", incoming - outgoing)):
            if others:
                yield f"{words} node{'s' * (len(others) > 1)} {', '.join(map(str, sorted(others)))}"

    def panel(self, cut: Links, previous: int) -> Panel:
        """Lines after the position `previous` are marked as new. A report's zero means "none" or "not reported"."""
        report = {key: value for key, value in self.report.items() if self.up and (value != "0" or key == "term")}
        return {"up": self.up, "role": "running" if self.up else "off", **report, "cut": list(self.describe_links(cut)),
                "lines": [[self.format_line(ms, text), at > previous] for at, ms, text in self.lines]}


def panels(events: Sequence[Event], node_count: int, positions: Iterable[int]) -> dict[int, list[Panel]]:
    """The nodes' panels after the event at each of the positions."""
    nodes = [Node(number) for number in range(1, node_count + 1)]
    cut: Links = set()
    wanted, previous, found = set(positions), -1, {}
    for at, (kind, ms, node, _, text) in enumerate(events):
        if kind == "links":
            cut = {(int(sender), int(to)) for sender, to in re.findall(r"(\d+)>(\d+)", text)}
        elif 1 <= node <= node_count:
            nodes[node - 1].observe(at, kind, ms, text)
        if at in wanted:
            found[at], previous = [each.panel(cut, previous) for each in nodes], at
    return found


def describe_change(node: int, old: tuple[str, ...], new: tuple[str, ...]) -> tuple[str, str]:
    """The sentence and the label for a new role, term or vote."""
    role, term, vote = new
    if role == "leader" and old[:2] != new[:2]:
        return f"becomes the leader of term {term}", f"leads t{term}"
    if role == "candidate" and old[:2] != new[:2]:
        return f"starts an election in term {term}", f"election t{term}"
    if vote != "0" and old[1:] != new[1:]:
        return (f"{'becomes a follower and ' * (old[0] != role)}votes for "
                f"{'itself' if vote == str(node) else f'node {vote}'} in term {term}", f"votes for {vote}")
    if old[1] == term and old[2] != vote:
        return f"is a {role} and has forgotten its vote in term {term}", "forgets vote"
    return f"becomes a follower in term {term}", f"follows t{term}"


def changes(events: Sequence[Event]) -> Iterator[tuple[int, dict[str, object]]]:
    """An event for each report of another role, term or vote, with its position."""
    last: dict[int, tuple[str, ...]] = {}
    for at, (kind, _, node, _, text) in enumerate(events):
        if kind == "state" and (report := re.match(r"role=(\w+) term=(\d+)(?: vote=(\d+))?", text)):
            old, last[node] = last.get(node, ("follower", "0", "0")), report.groups("0")
            if old != last[node]:
                says, word = describe_change(node, old, last[node])
                yield at, {"kind": "elect", "node": node, "says": f"node {node} {says}", "word": word}


def request_word(text: str) -> str:
    """The request that a sentence quotes, without its ONCE prefix."""
    words = text.partition('"')[2].partition('"')[0].split()
    return " ".join(words[3:] if words[:1] == ["ONCE"] else words)


def frames(events: Sequence[Event], node_count: int, history: dict[int, str]) -> list[dict[str, object]]:
    """The events of film.py. `history` has the sentences of the failure's report, by position. The film adds the
    changes of role and vote, and the end of the run unless the failure is about the history's last request."""
    client = node_count + 1
    broken = next((node for kind, _, node, _, _ in events if kind == "rule"), None)
    chosen: dict[int, dict[str, object]] = {}
    last_cut = 1
    for at, says in sorted(history.items()):
        kind, _, node, _, text = events[at]
        if kind in FAULT_WORDS:
            last_cut = node if kind == "cut" else last_cut  # a repair names no node, and is drawn there
            chosen[at] = {"kind": kind, "node": node or last_cut, "says": says, "word": FAULT_WORDS[kind]}
        else:
            chosen[at] = {"kind": kind, "node": node or client, "says": says, "word": request_word(text),
                          "ways": [client] if node else []}
    if events and (broken is not None or not chosen or events[max(chosen)][0] in FAULT_WORDS):
        chosen[len(events) - 1] = {"kind": "end", "node": broken or client, "word": "fails",
                                   "says": "the grader stops the run"}
    chosen.update(list(changes(events[:max(chosen, default=0)]))[-CHANGES_SHOWN:])
    return [dict(chosen[at], at_ns=events[at][1] * 10**6, nodes=nodes)
            for at, nodes in panels(events, node_count, chosen).items()]
