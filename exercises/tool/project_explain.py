"""Explains a failure of the project: shrinks its faults, and selects the lines of its trace that show the cause."""
from __future__ import annotations

import collections
import re
import signal
from pathlib import Path
from typing import Iterator

from project_grade import FAULTS, Event, Failure, Scenario, execute, last_event, read_trace, run_seed
from project_mistakes import kind_of, mistakes_page_of, similar_mistakes

SHRINK_RUNS, SHRINK_TRACE_BYTES = 60, 60_000_000  # limits that do not depend on the machine's speed
SHRINK_CPU_S = 5  # for one run. A storm of messages takes longer, and shrinking it would take minutes.
LINES_PER_NODE, NODE_LINES, DISK_LINES, ENTRIES_PER_VERB, ENTRIES, MISTAKES = 4, 14, 4, 4, 20, 5
GROUP_SIZE = 3
STAGE_WITH_TRANSACTIONS = 6  # from here on, a request need not appear in the log as it was sent
KEY = re.compile(r"\b[a-z]+\d+(?:-\d+)?\b")  # what the grader's keys look like


def smaller_lists(rounds: list[int]) -> Iterator[list[int]]:
    """The last round is where it failed, so its neighbours alone are tried first. Then ever smaller pieces go."""
    yield from (rounds[len(rounds) - count:] for count in range(7) if count < len(rounds))
    size = len(rounds) // 2
    while size > 0:
        yield from (rounds[:at] + rounds[at + size:] for at in range(0, len(rounds), size))
        size //= 2


def shrink(program: Path, scenario: Scenario, failure: Failure) -> tuple[Failure, str]:
    """Delta debugging on the rounds of faults. Returns a run that fails in the same way, and a line that says so."""
    def rounds_in(path: Path) -> list[int]:
        return [int(number) for number in re.findall(rb"^round\t\d+\t0\t\t(\d+)$", path.read_bytes(), re.M)]

    trace = program.with_name("shrink.trace")
    original = rounds = rounds_in(Path(failure.trace))
    verdict = last_event(Path(failure.trace))
    if failure.rounds is not None or not verdict or verdict.kind not in ("failed", "frame") or "CPU" in failure.message:
        return failure, ""
    tried: list[list[int]] = []
    written = 0
    while len(tried) < SHRINK_RUNS and written < SHRINK_TRACE_BYTES:
        attempt = next((each for each in smaller_lists(rounds) if each not in tried), None)
        if attempt is None:
            break
        tried.append(attempt)
        if execute(program, scenario, failure.seed, trace, attempt, SHRINK_CPU_S) == -signal.SIGXCPU:
            break
        written += trace.stat().st_size
        end = last_event(trace)
        if end and end.kind == verdict.kind and kind_of(end.text) == kind_of(verdict.text):
            rounds = rounds_in(trace)
    if rounds == original:
        return failure, ""
    # A program that reads uninitialized memory may not fail again.
    shrunk = run_seed(program, scenario, failure.seed, rounds) or run_seed(program, scenario, failure.seed)
    return shrunk or failure, f"Shrunk from {len(original)} rounds of faults to {len(rounds)}."


def timed(event: Event, text: str) -> str:
    return f"{event.ms / 1000:8.3f} s  {text}"


def fields_of(state: Event) -> dict[str, str]:
    return dict(pair.split("=") for pair in state.text.split())


def describe_change(old: dict[str, str], new: dict[str, str], node: int) -> str | None:
    if any(old.get(name) != new[name] for name in ("role", "term", "vote")):
        vote = f", has voted for node {new['vote']}" if new["vote"] not in ("0", str(node)) else ""
        return f"{new['role']} in term {new['term']}{vote}; its log ends at {new['last']}"
    if old["snapshot"] != new["snapshot"]:
        # A follower's snapshot may be its own or its leader's; the traced states cannot tell.
        action = "compacts its log" if new["role"] == "leader" else "has a new snapshot"
        return f"{action} up to entry {new['snapshot']}; its log ends at {new['last']}"
    if int(new["last"]) < int(old["last"]):
        return f"cuts its log from {old['last']} entries to {new['last']}"
    return None


def node_lines(events: list[Event], nodes: range) -> list[str]:
    """Each node gets a share, so that one that is cut off and keeps campaigning does not hide the others."""
    lines: dict[int, list[tuple[int, str]]] = {node: [] for node in nodes}
    states: dict[int, dict[str, str]] = {}
    for at, event in enumerate(events):
        text = None
        if event.kind == "log":
            text = " ".join(event.text.replace(f" node={event.node}", "", 1).split())[:140]
        elif event.kind == "start":
            states.pop(event.node, None)
        elif event.kind == "state":
            old, states[event.node] = states.get(event.node, {}), fields_of(event)
            # Among nine nodes, only the changes of leader are worth the space.
            if len(nodes) <= GROUP_SIZE:
                text = describe_change(old, states[event.node], event.node)
        if text and event.node in lines:
            lines[event.node].append((at, timed(event, f"node {event.node}: {text}")))
    return [text for _, text in sorted(line for own in lines.values() for line in own[-LINES_PER_NODE:])][-NODE_LINES:]


def state_lines(events: list[Event], nodes: range) -> list[str]:
    states = {event.node: fields_of(event) for event in events if event.kind == "state" and event.node in nodes}
    is_off = {event.node: event.kind == "crash" for event in events if event.kind in ("crash", "start")}
    line = "  node {}: {role} in term {term}, log up to {last} (term {last_term}), commit {commit}, applied {applied}"
    return [line.format(node, **state) + ", power off" * is_off[node] for node, state in sorted(states.items())]


