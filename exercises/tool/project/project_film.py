"""`make film`: follows one request, shows any moment of a run, or stops the debugger at an event.
See exercises/project/DEBUGGING.md."""
from __future__ import annotations

import os
import re
import shutil
import sys
from pathlib import Path
from typing import NoReturn

from common.chapter import DEBUGGER, Trouble
from films import film
from films.film_cluster import Builder, Replay, Row, Selection, counted, film_text
from films.film_panels import changes
from project import challenge
from project.challenge_files import find_challenge
from project.project_build import build_support, page_of
from project.project_events import Event
from project.project_grade import Failure, Scenario, list_scenarios, run_scenario, run_seed, seeds_of
from project.project_labels import describe, duration, is_visible, listing
from project.project_options import (Options, build, film_command, number, run_command, scenarios_of, select,
                                     select_mistake, stage_of, step_of)
from project.project_record import FOREVER_US, Window, build_replay
from project.project_replay import MARGIN_US, RECORDS_LAST, arguments_of, replay_of, show_causes_of_changes, write_trace
from project.project_report import explain, print_failure
from project.project_trace import FAULTS, Exchange, Line, exchanges_in, read_trace

TYPICAL_AMONG = 10  # without TEST=, the first test with so many such requests is taken
MOMENT_BEFORE_US, MOMENT_AFTER_US, MOMENT_EVENTS = 5_000, 1_000_000, 400
LINES_SHOWN = 120


class Subject:
    """A program, and one run of it."""

    def __init__(self, options: Options) -> None:
        self.options = options
        if "NAME" in options:
            chosen = find_challenge(options["NAME"])
            if "MISTAKE" in options:
                options.setdefault("TEST", chosen.find_mistake(options["MISTAKE"]).test)
            build_support()
            self.program = challenge.build(chosen, options)
            self.tests = challenge.scenarios_of(self.program, chosen)
            self.tests += list_scenarios(self.program) if "TEST" in options else []
        elif "STAGE" in options:
            if "MISTAKE" in options:
                select_mistake(options)
            stage, step = stage_of(options), step_of(options)
            self.program = build(options, stage, "grader")
            if step and step.is_checkpoint:
                options.setdefault("TEST", step.tests[0])
            self.tests = scenarios_of(options, self.program, [stage])
            self.tests = select(options, self.tests) if step and not step.is_checkpoint else self.tests
        else:
            raise Trouble("Name a stage or a challenge: make film STAGE=6 REQUEST=COMMIT, or NAME=group-commit.")
        self.tests = select({key: options[key] for key in options if key == "TEST"}, self.tests)
        if "TEST" not in options and {"ROUNDS", "AT", "TIME"} & set(options):
            raise Trouble("AT=, TIME= and ROUNDS= belong to one run, so they need TEST=.")
        self.seed = number("SEED", options.get("SEED", "1"), 0, 10**18)
        self.rounds = [number("ROUNDS", word, 0, 1000)
                       for word in options["ROUNDS"].split(",")] if "ROUNDS" in options else None

    def run(self, test: Scenario) -> Failure | None:
        failure = run_seed(self.program, test, self.seed, self.rounds)
        self.test, self.path = test, self.program.with_name(f"{test.name}.trace")
        self.trace = read_trace(self.path)
        return failure

    def command(self) -> str:
        return film_command(self.options, self.test, self.seed, self.rounds)

    def replay(self, window: Window) -> Replay:
        return replay_of(self.program, arguments_of(self.test, self.seed, self.rounds), self.path, self.trace,
                         exchanges_in(self.trace), [window])

    def save(self, name: str, replay: Replay, selection: Selection, end: Row) -> str:
        path = self.path.with_name(f"{self.test.name}-{name}.json")
        rows = Builder(self.trace, self.test.nodes, selection, replay).folded()
        if not rows:
            raise Trouble("Nothing happens at that time.")
        path.write_text(film_text(rows, {"seed": self.seed, "nodes": self.test.nodes, "client": True, "broken": "KEPT",
                                         "debug": self.command(), **end}))
        write_trace(self.path, self.trace, replay.run)
        page = film.save(film.load(str(path)), str(path.with_suffix(".html")), [("Full trace", str(self.path))])
        if numbers := [row["number"] for row in rows if row.get("number")]:
            print(f"\ndebug: {self.command()} AT={numbers[0]}")
        print(f"trace: {self.path}\nfilm:  {page}")
        return page


