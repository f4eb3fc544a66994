"""Makes the events of a film (film.py) from the trace of the project's grader, and from a replay if there is one.

The caller chooses what matters. A replication round becomes one event that can be opened, and so does everything
between two events that matter.
"""
from __future__ import annotations

import collections
import json
import re
from dataclasses import dataclass, field
from typing import Any, Hashable, Iterator, Sequence

from films.film_panels import Panels, changes, logged_text
from project.project_calls import Calls
from project.project_events import CLIENT_IDS, Event, Run
from project.project_labels import Sources, content_of, describe, duration, fate_of, is_visible, name_of
from project.project_record import Frames
from project.project_trace import FAULTS, Exchange, Line, exchanges_in

CHANGES_KEPT, ROUND_EVENTS_MAX, SECTORS_SHOWN, BYTES_SHOWN = 300, 16, 6, 32
OTHERS_IN_A_GAP, OTHERS_IN_A_FILM = 150, 1500
Row = dict[str, Any]
Code = list[list[object]]  # for each line: its function, place and text, and in a call tree its depth
Position = tuple[int, int, float, int]


@dataclass
class Selection:
    """What a film shows when it opens."""
    lines: dict[int, str] = field(default_factory=dict)  # positions in the trace, with their sentences
    shown: set[Event] = field(default_factory=set)  # alone, or as a part of their round
    unfolded: set[Event] = field(default_factory=set)  # always alone
    marks: dict[Event, str] = field(default_factory=dict)
    needed: set[Event] | None = None  # of a film of one request, which leaves out all other events
    unbroken_us: range = range(0)  # the other events of this time are gathered before it


def sync_of(write: Event) -> Event | None:
    """The sync that directly follows a write. The two share a row."""
    sync = next(iter(write.effects), None) if write.operation == "write" else None
    return sync if sync and not sync.fate and (sync.operation, sync.path) == ("sync", write.path) else None


class Replay:
    """A run, tied to its trace."""

    def __init__(self, run: Run, sources: Sources, exchanges: list[Exchange]) -> None:
        self.run, self.sources = run, sources
        self.listings: dict[Hashable, Code] = {}
        self.calls = Calls(run, sources)
        requests = {(each.line, each.node): each for each in run.events if each.is_request}
        self.requests = {each.sent: request for each in exchanges
                         if (request := requests.get((each.sent + 1, CLIENT_IDS + each.client)))}
        for exchange in (each for each in exchanges if each.sent in self.requests):
            self.requests[exchange.sent].text = exchange.request
            if exchange.reply is not None and (reply := run.reply_to(self.requests[exchange.sent])) and not reply.word:
                reply.text = exchange.reply

    def code(self, stack: Frames) -> Code:
        """Many events have the same stack."""
        if stack not in self.listings:
            self.listings[stack] = [[each.function, each.place, self.sources.statement(each)] for each in stack]
        return self.listings[stack]

    def call_tree(self, handler: Event) -> Code:
        key = tuple(map(id, handler.ran))
        if key not in self.listings:
            lines = [(depth, line) for root in self.calls.tree(handler.ran) for depth, line in root.outline()
                     if depth == 0 or not self.sources.is_utility(line.function)]
            self.listings[key] = [[each.function, each.place, self.sources.statement(each), depth]
                                  for depth, each in lines]
        return self.listings[key]

    def row(self, event: Event, client_lane: int) -> Row:
        row: Row = {"kind": event.kind, "node": min(event.node, client_lane), "at_ns": event.us * 1000,
                    "number": event.number, "stack": self.code(event.stack), "fate": fate_of(event),
                    "summary": f"{event.repeats} times" if event.repeats > 1 else ""}
        handler = event
        if event.kind == "message":
            is_text = event.is_request or event.is_reply
            outcome = f"arrives after {duration(event.delay_us)}" if event.has_arrived else f"is {row['fate']}"
            row.update(to=min(event.peer, client_lane), word=event.word or event.text or content_of(event),
                       detail=event.text if event.word else "", lost=event.fate == "lost",
                       held=event.fate in ("held", "on its way"),
                       own=event.stack.index(event.label[0]) if event.label else 0,
                       says=f"{name_of(event.node)} sends {content_of(event)} to {name_of(event.peer)}; it {outcome}",
                       bytes="" if is_text else f"{event.length} bytes: {event.data[:BYTES_SHOWN].hex(' ')}" +
                       (" …" if event.length > BYTES_SHOWN else ""))
            handler = event.receipt or event
            row.update(handled=event.receipt.number if event.receipt else 0)
        elif event.kind == "timer":
            delay = f" after {duration(event.delay_us)}" if event.delay_us > 0 else ""
            row.update(word=f"timer {event.word}".strip(), says=f"a timer of node {event.node} fires{delay}")
        elif event.kind == "apply":
            row.update(word=f"applies {event.entry}", detail=event.text, says=describe(event))
        elif event.kind == "boot":
            row.update(word="node_start", says=describe(event))
        else:
            text = f"{event.text}, sync" if sync_of(event) else event.text
            outcome = f" ({row['fate']})" if event.fate else ""
            row.update(word=re.sub(r" at \d+ of ", " to ", text).replace("data/", ""), lost=bool(event.fate),
                       says=f"in the files of node {event.node}: {text}{outcome}",
                       syncs=bool(sync_of(event)) or event.operation in ("sync", "sync-start"),
                       sectors=event.sectors if len(event.sectors) <= SECTORS_SHOWN else ())
        row["ran"] = self.call_tree(handler)
        return row


