"""A history as a page that one steps through, with a lane for each node and a row for each event; and as a wide picture.

A film is a file with a JSON object on each line. A suite of Raft cores writes one if it is asked to (CAIRN_FILM=folder), and so
do the node of the simulated cluster (--film=FILE) and film_cluster.py. Each line but the last is an event:
  kind      message: an arrow. fault, note or end: a sentence across all lanes. round or others: the events `inside`, folded
            unless `open`. Any other kind is a label in one lane: disk, timer, role and log have styles of their own.
            Raft's suites write timeout, deliver, propose, read, sync, crash, start, compact and change; the cluster writes elect,
            follow, put, get, crash, start, cut, heal, lie, stall and check; the examiner (tests/database/sim/helpers/sitting.h) has more.
  node      in whose lane it happens, counted from 1; of a message, the sender. says: a sentence about it
  word      its label, if the kind does not tell; detail: more text for the label; at_ns: when it was
  to, lost, held    of a message: the receiver's lane, and whether the arrow ends before it. A lost disk operation is struck out.
  fate      a few words in red after the label; mark: a remark that highlights the event; aside: draws it faintly
  from, message, reject, sent    of a delivery: whose message, its type, whether it refuses, the event that sent it
  ways      the lanes that had a part in it
  nodes     optional: what each node then holds: up, role, term, vote, commit, durable, start (of its log), log ([term, value], ...);
            where the members may change, also who the `voters` are in its eyes. For a learner's nodes, see film_panels.py.
  number, handled, stack, own, ran, bytes    of a learner's event: its number for AT= and that of its receipt; its call stack as
            [function, place, source line], and the position of the frame that names it; the branches that handled it; its first bytes
The last line has the seed, the number of `nodes`, whether a `client` has a lane after theirs, which promise is `broken` ("KEPT": none),
`says` and `promise`. It may also have `lanes` (other names for them), a `title`, `opens` ("last": at its last mark, or else its end), `origin_ns` (from which times
count), `debug` (the command that takes AT=), and `shared`: a list to which numbers in `nodes`, `stack` and `ran` refer.

A history of transactions is another kind of film, with a page of its own: see cycle.py. `load` tells them apart.

The page makes no request; its template, film.html, holds style and script.
"""
import copy
import html
import json
import math
import os
import re
import shutil
import subprocess

from common import cfile
from common.chapter import BUILD, WORK, Chapter, Trouble, read, with_holes, write
from films import cycle
from grading import grading
from grading.overlay import Overlay, build
from updating import learner
from updating.cut import all_holes

HERE = os.path.dirname(os.path.abspath(__file__))
COLUMN, LANE, LEFT, TOP, RADIUS = 78, 74, 66, 40, 12
SEEDS, LIMIT_MS = 20000, 60000
EVENTS_MAX = 20  # so many can be followed
LATER_SEARCHES, LATER_SEEDS = 2, 4000  # a mistake may do harm only under the faults of a later lesson
REPLAY_LIMIT_MS, REPLAY_EVENTS_MAX = 10000, 90
RECORDED = ("04", "05", "11")  # chapters whose fixtures use tests/support/harness/event_log.h
TIMELINE_STEP = "snapshots"  # of Raft: in its histories anything may happen but a change of members
WORD_MAX = 16  # letters beside a dot
LETTER, WORD_GAP = 7.3, 10  # words are set in a monospace font, so that their width is known
ROOMY_LANES_MAX, NARROW_LANE = 6, 44

# Colours have a name each and a second sign beside them: a thick line leads, a broken one is off.
STYLE = """text{font:12px system-ui,sans-serif;fill:var(--ink,#1f2328)}.lane{stroke:var(--soft,#8c959f);stroke-width:1.5}
.leads{stroke:var(--ink,#1f2328);stroke-width:5}.off{stroke:var(--soft,#8c959f);stroke-width:1.5;stroke-dasharray:2 6}
.way{stroke:var(--line,#0b5cad);stroke-width:1.6;fill:none}.no{stroke-dasharray:5 4}.head{fill:var(--line,#0b5cad)}
.dot{fill:var(--paper,#fff);stroke:var(--ink,#1f2328);stroke-width:1.6}.broken .dot{fill:var(--bad,#b3261e);stroke:var(--bad,#b3261e)}
.broken .number{fill:var(--paper,#fff)}.number{text-anchor:middle;font-weight:600}
.word{font-family:ui-monospace,Menlo,'DejaVu Sans Mono',monospace;text-anchor:middle;paint-order:stroke;stroke:var(--paper,#fff);stroke-width:4px;stroke-linejoin:round}.beside{text-anchor:start}.name{font-weight:600}"""
DARK = """@media (prefers-color-scheme:dark){svg{--ink:#e6e9ee;--soft:#7d8794;--line:#79b8ff;--paper:#1b2028;--bad:#ff9a90}}"""


