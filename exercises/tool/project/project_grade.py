"""Runs the project's scenarios, and turns the trace of a failure into a report and a film."""
from __future__ import annotations

import os
import re
import shutil
import signal
import subprocess
from dataclasses import dataclass, field
from pathlib import Path
from typing import Iterator, NamedTuple

from films import film
from films.film_cluster import Replay, Selection, failure_rows, film_text
from project.project_build import folder_of, page_of, run_tool, stages_before
from project.project_limits import FILE_LIMIT_MB, MEMORY_LIMIT_MB, OUT_OF_MEMORY, run_limited, shorten
from project.project_record import Frame, source_finder
from project.project_trace import FAULTS, Kind, Line, last_line, read_end, read_trace

CPU_LIMIT_S = 20
OUTPUT_BYTES_READ = 64_000  # from the end; an endless loop can fill the file
MUCH_OUTPUT_BYTES = 1_000_000  # less than `shorten` keeps
KINDS_BY_STATUS = {-signal.SIGXCPU: Kind.CPU_LIMIT, -signal.SIGXFSZ: Kind.OUTPUT_LIMIT,
                   OUT_OF_MEMORY: Kind.MEMORY_LIMIT}
REQUESTS_SHOWN, FAULTS_SHOWN, FRAMES_SHOWN = 8, 10, 6
STAGE_WITHOUT_RESTARTS = 3
TESTS_HELPED_BY_REPORTS = ("late-appends", "late-snapshots")
TOPIC_ALWAYS_SHOWN, TOPIC_NONE = "*", "-"  # see grader.h


class Scenario(NamedTuple):
    stage: int
    name: str
    nodes: int
    seeds: int
    requirement: str


@dataclass
class Failure:
    seed: int
    message: str
    kind: Kind
    history: list[str] = field(default_factory=list)
    trace: str = ""
    film: str = ""
    rounds: list[int] | None = None  # of faults, if only these were run
    node: int = 0  # that broke a rule or crashed
    keys: list[str] = field(default_factory=list)
    transactions: list[str] = field(default_factory=list)
    evidence: list[str] = field(default_factory=list)  # these two are set by project_report.py
    step: tuple[int, int] | None = None  # the stage and step at fault


def list_scenarios(program: Path, with_ungraded: bool = False) -> list[Scenario]:
    rows = (line.split("\t") for line in run_tool([str(program)], f"{program} cannot start.").splitlines())
    return [Scenario(int(stage), name, int(nodes), int(seeds), text) for stage, name, nodes, seeds, text in rows
            if with_ungraded or seeds != "0"]


def faults_in_effect(events: list[Line]) -> list[int]:
    """The positions of the crashes and cuts that have not been repaired by the end of `events`, and of the last
    restart during those cuts: a node may have forgotten something that still matters."""
    crashes: dict[int, int] = {}
    cuts: list[int] = []
    restart: list[int] = []
    for at, event in enumerate(events):
        if event.kind == "crash":
            crashes[event.node] = at
        elif event.kind == "start" and event.node in crashes:
            crash = crashes.pop(event.node)
            restart = [crash, at] if cuts else []
        elif event.kind == "cut":
            cuts.append(at)
        elif event.kind == "heal":
            cuts, restart = [], []
    return [*crashes.values(), *cuts, *restart]


def topic_of(end: Line, scenario: Scenario) -> str:
    """Which requests bear on a run that ends so. In a cluster, the last ones rarely have to do with a crash."""
    if end.kind == "failed":
        return end.topic
    return TOPIC_NONE if scenario.nodes > 1 and "node" in end.fields else ""


def select_requests(events: list[Line], topic: str) -> list[int]:
    """The positions of the last requests on the topic. An event of kind "detail" is a request that a note sums up
    later, so it counts only if the run ended before that note."""
    def on_topic(*kinds: str) -> list[int]:
        return [at for at, event in enumerate(events) if event.kind in kinds and topic in ("", event.topic)]

    replies = on_topic("reply", "note")
    last_write = [at for at in replies if "reads" not in events[at].fields][-1:]
    shown = replies[-REQUESTS_SHOWN:]
    start, end = min(shown, default=0), max(shown, default=0)
    unknown = [at for at in on_topic("unknown") if at > start and (at > end or "reads" not in events[at].fields)]
    details = [at for at in on_topic("detail") if at > end]
    unanswered = [at for at in on_topic("send", "reply", "unknown", "detail")[-1:] if events[at].kind == "send"]
    return [*last_write, *shown, *unknown[-3:], *details[-3:], *unanswered]


