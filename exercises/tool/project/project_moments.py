"""Finds the earlier turns that bear on a failure, such as the node's last snapshot or restart."""
from __future__ import annotations

from typing import NamedTuple

from project.project_explain import RECENT_MS, Case
from project.project_grade import execute
from project.project_trace import Kind, Line, group_of, last_line


class Moment(NamedTuple):
    us: int
    node: int
    text: str


def last_of(lines: list[Line], text: str = "") -> list[Moment]:
    """`text` may name the line's node and fields. It defaults to the line's own."""
    return [Moment(line.number("us"), line.node, text.format(node=line.node, **line.fields) or line.text)
            for line in lines[-1:]]


def changes_of(case: Case, *names: str) -> list[Line]:
    """The reports in which one of these fields changed, other than by a restart."""
    return [new for old, new in case.changes if old and any(old.fields[name] != new.fields[name] for name in names)]


def last_restart(case: Case, node: int) -> list[Moment]:
    return last_of(case.lines_of("start", node)[1:], "node {node} restarts")


def last_snapshot(case: Case, node: int, until_us: float = float("inf")) -> list[Moment]:
    """Where the node got it, and before that where it was taken, if that was on another node."""
    snapshots = [line for line in changes_of(case, "snapshot")
                 if group_of(line.node) == group_of(node) and line.number("us") <= until_us]
    own = [line for line in snapshots if line.node == node]
    if not own:
        return []
    first = next(line for line in snapshots if line.number("snapshot") == own[-1].number("snapshot"))
    text = "node {node} has a new snapshot, up to entry {snapshot}"
    return list(dict.fromkeys(last_of([first], text) + last_of(own, text)))


def last_load(case: Case, node: int) -> list[Moment]:
    """Where the node's state machine last continued from a snapshot, and where that snapshot was taken."""
    loads = last_of(case.lines_of("skipped", node))
    snapshots = last_snapshot(case, node, loads[0].us) if loads else []
    if not snapshots:
        return loads
    # The grader notices a load only at the next entry, which may be many turns later.
    starts = [line for line in case.lines_of("start", node) if line.number("us") <= loads[0].us]
    return [snapshots[0], max(snapshots + last_of(starts, "node {node} restarts from that snapshot"))]


def unreadable_write(case: Case) -> list[Moment]:
    """See grader/checks/recovery.c."""
    trace = case.program.with_name("bisect.trace")
    execute(case.program, case.scenario, case.failure.seed, trace, case.failure.rounds,
            CAIRN_BISECT_START=case.end.fields["start"])
    found = last_line(trace)
    return last_of([found]) if found.kind == "unreadable" else []


def moments_of_node(case: Case, node: int) -> list[Moment]:
    """For a node that has crashed or broken a rule."""
    end = case.end
    if "other_node" in end.fields:  # two state machines differ; the one that was loaded later is more suspect
        return max(last_load(case, node), last_load(case, end.number("other_node")), key=lambda found: found[-1:])
    if "start" in end.fields:
        found = unreadable_write(case)
    elif "stored_us" in end.fields:
        found = [Moment(end.number("stored_us"), node, f"node {node} stores entry {end.number('entry')}")]
    elif case.is_recovering():
        votes = [line for line in changes_of(case, "term", "vote") if line.node == node]
        found = last_of(votes, "node {node} last changes its term or vote")
    else:
        found = []
    since_us = found[0].us if found else (end.ms - RECENT_MS) * 1000
    if not found and "entry" not in end.fields:  # a candidate or leader sets up its state when it takes that role
        roles = [line for line in changes_of(case, "role", "term") if line.node == node and line.ms < end.ms]
        found = last_of([line for line in roles[-1:] if line.fields["role"] != "follower"],
                        "node {node} becomes {role} in term {term}")
    latest = last_snapshot(case, node)[-1:]
    if not case.is_recovering():
        latest = sorted(latest + last_restart(case, node))[-1:]
    return found + [moment for moment in latest if moment.us >= since_us]


def find_moments(case: Case) -> list[Moment]:
    if case.failure.kind in (Kind.BROKEN_RULE, Kind.CRASH):
        return sorted(moments_of_node(case, case.failure.node))
    if case.failure.kind not in (Kind.WRONG_REPLY, Kind.BAD_HISTORY) or case.failure.transactions or not case.requests:
        return []
    node = case.trace[(case.entries or case.requests)[-1]].node  # which computed the reply
    found = last_load(case, node) or last_restart(case, node)
    return found if found and found[-1].us >= case.since_ms * 1000 else []
