"""The sections of a report that come from a replay. Each function also marks its events in the film."""
from __future__ import annotations

from project.project_events import Event
from project.project_explain import verb_of
from project.project_labels import duration, is_visible, listing, numbered
from project.project_moments import changes_of
from project.project_record import Frames
from project.project_replay import CHAIN_SHOWN, LOSSES_SHOWN, Investigation
from project.project_stalls import describe_finding, find_causes

Sections = dict[str, list[str]]
HANDLERS = ("receipt", "timer", "boot", "apply")
ATTEMPTS, RETRIES_SHOWN, LAST_EVENTS_SHOWN, CAUSES_SHOWN, VERBS_SHOWN = 9, 13, 8, 4, 4
MAIN_LINES, OTHER_LINES = 18, 11  # of source, in one call tree
REQUESTS_LINES = 66  # in all the trees of requests and their entries


def subject_of(handler: Event) -> Event:
    return handler.causes[0] if handler.kind == "receipt" else handler


def describe_handler(inquiry: Investigation, handler: Event, room: int, stopped_at: Frames = (),
                     focus: Frames = (), with_persistence: bool = False) -> list[str]:
    inquiry.selection.unfolded.add(subject_of(handler))
    inquiry.described.add(handler)
    tree = inquiry.replay.calls.describe([*handler.ran, *handler.continued], room, stopped_at, focus, with_persistence)
    return [numbered(subject_of(handler)), *tree]


def handlers_at(inquiry: Investigation, node: int, us: int) -> list[Event]:
    """Of all that the node handled in one turn, the input that ran the rarest code, and an entry after a snapshot."""
    turn = [each for each in inquiry.replay.run.events
            if (each.node, each.us) == (node, us) and each.kind in HANDLERS and each.starts]
    inputs = sorted((each for each in turn if each.kind != "apply"), key=inquiry.replay.calls.rarity)
    loads = [each for each in turn if each.kind == "apply" and inquiry.trace[each.line - 1].kind == "skipped"]
    return sorted(inputs[:1] + loads[:1], key=lambda each: each.order)


def origin_of(inquiry: Investigation, event: Event) -> Sections:
    """The turn in which a message was sent, or a timer set."""
    turns = [each for each in event.ancestors(CHAIN_SHOWN)[:-1] if each.kind in HANDLERS and each.node == event.node]
    if not turns or event.kind not in ("message", "timer"):
        return {}
    title = f"How node {event.node} came to {'send' if event.kind == 'message' else 'set'} #{event.number}"
    return {title: describe_handler(inquiry, turns[-1], OTHER_LINES, focus=event.label)}


def last_election(inquiry: Investigation) -> Sections:
    """For a rule that no single node breaks, namely that a leader stays: what the last candidate had heard before."""
    candidates = [line for line in changes_of(inquiry.case, "term") if line.fields["role"] == "candidate"]
    if inquiry.culprit or not candidates:
        return {}
    node, us = candidates[-1].node, candidates[-1].number("us")
    heard = [each for each in inquiry.replay.run.events
             if each.kind == "receipt" and each.node == node and each.us < us and subject_of(each).is_within_group]
    if not heard:
        return {}
    title = f"Node {node} starts the last election {duration(us - heard[-1].us)} after the last message that it got"
    return {title: describe_handler(inquiry, heard[-1], OTHER_LINES), **origin_of(inquiry, subject_of(heard[-1]))}


def last_turn(inquiry: Investigation) -> Sections:
    """For a broken rule or a crash: what that node was handling."""
    case, events, selection = inquiry.case, inquiry.replay.run.events, inquiry.selection
    own = [each for each in events if each.kind in HANDLERS and each.node == (inquiry.culprit or each.node)]
    if not own or own[-1].us // 1000 < case.end.ms or case.end.kind == "failed" and not inquiry.culprit:
        return {}
    node, us = own[-1].node, own[-1].us
    stack = inquiry.stack
    applied = [each for each in own if each.us == us and each.entry and each.entry == case.end.number("applied")]
    handlers = applied[-1:] or handlers_at(inquiry, node, us)
    if stack:
        handlers = [each for each in own if each.kind != "apply" and each.us == us and
                    any(start.function == stack[0].function for start in each.starts)][-1:]
    handlers = sorted(set(handlers or own[-1:]), key=lambda each: each.order)
    first = subject_of(handlers[0])
    causes = [each for each in first.ancestors(CHAIN_SHOWN)[:-1] if is_visible(each)]
    nearby = [each for each in events if is_visible(each) and node in (each.node, each.peer) and
              not (each.is_request or each.is_reply or each.is_echo)]
    selection.shown.update(nearby[-LAST_EVENTS_SHOWN:])
    selection.unfolded.update(causes, (each for each in handlers[0].descendants(CHAIN_SHOWN) if not each.is_echo))
    selection.marks[subject_of(handlers[-1])] = f"Node {node} fails in this turn"
    messages = [each for each in causes if each.kind != "disk" and first.kind != "apply"]
    lines = [numbered(each) for each in messages[-CAUSES_SHOWN:]]
    for handler in handlers:
        lines += describe_handler(inquiry, handler, OTHER_LINES if applied else MAIN_LINES, stack,
                                  with_persistence=handler.kind == "boot")
    return {f"What led to it, and what node {node} ran in its last turn": lines, **origin_of(inquiry, first)}