class Film:
    def __init__(self, name, events, end):
        self.name, self.events, self.end = name, events, end
        if self.end["broken"] == "OWN_ASSERTION":  # nothing was left that could tell the last event
            self.events.append(dict(self.end, kind="end", nodes=self.after_the_end()))
        if len(self.events) > EVENTS_MAX and any(map(is_vote, self.events)):
            self.events = with_elections_in_one(self.events)

    def after_the_end(self):
        nobody = {"up": False, "role": "off", "term": 0, "vote": 0, "commit": 0, "durable": 0, "start": 0, "log": []}
        nodes = self.events[-1]["nodes"] if self.events else [nobody] * self.end["nodes"]
        return [dict(node, up=node["up"] and number != self.end["node"]) for number, node in enumerate(nodes, 1)]

    @property
    def broken(self):
        return self.end["broken"] != "KEPT"

    @property
    def size(self):
        return f"{len(self.events)} events"

    @property
    def lanes(self):
        return self.end.get("lanes") or [f"node {node}" for node in range(1, self.end["nodes"] + 1)] + ["client"] * self.end.get("client", False)

    @property
    def title(self):
        if "title" in self.end:
            return self.end["title"]
        return sentence(self.end["says"]) if self.broken else f"A history of {self.end['nodes']} nodes" + \
            f", seed {self.end['seed']}" * (self.end["seed"] > 0)


def load(path):
    lines = [json.loads(line) for line in read(path).splitlines()]
    return (cycle.Cycle if "txns" in lines[-1] else Film)(os.path.basename(path)[:-len(".json")], lines[:-1], lines[-1])


def is_vote(event):
    return event["kind"] == "deliver" and event["message"] in ("VOTE", "VOTE_REPLY")


def with_elections_in_one(events):
    """A candidate, the votes for it and its victory, with nothing else between, become one event."""
    kept, place, at = [], {}, 0
    while at < len(events):
        end = at + 1
        while events[at]["kind"] == "timeout" and end < len(events) and is_vote(events[end]):
            end += 1
        won = next((number for number in range(end - 1, at, -1) if events[number]["node"] == events[at]["node"] and
                    " leads in term" in events[number]["says"]), at)
        event = dict(events[won], sent=place.get(events[won].get("sent"), 0)) if won == at else elected(events[at:won + 1])
        place.update({number: len(kept) for number in range(at, won + 1)})
        kept.append(event)
        at = won + 1
    return kept


def elected(events):
    winner, last = events[0]["node"], events[-1]
    voters = sorted({event["from"] for event in events if event.get("message") == "VOTE_REPLY" and not event["reject"]})
    names = " and ".join(f"node {voter}" for voter in voters)
    slow = "; its disk is slow and has not written this yet" * ("its disk is slow" in last["says"])
    return {"kind": "elect", "node": winner, "ways": voters, "nodes": last["nodes"],
            "says": f"node {winner} leads in term {last['nodes'][winner - 1]['term']}, with the votes of {names}{slow}"}


def sentence(text):
    """Begins with a capital, and keeps a number with its noun."""
    return text[:1].upper() + re.sub(r"\b(node|term|entry) (?=\d)", "\\1\u00a0", text[1:])


def told(event):
    """The sentence, and when it was, if time has a measure there."""
    return sentence(event["says"]) + (f" ({event['at_ns'] / 1e9:.2f} s)" if "at_ns" in event else "")


# ---- the picture ---------------------------------------------------------------------------------

