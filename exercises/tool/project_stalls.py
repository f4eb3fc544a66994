"""Explains why a run makes no progress: the exchange that repeats, or the message that gets no answer."""
from __future__ import annotations

import collections
from typing import Hashable, Iterator, NamedTuple, Sequence

from project_events import Event, Run
from project_labels import Sources, content_of, duration, is_visible, listing, name_of

STORM_REPEATS_MIN, CYCLE_MAX = 50, 12
STORY_EVENTS_MAX, STORY_LINES_MAX, TIMER_STORIES, ENDINGS, ENDING_LINES = 400, 14, 2, 2, 4


class Finding(NamedTuple):
    title: str
    events: list[Event]
    unanswered: list[Event]  # those of them whose receivers did nothing
    answered: Sequence[Event] = ()  # others whose handlers are of interest


def key_of(event: Event) -> Hashable:
    return event.kind, min(event.node, 100), min(event.peer, 100), event.label[:1], event.word


def cycle_of(message: Event) -> list[Event]:
    """The chain of messages and short timers from the last message of the same kind to this one, if there is one."""
    chain = [message]
    while len(chain) <= CYCLE_MAX and (origin := chain[-1].origin):
        if key_of(origin) == key_of(message):
            return chain[::-1]
        chain.append(origin)
    return []


def find_storm(events: list[Event]) -> Finding | None:
    """Messages that cause one another, without a client or a timeout between them."""
    messages = [each for each in events if each.kind == "message"]
    cycles: dict[Hashable, list[list[Event]]] = collections.defaultdict(list)
    for message in messages:
        if cycle := cycle_of(message):
            cycles[key_of(message)].append(cycle)
    same: list[list[Event]] = max(cycles.values(), key=len, default=[])
    if len(same) < STORM_REPEATS_MIN or sum(map(len, cycles.values())) < len(messages) / 2:
        return None
    cycle = same[len(same) // 2]
    is_constant = len({each[-1].data for each in same[len(same) // 2:]}) == 1
    ignored = unanswered_in([sent for each in cycle if each.receipt for sent in each.receipt.effects])
    return Finding(f"This exchange repeats {len(same)} times in {duration(same[-1][-1].us - same[0][0].us)}"
                   f"{', with the same bytes' * is_constant}. Each message causes the next", cycle, ignored,
                   [each for each in cycle if each.kind == "message"][-ENDINGS:])


def unanswered_in(story: list[Event]) -> list[Event]:
    """Messages between nodes after which their receivers sent and wrote nothing; one of each kind."""
    found = {(each.label[:1], each.word): each for each in story if each.kind == "message" and each.receipt and
             not any(map(is_visible, each.receipt.descendants(STORY_EVENTS_MAX)))}
    return list(found.values())[-ENDINGS:]


def without_repeats(story: list[Event]) -> list[Event]:
    """Only the first of the events that are alike."""
    alike: dict[Hashable, list[Event]] = collections.defaultdict(list)
    for event in story:
        if is_visible(event) and (event.kind != "disk" or event.fate):
            alike[key_of(event), event.text].append(event)
    for first, *others in alike.values():
        first.repeats = 1 + len(others)
    kept = [events[0] for events in alike.values()]
    return kept if len(kept) <= STORY_LINES_MAX else kept[:STORY_LINES_MAX // 2] + kept[-STORY_LINES_MAX // 2:]


def find_request(run: Run, attempts: list[Event]) -> Finding | None:
    """Of the client's last attempts, the one that got furthest."""
    stories = [run.follow(request)[0] for request in attempts]
    if not stories:
        return None
    story = max(reversed(stories), key=lambda each: len(without_repeats(each)))
    shown = without_repeats(story)
    return Finding("What became of the request, in the attempt that got furthest", shown,
                   unanswered_in(shown) or [each for each in shown[-1:] if each.is_request and each.receipt])


def find_timer_stories(events: list[Event]) -> Iterator[Finding]:
    """What timers start again and again. Stories that differ only in their nodes count as one."""
    shapes: dict[Hashable, list[list[Event]]] = collections.defaultdict(list)
    for timer in (each for each in events if each.kind == "timer" and not each.causes):
        story = timer.descendants(STORY_EVENTS_MAX)
        if any(each.kind == "message" for each in story) and not any(each.is_reply for each in story):
            shapes[frozenset((each.label[:1], each.word) for each in story if each.kind == "message")].append(story)
    for stories in sorted(shapes.values(), key=len, reverse=True)[:TIMER_STORIES]:
        nodes = ", ".join(map(str, sorted({story[0].node for story in stories})))
        shown = without_repeats(stories[len(stories) // 2])
        times = "once" if len(stories) == 1 else f"{len(stories)} times"
        yield Finding(f"A timer starts this {times}, on node{'s' * (',' in nodes)} {nodes}",
                      shown, unanswered_in(shown))


def find_causes(run: Run, attempts: list[Event]) -> list[Finding]:
    """Looks at the last window. `attempts` are the last requests of the client that gave up."""
    events = [each for each in run.events if each.us >= run.windows[-1][0]]
    if storm := find_storm(events):
        return [storm]
    findings = [*filter(None, [find_request(run, attempts)]), *find_timer_stories(events)]
    sent = [each for each in run.events if each.kind == "message" and not (each.is_request or each.is_reply)]
    if sent and sent[-1].us < run.windows[-1][0]:
        last = [each for each in sent[-1].ancestors(CYCLE_MAX) if is_visible(each)]
        findings.append(Finding("The nodes no longer send each other anything. The last messages recorded", last,
                                unanswered_in(last)))
    return findings


def describe_ending(receipt: Event, sources: Sources) -> list[str]:
    """The last branches of a handler. Those of the function that reads from the stream come later, and are left out."""
    frames = sources.decisions(receipt.ran)
    reader = next((path[0].function for path in receipt.ran if path), "")
    frames = [frame for frame in frames if frame.function != reader and frame.function not in sources.helpers] or frames
    return [f"{'':6}{frame.function} {frame.place}: {sources.statement(frame)}"[:160]
            for frame in frames[-ENDING_LINES:]]


def describe_finding(finding: Finding, sources: Sources) -> list[str]:
    lines = list(listing(finding.events, sources))
    for message in [*finding.unanswered, *finding.answered]:
        ending = describe_ending(message.receipt, sources) if message.receipt else []
        lines += [f"    {name_of(message.peer).capitalize()} reads #{message.number}, {content_of(message)}" +
                  ", and sends nothing" * (message in finding.unanswered) +
                  f".{' The last branches that it takes:' * bool(ending)}", *ending]
    return lines
