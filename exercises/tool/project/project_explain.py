"""Explains a failure of the project: shrinks its faults, and selects the lines of its trace that show the cause."""
from __future__ import annotations

import collections
import re
from pathlib import Path
from typing import Iterator

from project.project_grade import KINDS_BY_STATUS, Failure, Scenario, execute, run_seed, select_requests, topic_of
from project.project_trace import FAULTS, RUNAWAYS, Kind, Line, exchanges_in, group_of, last_line, read_trace

SHRINK_RUNS, SHRINK_TRACE_BYTES = 60, 90_000_000  # limits that do not depend on the machine's speed
SHRINK_CPU_S = 5  # for one run. A storm of messages takes longer, and shrinking it would take minutes.
LINES_PER_NODE, NODE_LINES, DISK_LINES, ENTRIES_PER_VERB, ENTRIES = 3, 10, 4, 4, 16
RECENT_MS = 2000
STAGE_WITH_TRANSACTIONS = 6  # from here on, a request need not appear in the log as it was sent
KEY = re.compile(r"[a-z]+\d+(?:-\d+)?\b")  # what most of the grader's keys look like in a learner's entries


def smaller_lists(rounds: list[int]) -> Iterator[list[int]]:
    """The last round is where it failed, so its neighbours alone are tried first. Then ever smaller pieces go."""
    yield from (rounds[len(rounds) - count:] for count in range(7) if count < len(rounds))
    size = len(rounds) // 2
    while size > 0:
        yield from (rounds[:at] + rounds[at + size:] for at in range(0, len(rounds), size))
        size //= 2


def signature_of(end: Line) -> tuple[object, ...]:
    """What two runs share if they fail in the same way."""
    return end.kind, "start" in end.fields, *(end.fields.get(name) for name in ("kind", "check", "rule"))


def shrink(program: Path, scenario: Scenario, failure: Failure) -> tuple[Failure, str]:
    """Delta debugging on the rounds of faults. Returns a run that fails in the same way, and a line that says so."""
    def rounds_in(path: Path) -> list[int]:
        return [int(number) for number in re.findall(rb"^round\t\d+\t0\t\t(\d+)$", path.read_bytes(), re.M)]

    trace = program.with_name("shrink.trace")
    original = rounds = rounds_in(Path(failure.trace))
    verdict = last_line(Path(failure.trace))
    if failure.rounds is not None or verdict.kind not in ("failed", "frame") or failure.kind in RUNAWAYS:
        return failure, ""
    tried: list[list[int]] = []
    written = 0
    while len(tried) < SHRINK_RUNS and written < SHRINK_TRACE_BYTES:
        attempt = next((each for each in smaller_lists(rounds) if each not in tried), None)
        if attempt is None:
            break
        tried.append(attempt)
        if execute(program, scenario, failure.seed, trace, attempt, SHRINK_CPU_S) in KINDS_BY_STATUS:
            break
        written += trace.stat().st_size
        end = last_line(trace)
        if end.fields.get("kind") == Kind.STORM:
            break
        if signature_of(end) == signature_of(verdict):
            rounds = rounds_in(trace)
    if rounds == original:
        return failure, ""
    # A program that reads uninitialized memory may not fail again.
    shrunk = run_seed(program, scenario, failure.seed, rounds) or run_seed(program, scenario, failure.seed)
    return shrunk or failure, f"Shrunk from {len(original)} rounds of faults to {len(rounds)}."


def timed(line: Line, text: str) -> str:
    return f"{line.ms / 1000:8.3f} s  {text}"


def command_in(applied: Line) -> str:
    return re.sub(r"ONCE \S+ \d+ ", "", applied.fields["command"])


def verb_of(command: str) -> str:
    return " ".join([word for word in re.findall(r"\b[A-Z]{2,}\b", command) if word != "ONCE"][:2])


def describe_change(old: Line | None, state: Line) -> str | None:
    new = state.fields
    if not old or any(old.fields[name] != new[name] for name in ("role", "term", "vote")):
        vote = f", has voted for node {new['vote']}" if state.number("vote") not in (0, state.node) else ""
        return f"{new['role']} in term {new['term']}{vote}; its log ends at {new['last']}"
    if old.fields["snapshot"] != new["snapshot"]:
        return f"has a new snapshot up to entry {new['snapshot']}; its log ends at {new['last']}"
    if state.number("last") < old.number("last"):
        return f"cuts its log from {old.number('last')} entries to {new['last']}"
    return None