def word_for(event):
    """What stands below an event's dot: the sentence is told elsewhere."""
    if "word" in event:
        return cut(event["word"])
    says, message, client = event["says"], event.get("message"), event["node"] > len(event["nodes"])
    term = "" if client else f"t{event['nodes'][event['node'] - 1]['term']}"
    if event["kind"] in ("put", "get"):
        return "no answer" if client else word_for_call(says)
    if event["kind"] != "deliver":
        return {"elect": f"leads {term}", "follow": "steps down",
                "cut": "cut off", "heal": "healed", "lie": "disk lies", "stall": "disk stalls", "check": "checks", "timeout": "heartbeat" if "sends heartbeats" in says else "pre-vote" if "pre-vote" in says else f"election {term}", "propose": "new entry",
                "read": "read", "sync": "on disk", "crash": "power off", "start": "starts", "compact": "compacts", "change": "changes", "end": "fails"}[event["kind"]]
    if " leads in term" in says:
        return f"leads {term}"
    if "reject" in says:
        return "is rejected" if (message or "").endswith("_REPLY") else "rejects"
    if "commits" in says:
        return "commits"
    return {"VOTE": "votes", "PRE_VOTE": "pre-votes", "VOTE_REPLY": "gets a vote", "PRE_VOTE_REPLY": "is granted",
            "APPEND": "entries" if " gets " in says else "heartbeat", "APPEND_REPLY": "gets reply", "SNAPSHOT": "snapshot"}.get(message, "receives")


def word_for_call(says):
    """What was written, or read."""
    written, found = re.search(r"writes (.*?) = (.*), and", says), re.search(r"reads (.*?), and gets (.*)", says)
    if written:
        return cut(f"{written[1]} = {written[2]}")
    return cut(f"no {found[1]}" if found[2].startswith("nothing:") else f"{found[1]} is {found[2]}")


def cut(word):
    return word if len(word) <= WORD_MAX else word[:WORD_MAX - 1] + "…"


def lane_class(nodes, lane):
    if lane > len(nodes):
        return "lane"
    node = nodes[lane - 1]
    return "off" if not node["up"] else "leads" if node["role"] == "leader" else "lane"


def toward(start, goal, distance):
    length = max(math.dist(start, goal), 1)
    return tuple(a + (b - a) * distance / length for a, b in zip(start, goal))


def point(place):
    return f"{place[0]:.1f} {place[1]:.1f}"


