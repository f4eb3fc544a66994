"""`make exam`: lays the files of the examination (paper.py), and has the examiner, tests/database/sim/helpers/sitting.h, judge them.

Each part is an overlay of its own over the reference, so that a failure names its part. It meets the simulator first, whose
failures are films, and then the tests that the paper names. Who passes all parts is examined once more with all of them
together, and gets the page of exam_page.py. In an unfinished part, the reference's functions stand in for the unwritten ones.
"""
import glob
import hashlib
import os
import shutil
import socket
import subprocess
import sys
import textwrap
from concurrent.futures import ThreadPoolExecutor
from importlib import import_module
from pathlib import Path
from types import SimpleNamespace

from common.chapter import BUILD, DEBUGGER, LEARNERS, WORK, Chapter, Trouble, names, read, write
from common.source_file import as_in_marks
from exam import exam_draft, exam_page, paper
from films import film
from grading import grading, mine
from grading.overlay import CORES, WARNINGS, Overlay, build, plain_environment, tell_editors
from project.project_limits import shorten
from updating import learner

EXAMINER, TEST = "tests/sim/test_sim_examiner", "every_history_keeps_every_promise"
# Tests of what the contracts of release 0.11 did not ask for: its txn_prepare.c packed all pieces at once.
LATER_TESTS = ("a_cancelled_commit_packs_no_more_pieces_from_its_freed_transaction",)
CALM, SEEDS = 0, 60  # the history without faults (tests/database/sim/helpers/sitting_script.h), and how many follow it
DESK = SimpleNamespace(learner=f"{LEARNERS}/exam/src", marks=f"{LEARNERS}/exam/src/.cairn")
RESULTS = f"{WORK}/exam"
EDITED = "your files were edited while they were examined: make exam"


def path_of(file):
    return f"{DESK.learner}/{file.name}"


def own_parts():
    return [part.keep_released_files(DESK.learner) for part in paper.parts()]


def completed_path_of(file):
    """The candidate's headers lie beside it, as they do beside the original."""
    folder = f"{RESULTS}/completed/{file.name}"
    shutil.rmtree(folder, ignore_errors=True)
    write(f"{folder}/{file.name}", exam_draft.completed(file, read(path_of(file)), path_of(file)))
    for header in glob.glob(f"{DESK.learner}/*.h"):
        shutil.copy(header, folder)
    return f"{folder}/{file.name}"


def is_of_earlier_release(part):
    return not all(file.contracts for file in part.files)


def compiled_path_of(file, part):
    """The files of a part that was begun with an earlier release are compiled behind released.h. The fingerprint
    defeats the cache."""
    if not is_of_earlier_release(part):
        return completed_path_of(file) if exam_draft.unfinished(file, read(path_of(file))) else path_of(file)
    if file.chapter != "11-transactions":
        return path_of(file)
    wrapper = f"{RESULTS}/released/{file.name}"
    includes = [f'#include "{os.path.abspath(path)}"\n' for path in ("exercises/exam/released.h", path_of(file))]
    write(wrapper, "".join([*includes, f"/* {learner.fingerprint(DESK)} */\n"]))
    return wrapper


def sources_of(parts):
    """As an overlay wants them."""
    sources = {}
    for part in parts:
        for file in part.files:
            sources.setdefault(file.chapter, {})[file.name] = compiled_path_of(file, part)
    return sources


def lay(parts):
    """Never over a file that is there. True if any was laid."""
    missing = [file for part in parts for file in part.files if not os.path.exists(path_of(file))]
    for file in missing:
        write(path_of(file), file.skeleton())
        print(f"  created  {path_of(file)}")
    return bool(missing)


def unwritten(part):
    texts = [(file, read(path_of(file))) for file in part.files]
    return [name for file, text in texts
            for name in (exam_draft.unfinished(file, text) if file.contracts else file.unwritten(text))]


def written(part):
    left = unwritten(part)
    return [name for file in part.files for name in file.contracts if name not in left]


