"""Explains why a run makes no progress: the exchange that repeats, or the message that gets no answer."""
from __future__ import annotations

import collections
from typing import Hashable, Iterator, NamedTuple, Sequence

from project.project_calls import Calls
from project.project_events import Event, Run
from project.project_explain import verb_of
from project.project_labels import content_of, duration, is_visible, listing, name_of
from project.project_trace import Line, group_of

STORM_REPEATS_MIN, CYCLE_MAX, COMMAND_REPEATS_MIN, COMMANDS_SHOWN = 50, 12, 10, 4
STORY_EVENTS_MAX, STORY_LINES_MAX, TIMER_STORIES, ENDINGS, HANDLER_LINES = 400, 14, 2, 2, 10


class Finding(NamedTuple):
    title: str
    events: list[Event]
    unanswered: list[Event]  # those of them whose receivers did nothing
    answered: Sequence[Event] = ()  # others whose handlers are of interest
    handled: Sequence[Event] = ()  # entries and timers whose code is of interest
    story: Sequence[Event] = ()  # of a request: with its retries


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
    title = (f"This exchange repeats {len(same)} times in {duration(same[-1][-1].us - same[0][0].us)}"
             f"{', with the same bytes' if is_constant else ''}. Each message causes the next")
    effects = [effect for each in cycle if each.receipt for effect in each.receipt.effects]
    return Finding(title, cycle, unanswered_in(effects), [each for each in cycle if each.kind == "message"][-ENDINGS:])


def find_repeated_commands(events: list[Event]) -> Finding | None:
    """A loop above replication: the same commands get the same results. One of each verb is shown."""
    alike: dict[Hashable, list[Event]] = collections.defaultdict(list)
    for event in (each for each in events if each.kind == "apply" and not each.is_echo):
        alike[event.text, event.result].append(event)
    by_verb = {verb_of(same[0].text): same[0] for same in sorted(alike.values(), key=len)
               if len(same) >= COMMAND_REPEATS_MIN}
    shown = sorted(list(by_verb.values())[-COMMANDS_SHOWN:], key=lambda each: each.order)
    return Finding("These commands are applied again and again", shown, [], handled=shown) if shown else None


def unanswered_in(story: list[Event]) -> list[Event]:
    """Messages between nodes after which their receivers sent and wrote nothing; one of each kind."""
    found = {(each.label[:1], each.word): each for each in story if each.kind == "message" and each.receipt and
             not any(map(is_visible, each.receipt.descendants(STORY_EVENTS_MAX)))}
    return list(found.values())[-ENDINGS:]


def without_repeats(story: list[Event]) -> list[Event]:
    """Only the first of the events that are alike."""
    alike: dict[Hashable, list[Event]] = collections.defaultdict(list)
    for event in story:
        if is_visible(event) and not event.is_echo and (event.kind != "disk" or event.fate):
            alike[key_of(event), event.text].append(event)
    for first, *others in alike.values():
        first.repeats = 1 + len(others)
    kept = [events[0] for events in alike.values()]
    return kept if len(kept) <= STORY_LINES_MAX else kept[:STORY_LINES_MAX // 2] + kept[-STORY_LINES_MAX // 2:]


def describe_routing(story: list[Event], states: dict[int, Line]) -> str:
    """Says so if the gateway has forwarded the request to a group, but not to its leader."""
    gateway = story[0].peer
    asked = {each.peer for each in story if each.kind == "message" and each.node == gateway and not each.is_reply}
    if len(set(map(group_of, asked))) != 1:
        return ""
    leaders = {node for node, state in states.items() if state.fields["role"] == "leader" and
               group_of(node) == group_of(min(asked))}
    if len(leaders) != 1 or leaders & {gateway, *asked}:
        return ""
    names = " and ".join(map(name_of, sorted(asked)))
    return f". Node {gateway} asked {names}, but never the leader, node {min(leaders)}"


def find_request(run: Run, attempts: list[Event], states: dict[int, Line]) -> Finding | None:
    """Of the client's last attempts, the one that got furthest."""
    stories = [run.follow(request)[0] for request in attempts]
    if not stories:
        return None
    story = max(reversed(stories), key=lambda each: len(without_repeats(each)))
    shown = without_repeats(story)
    applied = [each for each in shown if each.kind == "apply"]
    # If an entry was applied, replication works, and an acknowledgment without an answer is normal.
    unanswered = unanswered_in([each for each in shown[1:] if not (applied and each.is_within_group)])
    retries = [each for each in shown if each.repeats > 1 and not (applied and each.is_within_group)]
    refusals = [each for each in retries if each.peer == story[0].peer]
    timers = [each for each in retries if each.kind == "timer"]
    gateway = states.get(story[0].peer)
    is_turned_away = len(shown) == 2 and shown[1].is_reply and gateway and gateway.fields["role"] != "leader"
    answered = [] if is_turned_away else refusals[-1:] or story[:1]
    return Finding("What became of the request, in the attempt that got furthest" + describe_routing(story, states),
                   shown, unanswered, answered, timers[-1:] + applied[-ENDINGS:], story)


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
        yield Finding(f"A timer starts this {times}, on node{'s' if ',' in nodes else ''} {nodes}",
                      shown, unanswered_in(shown), handled=shown[:1])


def find_causes(run: Run, attempts: list[Event], states: dict[int, Line], working: set[int]) -> list[Finding]:
    """Looks at the last window. `attempts` are the last requests of the client that gave up, and `states` the last
    reports of the running nodes. The groups in `working` replicate as they should, so their timers are left out."""
    events = [each for each in run.events if each.us >= run.windows[-1][0]]
    storm = find_storm(events)
    if storm and all(group_of(each.node) in working for each in storm.events):
        if commands := find_repeated_commands(events):
            return [commands]
    are_retries = storm and attempts and any(each.kind == "timer" for each in storm.events)
    if storm and not are_retries:
        return [storm]
    stuck = [each for each in events if group_of(each.node) not in working]
    findings = [*filter(None, [find_request(run, attempts, states)]), *find_timer_stories(stuck)]
    sent = [each for each in run.events if each.kind == "message" and not (each.is_request or each.is_reply)]
    if sent and sent[-1].us < run.windows[-1][0]:
        last = [each for each in sent[-1].ancestors(CYCLE_MAX) if is_visible(each)]
        findings.append(Finding("The nodes no longer send each other anything. The last messages recorded", last,
                                unanswered_in(last)))
    return findings


def describe_finding(finding: Finding, calls: Calls) -> list[str]:
    lines = list(listing(finding.events, calls.sources))
    for message in dict.fromkeys([*finding.unanswered, *finding.answered]):
        if message.receipt:
            room = 3 * HANDLER_LINES if message.is_request else HANDLER_LINES  # a request passes more layers
            tree = calls.describe([*message.receipt.ran, *message.receipt.continued], room)
            silence = ", and sends nothing" if message in finding.unanswered else ""
            reader = name_of(message.peer).capitalize()
            lines += [f"    {reader} reads #{message.number}, {content_of(message)}{silence}:", *tree]
    for event in finding.handled:
        lines += [f"    Node {event.node} runs this for #{event.number}:", *calls.describe(event.ran, HANDLER_LINES)]
    return lines