class Picture:
    """Time runs to the right. Each event's column is wide enough for its word, so words cannot overlap."""

    def __init__(self, film):
        self.film = film
        self.lane = LANE if len(film.lanes) <= ROOMY_LANES_MAX else NARROW_LANE
        self.dots, end = [], LEFT
        for number, event in enumerate(film.events):
            word = math.ceil(LETTER * len(word_for(event))) + WORD_GAP
            before = after = max(COLUMN, word) // 2
            if self.side(number, event) == "beside":
                before, after = COLUMN // 2, max(COLUMN // 2, RADIUS + word)
            self.dots.append(end + before)
            end += before + after
        self.width = end + COLUMN // 2
        self.height = TOP + self.lane * (len(film.lanes) - 1) + TOP

    def place(self, number, node):
        return self.dots[number], self.level(node)

    def level(self, node):
        return TOP + self.lane * (node - 1)

    def lanes(self):
        for node, name in enumerate(self.film.lanes, 1):
            state, start = "lane", LEFT
            for number, event in enumerate([*self.film.events, None]):
                now = lane_class(event["nodes"], node) if event else None
                if now != state:
                    x, y = self.place(number, node) if event else (self.width - 8, self.level(node))
                    yield f'<line class="{state}" x1="{start}" y1="{y}" x2="{x}" y2="{y}"/>'
                    state, start = now, x
            yield f'<text class="name" x="6" y="{self.level(node) + 4}">{name}</text>'

    def way(self, number, event):
        """From where the message was sent to its dot, around any other dot that lies between."""
        x1, y1 = self.place(min(event["sent"], number - 1), event["from"]) if number else (LEFT, self.level(event["from"]))
        x2, y2 = self.place(number, event["node"])
        length = max(math.hypot(x2 - x1, y2 - y1), 1)
        between = [self.place(other, self.film.events[other]["node"]) for other in range(number)]
        blocked = any(x1 < x < x2 and abs((x2 - x1) * (y - y1) - (y2 - y1) * (x - x1)) / length < RADIUS + 4 for x, y in between)
        bend = 2.6 * RADIUS * blocked
        middle = (x1 + x2) / 2 + bend * abs(y2 - y1) / length, (y1 + y2) / 2 - bend * (x2 - x1) / length * (1 if y2 > y1 else -1)
        a, b = toward((x1, y1), middle, RADIUS), toward((x2, y2), middle, RADIUS + 1)
        neck = toward(b, middle, 8)
        wing = (neck[1] - b[1]) / 2, (b[0] - neck[0]) / 2
        return (f'<path class="way{" no" if event["reject"] else ""}" '
                f'd="M{point(a)}Q{point(middle)} {point(neck)}"/><path class="head" d="M{point(b)}'
                f'L{point((neck[0] + wing[0], neck[1] + wing[1]))}L{point((neck[0] - wing[0], neck[1] - wing[1]))}Z"/>')

    def ways(self, number, event):
        """A short line from each lane that had a part in the event: who voted, who asked, who is cut off."""
        x, y = self.place(number, event["node"])
        for other in event.get("ways", []):
            top = self.level(other)
            bend = x + 16 if abs(other - event["node"]) > 1 else x
            yield (f'<path class="way{" no" if event["kind"] == "cut" else ""}" d="M{x} {top}Q{bend} {(top + y) / 2} {x} {y + (RADIUS if top > y else -RADIUS)}"/>'
                   f'<circle class="head" cx="{x}" cy="{top}" r="4"/>')

    def answers(self, number, event):
        """The lanes in which a message of this event arrives."""
        return [later["node"] for later in self.film.events[number + 1:]
                if later["kind"] == "deliver" and (later["sent"], later["from"]) == (number, event["node"])]

    def side(self, number, event):
        """The word stands where no line ends: above the dot, below it, or beside it."""
        others = [event["from"]] if "from" in event else event.get("ways", []) or self.answers(number, event)
        from_above, from_below = any(other < event["node"] for other in others), any(other > event["node"] for other in others)
        if from_above and from_below:
            return "beside"
        return "above" if from_below or not others and event["node"] == 1 else "below"

    def event(self, number, event):
        x, y = self.place(number, event["node"])
        last = self.film.broken and number == len(self.film.events) - 1
        side = self.side(number, event)
        if side == "beside":
            place = f'class="word beside" x="{x + RADIUS + 4}" y="{y + 4}"'
        else:
            place = f'class="word" x="{x}" y="{y - RADIUS - 6 if side == "above" else y + RADIUS + 15}"'
        return (f'<g class="event{" broken" if last else ""}">{self.way(number, event) if event["kind"] == "deliver" else ""}'
                f'{"".join(self.ways(number, event))}'
                f'<circle class="dot" cx="{x}" cy="{y}" r="{RADIUS}"/><text class="number" x="{x}" y="{y + 4}">{number + 1}</text>'
                f'<text {place}>{html.escape(word_for(event))}</text></g>')

    def drawn(self, style, attributes=""):
        story = " ".join(f"{number}: {event['says']}." for number, event in enumerate(self.film.events, 1))
        return (f'<svg xmlns="http://www.w3.org/2000/svg" width="{self.width}" height="{self.height}" '
                f'viewBox="0 0 {self.width} {self.height}" {attributes}><title>{html.escape(self.film.title)}</title>'
                f"<desc>{html.escape(story)}</desc><style>{style}</style>" + "\n".join(self.lanes()) + "\n" +
                "\n".join(self.event(number, event) for number, event in enumerate(self.film.events)) + "</svg>\n")


# ---- the page ------------------------------------------------------------------------------------

def row_of(event):
    """The event as film.html draws it."""
    row = dict(event, says=sentence(event["says"]))
    if event["kind"] == "deliver":
        row.update(kind="message", node=event["from"], to=event["node"], word=event["message"], detail="", summary=word_for(event))
    elif event["kind"] == "message":
        row.setdefault("word", "")  # an empty request has none
    elif "word" not in event and event["kind"] not in ("fault", "note", "end"):
        row["word"] = word_for(event)
    return dict(row, inside=[row_of(each) for each in event["inside"]]) if "inside" in event else row


def rows_of(film):
    rows = [row_of(event) for event in film.events]
    return [*rows[:-1], dict(rows[-1], broken=True)] if film.broken and rows else rows