def can_examine(part):
    """The reference cannot complete the files that only earlier releases asked for."""
    return not unwritten(part) or (bool(written(part)) and not is_of_earlier_release(part))


def some_of(names):
    return ", ".join(names[:3]) + (f" and {len(names) - 3} more" if len(names) > 3 else "")


def stand_ins(part):
    left = unwritten(part)
    return grading.labelled("not written", [some_of(left), "the reference's code ran instead"]) if left else []


# ---- the simulator -------------------------------------------------------------------------------

class Sitting:
    """The examiner's histories on these sources (None: the reference). They end with the first that fails."""

    def __init__(self, name, sources, first=CALM, count=SEEDS + 1):
        self.name, self.folder, self.seeds = name, f"{RESULTS}/{name}", range(first, first + count)
        overlay = sources and Overlay(f"exam/programs/{name}", sources, "plain")
        self.program = overlay.link(EXAMINER) if overlay else f"{BUILD}/{EXAMINER}"
        self.warnings = overlay.warnings() if overlay else ""
        shutil.rmtree(self.folder, ignore_errors=True)
        os.makedirs(self.folder)
        env = plain_environment(CAIRN_FILM=os.path.abspath(self.folder), CAIRN_SEED=str(first), CAIRN_SEEDS=str(count))
        for name in ("CAIRN_RESULT", "CAIRN_RANGE_SIZE"):
            env.pop(name, None)
        done = subprocess.run([self.program, TEST], env=env, text=True, errors="replace", check=False,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        for output in Path(self.folder).glob("said.txt"):
            shorten(output)
        self.passed = done.returncode == 0 and all(os.path.exists(f"{self.folder}/{seed}.json") for seed in self.seeds)
        if not self.passed and not os.path.exists(f"{self.folder}/failure.json"):
            raise Trouble(f"the examiner has ended without a verdict, with status {done.returncode}. "
                          f"Does your code run before main, or touch {self.folder}?\n{done.stdout}")

    def film(self, name):
        return film.load(f"{self.folder}/{name}.json")

    def reading(self, shot):
        group = shot.end["group"]
        shown = "the range that holds list a" if not group else "the timestamp oracle's group" if group == 2 else f"range {group}"
        return [("The cards show the logs of", shown), ("The paper", paper.PAGE)]

    def tell_failure(self, again):
        """Lines for the terminal; the films become pages."""
        shot = self.film("failure")
        repeats = shot.broken
        shot = shot if repeats else self.film(shot.end["seed"])
        seed, moves = shot.end["seed"], shot.end["moves"]
        again = f"{again} SEED={seed}"
        lines = wrapped("what happened", shot.end["says"]) + wrapped("the promise", shot.end["promise"])
        if not repeats:
            lines += wrapped("only once", "The same history passed when it was repeated. Look for memory that is read before it is "
                                          "written, and for a clock or a random number that does not come from env.")
        page = film.save(shot, f"{RESULTS}/{self.name}.html", [*self.reading(shot), ("Again", again)])
        whole = self.film(seed).end["moves"]
        lines += grading.labelled("the film", [page, f"{shot.size}" + f"; the history was cut from {whole} moves to {moves}" * (moves < whole)])
        story = self.film("cycle") if read(f"{self.folder}/cycle.json") else None
        if story and story.events:
            lines += grading.labelled("why", [event["says"] for event in story.events])
            lines += grading.labelled("a film of that", [film.save(story, f"{RESULTS}/{self.name}-why.html", [("Again", again)])])
        lines += grading.labelled("only this", [again])
        if shot.end["broken"] == "OWN_ASSERTION" and DEBUGGER == "gdb":  # lldb cannot follow a fork on macOS
            lines += grading.labelled("under gdb", [f"CAIRN_SEED={seed} gdb -ex 'set follow-fork-mode child' -ex run \\",
                                                    f"    --args {self.program} --no-fork {TEST}"])
        return [f"fails in history {seed}", *lines]


def wrapped(label, text):
    return grading.labelled(label, textwrap.wrap(text, grading.COLUMNS - grading.LABEL))


# ---- the tests -----------------------------------------------------------------------------------

def is_green(test):
    test.run()
    if test.hung:
        test.run_patiently()
    return test.passed


def first_red(tests):
    return next((test for test in tests if not is_green(test)), None)


def why_red(test):
    return [*grading.labelled("smallest input", [] if test.todo else test.input),
            *grading.labelled("what happened", test.what_happened()), *grading.labelled("the test", [test.place])]


def suites_on(part, sources, name=None):
    """The tests of each suite, or those with this name. A suite is linked when its turn comes."""
    # Coroutines need all of a program checked, or none of it.
    overlay = Overlay(f"exam/tests/{part.number}", sources, "checked" if part.number <= 2 else "plain")
    for suite in part.suites:
        chapter = Chapter(os.path.dirname(suite).split("/")[0], names)
        tests = [test for test in grading.tests_in(chapter, suite, f"{BUILD}/tests/{suite}") if name in (None, test.name)]
        tests = [test for test in tests if not (is_of_earlier_release(part) and test.name in LATER_TESTS)]
        for test in tests:  # unlike in a lesson, no file is hidden
            test.program = overlay.link(f"tests/{suite}")
        yield tests


def run_tests(part, sources, name=None):
    """How many there are, or have this name, and the lines about the first that is red."""
    count = 0
    for tests in suites_on(part, sources, name):
        red = first_red(tests)
        if red:
            return count, [f"{'' if name else 'gets through the simulator, but '}fails a test: {red.sentence}",
                           *why_red(red), *film_of_cores(red.chapter, part, red),
                           *grading.labelled("only this", [f"make exam PART={part.number} TEST={red.name}"])]
        count += len(tests)
    return count, []


def run_named(parts, name):
    """One test alone. The result is not recorded."""
    build([f"tests/{suite}" for part in parts for suite in part.suites])
    for part in parts:
        count, red = run_tests(part, sources_of([part]), name)
        if count or red:
            report(f"part {part.number}, {part.title}", (red or [f"passes {name}"]) + stand_ins(part))
            return not red
    raise Trouble(f"no test is named {name!r}")


def film_of_cores(chapter, part, red):
    shot = red.suite == film.suite_of(chapter) and film.shoot(chapter, red.program, f"{RESULTS}/cores", [red.step])
    return grading.labelled("the film", [film.save(shot, f"{RESULTS}/part-{part.number}.html", [("The paper", paper.PAGE)])]) if shot else []


# ---- a part --------------------------------------------------------------------------------------

def mark_of(part):
    """The file that says that the part has passed as it is, over the reference as it is."""
    judges = [f"{BUILD}/{EXAMINER}", *(f"{BUILD}/tests/{suite}" for suite in part.suites)]
    own = [*map(path_of, part.files), *sorted(glob.glob(f"{DESK.learner}/*.h"))]
    known = [*map(read, own), *(os.path.exists(path) and os.stat(path).st_mtime_ns for path in judges)]
    return f"{RESULTS}/passed/{part.number}-{hashlib.sha256(repr(known).encode()).hexdigest()[:16]}"


def digest_of(part):
    texts = [as_in_marks(read(path)) for path in map(path_of, part.files) if os.path.exists(path)]
    return hashlib.sha256(repr(texts).encode()).hexdigest()


def part_has_passed(number):
    """For `make progress`. Unlike mark_of, this survives a rebuild."""
    digest = learner.saved_marks(DESK).get(f"part {number}")
    return has_passed() or bool(digest) and digest == digest_of(own_parts()[number - 1])


def record(name, value):
    learner.save_marks(DESK, {**learner.saved_marks(DESK), name: value})


def record_part(part, passed):
    """A failure of other code leaves the pass to the code that earned it."""
    name, digest = f"part {part.number}", digest_of(part)
    if passed or learner.saved_marks(DESK).get(name) == digest:
        record(name, digest if passed else None)


def examine(part, seed=None):
    """Whether it has passed, and the lines that say so."""
    if not can_examine(part):
        return False, [f"not written yet: {some_of(unwritten(part))}"]
    left, count = unwritten(part), len(written(part))
    passed, lines = examine_written(part, seed)
    if not left:
        return passed, lines
    return False, [f"unfinished, with {count} of {count + len(left)} functions written",
                   *grading.labelled("your code", lines[:1]), *lines[1:], *stand_ins(part)]


def examine_written(part, seed):
    sources, mark = sources_of([part]), mark_of(part)
    if seed is None and os.path.exists(mark):
        return True, [read(mark)]
    try:
        sitting = Sitting(f"part-{part.number}", sources, *(() if seed is None else (seed, 1)))
        sys.stderr.write(sitting.warnings)
        if not sitting.passed:
            return False, sitting.tell_failure(f"make exam PART={part.number}")
        if seed is not None:
            return True, [kept(sitting, seed)]
        count, red = run_tests(part, sources)
    except Trouble as trouble:
        return False, str(trouble).splitlines()
    if red:
        return False, red
    if mark != mark_of(part):
        return False, [EDITED]
    verdict = f"passed: {len(sitting.seeds)} histories, {count} tests"
    if not WARNINGS:  # or the next grading tries the missing checks again
        write(mark, verdict)
    return True, [verdict]


def kept(sitting, seed):
    shot = sitting.film(seed)
    return f"history {seed} keeps every promise: {film.save(shot, f'{RESULTS}/{sitting.name}.html', sitting.reading(shot))}"


def report(title, lines):
    print("\n".join([f"{title}: {lines[0]}", *lines[1:]]) + "\n" * (len(lines) > 1), flush=True)


# ---- psql ----------------------------------------------------------------------------------------

def is_free(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) != 0


def session(sources, port):
    """Pairs of a command and what it printed. Three real nodes on the first free ports from `port` on."""
    if not shutil.which("psql"):
        raise Trouble("psql is not installed: it comes with the package postgresql-client")
    port = next(first for first in range(port, port + 300, 3) if all(map(is_free, range(first, first + 3))))
    cairn, data, said = f"{mine.programs('exam/run', sources)}/cairn", f"{RESULTS}/data", []

    def do(shown, command, expected=""):
        done = subprocess.run(command, text=True, errors="replace", stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, check=False)
        said.append((shown, done.stdout.rstrip()))
        if done.returncode != 0 or expected not in " ".join(done.stdout.split()):
            raise Trouble("\n".join(f"$ {shown}\n{output}" for shown, output in said) + f"\nreal nodes fail on your code; their logs are in {data}")

    def psql(node, sql, expected=""):
        do(f'psql -h 127.0.0.1 -p {port + node - 1} -c "{sql}"',
           ["timeout", "120", "psql", "-X", "-h", "127.0.0.1", "-p", str(port + node - 1), "-U", "cairn", "-c", sql], expected)

    def stop():
        subprocess.run([cairn, "cluster", "stop", f"--dir={data}"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=False)

    stop()  # those of a run that was killed: once their folder is gone, nothing finds them
    shutil.rmtree(data, ignore_errors=True)
    try:
        do("cairn cluster start --engine=lsm", [cairn, "cluster", "start", "--engine=lsm", f"--dir={data}", f"--port={port}"])
        psql(1, "CREATE TABLE accounts (id int PRIMARY KEY, owner text, balance int)")
        psql(1, "INSERT INTO accounts VALUES (1, 'Ada', 100), (2, 'Grace', 100)")
        do("cairn range split /101/1/2", [cairn, "range", "split", "/101/1/2", f"--port={port}"])
        psql(1, "BEGIN; UPDATE accounts SET balance = balance - 30 WHERE id = 1; UPDATE accounts SET balance = balance + 30 WHERE id = 2; COMMIT")
        do("kill -9 $(cat n1.pid)", ["kill", "-9", read(f"{data}/n1.pid").strip()])
        psql(2, "SELECT * FROM accounts ORDER BY id", "1 | Ada | 70 2 | Grace | 130")
    finally:
        stop()
    shutil.rmtree(data, ignore_errors=True)
    return said


# ---- all of it -----------------------------------------------------------------------------------

def has_passed():
    return os.path.isdir(DESK.learner) and learner.saved_marks(DESK).get("passed") == learner.fingerprint(DESK)


def cluster(given):
    """Prints the settings of `make run` for MINE=exam. The rows of an LSM tree pass through the memtable of part 1."""
    if not has_passed():
        raise Trouble("your files of the examination have not passed as they are now: make exam")
    engine = given.get("ENGINE") or "lsm"
    directory = given.get("DIR") or f"data/exam-{engine}"
    print(f"  log, Raft, ranges and transactions: yours\n  engine {engine}, data in {directory}", file=sys.stderr)
    print(f"BIN={mine.programs('exam/run', sources_of(own_parts()))} DIR={directory} ENGINE={engine}")
    return 0


def together(parts, seed, port, files):
    """`files`: their fingerprint when the first part began."""
    sources = sources_of(parts)
    seeds = () if seed is None else (seed, 1)
    with ThreadPoolExecutor(max_workers=CORES) as pool:
        yours, reference = pool.map(lambda job: Sitting(*job, *seeds), [("yours", sources), ("reference", None)])
    if not yours.passed or seed is not None:
        report("all parts together", [kept(yours, seed)] if yours.passed else yours.tell_failure("make exam"))
        return yours.passed
    report("all parts together", [f"passed: {len(yours.seeds)} histories"])
    said = session(sources, port)
    report("psql on three real nodes", ["a transfer between two ranges survived kill -9"])
    if files != learner.fingerprint(DESK):
        raise Trouble(EDITED)
    record("passed", files)
    lines = [(part, sum(file.lines(read(path_of(file))) for file in part.files)) for part in parts]
    print(f"\nYou have passed.\n  your page      {exam_page.save(RESULTS, yours, reference, lines, said)}\n"
          "  your database  make run MINE=exam, and then psql -h 127.0.0.1 -p 9001")
    return True


def number(given, name, least, most):
    """None if it is not given."""
    if name in given and not (given[name].isdecimal() and least <= int(given[name]) <= most):
        raise Trouble(f"{name} is a number from {least} to {most}")
    return int(given[name]) if name in given else None


def main(given):
    parts = own_parts()
    picked = [part for part in parts if number(given, "PART", 1, len(parts)) in (None, part.number)]
    seed, port = number(given, "SEED", 0, 10 ** 18), number(given, "PORT", 1, 65000) or 9001
    if given.get("JSON") == "1":
        if seed is not None or given.get("TEST"):
            raise Trouble("JSON=1 cannot be combined with SEED or TEST")
        return import_module("exam.exam_json").main(picked, picked == parts)
    if lay(parts):
        tell_editors()
        print(f"\nThe paper is {paper.PAGE}. To grade what you have written: make exam")
        return 0
    if given.get("TEST"):
        return 0 if run_named(picked, given["TEST"]) else 1
    if begun := [part for part in picked if can_examine(part)]:
        build([EXAMINER, *(f"tests/{suite}" for part in begun for suite in part.suites if seed is None)])
    passed, files = True, learner.fingerprint(DESK)
    with ThreadPoolExecutor(max_workers=CORES) as pool:
        for part, (good, lines) in zip(picked, pool.map(lambda part: examine(part, seed), picked)):
            report(f"part {part.number}, {part.title}", lines)
            passed &= good
            if seed is None:
                record_part(part, good)
    if passed and picked == parts:
        passed = together(parts, seed, port, files)
    return 0 if passed else 1