def earlier_turns(inquiry: Investigation) -> Sections:
    """A failed recovery leads to the code that wrote the file. Another crash leads only to turns that ran code of the
    source file in which it happened."""
    sections = {}
    is_recovery = "start" in inquiry.case.end.fields
    for us, node in dict.fromkeys((moment.us, moment.node) for moment in inquiry.moments):
        text = ", and ".join(dict.fromkeys(each.text for each in inquiry.moments if (each.us, each.node) == (us, node)))
        writes = [each for each in inquiry.replay.run.events
                  if is_recovery and (each.us, each.node, each.operation) == (us, node, "write")]
        lines = []
        for handler in handlers_at(inquiry, node, us):
            paths = {start.path for start in handler.starts}
            if handler in inquiry.described or inquiry.stack and not is_recovery and inquiry.stack[0].path not in paths:
                continue
            if handler.kind != "boot":  # which has a band in the film
                inquiry.selection.marks.setdefault(subject_of(handler), text[0].upper() + text[1:])
            room = OTHER_LINES if handler.kind == "apply" else MAIN_LINES
            lines += describe_handler(inquiry, handler, room, focus=writes[-1].stack if writes else (),
                                      with_persistence=True)
        sections[f"At {us // 1000 / 1000:.3f} s, {text}"] = lines
    return sections


def last_requests(inquiry: Investigation) -> Sections:
    """For a wrong result: the code that ran for the last request and the last entry of each verb."""
    case, run = inquiry.case, inquiry.replay.run
    followed = sorted(inquiry.followed, key=lambda each: each.order)
    requests = {verb_of(each.text): each.receipt for each in followed if each.receipt}
    applied = [each for each in run.events if each.kind == "apply" and not each.is_echo and each.line in case.entries]
    if case.failure.transactions:
        needed = {each for request in followed for each in run.follow(request)[1]}
        applied = [each for each in applied if each in needed]
    if not case.entries:  # no key is known, as in SQL. Entries that return more than one word are preferred.
        for request in followed:
            awaited = [each for each in run.follow(request)[1] if each.kind == "apply"]
            applied += sorted(awaited, key=lambda each: (" " in each.result, each.order))
    entries = {verb_of(each.text): each for each in applied}
    handlers = sorted(entries.values(), key=lambda each: each.order)[-VERBS_SHOWN:]
    handlers += sorted(requests.values(), key=lambda each: each.order)[-2:]
    room = REQUESTS_LINES // max(2, len(handlers))
    lines = [line for handler in sorted(handlers, key=lambda each: each.order)
             for line in describe_handler(inquiry, handler, room)]
    return {"The code that ran for the last of these requests": lines}


def lost_writes(inquiry: Investigation) -> Sections:
    """In a cluster, a write that a power cut interrupts is no loss: nobody has been told of it."""
    nodes = {line.node for line in inquiry.case.undone()} if inquiry.scenario.nodes > 1 else {1}
    lost = [each for each in inquiry.replay.run.events
            if each.sectors and each.node in nodes and each in inquiry.selection.unfolded]
    return {"Writes that did not survive": list(listing(lost[-LOSSES_SHOWN:], inquiry.replay.sources))}


def stall(inquiry: Investigation) -> Sections:
    replay, selection = inquiry.replay, inquiry.selection
    attempts = [replay.requests[each.sent] for each in inquiry.attempts() if each.sent in replay.requests]
    findings = find_causes(replay.run, attempts[-ATTEMPTS:], inquiry.case.states, inquiry.case.working_groups())
    for finding in (each for each in findings if each.events):
        selection.unfolded.update(finding.events)
        selection.marks[finding.events[0]] = finding.title
        selection.marks.update({each: "Its receiver sends nothing" for each in finding.unanswered})
        if finding.story:
            selection.shown.update([each for each in finding.story if each.kind == "message"][:RETRIES_SHOWN])
            selection.unbroken_us = range(finding.story[0].us, finding.story[-1].us)
    return {each.title: describe_finding(each, replay.calls) for each in findings}