def unusual_rounds(rounds: dict[Event, Event]) -> set[Event]:
    """Those that replace a file, or have a message other than their request and its most common answer."""
    answers: dict[str, collections.Counter[str]] = collections.defaultdict(collections.Counter)
    for event, first in rounds.items():
        if event.kind == "message" and event.node != first.node:
            answers[first.word][event.word] += 1
    usual = {request: counts.most_common(1)[0][0] for request, counts in answers.items()}
    return {first for event, first in rounds.items() if event.operation in ("create", "rename", "remove") or
            event.kind == "message" and event.word not in (first.word, usual.get(first.word))}


def find_rounds(events: list[Event]) -> dict[Event, Event]:
    """Leads from each event of a round to the round's first message. A round is a message to all peers in a group,
    the answers to it, and the disk operations on the way. An unusual one is left out, so it is never folded."""
    peers: dict[tuple[object, ...], list[Event]] = collections.defaultdict(list)
    for event in (each for each in events if each.is_within_group):
        peers[event.node, event.us, event.label[:1], event.word].append(event)
    rounds = {each: sent[0] for sent in peers.values() if len({each.peer for each in sent}) > 1 for each in sent}
    begun = {(first.node, first.us): first for first in reversed(rounds.values())}
    sizes = collections.Counter(rounds.values())
    for event in (each for each in events if each not in rounds):
        origin = event.origin
        is_answer = event.is_within_group and origin and origin.node == event.peer and not event.resumes
        first = begun.get((event.node, event.us)) if event.kind == "disk" else None
        first = first or (rounds.get(origin) if origin and (is_answer or event.kind == "disk") else None)
        if first and sizes[first] < ROUND_EVENTS_MAX:
            rounds[event] = first
            sizes[first] += 1
        elif event.is_echo and origin in rounds:
            rounds[event] = rounds[origin]
    unusual = unusual_rounds(rounds)
    return {event: first for event, first in rounds.items() if first not in unusual}


def counted(count: int, noun: str) -> str:
    return f"{count} {noun}{'' if count == 1 else 's'}"


def fold_round(rows: list[Row]) -> Row:
    messages = [row for row in rows if row["kind"] == "message"] or rows
    syncs = sum(row.get("syncs", False) for row in rows)
    faults = collections.Counter(row["fate"] for row in messages if row.get("lost") or row.get("held"))
    parts = [counted(len(messages), "message")]
    if syncs:
        parts.append(counted(syncs, "sync"))
    words = ", ".join(dict.fromkeys(row["word"] for row in messages))
    return {"kind": "round", "node": messages[0]["node"], "at_ns": rows[0]["at_ns"], "nodes": rows[-1]["nodes"],
            "word": messages[0]["word"], "detail": messages[0].get("detail", ""), "inside": rows,
            "summary": ", ".join(parts), "fate": ", ".join(f"{count} {fate}" for fate, count in faults.items()),
            "aside": all(row.get("aside") for row in rows),
            "says": f"a round that node {messages[0]['node']} begins, with {' and '.join(parts)}: {words}"}


