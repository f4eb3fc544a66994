"""Turns the records of a replay into events that know their causes: messages, timers and disk operations.

Nothing here knows the learner's formats. A message is a run of writes to a stream. It is matched with the code that
handles it by the offsets of stream_consume, since one call of on_input may handle several.
"""
from __future__ import annotations

import bisect
import collections
from dataclasses import dataclass, field
from typing import Any, Iterator

from project.project_record import Blocks, Frame, Frames, Record, Recording
from project.project_trace import Line, group_of, unquoted

CLIENT_IDS = 100  # as in recorder.c
SHORT_US = 20_000  # a timer this short postpones work, and a message this slow is late


@dataclass(eq=False)
class Event:
    kind: str  # message, receipt, timer, disk, apply, log, boot or other
    number: int
    us: int
    node: int
    order: int  # among all events
    line: int  # the number of trace lines before it
    stack: Frames = ()  # of a timer: where it was started
    causes: list[Event] = field(default_factory=list)  # the first is the nearest
    effects: list[Event] = field(default_factory=list)  # those whose nearest cause it is
    resumes: Event | None = None  # what the same coroutine did last
    ran: list[Blocks] = field(default_factory=list)  # the code that handled a receipt, timer, boot or entry
    continued: list[Blocks] = field(default_factory=list)  # of a receipt: what its coroutine ran after waiting
    text: str = ""
    fate: str = ""  # a message is late, held, lost, unread or on its way; a disk operation is undone, torn or failed
    delay_us: int = 0  # how long a message travelled, or for how long a timer was set
    # Of a disk operation:
    operation: str = ""  # see recorder.h
    path: str = ""
    sectors: tuple[str, ...] = ()  # what a power cut has left of a write
    # Of an apply:
    entry: int = 0
    result: str = ""
    is_echo: bool = False  # another replica has applied it before
    # Of a message:
    peer: int = 0
    flow: int = 0
    end: int = 0  # its offset in the flow, plus its length
    length: int = 0
    data: bytes = b""  # the first bytes of each write
    receipt: Event | None = None
    has_arrived: bool = False
    repeats: int = 1  # set by project_stalls.py: how many such events it stands for
    label: Frames = ()  # set by project_labels.py: the part of the stack that names it
    word: str = ""  # a message's type, or a timer's callback

    @property
    def starts(self) -> set[Frame]:
        return {block.start for path in self.ran for block in path}

    @property
    def is_request(self) -> bool:
        return self.kind == "message" and self.node >= CLIENT_IDS

    @property
    def is_reply(self) -> bool:
        return self.kind == "message" and self.peer >= CLIENT_IDS

    @property
    def is_within_group(self) -> bool:
        return self.kind == "message" and group_of(self.node) == group_of(self.peer)

    @property
    def origin(self) -> Event | None:
        """The message or timer that led to it."""
        cause = next(iter(self.causes), None)
        while cause and cause.kind not in ("message", "timer"):
            cause = next(iter(cause.causes), None)
        return cause

    def ancestors(self, count: int) -> list[Event]:
        """The chain of nearest causes that ends with it."""
        chain = [self]
        while chain[-1].causes and len(chain) < count:
            chain.append(chain[-1].causes[0])
        return chain[::-1]

    def descendants(self, count: int) -> list[Event]:
        found = [self]
        for event in found:
            found += event.effects[:count - len(found)]
        return sorted(found, key=lambda event: event.order)


def flows_consumed_first(records: list[Record]) -> set[int]:
    """Those whose handler consumes a message before it acts on it. Most do so afterwards."""
    votes: collections.Counter[int] = collections.Counter()
    flow, kinds = 0, ""
    for record in records:
        if record.kind.islower():
            if flow and "C" in kinds:
                votes[flow] += (kinds[-1] != "C") - (kinds[0] != "C")
            flow, kinds = record.object if record.kind == "i" else 0, ""
        elif record.kind in "CWF" and record.node < CLIENT_IDS:
            kinds += record.kind
    return {flow for flow, vote in votes.items() if vote > 0}