def page(film, reading):
    """`reading`: pairs of a label and what to read or to type."""
    reading = "".join(f"<dt>{html.escape(label)}</dt><dd><code>{html.escape(text)}</code></dd>" for label, text in reading)
    if isinstance(film, cycle.Cycle):
        return cycle.page(film, reading)
    is_folded = "shared" in film.end or any("inside" in event for event in film.events)
    listed = "".join(f'<li><button type="button">{html.escape(told(event))}.</button></li>' for event in film.events if not is_folded)
    data = {"lanes": film.lanes, "events": rows_of(film), **{key: film.end.get(key) for key in ("client", "opens", "origin_ns", "debug", "shared")}}
    promise = html.escape(film.end.get("promise", ""))
    verdict = f"<strong>{html.escape(film.title)}.</strong> {promise}" if film.broken else "Every invariant held." * ("title" not in film.end)
    if film.events and film.events[-1]["kind"] == "broken":  # the last event has said the rest
        verdict = f"<strong>That violates an invariant.</strong> {promise}"
    parts = {"TITLE": html.escape(film.title), "LEAD": promise * (is_folded or "title" in film.end), "EVENTS": listed,
             "VERDICT": verdict * (not is_folded), "READING": reading,
             "DATA": json.dumps(data, separators=(",", ":")).replace("<", "\\u003c")}
    return re.sub(r"<!--([A-Z]+)-->", lambda name: parts[name[1]], read(f"{HERE}/film.html"))


def save(film, path, reading=()):
    write(path, page(film, reading))
    return path


# ---- asking for one ------------------------------------------------------------------------------

def suite_of(chapter):
    """The one that tells histories; None if the chapter has none."""
    return next((suite for suite in chapter.suites if suite.endswith("_histories")), None)


def shoot(chapter, program, folder, steps, seed=1, **environment):
    """Has the suite's tests of these steps, one after the other, look for a history, until one can be followed; the
    shortest that was found."""
    shutil.rmtree(folder, ignore_errors=True)
    os.makedirs(folder)
    films = []
    for test in grading.tests_of(chapter, [program], [suite_of(chapter)]):
        if test.step in steps and not any(len(film.events) <= EVENTS_MAX for film in films):
            test.seed = seed
            test.run_once(program, LIMIT_MS, CAIRN_FILM=os.path.abspath(folder), **environment)
            films += [load(path) for path in [f"{folder}/{test.step}.json"] if os.path.exists(path)]
    return min(films, key=lambda film: len(film.events), default=None)


def completed(chapter, step, sources):
    """The learner's files, with the reference's functions for later steps and for those that are not written yet."""
    paths = {name: f"{WORK}/film/{chapter.name}/src/{name}" for name in sources if name not in chapter.hidden_files(step)}
    for name, path in paths.items():
        text = read(sources[name])
        holes = [hole for hole in all_holes(chapter) if hole.file == name and (function := cfile.functions(text).get(hole.function))
                 and (hole.step in chapter.steps_after(step) or 'TODO("' in function.text)]
        write(path, learner.with_solutions(chapter, name, text, holes))
    return paths


def search(shown, red, sources):
    """A short history in which the learner's code, up to the step of this test, violates a safety property; or None."""
    chapter, suite = shown.chapter, suite_of(shown.chapter)
    if not suite or chapter.is_plain(shown.step):  # the histories do not run through a plain module
        return None
    later = [step for step in chapter.steps_after(shown.step)
             if any(test.step == step for test in grading.tests_of(chapter, suites=[suite]))]
    own = [shown.step, *(test.step for test in red if test.suite == suite and not test.todo)]
    try:
        files = completed(chapter, shown.step, sources)
        program = Overlay(f"film/{chapter.name}", {chapter.name: files}, "plain").link(f"tests/{suite}")
    except (Trouble, cfile.NotFound):  # the learner has changed a helper that the reference's functions need
        program = Overlay(f"film/{chapter.name}", {chapter.name: sources}, "plain").link(f"tests/{suite}", chapter.hidden_files(shown.step))
    folder = f"{WORK}/films/{chapter.name}"
    return (shoot(chapter, program, folder, own, shown.seed, CAIRN_SEEDS=str(SEEDS))
            or shoot(chapter, program, folder, later[:LATER_SEARCHES], shown.seed, CAIRN_SEEDS=str(LATER_SEEDS)))