def select_history(events: list[Line], topic: str) -> list[list[int]]:
    """The lines of a report, each as positions in `events`: the requests on the topic, and the faults from the first
    of them on, with the last JOIN or LEAVE before it. Nodes that crash or start together share a line."""
    requests = select_requests(events, topic)
    start = min(requests, default=0)
    faults: list[list[int]] = []
    moves = [at for at in range(start) if events[at].topic == TOPIC_ALWAYS_SHOWN and events[at].kind == "reply"]
    for at in sorted([*faults_in_effect(events[:start]), *moves[-1:]]) + list(range(start, len(events))):
        event, previous = events[at], events[faults[-1][-1]] if faults else None
        if previous and event.kind in ("crash", "start") and (previous.kind, previous.ms) == (event.kind, event.ms):
            faults[-1].append(at)
        elif event.kind in FAULTS or (event.topic == TOPIC_ALWAYS_SHOWN and event.kind == "reply"):
            faults.append([at])
    return sorted([[at] for at in set(requests) if [at] not in faults[-FAULTS_SHOWN:]] + faults[-FAULTS_SHOWN:])


def describe(events: list[Line], line: list[int]) -> str:
    if len(line) == 1:
        return events[line[0]].text
    nodes = ", ".join(str(node) for node in sorted({events[at].node for at in line}))
    return f"nodes {nodes} {'lose power' if events[line[0]].kind == 'crash' else 'start'}"


def save_film(trace: Path, scenario: Scenario, failure: Failure, events: list[Line], selection: Selection,
              replay: Replay | None = None, command: str = "") -> str:
    """Sets failure.film, and returns the page with the messages. The two differ for a cycle of transactions, which has
    a page of its own. The title is the first sentence of the message, which must therefore say what is wrong."""
    title, _, evidence = failure.message.split("\n")[0].partition(". ")
    end = {"seed": failure.seed, "nodes": scenario.nodes, "client": True, "broken": "WRONG", "says": title.rstrip("."),
           "promise": f"{evidence} Required: {scenario.requirement}.".strip(), "debug": command, "opens": "last"}
    texts = [film_text(failure_rows(events, scenario.nodes, selection, replay, title.rstrip(".")), end),
             *[event.text for event in events if event.kind == "film"][:1]]
    reading = [("Full trace", str(trace))]
    for text, name in zip(texts, [f"{trace.stem}-messages", trace.stem][-len(texts):]):
        path = trace.with_name(f"{name}.json")
        path.write_text(text)
        failure.film = film.save(film.load(str(path)), str(path.with_suffix(".html")), reading)
        reading.append(("The messages of these transactions", failure.film))
    return reading[1][1]


def own_frames(program: Path, events: list[Line]) -> list[Frame]:
    """The call stack of a crash, without the functions of lib/ and of the grader."""
    offsets = [int(event.text) for event in events if event.kind == "frame"]
    if not offsets or not shutil.which("addr2line"):
        return []
    origin = re.findall(r"^(\w+) T _?node_start$", subprocess.check_output(["nm", program], text=True), re.M)[0]
    addresses = [hex(address) for offset in offsets if (address := int(origin, 16) + offset) > 0]
    output = subprocess.run(["addr2line", "-f", "-i", "-e", program, *addresses], capture_output=True, text=True,
                            stdin=subprocess.DEVNULL).stdout
    find_source = source_finder(folder_of(program))
    places = re.findall(r"^(\w+)\n(.+):(\d+)", output, re.M)
    return [Frame(function, path, int(line)) for function, name, line in places if (path := find_source(name))]


def describe_exit(status: int, output: Path, frames: list[Frame], subject: str = "The program") -> str:
    text = read_end(output, OUTPUT_BYTES_READ)
    report = text.find("ERROR: AddressSanitizer")
    lines = text[report:].splitlines()[:25] if report >= 0 else text.splitlines()[-5:]
    assertion = re.search(r"Assertion .*\Z", text.strip())  # as the C library prints it
    if status == -signal.SIGXCPU:
        cause = f"used {CPU_LIMIT_S} s of CPU time. Look for an endless loop or a storm of messages"
        if output.stat().st_size >= MUCH_OUTPUT_BYTES:
            cause += ". It also printed a lot, which takes time: remove the prints, and grade again"
    elif status == -signal.SIGXFSZ:
        cause = f"printed or logged more than {FILE_LIMIT_MB} MB. Look for an endless loop, or remove the prints"
    elif status == OUT_OF_MEMORY:
        cause = f"used more than {MEMORY_LIMIT_MB} MB of memory. Look for an endless loop or a leak"
    elif status == -signal.SIGABRT and assertion:
        cause = f"crashed: {assertion[0].rstrip('.')}"
        lines = lines[:-1] if frames else lines
    elif status < 0:
        cause = f"crashed ({signal.strsignal(-status)}). VARIANT=asan finds memory errors"
    else:
        cause = f"exited with status {status}"
    stack = [f"    in {frame.function}, at {frame.path}:{frame.line}" for frame in frames[:FRAMES_SHOWN]]
    return "\n".join([f"{subject} {cause}.", *lines, *stack])