class Run:
    """`events` are in the order in which they happened."""

    def __init__(self, recording: Recording) -> None:
        self.events: list[Event] = []
        self.line_us: dict[int, int] = {}  # the exact times of the trace lines in the windows
        self.logs: list[Event] = []  # reported logs; one without a node ends a window
        self.windows: list[tuple[int, int]] = []
        self.frames, self.blocks = recording.frames, recording.blocks
        self.framing: set[str] = set()  # the functions that take messages from streams
        self.last_path: Blocks = ()
        self.served: dict[int, Event] = {}  # by coroutine: the receipt that it works for
        self.flows: dict[int, list[Event]] = collections.defaultdict(list)
        self.ends: dict[int, list[int]] = collections.defaultdict(list)  # of the messages in `flows`
        self.closed: set[int] = set()
        self.consumed_first = flows_consumed_first(recording.records)
        self.posted: dict[int, list[Event]] = collections.defaultdict(list)
        self.armed: dict[int, tuple[list[Event], int, Frames]] = {}
        self.coroutines: dict[int, Event | None] = {}
        self.sleepers: dict[int, Event | None] = {}  # by timer: what the coroutine that set it was doing
        self.in_turn: dict[int, list[Event]] = collections.defaultdict(list)  # what a turn hook may act on
        self.disk: dict[int, Event] = {}
        self.causes: list[Event] = []
        self.handled: Event | None = None  # the receipt or timer for which the running code works
        self.parts: list[Frames] = []  # the stacks of the writes of the latest message
        self.line = 0
        self.step = self.last_action = Record("", 0, 0, 0, 0, 0, 0, 0, 0, "")
        for record in recording.records:
            self.read(record)
        for event in self.events:
            if event.causes:
                event.causes[0].effects.append(event)

    def add(self, record: Record, kind: str, causes: list[Event], **rest: Any) -> Event:
        rest.setdefault("stack", self.frames[record.addresses])
        event = Event(kind, record.number, record.us, record.node, len(self.events), self.line,
                      causes=list(causes), **rest)
        self.events.append(event)
        if self.step.kind == "c" and record.node == self.step.node:
            event.resumes, self.coroutines[self.step.object] = self.coroutines.get(self.step.object), event
        if kind in ("receipt", "timer", "other"):
            self.in_turn[record.node] = [event, *(each for each in self.in_turn[record.node] if each.us == record.us)]
        return event

    def messages_in(self, flow: int, start: int, end: int) -> Iterator[Event]:
        sent = self.flows[flow]
        for at in range(bisect.bisect_right(self.ends[flow], start), len(sent)):
            if sent[at].end - sent[at].length >= end:
                break
            yield sent[at]

    def receive(self, record: Record, start: int, end: int) -> list[Event]:
        receipts = []
        for message in self.messages_in(record.object, start, end):
            message.receipt = message.receipt or self.add(record, "receipt", [message])
            receipts.append(message.receipt)
        return receipts

    def work_for(self, causes: list[Event]) -> None:
        self.causes, self.handled = causes, next(iter(causes), None)
        while self.handled and self.handled.kind == "disk":
            self.handled = next(iter(self.handled.causes), None)

    def read(self, record: Record) -> None:
        kind = record.kind
        if kind.islower():
            self.step = self.last_action = record
            self.work_for(self.begin_step(record))
        elif kind == "B":
            self.add_path(self.blocks[record.addresses])
        elif kind == "E":
            self.apply(record)
        elif kind in "CWF":
            {"C": self.consume, "W": self.write, "F": self.use_disk}[kind](record)
            self.last_action = record
        elif kind in "PS":
            if kind == "S":
                self.coroutines[record.object], self.posted[record.object] = None, []
                self.served.pop(record.object, None)
            self.posted[record.object] += [each for each in self.causes if each not in self.posted[record.object]]
        elif kind == "A":
            self.armed[record.object] = (self.causes, record.us, self.frames[record.addresses])
            self.sleepers[record.object] = self.causes[0] if self.step.kind == "c" and self.causes else None
        elif kind == "V":
            for message in self.messages_in(record.object, record.offset, record.offset + record.length):
                if not message.has_arrived and message.end <= record.offset + record.length:
                    message.has_arrived, message.delay_us = True, record.us - message.us
        elif kind == "U":
            write = self.disk[record.object]
            write.sectors = tuple(record.text.split())
            write.fate = "torn" if "data" in write.sectors else "undone"
        else:
            self.note(record)

    def add_path(self, path: Blocks) -> None:
        self.last_path = path
        if self.step.kind == "i" and self.last_action is self.step:
            self.framing.update(block.start.function for block in path[:1])
        served = self.served.get(self.step.object) if self.step.kind == "c" else None
        if served and served is not self.handled:
            served.continued.append(path)
        is_idle_hook = self.step.kind == "h" and self.last_action is self.step
        if self.handled and not is_idle_hook:
            self.handled.ran.append(path)
            if self.step.kind == "t" and self.handled.kind == "timer" and self.handled.ran[0]:
                self.handled.word = self.handled.ran[0][0].start.function

    def apply(self, record: Record) -> None:
        """The code that has just run belongs to the entry. Several messages may have posted the task that ran it."""
        if self.step.kind == "r" and self.handled and self.handled.ran and self.handled.ran[-1] is self.last_path:
            self.handled.ran.pop()
        command, result = map(unquoted, record.text.split("\t"))
        latest_first = sorted(self.causes, key=lambda cause: -cause.order)
        self.add(record, "apply", latest_first, ran=[self.last_path], text=command, result=result,
                 entry=record.object, is_echo=not record.length)

    def note(self, record: Record) -> None:
        if record.kind == "T":
            if record.addresses:
                self.add(record, "log", self.causes)
            self.line_us[record.object], self.line = record.us, record.object + 1
        elif record.kind == "[":
            self.line = record.object
            self.windows.append((record.us, record.us))
            self.posted.clear()
            self.armed, self.coroutines, self.served = {}, {}, {}
            self.work_for([])
        elif record.kind in "L]":
            self.logs.append(Event("report", 0, record.us, record.node, len(self.events), self.line, text=record.text))
        self.windows[-1] = (self.windows[-1][0], record.us)

    def begin_step(self, record: Record) -> list[Event]:
        """Returns the causes of what the node does next."""
        kind, key = record.kind, record.object
        if kind == "i":
            return [] if key in self.consumed_first else self.receive(record, record.offset, record.offset + 1)
        if kind in "rc":
            causes = self.posted.pop(key, [])
            if (last := self.coroutines.get(key)) and last.is_reply:
                self.served.pop(key, None)
            if kind == "c" and causes and not self.coroutines.get(key):
                self.coroutines[key] = causes[0]
            if kind == "r":
                self.armed[key] = (causes, record.us, ())  # work on a lane is reported later
            return causes
        if kind == "d":
            return self.armed.pop(key)[0] if key in self.armed else []
        if kind == "h":
            return [each for each in self.in_turn[record.node] if each.us == record.us]
        if kind == "t":
            causes, since_us, stack = self.armed.pop(key, ([], 0, ()))
            delay_us = record.us - since_us if since_us else 0
            is_periodic = bool(causes) and causes[0].kind == "timer" and causes[0].stack == stack
            timer = self.add(record, "timer", causes if delay_us <= SHORT_US and not is_periodic else [],
                             stack=stack, delay_us=delay_us)
            timer.resumes = self.sleepers.pop(key, None)
            return [timer]
        if kind == "x":
            self.closed.add(key // 2)
        return [self.add(record, "boot" if kind == "b" else "other", [])] if record.node else []

    def consume(self, record: Record) -> None:
        step, after = self.step, record.offset + record.length
        self.framing.update(frame.function for frame in self.frames[record.addresses])
        taken = self.receive(record, record.offset, after)
        is_next_at_hand = step.kind == "i" and step.object == record.object and after < step.offset + step.length
        if is_next_at_hand and record.object not in self.consumed_first:
            self.work_for(self.receive(record, after, after + 1))
        elif taken:
            self.work_for(taken)
        if taken and step.kind == "c":
            self.coroutines[step.object] = self.served[step.object] = taken[0]  # it now serves this message

    def continues_message(self, record: Record, stack: Frames) -> bool:
        """A header and its body come from different lines of one call."""
        sent = self.flows[record.object]
        if not sent or sent[-1].us != record.us or sent[-1] is not self.events[-1]:
            return False
        if record.node >= CLIENT_IDS:
            return sent[-1].line == self.line
        is_same_call = stack not in self.parts and stack[1:] == self.parts[0][1:]
        return self.last_action.kind == "W" and (record.peer >= CLIENT_IDS or is_same_call or not stack)

    def write(self, record: Record) -> None:
        stack, flow = self.frames[record.addresses], record.object
        if not self.continues_message(record, stack):
            causes = self.causes if record.node < CLIENT_IDS else []
            self.flows[flow].append(self.add(record, "message", causes, peer=record.peer, flow=flow))
            self.ends[flow].append(0)
            self.parts = []
        message = self.flows[flow][-1]
        message.data += bytes.fromhex(record.text)
        message.length += record.length
        message.end = self.ends[flow][-1] = record.offset + record.length
        self.parts.append(stack)

    def use_disk(self, record: Record) -> None:
        """What the node does next has waited for the disk."""
        operation, path, text = record.text.split("\t")
        event = self.add(record, "disk", self.causes, text=text, operation=operation, path=path,
                         fate="failed" if record.length else "")
        self.disk[record.number] = event
        self.causes = [event, *(each for each in self.causes if each.kind != "disk")]
        if self.step.kind == "r":
            self.armed[self.step.object] = (self.causes, record.us, ())

    def settle_fates(self, trace: list[Line]) -> None:
        """A message that has not arrived is lost if its connection has ended, and otherwise may still come."""
        off_until = {line.node: len(trace) if line.kind == "crash" else at  # a position in the trace
                     for at, line in enumerate(trace) if line.kind in ("crash", "start")}
        end_us = max(self.windows[-1][1], self.events[-1].us) if self.events else 0
        for message in (each for each in self.events if each.kind == "message"):
            arrival_us = message.us + message.delay_us
            if message.has_arrived:
                is_watched = any(first <= arrival_us < last - 5 * SHORT_US for first, last in self.windows)
                if is_watched and not message.receipt and not message.is_reply:
                    message.fate = "unread"
                elif message.delay_us > SHORT_US:
                    message.fate = "late"
            elif message.flow // 2 in self.closed or any(
                    off_until.get(node, -1) >= message.line for node in (message.node, message.peer)):
                message.fate = "lost"
            else:
                message.fate = "held" if end_us - message.us > SHORT_US else "on its way"

    def reply_to(self, request: Event) -> Event | None:
        """A client sends its next request only after the reply, or on a new connection."""
        return next((each for each in self.flows[request.flow ^ 1] if each.order > request.order), None)

    def follow(self, request: Event) -> tuple[list[Event], set[Event]]:
        """What a request caused until shortly after its reply, and those events for which the reply waited.

        Batches and queues mix requests, so the second may include events that another request caused."""
        reply = self.reply_to(request)
        needed: set[Event] = set()
        pending = [reply] if reply else []
        while pending:
            event = pending.pop()
            if event not in needed and event.order >= request.order:
                needed.add(event)
                pending += [*event.causes[:1], *filter(None, [event.resumes])]
        needed -= {each for each in needed
                   if each.kind == "message" and each is not reply and each.receipt not in needed}
        caused = {request}
        for event in self.events[request.order + 1:]:
            if event.us > (reply.us + SHORT_US if reply else request.us + 100 * SHORT_US):
                break
            # A coroutine belongs to the request that it serves, whoever wakes it.
            serves_another = event.resumes and event.resumes not in caused and event.kind != "receipt"
            if event.kind == "receipt" and event.causes[0] not in caused or event.is_reply and event is not reply:
                continue
            if event.is_echo:
                continue
            if event.resumes in caused or not serves_another and any(each in caused for each in event.causes):
                caused.add(event)
        needed |= {each for cause in needed for each in cause.effects if each.kind == "apply" and not each.is_echo}
        return sorted(caused | needed, key=lambda event: event.order), needed
