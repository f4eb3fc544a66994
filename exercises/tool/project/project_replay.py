"""Replays a failed run of the project, and selects the messages, timers and disk operations for its film."""
from __future__ import annotations

import collections
from pathlib import Path
from typing import Hashable, Iterable

from common.chapter import Trouble
from films.film_cluster import Replay, Selection
from films.film_panels import changes
from project.project_events import Event, Run
from project.project_explain import Case
from project.project_grade import (TOPIC_ALWAYS_SHOWN, Scenario, describe as describe_lines, format_rounds, own_frames,
                                   select_history)
from project.project_labels import Sources, describe, is_visible, label_events
from project.project_moments import find_moments
from project.project_record import FOREVER_US, Window, record
from project.project_stalls import key_of
from project.project_trace import RUNAWAYS, Exchange, Kind, Line, format_line, group_of

MARGIN_US, LAST_US, LAST_LINES, STALL_US = 15_000, 1_500_000, 250, 5_000_000
RECORDS_AROUND, RECORDS_LAST, RECORDS_STALLED = 2_500, 60_000, 16_000
STALLED_CPU_S = 2
CHANGES_SHOWN, CHAIN_SHOWN, LOSSES_SHOWN, REPEATS_SHOWN = 8, 14, 3, 6
REQUESTS_FOLLOWED = 3


def arguments_of(scenario: Scenario, seed: int, rounds: list[int] | None) -> list[str]:
    return [scenario.name, str(seed), *([] if rounds is None else [format_rounds(rounds)])]


def replay_of(program: Path, arguments: list[str], path: Path, trace: list[Line], exchanges: list[Exchange],
              windows: list[Window], **variables: int) -> Replay:
    recording = record(program, arguments, path, windows, **variables)
    run, sources = Run(recording), Sources(recording.folder)
    if not run.windows:
        raise Trouble("The replay ended before that moment.")
    run.settle_fates(trace)
    label_events(run.events, sources)
    return Replay(run, sources, exchanges)


