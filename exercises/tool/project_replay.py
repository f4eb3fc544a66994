"""Replays a failed run of the project, and adds its messages, timers and disk operations to the report, the trace
and the film."""
from __future__ import annotations

import collections
import re
from pathlib import Path
from typing import Hashable, Iterable, Iterator

from chapter import Trouble
from film_cluster import Exchange, Replay, Selection, exchanges_in
from film_panels import changes
from project_events import GROUP_SIZE, Event, Run
from project_grade import (TOPIC_ALWAYS_SHOWN, TRACE_BYTES_READ, Event as Line, Failure, Scenario,
                           describe as describe_lines, format_rounds, read_trace, save_film, select_history)
from project_labels import Sources, describe, is_visible, label_events, listing
from project_record import FOREVER_US, Window, record
from project_stalls import Finding, describe_ending, describe_finding, find_causes, key_of

STALL = re.compile(r'(for|within|After|in) \d+ s\b|(no reply|"UNAVAILABLE[^"]*"); expected|not answered|'
                   r"the program used")
MARGIN_US, LAST_US, LAST_LINES, STALL_US = 15_000, 1_500_000, 250, 5_000_000
RECORDS_AROUND, RECORDS_LAST, RECORDS_STALLED = 2_500, 60_000, 16_000
STALLED_CPU_S = 2
CHANGES_SHOWN, LAST_EVENTS_SHOWN, CHAIN_SHOWN, LOSSES_SHOWN, REPEATS_SHOWN = 8, 8, 14, 3, 6
ATTEMPTS, REQUESTS_FOLLOWED = 9, 3


def arguments_of(scenario: Scenario, seed: int, rounds: list[int] | None) -> list[str]:
    return [scenario.name, str(seed), *([] if rounds is None else [format_rounds(rounds)])]


def replay_of(program: Path, arguments: list[str], path: Path, trace: list[Line], exchanges: list[Exchange],
              windows: list[Window], **variables: int) -> Replay:
    recording = record(program, arguments, path, windows, **variables)
    run, sources = Run(recording), Sources(recording.folder)
    if not run.windows:
        raise Trouble("The replay ended before that moment.")
    run.settle_fates({line.node: at for at, line in enumerate(trace) if line.kind == "crash"})
    label_events(run.events, sources)
    return Replay(run, sources, exchanges)


def write_trace(path: Path, trace: list[Line], run: Run) -> None:
    """Inserts a line for each event, with its number as the topic."""
    added = [(each.line, 0, f"{'file' if each.kind == 'disk' else each.kind}\t{each.us // 1000}\t"
              f"{each.node if each.node < 100 else 0}\t#{each.number}\t{describe(each)}")
             for each in run.events if is_visible(each) and each.line < len(trace)]
    lines = [(at, 1, "\t".join(map(str, line)).replace("\n", "\v")) for at, line in enumerate(trace)]
    path.write_text("".join(f"{text}\n" for _, _, text in sorted(lines + added, key=lambda each: each[:2])))


