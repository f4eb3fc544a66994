"""Arranges the lines that ran for an event as a call tree, with the handler first."""
from __future__ import annotations

import collections
import math
import re
import statistics
import textwrap
from dataclasses import dataclass, field
from typing import Iterator, Sequence

from project.project_events import Event, Run
from project.project_labels import Sources
from project.project_record import Blocks, Frame, Frames

ROUTINE_SHARE = 0.95  # a line that runs for so many of all messages only dispatches them
FUNCTION_LINES_MAX, DISPATCHER_LINES_MAX, FOCUS_FRAMES, LINE_WIDTH = 24, 10, 3, 124
# Functions that save or load state are recognized by a word of their name.
PERSISTENCE = re.compile(r"(^|_)(save|load|restore|snapshot|persist|recover|replay|(de)?seriali[sz]e|(en|de)code)")


@dataclass(eq=False)
class Call:
    """All calls of one function. They appear below the line that made the first."""
    function: str
    site: Frame | None = None
    lines: set[Frame] = field(default_factory=set)
    callees: list[Call] = field(default_factory=list)

    def walk(self, depth: int = 0) -> Iterator[tuple[int, Call]]:
        yield depth, self
        for callee in self.callees:
            yield from callee.walk(depth + 1)

    def contains(self, calls: set[Call]) -> bool:
        return any(each in calls for _, each in self.walk())

    def outline(self, depth: int = 0) -> Iterator[tuple[int, Frame]]:
        """Its lines and those of its callees, each with its depth."""
        for line in sorted(self.lines):
            yield depth, line
            for callee in self.callees:
                if callee.site == line:
                    yield from callee.outline(depth + 1)