def time_of(options: Options) -> int:
    """In microseconds."""
    if not re.fullmatch(r"[0-9]{1,6}(\.[0-9]{1,9})?", options["TIME"]):
        raise Trouble("TIME= must be a simulated time in seconds, as a report prints it: TIME=11.093")
    return round(float(options["TIME"]) * 1e6)


def matching_requests(trace: list[Line], text: str) -> list[Exchange]:
    """Of a challenge, those of the first phase that is measured, if it has any."""
    found = [each for each in exchanges_in(trace) if text.lower() in each.request.lower()]
    cost = next((line for line in trace if line.kind == "cost"), None)
    if cost and (elapsed := re.search(r"elapsed_ns=(\d+)", cost.text)):
        return [each for each in found if 0 <= cost.ms - trace[each.sent].ms <= int(elapsed[1]) // 10**6] or found
    return found


def typical(trace: list[Line], found: list[Exchange]) -> Exchange:
    """The one with the median latency among those that succeeded."""
    good = [(trace[each.ended].ms - trace[each.sent].ms, each) for each in found if each.ended and
            each.reply is not None and not re.match("UNAVAILABLE|ABORTED|ERROR|error", each.reply)]
    return sorted(good, key=lambda pair: pair[0])[len(good) // 2][1] if good else found[-1]


def choose_request(subject: Subject) -> Exchange:
    text, counts = subject.options.get("REQUEST", ""), {}
    for test in subject.tests:
        subject.run(test)
        counts[test] = len(matching_requests(subject.trace, text))
        if counts[test] >= TYPICAL_AMONG:
            break
    best = max(counts, key=lambda test: counts[test])
    if best != subject.test:
        subject.run(best)
    if "TIME" in subject.options:
        found = [each for each in exchanges_in(subject.trace) if text.lower() in each.request.lower() and
                 subject.trace[each.ended or each.sent].ms >= time_of(subject.options) // 1000][:1]
    else:
        found = matching_requests(subject.trace, text)
    if not found:
        raise Trouble(f'No client sends a request that contains "{text}" in {", ".join(each.name for each in counts)}' +
                      (" from that time on." if "TIME" in subject.options else "."))
    return typical(subject.trace, found)


def summarize(request: Event, reply: Event | None, needed: set[Event]) -> str:
    if not reply:
        return "It got no reply."
    messages = sum(each.kind == "message" and not (each.is_request or each.is_reply) for each in needed)
    syncs = sum(each.operation in ("sync", "sync-end") for each in needed)
    timers = [each.delay_us for each in needed if each.kind == "timer"]
    waits = [text for count, text in ((messages, f"{counted(messages, 'message')} between nodes"),
                                      (syncs, counted(syncs, "sync")),
                                      (timers, f"{counted(len(timers), 'timer')} ({duration(sum(timers))})")) if count]
    return (f"The reply took {duration(reply.us + reply.delay_us - request.us)}. It waited for " +
            (" and ".join(filter(None, [", ".join(waits[:-1]), *waits[-1:]])) or "no other node and no sync") + ".")


def follow_request(subject: Subject) -> str:
    exchange, trace = choose_request(subject), subject.trace
    end_ms = trace[exchange.ended].ms if exchange.ended else trace[-1].ms
    replay = subject.replay(Window(trace[exchange.sent].ms * 1000 - MARGIN_US, end_ms * 1000 + 2 * MARGIN_US,
                                   2 * RECORDS_LAST))
    request = replay.requests.get(exchange.sent)
    if not request:
        raise Trouble("The replay does not contain that request.")
    caused, needed = replay.run.follow(request)
    title = f'Client {exchange.client} sends "{exchange.request}" to node {exchange.node}'
    summary = summarize(request, replay.run.reply_to(request), needed)
    print(f"{title}, in test {subject.test.name} with seed {subject.seed}.\n{summary}\n")
    # The terminal has room for only what the reply waited for; the film also has the rest.
    lines = list(listing([each for each in caused if (each in needed or not needed) and
                          each.operation != "write"], replay.sources, with_delays=True))
    print("\n".join(lines if len(lines) <= LINES_SHOWN else [*lines[:LINES_SHOWN], "..."]))
    faults = {at: line.text for at, line in enumerate(trace[:exchange.ended])
              if at > exchange.sent and line.kind in FAULTS}
    selection = Selection({exchange.sent: "", **faults}, set(caused), needed=needed or set(caused))
    return subject.save("request", replay, selection,
                        {"title": title, "promise": summary, "origin_ns": request.us * 1000})


def show_moment(subject: Subject) -> str:
    at_us = time_of(subject.options)
    subject.run(subject.tests[0])
    if subject.trace and at_us // 1000 > subject.trace[-1].ms:
        raise Trouble(f"This run lasts from 1.000 s to {subject.trace[-1].ms / 1000:.3f} s.")
    replay = subject.replay(Window(at_us - MOMENT_BEFORE_US, max(at_us, 10**6) + MOMENT_AFTER_US, RECORDS_LAST // 6))
    events = [each for each in replay.run.events if is_visible(each)][:MOMENT_EVENTS]
    last_line = events[-1].line if len(events) == MOMENT_EVENTS else len(subject.trace)
    changed = dict(changes(subject.trace))
    lines = {at: subject.trace[at].text for at in replay.run.line_us if at < last_line and
             (at in changed or subject.trace[at].kind in (*FAULTS, "disk", "log"))}
    print("\n".join(list(listing(events, replay.sources))[:LINES_SHOWN // 3]))
    selection = Selection(lines, set(events))
    show_causes_of_changes(selection, replay.run, subject.trace, changed.keys() & lines.keys())
    return subject.save("moment", replay, selection,
                        {"title": f"Test {subject.test.name} from {at_us / 1e6:.3f} s on", "promise": ""})


def debug(subject: Subject) -> NoReturn:
    """A first replay finds out in which function to stop."""
    at = number("AT", subject.options["AT"].lstrip("#"), 1, 10**15)
    subject.test = subject.tests[0]
    arguments = arguments_of(subject.test, subject.seed, subject.rounds)
    if not shutil.which(DEBUGGER):
        raise Trouble(f"AT= needs {DEBUGGER}, which is not installed.")
    try:
        run = replay_of(subject.program, arguments, Path(os.devnull), [], [],
                        [Window(0, FOREVER_US, RECORDS_LAST // 2)], CAIRN_RECORD_AT=at).run
    except Trouble as trouble:
        raise Trouble(f"This run has no event {at}. {trouble}") from trouble
    event = next((each for each in run.events if each.number == at and each.kind != "other"), None)
    if event and event.is_request:
        if not event.receipt:
            raise Trouble(f"No node reads request {at}.")
        at = event.receipt.number
        event = event.receipt
    if not event:
        raise Trouble(f"This run has no event {at}. Take the number from a report or film of the same program.")
    print(f"#{at} at {event.us / 1e6:.4f} s: " + (f"node {event.node} reads this: {describe(event.causes[0])}"
                                                  if event.kind == "receipt" else describe(event)), flush=True)
    frames = event.label if event.kind in ("message", "disk", "apply", "log") else ()
    if DEBUGGER == "gdb":
        steps = ["set print frame-info short-location", "break recorder_stop_here", "run", "skip -gfile recorder.c",
                 "set print frame-info auto",
                 *([f"frame function {frames[0].function}"] if frames else ["up", "finish"])]
        command = ["gdb", "-q", "-iex", "set debuginfod enabled off", *(f"-ex={each}" for each in steps), "--args"]
    else:
        command = ["lldb", "-o", "b recorder_stop_here", "-o", "run", "-o", "bt", "--"]
    os.execvpe(command[0], [*command, str(build_replay(subject.program)), *arguments[:2], os.devnull, *arguments[2:]],
               {**os.environ, "CAIRN_RECORD_AT": str(at)})


def show_failure(subject: Subject) -> str | None:
    """Without SEED=, it tries the test's usual seeds."""
    options, test = subject.options, subject.tests[0]
    seeds = [subject.seed] if {"SEED", "ROUNDS"} & set(options) else seeds_of(test, [subject.seed])
    failure = run_scenario(subject.program, test, seeds, subject.rounds)
    if not failure:
        return None
    failure = explain(subject.program, test, failure)
    command = film_command(options, test, 0, None).partition(" TEST=")[0]
    print_failure(subject.program, test, failure, options, command, page_of(test.stage))
    return failure.film


def make_film(options: Options) -> str:
    """Returns the path of its page."""
    subject = Subject(options)
    if "AT" in options:
        debug(subject)
    if "REQUEST" in options:
        return follow_request(subject)
    if "TIME" in options:
        return show_moment(subject)
    return ("TEST" in options and show_failure(subject)) or follow_request(subject)


def run(options: Options) -> int:
    make_film(options)
    return 0


def main(*arguments: str) -> int:
    return run_command(run, arguments)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