def execute(program: Path, scenario: Scenario, seed: int, trace: Path, rounds: list[int] | None,
            cpu_s: int | None = None, **variables: str) -> int | None:
    """Returns what run_limited does. The program's output goes to a file beside the trace."""
    trace.write_text("")
    command = [str(program), scenario.name, str(seed), str(trace), *([] if rounds is None else [format_rounds(rounds)])]
    output = trace.with_suffix(".out")
    try:
        with output.open("w") as sink:
            status = run_limited(command, {**os.environ, **variables}, sink, cpu_s or CPU_LIMIT_S, 30 * CPU_LIMIT_S)
    finally:
        shorten(output)
    if status == -signal.SIGXFSZ:
        shorten(trace)
    return status


def format_rounds(rounds: list[int]) -> str:
    return ",".join(map(str, rounds)) or "0"


def run_seed(program: Path, scenario: Scenario, seed: int, rounds: list[int] | None = None) -> Failure | None:
    trace = program.with_name(f"{scenario.name}.trace")
    output = trace.with_suffix(".out")
    status = execute(program, scenario, seed, trace, rounds)
    if status is None:
        return Failure(seed, "Clients got no more replies: the program is blocked.", Kind.BLOCKED, trace=str(trace))
    end = last_line(trace)
    if status == 0 and end.kind == "passed":
        return None
    events = read_trace(trace)
    if end.kind == "failed":
        kind, message = Kind(end.fields["kind"]), end.text.strip()
    else:
        kind = KINDS_BY_STATUS.get(status, Kind.CRASH)
        subject = f"Node {end.number('node')}" if kind == Kind.CRASH and "node" in end.fields else "The program"
        subject += " was starting and" if "start" in end.fields else ""
        message = describe_exit(status, output, own_frames(program, events), subject)
    shown = select_history(events, topic_of(end, scenario))
    history = [f"{events[line[0]].ms / 1000:8.3f} s  {describe(events, line)}" for line in shown]
    failure = Failure(seed, message, kind, history, str(trace), rounds=rounds, node=end.number("node"),
                      keys=sorted(set(end.fields.get("keys", "").split())),
                      transactions=sorted(set(end.fields.get("transactions", "").split())))
    if any(event.kind == "film" for event in events):
        failure.history = []
    save_film(trace, scenario, failure, events, Selection({line[-1]: describe(events, line) for line in shown}))
    return failure


def run_scenario(program: Path, scenario: Scenario, seeds: list[int],
                 rounds: list[int] | None = None) -> Failure | None:
    """Stops at the first seed that fails."""
    return next(filter(None, (run_seed(program, scenario, seed, rounds) for seed in seeds)), None)


def seeds_of(scenario: Scenario, first_seeds: list[int]) -> list[int]:
    return list(dict.fromkeys(first + offset for first in first_seeds for offset in range(scenario.seeds)))


def describe_unchecked(program: Path, passed: list[Scenario]) -> str | None:
    """What a pass of these tests, which have just run, leaves open if the program reports no Raft log."""
    scenario = next((each for each in passed if each.name in TESTS_HELPED_BY_REPORTS), None)
    if not scenario or any(event.kind == "state" and event.number("last") > 0
                           for event in read_trace(program.with_name(f"{scenario.name}.trace"))):
        return None
    return ("Your program does not report its log, so only its replies were checked. A node that drops acknowledged\n"
            "entries or commits too early can pass, if a leader repairs the damage before a client sees it.\n"
            f"To have Raft's rules checked directly, see \"Reports\" in {page_of(3)}.")


def check_earlier_stages(program: Path, stage: int, first_seeds: list[int], source: str) -> Iterator[str]:
    """Grades the stages before one that has passed, and yields the lines of a report. `source` is appended to the
    commands in it."""
    scenarios = list_scenarios(program)
    for earlier in stages_before(stage):
        expected, broken = [], []
        for scenario in (each for each in scenarios if each.stage == earlier):
            failure = run_scenario(program, scenario, seeds_of(scenario, first_seeds))
            if not failure:
                continue
            crashed = any(event.kind == "crash" for event in read_trace(Path(failure.trace)))
            if stage == STAGE_WITHOUT_RESTARTS and crashed:
                expected.append(scenario.name)
            else:
                broken.append(f"make project STAGE={earlier} TEST={scenario.name} SEED={failure.seed}{source}")
        if expected:
            yield f"Stage {earlier} fails {', '.join(expected)}, as expected: restarts work again in stage {stage + 1}."
        if broken:
            yield f"Stage {earlier} NO LONGER PASSES. To see why:"
            yield from (f"    {command}" for command in broken)
        elif not expected:
            yield f"Stage {earlier} still passes."