def fold_others(rows: list[Row], room: int) -> Row:
    count = sum(len(row.get("inside", [row])) for row in rows)
    kept = rows if len(rows) <= room else [*rows[:room // 3], {
        **rows[room // 3], "kind": "note", "node": 0, "inside": [], "stack": [], "ran": [], "number": 0, "fate": "",
        "says": "the trace has the events that are left out here"}, *rows[len(rows) - room + room // 3:]]
    return {"kind": "others", "node": 0, "at_ns": rows[0]["at_ns"], "nodes": rows[-1]["nodes"], "inside": kept,
            "word": counted(count, "other event"), "says": "other events; only the time around those shown is recorded"}


class Builder:
    def __init__(self, trace: Sequence[Line], node_count: int, selection: Selection, replay: Replay | None) -> None:
        self.trace, self.selection, self.replay, self.client = trace, selection, replay, node_count + 1
        self.line_us = replay.run.line_us if replay else {}
        self.logged = {each.line: each for each in replay.run.events if each.kind == "log"} if replay else {}
        self.rows_of_lines: dict[int, Row] = dict(list(changes(trace))[-CHANGES_KEPT:])
        self.shown_lines = set(selection.lines)
        for at, (kind, _, node, _, text, _) in enumerate(trace):
            if kind in (*FAULTS, "disk") or at in selection.lines and at not in self.rows_of_lines:
                says = selection.lines.get(at, text)
                self.rows_of_lines[at] = {"kind": "fault" if kind in ("crash", "cut", "fault", "disk") else "note",
                                          "node": node, "says": f"node {node}: {says}" if kind == "disk" else says}
            if kind == "log" and (at in self.logged or at in selection.lines):
                self.rows_of_lines[at] = {"kind": "log", "node": node, "word": logged_text(node, text),
                                          "says": f"node {node} logs: {logged_text(node, text)}"}
        for exchange in exchanges_in(trace):
            if {exchange.sent, exchange.ended} & self.shown_lines:
                self.add_exchange(exchange)

    def add_exchange(self, exchange: Exchange) -> None:
        """Its arrows come from the trace, unless the replay has them."""
        client, node = f"client {exchange.client}", f"node {exchange.node}"
        request = self.replay.requests.get(exchange.sent) if self.replay else None
        reply = self.replay.run.reply_to(request) if self.replay and request else None
        self.selection.unfolded.update(filter(None, [request, reply]))
        self.shown_lines.add(exchange.sent)
        self.rows_of_lines[exchange.sent] = {} if request else {
            "kind": "message", "node": self.client, "to": exchange.node, "word": exchange.request,
            "says": f'{client} sends "{exchange.request}" to {node}'}
        if exchange.ended is not None:
            self.shown_lines.add(exchange.ended)
            self.rows_of_lines[exchange.ended] = {
                "kind": "timeout", "node": self.client, "word": exchange.failure,
                "says": f'{client} gets no reply to "{exchange.request}": {exchange.failure}'
            } if exchange.reply is None else {} if reply else {
                "kind": "message", "node": exchange.node, "to": self.client, "word": exchange.reply,
                "says": f'{node} sends "{exchange.reply}" to {client}'}

    def in_order(self) -> list[tuple[Position, int | Event]]:
        """Lines and events. A node reports at the end of its turn; the report moves before what it did in that turn."""
        recorded = self.replay.run.events if self.replay else []
        syncs = set(map(sync_of, recorded))
        events = [each for each in recorded if (is_visible(each) or each in self.selection.marks) and each not in syncs]
        began = {(each.node, each.us): (each.line, 0, each.order - 0.5) for each in reversed(events)
                 if each.kind != "timer"}
        items: list[tuple[Position, int | Event]] = [((each.line, 0, each.order, 0), each) for each in events]
        for at, (kind, _, node, *_) in enumerate(self.trace):
            if at in self.rows_of_lines or kind in ("state", "log", "links"):
                own = (at, 1, 0.0)
                items.append(((*min(own, began.get((node, self.line_us.get(at, 0)), own) if kind == "state" else own),
                               at), at))
        for log in self.replay.run.logs if self.replay else []:
            own = (log.line, 0, log.order - 0.5)
            items.append(((*min(own, began.get((log.node, log.us), own)), len(self.trace)), log))
        for event in (each for each in events if each.fate == "late" and each.receipt):
            assert event.receipt
            items.append(((event.receipt.line, 0, event.receipt.order - 0.75, 0), event.receipt))
        return sorted(items, key=lambda item: item[0])

    def rows(self) -> Iterator[tuple[Row, Event | None, bool]]:
        """Each with its event, and whether it is shown."""
        panels, chosen = Panels(self.client - 1), self.selection
        for _, item in self.in_order():
            if isinstance(item, int):
                panels.observe(self.trace[item])
                if row := self.rows_of_lines.get(item):
                    if self.replay and (logged := self.logged.get(item)):
                        row.update(number=logged.number, stack=self.replay.code(logged.stack))
                    us = self.line_us.get(item, self.trace[item][1] * 1000)
                    yield {**row, "at_ns": us * 1000, "nodes": panels.nodes}, None, item in self.shown_lines
            elif item.kind == "report":
                panels.observe_log(item.node, item.text)
            elif self.replay:
                event = item.causes[0] if item.kind == "receipt" else item
                if event.kind == "apply":
                    panels.update(event.node, applied=event.entry)
                is_shown = event in chosen.shown or event in chosen.unfolded or event in chosen.marks
                if is_shown or chosen.needed is None:
                    row = {**self.replay.row(event, self.client), "nodes": panels.nodes,
                           "mark": chosen.marks.get(item, ""),
                           "aside": chosen.needed is not None and event not in chosen.needed}
                    if item is not event:
                        row.update(at_ns=item.us * 1000, fate=f"arrives, {duration(event.delay_us)} late")
                    elif event.fate == "late":
                        row.update(held=True, fate="held up")
                    yield row, item, is_shown

    def folded(self) -> list[Row]:
        rounds = find_rounds(self.replay.run.events) if self.replay else {}
        # A round is either folded as a whole, or not at all.
        opened = {rounds.get(each) for each in (*self.selection.unfolded, *self.selection.marks)}
        groups: dict[object, list[tuple[Row, bool]]] = {}
        for row, event, is_shown in self.rows():
            first = rounds.get(event) if event else None
            is_shown |= bool(first) and first in opened
            groups.setdefault(id(row) if not first or first in opened else first, []).append((row, is_shown))
        result: list[Row] = []
        others: list[Row] = []
        room = OTHERS_IN_A_FILM
        start: list[tuple[Row, bool]] = [({}, True)]
        for group in [*reversed(groups.values()), start]:  # the last events are the first to get room
            row = fold_round([row for row, _ in group]) if len(group) > 1 else group[0][0]
            if not any(is_shown for _, is_shown in group):
                others.append(row)
                continue
            if row.get("at_ns", 0) // 1000 in self.selection.unbroken_us:
                result.append(row)
                continue
            if others and self.selection.needed is None:
                result.append(fold_others(others[::-1], max(9, min(OTHERS_IN_A_GAP, room))))
                room -= len(result[-1]["inside"])
            result, others = [*result, row], []
        return result[-2::-1]


def film_text(rows: list[Row], end: Row) -> str:
    """The file for film.load. Equal panels and stacks are stored once."""
    shared: dict[str, int] = {}
    known: dict[int, int] = {}  # by the identity of a value

    def share(value: object) -> int:
        if id(value) not in known:
            known[id(value)] = shared.setdefault(json.dumps(value), len(shared))
        return known[id(value)]

    def pack(row: Row) -> Row:
        packed = {key: value for key, value in row.items() if value or key == "node"}
        packed.update({key: [share(each) for each in packed[key]]
                       for key in ("nodes", "stack", "ran") if key in packed})
        return {**packed, "inside": [pack(each) for each in row["inside"]]} if "inside" in packed else packed

    lines = [pack(row) for row in rows]
    lines.append({**end, "shared": [json.loads(text) for text in shared]})
    return "".join(json.dumps(line, separators=(",", ":")) + "\n" for line in lines)


def failure_rows(trace: Sequence[Line], node_count: int, selection: Selection, replay: Replay | None,
                 title: str) -> list[Row]:
    """Adds the verdict, in the lane of the node that broke a rule."""
    rows = Builder(trace, node_count, selection, replay).folded()
    panels = rows[-1]["nodes"] if rows else Panels(node_count).nodes
    culprit = next((line.node for line in trace if line.kind == "rule"), 0)
    at_ns = max([trace[-1][1] * 10**6 if trace else 0, *(row["at_ns"] for row in rows[-1:])])
    return [*rows, {"kind": "end", "node": culprit, "says": title, "at_ns": at_ns, "nodes": panels}]