def replay(test):
    """The last events of a red test, if its fixture records any and it fails again; or None."""
    path = os.path.abspath(f"{WORK}/films/{test.chapter.name}.events")
    write(path, "")
    again = copy.copy(test)
    again.passed, again.output = test.run_once(test.program, REPLAY_LIMIT_MS * grading.slowdown(), CAIRN_EVENTS=path)
    lines = read(path).splitlines()
    if again.verdict != test.verdict or len(lines) < 2:
        return None
    events = [json.loads(line) for line in lines[1:][-REPLAY_EVENTS_MAX:]]
    failure = {"kind": "end", "says": "the test fails: " + "; ".join(again.what_happened()[:2]), "nodes": events[-1]["nodes"]}
    return Film(test.name, [*events, failure], {
        "lanes": json.loads(lines[0]), "broken": "TEST", "opens": "last", "says": f'the failing run of "{test.title}"',
        "promise": f"These are its last {len(events)} events. Repeated messages are shown once."})


def of_failure(shown, red, sources):
    """The lines that name the page with a film about the test that is shown, or about another red test of its step."""
    chapter = shown.chapter
    failed = [test for test in dict.fromkeys([shown, *red])
              if test.step == shown.step and not (test.todo or test.hung or "LeakSanitizer" in test.output)]
    if shown not in failed:
        return []
    film = search(shown, red, sources)
    if not film and chapter.number in RECORDED:
        one_of_each_suite = {test.suite: test for test in reversed(failed)}.values()
        film = next(filter(None, map(replay, sorted(one_of_each_suite, key=failed.index))), None)
    if not film:
        return []
    invariants = [("Invariants", chapter.path("raft.h"))] if chapter.number == "04" else []
    path = save(film, f"{WORK}/films/{chapter.name}.html",
                [("Read", chapter.lesson(shown.step)), *invariants, ("A hint", f"make hint {chapter.option(shown.step)}")])
    return ["", f"a film of it, {film.size}: {film.end['says']}", f"  open  {path}"]


def of_cores(chapter, seed, story):
    build([f"tests/{suite_of(chapter)}"])
    return shoot(chapter, f"{BUILD}/tests/{suite_of(chapter)}", f"{WORK}/films/timeline", [TIMELINE_STEP],
                 **({"CAIRN_STORY": story} if story else {"CAIRN_SEED": seed}))


def of_cluster(chapter, seed, story, nodes, flags=()):
    """Its node plays the commands: those of a prompt, or some of chance."""
    path = f"{WORK}/films/timeline/cluster.json"
    build([f"{chapter.name}/node"])
    os.makedirs(os.path.dirname(path), exist_ok=True)
    done = subprocess.run([f"{BUILD}/{chapter.name}/node", f"--film={path}", f"--seed={seed or 1}", f"--nodes={nodes}", *flags],
                          text=True, input="".join(f"{command.strip()}\n" for command in (story or "").split(";") if command.strip()),
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    if done.returncode != 0:
        raise Trouble(f"chapter {chapter.number} has no film of this:\n{done.stdout}")
    return load(path)


def timeline(given):
    """`make timeline SEED=7`: the beginning of that history on the reference, as a page and as a picture for a lesson.
    STORY="e12 p1 a12": what these words mean says raft_search.h; NAME= is that of the files. With CH= of the simulated
    cluster, a STORY is made of its prompt's commands: "run 1s; crash leader; run 1s", and ARGS are its flags."""
    seed, story = given.get("SEED"), given.get("STORY")
    if not story and not re.fullmatch(r"[0-9]+", seed or ""):
        raise Trouble('say which history: make timeline SEED=7, or STORY="e12 p1 a12 r21": node 2 elects node 1, which takes a\n'
                      "proposal and replicates it (tests/04-raft/raft_search.h lists the other events)")
    chapter = Chapter(given["CH"]) if given.get("CH") else next(chapter for chapter in map(Chapter, with_holes()) if suite_of(chapter))
    film = of_cores(chapter, seed, story) if suite_of(chapter) else \
        of_cluster(chapter, seed, story, given.get("NODES", 3), given.get("ARGS", "").split())
    if not film or not film.events:
        raise Trouble(f"nothing happens in {story or seed!r}")
    path = f"{BUILD}/timeline/{given.get('NAME') or seed or 'story'}"
    write(f"{path}.svg", Picture(film).drawn(STYLE + DARK, 'role="img"'))
    for number, event in enumerate(film.events, 1):
        print(f"{number:>3}  {event['says']}")
    print(f"\nopen  {save(film, path + '.html')}\nfor a lesson: {path}.svg")