def write_trace(path: Path, trace: list[Line], run: Run) -> None:
    """Inserts a line for each event, with its number as the topic."""
    added = [(each.line, 0, f"{'file' if each.kind == 'disk' else each.kind}\t{each.us // 1000}\t"
              f"{each.node if each.node < 100 else 0}\t#{each.number}\t{describe(each)}")
             for each in run.events if is_visible(each) and each.line < len(trace)]
    lines = [(at, 1, format_line(line)) for at, line in enumerate(trace)]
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

    def __init__(self, case: Case) -> None:
        self.case, self.scenario, self.trace, self.exchanges = case, case.scenario, case.trace, case.exchanges
        trace, failure = case.trace, case.failure
        self.is_stall = failure.kind == Kind.NO_PROGRESS or failure.kind in RUNAWAYS
        self.culprit = 0 if self.is_stall else failure.node
        self.stack = tuple(own_frames(case.program, trace))  # of a crash
        self.moments = find_moments(case)
        self.described: set[Event] = set()  # those whose code the report has shown
        self.followed: list[Event] = []  # the requests whose way is shown
        self.selection = Selection({line[-1]: describe_lines(trace, line)
                                    for line in select_history(trace, case.topic)})
        if failure.transactions:
            own = [at for at in case.requests if trace[at].kind in ("reply", "unknown")]
            self.selection.lines = {at: trace[at].text for at in own[-40:]} or self.selection.lines
        if self.is_stall:
            self.add_stall()
        else:
            self.add_summarized_requests()
        self.chosen = [each for each in self.exchanges if {each.sent, each.ended} & self.selection.lines.keys()]
        self.add_changes_and_losses()
        self.replay = replay_of(case.program, arguments_of(case.scenario, failure.seed, failure.rounds),
                                Path(failure.trace), trace, self.exchanges, self.windows(),
                                CAIRN_RECORD_CPU_S=STALLED_CPU_S if self.is_stall else 0)
        self.show_requests(self.replay)
        show_causes_of_changes(self.selection, self.replay.run, trace, self.changes)
        self.show_disks(self.replay.run)
        case.numbers = {each.line: each.number for each in self.replay.run.events
                        if each.kind == "apply" and not each.is_echo}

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
        groups = set(map(group_of, [self.culprit] if self.culprit else [trace[at].node for at in lines] or [1]))
        first = 0 if self.culprit else min(lines, default=0)
        own = {at: change for at, change in changes(trace)
               if at >= first and group_of(change["node"]) in groups}
        # A node that is cut off starts one election after another. Only those that someone follows are of interest.
        end_us = FOREVER_US if self.is_stall or not trace else trace[-1].ms * 1000
        next_us = [trace[at].ms * 1000 for at in own][1:] + [end_us]
        followed = {at for at, us in zip(own, next_us) if us <= trace[at].ms * 1000 + MARGIN_US}
        self.changes = [at for at in own if at in followed or "election" not in own[at]["word"]][-CHANGES_SHOWN:]
        crashes = {(trace[at].ms, trace[at].kind) for at in lines}
        losses = [at for at, line in enumerate(trace) if line.kind == "disk" and (line.ms, "crash") in crashes]
        lines.update({at: trace[at].text for at in self.changes + losses[-2 * LOSSES_SHOWN:]})

    def windows(self) -> list[Window]:
        trace = self.trace
        spans = [(trace[each.sent].ms, trace[each.ended or each.sent].ms) for each in self.chosen]
        spans += [(trace[at].ms, trace[at].ms) for at in self.selection.lines]
        spans += [(trace[at].ms, trace[at].ms) for at in self.case.entries]
        # Windows that overlap add up their limits.
        spans += [(trace[each.sent].ms, trace[each.ended or each.sent].ms) for each in self.followed_requests()] * 3
        spans += [(moment.us // 1000 - MARGIN_US // 1000, moment.us // 1000) for moment in self.moments] * 3
        windows = [Window(first * 1000 - MARGIN_US // 3, last * 1000 + MARGIN_US, RECORDS_AROUND)
                   for first, last in spans]
        end_us = trace[-1].ms * 1000 + 999 if trace else 0
        if self.case.failure.kind in RUNAWAYS:
            return [*windows, Window(self.last_good_ms * 1000 - MARGIN_US, FOREVER_US, RECORDS_STALLED)]
        if self.is_stall:
            onset = Window(self.last_good_ms * 1000, end_us, 2 * RECORDS_AROUND)
            # A busy cluster fills the window early, so it begins with an attempt.
            sent_us = [trace[each.sent].ms * 1000 for each in self.attempts()]
            start_us = next((us for us in sent_us if us >= end_us - STALL_US), max(sent_us, default=0))
            is_recent = start_us >= end_us - 3 * STALL_US
            return [*windows, onset, Window(start_us if is_recent else end_us - STALL_US, end_us, 2 * RECORDS_STALLED)]
        start_us = max(end_us - LAST_US, trace[-LAST_LINES].ms * 1000 - MARGIN_US if len(trace) > LAST_LINES else 0)
        is_timed = self.case.end.kind in ("failed", "frame")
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

    def own_requests(self) -> list[Exchange]:
        return [each for each in self.chosen if self.trace[each.sent].topic != TOPIC_ALWAYS_SHOWN and not self.is_stall]

    def followed_requests(self) -> list[Exchange]:
        """The last write and the last few requests. Of transactions, the commits and the reads of keys at fault."""
        own = self.own_requests()
        if self.case.failure.transactions:
            return [each for each in own if each.request == "COMMIT" or
                    each.request.startswith("GET ") and self.case.names_key(each.request)][-2 * REQUESTS_FOLLOWED:]
        writes = [each for each in own if not each.request.startswith(("GET ", "SELECT "))]
        return writes[-1:] + own[-REQUESTS_FOLLOWED:]

    def attempts(self) -> list[Exchange]:
        """The requests on the topic of a stall that were not served, or else those that are still open or were late."""
        own = [each for each in self.exchanges if self.case.topic in ("", self.trace[each.sent].topic)]
        failed = [each for each in own if each.ended and
                  (each.reply is None or each.reply.startswith(("UNAVAILABLE", "ABORTED")))]
        late = [each for each in own[-1:] if each.ended in self.case.requests[-1:]]
        return failed or [each for each in own if not each.ended] or late

    def show_requests(self, replay: Replay) -> None:
        """Of a step that repeats, the first and the last remain."""
        own, followed = self.own_requests(), self.followed_requests()
        announced = [each for each in replay.run.events if each.is_request and each.line - 1 in self.selection.lines and
                     self.trace[each.line - 1].kind == "note"]
        self.followed = announced + [replay.requests[each.sent] for each in followed if each.sent in replay.requests]
        for request in [*announced, *(replay.requests[each.sent] for each in own if each.sent in replay.requests)]:
            caused, needed = replay.run.follow(request)
            self.selection.unfolded.update(each for each in caused if each.kind == "disk" and each.fate)
            alike: dict[Hashable, list[Event]] = collections.defaultdict(list)
            for each in caused if request in self.followed or self.scenario.nodes == 1 else []:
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
                if not is_explained:
                    self.selection.unfolded.update(lost[:1], lost[1 - LOSSES_SHOWN:])
            elif self.scenario.nodes == 1 or line.node == self.culprit:
                self.selection.unfolded.update(each for each in own if each.line > at and each.us // 1000 == line.ms and
                                               each.ancestors(4 * CHAIN_SHOWN)[0].kind == "boot")