def wrapped(text: str, prefix: str) -> list[str]:
    width = max(LINE_WIDTH, len(prefix) + LINE_WIDTH // 2)
    return textwrap.wrap(text, width, initial_indent=prefix, subsequent_indent=" " * len(prefix),
                         break_long_words=False, break_on_hyphens=False)


def count_blocks(events: Sequence[Event]) -> collections.Counter[Frame]:
    """For how many of the events each block ran."""
    return collections.Counter(start for event in events for start in event.starts)


class Calls:
    def __init__(self, run: Run, sources: Sources) -> None:
        self.sources, self.framing, events = sources, run.framing, run.events
        self.counts = count_blocks(events)
        messages = [each for each in events if each.is_within_group and each.receipt]
        handled = count_blocks([each.receipt for each in messages if each.receipt])
        self.routine: set[Frame] = set()
        if len({each.word for each in messages}) > 1:
            self.routine = {start for start, count in handled.items() if count >= ROUTINE_SHARE * len(messages)}
        self.dispatchers = {start.function for start in self.routine}
        if messages or any(each.kind == "boot" and each.line > 1 for each in events):
            self.dispatchers |= run.framing  # a test with one node and no restart may well be about framing
        self.printed: set[Frame] = set()  # a report does not repeat a function's lines

    def rarity(self, event: Event) -> int:
        """How often its rarest line ran."""
        return min(self.counts[start] for start in event.starts)

    def tree(self, paths: Sequence[Blocks], stopped_at: Frames = ()) -> list[Call]:
        """`stopped_at` is the call stack at which the last path ends, if that is within a block."""
        calls: dict[tuple[str, str], Call] = {}
        for start, site in dict.fromkeys(block for path in paths for block in path):
            if start in self.routine or start.function in self.sources.transport:
                continue
            call = calls.setdefault((start.path, start.function), Call(start.function))
            call.lines.update(self.sources.lines_of_block(start, stopped_at))
            if site and not call.site and site.function not in self.sources.transport:
                caller = calls.setdefault((site.path, site.function), Call(site.function))
                if not call.contains({caller}):  # recursion
                    call.site = self.sources.start_of_statement(site)
                    caller.lines.add(call.site)
                    caller.callees.append(call)
        roots = [self.handler_in(call) for call in calls.values() if not call.site]
        return [root for root in roots if self.does_work(root)] or [root for root in roots if root.lines]

    def is_dispatcher(self, call: Call) -> bool:
        return call.function in self.dispatchers and len(call.lines) <= DISPATCHER_LINES_MAX

    def does_work(self, call: Call) -> bool:
        return any(each.lines and not self.is_dispatcher(each) for _, each in call.walk())

    def handler_in(self, call: Call) -> Call:
        """Skips the functions that only dispatch."""
        handlers = [callee for callee in call.callees if self.does_work(callee)]
        return self.handler_in(handlers[0]) if self.is_dispatcher(call) and len(handlers) == 1 else call

    def rank(self, call: Call, depth: int) -> float:
        """Lower is more interesting: code that runs rarely, is near the handler, and makes decisions."""
        logarithms = [math.log10(self.counts[line]) for line in call.lines if line in self.counts]
        frequency = statistics.fmean(logarithms or [0])
        decides = any(self.sources.statement(line).startswith(("if", "for", "while")) for line in call.lines)
        return frequency + min(depth, 3) / 5 + (0 if decides else 0.7) + (2 if call.function in self.framing else 0)

    def choose_unfolded(self, roots: list[Call], room: int, focus: Frames) -> set[Call]:
        """The handlers, and as many others as there is room for. The innermost functions of `focus` come first."""
        stack = [frame.function for frame in focus[:FOCUS_FRAMES]]
        ranks: dict[Call, float] = {}
        for root in roots:
            for depth, call in root.walk():
                is_wiring = call.function == "node_start" and call.callees
                if call.function in stack:
                    ranks[call] = stack.index(call.function) - len(stack)
                elif call.lines - self.printed and not is_wiring and not self.sources.is_utility(call.function):
                    ranks[call] = self.rank(call, depth) + (0 if root is roots[0] else 0.5)
        unfolded = {root for root in roots if root in ranks and root.function not in self.framing}
        for call in sorted(ranks, key=lambda each: ranks[each]):
            if room > 0 and call not in unfolded:
                unfolded.add(call)
                room -= min(len(call.lines), FUNCTION_LINES_MAX)
        return unfolded

    def names_in(self, call: Call) -> list[str]:
        return [each.function for _, each in call.walk() if each.lines and not self.sources.is_utility(each.function)]

    def describe_call(self, call: Call, unfolded: set[Call], indent: str) -> Iterator[str]:
        if not call.contains(unfolded):
            names = self.names_in(call)
            if names and (len(names) > 1 or call.site not in self.printed):
                yield from wrapped(f"{', '.join(names)})", f"{indent}(")
            return
        chain = [call.function]  # folded functions that call only the next one
        while call not in unfolded:
            inner = [each for each in call.callees if each.contains(unfolded) or self.names_in(each)]
            if len(inner) != 1:
                break
            call = inner[0]
            chain.append(call.function)
        yield f"{indent}{' > '.join(chain)}, in {min(call.lines).file}"
        by_rarity = sorted(call.lines, key=lambda line: (self.counts[line], line))
        shown = by_rarity[:FUNCTION_LINES_MAX] if call in unfolded else []
        self.printed.update(shown)
        for line in sorted(call.lines):
            if line in shown:
                yield from wrapped(self.sources.statement(line), f"{indent}{line.line:>4}  ")
            for callee in call.callees:
                if callee.site == line:
                    yield from self.describe_call(callee, unfolded, indent + ("      " if shown else "  "))
        if 0 < len(shown) < len(call.lines):
            yield f"{indent}      (the film has the {len(call.lines) - len(shown)} other lines that ran)"

    def describe(self, paths: Sequence[Blocks], room: int, stopped_at: Frames = (), focus: Frames = (),
                 with_persistence: bool = False) -> list[str]:
        """For the terminal: about `room` source lines. The other functions are only named. `focus` is the call stack
        of the write, message or timer that the reader should look at. `with_persistence` adds all functions that save
        or load state: what one of them omits leaves no rare line to rank it by."""
        roots = self.tree(paths, stopped_at)
        unfolded = self.choose_unfolded(roots, room, stopped_at or focus)
        if with_persistence:
            unfolded |= {call for root in roots for _, call in root.walk()
                         if PERSISTENCE.search(call.function) and call.lines - self.printed}
        return [f"      {line}" for root in roots for line in self.describe_call(root, unfolded, "")]