class Case:
    """A failure, and what its trace says about it. The methods named *_lines make sections of the report."""

    def __init__(self, program: Path, scenario: Scenario, failure: Failure) -> None:
        self.program, self.scenario, self.failure = program, scenario, failure
        self.trace = read_trace(Path(failure.trace))
        self.end = last_line(Path(failure.trace))
        self.topic = topic_of(self.end, scenario)
        self.exchanges = exchanges_in(self.trace)
        if failure.transactions:
            self.requests = [at for at, line in enumerate(self.trace) if line.topic in failure.transactions]
        else:
            self.requests = sorted(select_requests(self.trace, self.topic))
        self.since_ms = self.trace[self.requests[0]].ms if self.requests else self.end.ms - RECENT_MS
        self.entries = self.select_entries()
        self.numbers: dict[int, int] = {}  # of the events that applied them, by position; set by a replay
        self.states: dict[int, Line] = {}  # the last reports of the running nodes
        self.changes: list[tuple[Line | None, Line]] = []  # each report, after the one before it since the start
        for line in self.trace:
            if line.kind == "crash":
                self.states.pop(line.node, None)
            elif line.kind == "state":
                self.changes.append((self.states.get(line.node), line))
                self.states[line.node] = line
        known = [failure.node] if failure.node else [self.trace[at].node for at in self.entries]
        self.groups = set(map(group_of, known or range(1, scenario.nodes + 1)))

    def lines_of(self, kind: str, node: int) -> list[Line]:
        return [line for line in self.trace if line.kind == kind and line.node == node]

    def names_key(self, text: str) -> bool:
        return any(key in text and re.search(rf"(?<![a-z0-9]){re.escape(key)}(?![\w-])", text)
                   for key in self.failure.keys)

    def select_entries(self) -> list[int]:
        """The entry at fault and its neighbours, or else the last entries of each verb that name a key at fault. An
        entry without a key, such as a decision, is added if it has the first argument of one of those."""
        applied = [(at, line) for at, line in enumerate(self.trace) if line.kind == "applied"]
        if entry := self.end.number("entry"):
            own = {line.number("entry"): at for at, line in applied
                   if group_of(line.node) == group_of(self.failure.node)}
            if "other_node" in self.end.fields and entry in own:  # the replies differ, so the key's history matters
                keys = set(KEY.findall(command_in(self.trace[own[entry]]))[:1])
                related = [at for index, at in own.items()
                           if index < entry and keys.intersection(KEY.findall(command_in(self.trace[at])))]
                return [*related[1 - ENTRIES_PER_VERB:], own[entry]]
            return [at for index, at in own.items() if abs(index - entry) <= 1]
        if self.failure.transactions and self.requests:
            applied = [(at, line) for at, line in applied if self.requests[0] < at < self.requests[-1]]
        latest: dict[str, dict[object, int]] = collections.defaultdict(dict)
        arguments: set[str] = set()
        for at, line in applied:
            command = command_in(line)
            argument = re.findall(r"[A-Z] (\d+)", command)[:1]
            if self.names_key(command) or not KEY.search(command) and arguments.intersection(argument):
                arguments.update(argument)
                latest[verb_of(command)][group_of(line.node), line.fields["command"]] = at
        return sorted(at for each in latest.values() for at in sorted(each.values())[-ENTRIES_PER_VERB:])[-ENTRIES:]

    def entry_lines(self) -> list[str]:
        lines = []
        for at in self.entries:
            number = f"#{self.numbers[at]:<7} " if at in self.numbers else ""
            lines.append(timed(self.trace[at], number + self.trace[at].text[:150]))
        return lines + self.unlogged_reply_lines()

    def unlogged_reply_lines(self) -> list[str]:
        """Says so if a wrong reply did not come from the log, in a program whose log holds the requests as text."""
        if self.failure.kind not in (Kind.WRONG_REPLY, Kind.BAD_HISTORY) or not self.failure.keys:
            return []
        answered = [each for each in self.exchanges if each.reply and each.ended in self.requests]
        commands = [(at, line.fields["command"]) for at, line in enumerate(self.trace) if line.kind == "applied"]
        is_text = any(command.startswith('"ONCE ') for _, command in commands)
        if not answered or not is_text or self.scenario.stage >= STAGE_WITH_TRANSACTIONS:
            return []
        last = max(answered, key=lambda each: each.ended or 0)
        if any(at > last.sent and last.request in command for at, command in commands):
            return []
        return [f'  No entry for "{last.request}" was applied while the client waited. Node {last.node} has answered '
                "without the log,", "  or with the reply to another request."]

    def transaction_lines(self) -> list[str]:
        """A history that is not serializable is found at the end of the run. This goes back to its transactions."""
        if not self.failure.transactions or not self.requests:
            return []
        own = {each.ended for each in self.exchanges if each.sent in self.requests and
               (each.request.startswith(("BEGIN", "COMMIT")) or self.names_key(each.request))}
        span = range(self.requests[0], self.requests[-1] + 1)
        lines = [self.trace[at] for at in span if at in own or self.trace[at].kind in FAULTS]
        return [timed(line, f"{line.topic}: {line.text}" if line.topic else line.text) for line in lines[-20:]]

    def node_lines(self) -> list[str]:
        """Each node gets a share, so that one that is cut off and keeps campaigning does not hide the others."""
        texts = [(line, " ".join(line.text.replace(f" node={line.node}", "", 1).split())[:140])
                 for line in self.trace if line.kind == "log" and "author" not in line.fields]
        if len(self.groups) == 1:
            texts += [(new, text) for old, new in self.changes if (text := describe_change(old, new))]
        positions = {id(line): at for at, line in enumerate(self.trace)}
        by_node = collections.defaultdict(list)
        for line, text in texts:
            if group_of(line.node) in self.groups and line.ms >= self.since_ms - RECENT_MS:
                by_node[line.node].append((positions[id(line)], timed(line, f"node {line.node}: {text}")))
        shown = [pair for own in by_node.values() for pair in sorted(own)[-LINES_PER_NODE:]]
        return [text for _, text in sorted(shown)[-NODE_LINES:]]

    def state_lines(self) -> list[str]:
        lines = []
        for node, state in sorted({new.node: new for _, new in self.changes}.items()):
            if group_of(node) in self.groups:
                facts = "{role} in term {term}, log up to {last} (term {last_term}), commit {commit}"
                facts += ", snapshot up to {snapshot}" if state.number("snapshot") else ""
                facts += "" if node in self.states else "; has lost power since"
                lines.append(f"  node {node}: {facts.format(**state.fields)}")
        return lines

    def working_groups(self) -> set[int]:
        """Those with a leader, in which every running node has committed all that the group had a while ago."""
        working = set()
        for group in set(map(group_of, self.states)):
            members = [state for state in self.states.values() if group_of(state.node) == group]
            earlier = {new.node: new.number("last") for _, new in self.changes
                       if group_of(new.node) == group and new.ms < self.end.ms - RECENT_MS}
            if any(state.fields["role"] == "leader" for state in members) and (
                    min(state.number("commit") for state in members) >= max([1, *earlier.values()])):
                working.add(group)
        if not self.changes and any(line.kind == "reply" and line.ms > self.end.ms - RECENT_MS for line in self.trace):
            return self.groups  # without reports, replies are the only sign
        return working

    def undone(self) -> list[Line]:
        """An operation that a power cut interrupts is not synced in any program. One that had time to be is suspect."""
        losses = [line for line in self.trace if line.number("unsynced_ms") > 0]
        if self.failure.node:
            return [line for line in losses if line.node == self.failure.node and self.is_recovering()][-DISK_LINES:]
        return [line for line in losses if line.ms >= self.since_ms][-DISK_LINES:]

    def undone_lines(self) -> list[str]:
        return [timed(line, f"node {line.node}: {line.text}") for line in self.undone()]

    def step_at_fault(self) -> tuple[int, int] | None:
        """Known only from a broken rule that one step teaches, or from a rename that a power cut undid."""
        if self.scenario.stage >= 4 and any(line.fields["operation"] == "rename" for line in self.undone()):
            return 4, 2
        steps = [line.topic for line in self.trace if line.kind == "rule" and line.topic]
        return (int(steps[0][0]), int(steps[0][2])) if steps else None

    def is_recovering(self) -> bool:
        """Whether the node at fault has failed in a restart, or in its first report after one."""
        restarts = self.lines_of("start", self.failure.node)[1:]
        return bool(restarts) and restarts[-1].ms == self.end.ms