def undone(events: list[Event]) -> list[Event]:
    """An operation that a power cut interrupts is not synced in any program. One that had time to be is suspect."""
    losses = [event for event in events if event.kind == "disk"]
    return ([event for event in losses if not event.text.endswith(" for 0 ms")] or losses)[-DISK_LINES:]


def entry_lines(events: list[Event], keys: set[str], per_verb: int) -> list[str]:
    """The entries that name a key of the failure, and from the first of these on, those that name no key at all:
    decisions, moves and the like. Repetitions and all but the last few of each command are left out."""
    latest: dict[str, dict[str, int]] = collections.defaultdict(dict)
    for at, event in enumerate(events):
        if event.kind != "applied":
            continue
        group, _, entry = re.sub(r" applies entry \d+", "", event.text).partition(": ")
        command = re.sub(r"ONCE \S+ \d+ ", "", entry.partition(" -> ")[0])
        named, verb = set(KEY.findall(command)), " ".join(re.findall(r"\b[A-Z]{2,}\b", command)[:2])
        is_control = not named and re.search(r"[A-Z] \d", command) and not re.search("PUT|GET|ADD|DEL", verb)
        if named & keys or (latest and is_control):
            latest[verb].pop(group + entry, None)
            latest[verb][group + entry] = at
    shown = sorted(at for each in latest.values() for at in list(each.values())[-per_verb:])
    return [timed(events[at], events[at].text.replace(" applies entry", ", entry")[:170]) for at in shown[-ENTRIES:]]


def cycle_sections(events: list[Event], message: str) -> dict[str, list[str]]:
    """A history that is not serializable is found at the end of the run. This goes back to its transactions."""
    names = set(re.findall(r"\bT\d+", message))
    own = [at for at, event in enumerate(events) if event.topic in names]
    if not own:
        return {}
    all_keys = message.rpartition(" the keys ")[2].strip(".").split()
    keys = {all_keys[ord(letter) - ord("a")] for letter in re.findall(r"\blist ([a-h])\b", message)}
    span = events[own[0]:own[-1] + 1]
    requests = [timed(event, f"{event.topic}: {event.text}" if event.topic else event.text) for event in span
                if event.kind in FAULTS or event.topic in names and event.kind in ("reply", "unknown")
                and ('"BEGIN' in event.text or '"COMMIT' in event.text or keys & set(KEY.findall(event.text)))]
    return {"These transactions, and the faults meanwhile": requests[-ENTRIES:],
            "Log entries meanwhile": entry_lines(span, keys, 2 * ENTRIES_PER_VERB)}


def unlogged_reply_lines(events: list[Event], message: str) -> list[str]:
    """Says so if a wrong reply did not come from the log, in a program whose log holds the requests as text."""
    wrong = re.search(r'sent "([^"]+)" to node (\d) and got "([^"]+)"', message)
    entries = [event for event in events if event.kind == "applied"]
    if not wrong or not re.match("GET|ONCE", wrong[1]) or not any('"ONCE ' in each.text for each in entries):
        return []
    waited = re.search(r"after (\d+) ms$", next(event.text for event in reversed(events) if event.kind == "reply"))
    since_ms = events[-1].ms - int(waited[1]) if waited else 0
    if any(event.ms >= since_ms and re.search(rf'{re.escape(wrong[1])}[" ]', event.text) for event in entries):
        return []
    return [f'  No entry for "{wrong[1]}" was applied while the client waited. Node {wrong[2]} has answered without '
            "the log,", "  or with the reply to another request."]


def mistake_lines(scenario: Scenario, failure: Failure) -> list[str]:
    similar = similar_mistakes(scenario.stage, scenario.name, failure.message)[:MISTAKES]
    return [*(f"  {each.title} (step {each.stage}.{each.step})" for each in similar),
            *(f"  see {mistakes_page_of(each.stage)}" for each in similar[:1])]


def step_at_fault(events: list[Event], stage: int) -> tuple[int, int] | None:
    """Known only from a broken rule that one step teaches, or from a rename that a power cut undid."""
    if stage >= 4 and any("rename" in event.text and not event.text.endswith(" for 0 ms") for event in undone(events)):
        return 4, 2
    steps = [event.topic for event in events if event.kind == "rule" and event.topic]
    return (int(steps[0][0]), int(steps[0][2])) if steps else None


def explain(program: Path, scenario: Scenario, failure: Failure) -> Failure:
    """Returns the shrunk failure, with its evidence and the step at fault."""
    failure, note = shrink(program, scenario, failure)
    events = read_trace(Path(failure.trace))
    culprit = next((event.node for event in events if event.kind == "rule"), 0)
    first = (culprit - 1) // GROUP_SIZE * GROUP_SIZE + 1
    nodes = range(first, first + GROUP_SIZE) if culprit else range(1, scenario.nodes + 1)
    keys = set(KEY.findall(re.sub(r"ONCE \S+", "", failure.message))) if failure.history else set()
    is_stuck = bool(re.search(r"\b30 s\b", failure.message))
    entries = entry_lines(events, keys, ENTRIES_PER_VERB)
    if scenario.stage < STAGE_WITH_TRANSACTIONS:
        entries += unlogged_reply_lines(events, failure.message)
    sections = {
        **cycle_sections(events, failure.message),
        "What power cuts undid": [timed(event, f"node {event.node}: {event.text}") for event in undone(events)],
        "What the nodes last logged and reported": node_lines(events, nodes),
        "Log entries that concern this failure": entries,
        "The nodes at the end": state_lines(events, nodes) if len(nodes) <= GROUP_SIZE or is_stuck else [],
        "Common mistakes with this symptom": mistake_lines(scenario, failure)}
    failure.evidence = [note] * bool(note) + [line for title, lines in sections.items() if lines
                                              for line in ("", f"{title}:", *lines)]
    failure.step = step_at_fault(events, scenario.stage)
    return failure