def show_causes_of_changes(selection: Selection, run: Run, trace: list[Line], positions: Iterable[int]) -> None:
    """For a vote, the request for it; for a new leader, the votes."""
    moments = {(trace[at].node, run.line_us.get(at)) for at in positions}
    for event in run.events:
        if event.kind in ("receipt", "timer") and (event.node, event.us) in moments:
            selection.unfolded.update(event.ancestors(CHAIN_SHOWN // 2))
            selection.shown.update(event.effects)


class Investigation:
    """Chooses what to record, and then what to show."""

    def __init__(self, scenario: Scenario, failure: Failure) -> None:
        self.scenario, self.trace = scenario, read_trace(Path(failure.trace))
        trace = self.trace
        self.has_verdict = bool(trace) and trace[-1].kind == "failed"
        self.topic = trace[-1].topic if self.has_verdict else ""
        self.is_stall = bool(STALL.search(failure.message))
        self.culprit = next((line.node for line in trace if line.kind == "rule"), 0)
        self.selection = Selection({line[-1]: describe_lines(trace, line)
                                    for line in select_history(trace, self.topic)})
        if names := set(re.findall(r"\bT\d+", failure.message)):  # the transactions of a cycle
            own = [at for at, line in enumerate(trace) if line.topic in names and line.kind in ("reply", "unknown")]
            self.selection.lines = {at: trace[at].text for at in own[-40:]} or self.selection.lines
        self.exchanges = exchanges_in(trace)
        if self.is_stall:
            self.add_stall()
        else:
            self.add_summarized_requests()
        self.chosen = [each for each in self.exchanges if {each.sent, each.ended} & self.selection.lines.keys()]
        self.add_changes_and_losses()

    def add_stall(self) -> None:
        """Of the many attempts that got no reply, only the last one is shown."""
        good = [at for at, line in enumerate(self.trace) if line.kind == "reply"]
        self.last_good_ms = self.trace[good[-1]].ms if good else 0
        for at in list(self.selection.lines):
            if self.trace[at].kind in ("unknown", "send", "detail") or self.trace[at].kind == "reply" and (
                    at not in good[-1:] and self.trace[at].topic != TOPIC_ALWAYS_SHOWN):
                del self.selection.lines[at]
        self.selection.lines.update({at: self.trace[at].text for at in good[-1:]})

    def add_changes_and_losses(self) -> None:
        lines, trace = self.selection.lines, self.trace
        groups = {(node - 1) // GROUP_SIZE for node in ([self.culprit] if self.culprit else
                                                        [trace[at].node for at in lines] or [1])}
        first = 0 if self.culprit else min(lines, default=0)
        own = {at: change for at, change in changes(trace)
               if at >= first and (change["node"] - 1) // GROUP_SIZE in groups}
        # A node that is cut off starts one election after another. Only those that someone follows are of interest.
        self.changes = [at for at, after in zip(own, [*list(own)[1:], None]) if "election" not in own[at]["word"] or
                        (trace[after].ms if after else trace[-1].ms + self.is_stall * MARGIN_US) <=
                        trace[at].ms + MARGIN_US // 1000][-CHANGES_SHOWN:]
        crashes = {(trace[at].ms, trace[at].kind) for at in lines}
        losses = [at for at, line in enumerate(trace) if line.kind == "disk" and (line.ms, "crash") in crashes]
        lines.update({at: trace[at].text for at in self.changes + losses[-2 * LOSSES_SHOWN:]})

    def windows(self) -> list[Window]:
        trace = self.trace
        spans = [(trace[each.sent].ms, trace[each.ended or each.sent].ms) for each in self.chosen]
        spans += [(trace[at].ms, trace[at].ms) for at in self.selection.lines]
        spans += spans[:len(self.chosen)][-REQUESTS_FOLLOWED:] * 3  # windows that overlap add up their limits
        windows = [Window(first * 1000 - MARGIN_US // 3, last * 1000 + MARGIN_US, RECORDS_AROUND)
                   for first, last in spans]
        end_us = trace[-1].ms * 1000 + 999 if trace else 0
        if self.is_stall and not self.has_verdict:  # it ran out of CPU time
            return [*windows, Window(self.last_good_ms * 1000 - MARGIN_US, FOREVER_US, RECORDS_STALLED)]
        if self.is_stall:
            onset = Window(self.last_good_ms * 1000, end_us, 2 * RECORDS_AROUND)
            return [*windows, onset, Window(end_us - STALL_US, end_us, RECORDS_STALLED)]
        start_us = max(end_us - LAST_US, trace[-LAST_LINES].ms * 1000 - MARGIN_US if len(trace) > LAST_LINES else 0)
        is_timed = self.has_verdict or bool(trace) and trace[-1].kind == "frame"
        return [*windows, Window(start_us, end_us if is_timed else FOREVER_US, RECORDS_LAST)]

    def add_summarized_requests(self) -> None:
        """A note sums up requests that the report leaves out. Two kinds of them tend to matter: one that a power cut
        interrupted, and the slowest before the last note."""
        lines, trace = self.selection.lines, self.trace
        notes = sorted(at for at in lines if trace[at].kind == "note")
        quiet = {each.ended: each for each in self.exchanges if each.ended and trace[each.ended].kind == "detail"}
        crashes = [(at, trace[at].node) for at in lines if trace[at].kind == "crash"]
        added = [at for at, each in quiet.items()
                 if any(each.sent < cut < at and each.node == node for cut, node in crashes)]
        since = max([0, *(at for at in lines if notes and at < notes[-1])])
        added += sorted((at for at in quiet if notes and since < at < notes[-1] and quiet[at].reply),
                        key=lambda at: trace[at].ms - trace[quiet[at].sent].ms)[-1:]
        lines.update({at: trace[at].text for at in added})

    def show_requests(self, replay: Replay) -> None:
        """Follows the last write and the last few requests. Of a step that repeats, the first and the last remain."""
        own = [each for each in self.chosen if self.trace[each.sent].topic != TOPIC_ALWAYS_SHOWN and not self.is_stall]
        followed = [*[each for each in own if not each.request.startswith("GET ")][-1:], *own[-REQUESTS_FOLLOWED:]]
        announced = [each for each in replay.run.events if each.is_request and each.line - 1 in self.selection.lines and
                     self.trace[each.line - 1].kind == "note"]
        detailed = [*announced, *(replay.requests.get(each.sent) for each in followed)]
        for request in [*announced, *(replay.requests[each.sent] for each in own if each.sent in replay.requests)]:
            caused, needed = replay.run.follow(request)
            self.selection.unfolded.update(each for each in caused if each.kind == "disk" and each.fate)
            alike: dict[Hashable, list[Event]] = collections.defaultdict(list)
            for each in caused if request in detailed or self.scenario.nodes == 1 else []:
                if self.scenario.nodes == 1 or each.kind != "disk" and (each in needed or not needed):
                    alike[key_of(each), each.text].append(each)
            for events in alike.values():
                self.selection.shown.update(events if len(events) <= REPEATS_SHOWN else (events[0], events[-1]))

    def show_disks(self, run: Run) -> None:
        """The last operations before each power cut that is shown, and those of the next start."""
        starts = [at for at, line in enumerate(self.trace) if line.kind == "start"]
        is_explained = any(each.fate in ("undone", "torn") for each in self.selection.unfolded)
        for at in (at for at in self.selection.lines if self.trace[at].kind in ("crash", "start")):
            line = self.trace[at]
            own = [each for each in run.events if each.kind == "disk" and each.node == line.node]
            if line.kind == "crash":
                since = max([0, *(start for start in starts if start < at and self.trace[start].node == line.node)])
                lost = [each for each in own if since < each.line <= at and each.fate]
                self.selection.unfolded.update((lost[:1] + lost[1 - LOSSES_SHOWN:]) * (not is_explained))
            elif self.scenario.nodes == 1 or line.node == self.culprit:
                self.selection.unfolded.update(each for each in own if each.line > at and each.us // 1000 == line.ms and
                                               each.ancestors(4 * CHAIN_SHOWN)[0].kind == "boot")

    def show_end(self, replay: Replay) -> Iterator[str]:
        """For a broken rule or a crash: what that node was handling."""
        inputs = [each for each in replay.run.events if each.kind in ("receipt", "timer", "boot") and
                  each.node == (self.culprit or each.node) and (each.kind != "timer" or is_visible(each))]
        if not inputs or inputs[-1].us // 1000 < self.trace[-1].ms:
            return
        last = inputs[-1]
        own = [each for each in replay.run.events if is_visible(each) and last.node in (each.node, each.peer) and
               not (each.is_request or each.is_reply)]
        chain = [each for each in last.ancestors(CHAIN_SHOWN) + last.descendants(CHAIN_SHOWN)[1:] if is_visible(each)]
        self.selection.shown.update(own[-LAST_EVENTS_SHOWN:])
        self.selection.unfolded.update(chain)
        if last.kind != "boot":
            self.selection.marks[last.causes[0] if last.kind == "receipt" else last] = (
                f"Node {last.node} fails while it handles this")
            yield from listing([each for each in chain if each.kind != "disk"][-LAST_EVENTS_SHOWN:], replay.sources)
            if ending := describe_ending(last, replay.sources):
                yield from (f"    The last branches that node {last.node} takes:", *ending)

    def show_stall(self, replay: Replay) -> list[Finding]:
        def last_attempts(exchanges: list[Exchange]) -> list[Event]:
            return [replay.requests[each.sent] for each in exchanges if each.sent in replay.requests and
                    self.topic in ("", self.trace[each.sent].topic) and
                    (each.ended is None or self.trace[each.ended].kind != "reply")][-ATTEMPTS:]

        attempts = last_attempts([each for each in self.exchanges if each.ended]) or last_attempts(self.exchanges)
        findings = find_causes(replay.run, attempts)
        for finding in findings:
            self.selection.unfolded.update(finding.events)
            if finding.events:
                self.selection.marks[finding.events[0]] = finding.title
            self.selection.marks.update({each: "Its receiver sends nothing" for each in finding.unanswered})
        return findings

    def select(self, replay: Replay) -> dict[str, list[str]]:
        """Completes the selection, and returns sections for the report."""
        self.show_requests(replay)
        show_causes_of_changes(self.selection, replay.run, self.trace, self.changes)
        self.show_disks(replay.run)
        if self.is_stall:
            return {each.title: describe_finding(each, replay.sources) for each in self.show_stall(replay)}
        if self.culprit or not self.has_verdict:
            return {"What led to it": list(self.show_end(replay))}
        lost = [each for each in replay.run.events
                if each.fate in ("undone", "torn") and each in self.selection.unfolded]
        return {"Writes that did not survive": list(listing(lost[-LOSSES_SHOWN:], replay.sources))}


def add_replay(program: Path, scenario: Scenario, failure: Failure, command: str) -> dict[str, list[str]]:
    """Rewrites the trace and the film, and returns sections for the report. `command` repeats the run as a film."""
    is_cut = "printed or logged more than" in failure.message or Path(failure.trace).stat().st_size > TRACE_BYTES_READ
    if not failure.film or is_cut:  # a program that is blocked has no film
        return {}
    try:
        case, path = Investigation(scenario, failure), Path(failure.trace)
        replay = replay_of(program, arguments_of(scenario, failure.seed, failure.rounds), path, case.trace,
                           case.exchanges, case.windows(), CAIRN_RECORD_CPU_S=STALLED_CPU_S * case.is_stall)
        sections = case.select(replay)
        messages = save_film(path, scenario, failure, case.trace, case.selection, replay, command)
        write_trace(path, case.trace, replay.run)
    except Exception as error:  # the labels are guessed from any C source, and must never cost the verdict
        reason = str(error) if isinstance(error, Trouble) else f"The tool has failed: {error!r}"
        return {"The trace and the film have no messages": [f"  {line}" for line in reason.splitlines()[-5:]]}
    if messages != failure.film:
        sections["A film of their messages"] = [f"  {messages}"]
    return sections
