"""Runs the tests of a chapter, each in a process of its own, and says what it means."""
import functools
import json
import os
import re
import subprocess
import textwrap
import threading
import time
from collections import namedtuple
from concurrent.futures import ThreadPoolExecutor

from common import layout, old_numbers
from common.chapter import BUILD, DEBUGGER, LEARNERS, ROOT, read, write
from grading import descriptions, header_choice
from grading.overlay import CORES, plain_environment
from updating import cut

LIMIT_MS, LIMIT_FACTOR = 2000, 20  # of a test: the factor times what the reference takes; at least this
PATIENCE = 0.7         # the part of its limit after which a red test may only have been too slow: below harness_patience_ms
PATIENT_MS = 30000     # a limit that no test of the reference reaches, however busy the machine is
CHECKED_FACTOR = 4     # slower when memory is checked
# Of a test; with the reference, none needs more than about 300 and 200. An autograder sets lower ones.
MEMORY_MB = int(os.environ.get("CAIRN_MEMORY_LIMIT_MB", "1024"))
FILES_MB = int(os.environ.get("CAIRN_FILES_LIMIT_MB", "512"))
HUNG_MAX = 6           # so many that did not end: the others need not be waited for
OUTPUT_MAX = 200000    # letters that are kept of each end of what a test prints
LINES_MAX = 300        # are shown in full: more than any story that a test tells
FIRST_LINES, LAST_LINES = 10, 70  # are shown of more
COLUMNS = 100
LABEL = 17             # columns of "  what happened  "
# ASan prints these three lines when a failed assertion jumps out of a coroutine.
STACK_WARNING = re.compile(r"==\d+==WARNING: ASan is ignoring requested __asan_handle_no_return.*\n.*\n.*issues/189")
PRINT = re.compile(r"(?:(?!//|/\*).)*\b(v?[fd]?printf|f?puts|putchar|perror|log_(debug|info|warn|error))\s*\(")
BARE_ASSERTION = re.compile(r"\bassert_(true|false|null|non_null|in_range|\w+_not_equal|ptr_equal|memory_equal)\(")


def slowdown():
    """By what factor other programs slow a test down now. The grader's own tests may fill all cores."""
    return max(1, int(os.getloadavg()[0] / CORES + 0.5))


class Times:
    """Of the reference's tests, as measured here; kept for the next run."""

    def __init__(self, path):
        self.path, self.lock, self.known = path, threading.Lock(), {}
        try:
            self.known = json.loads(read(path))
        except (OSError, ValueError):
            pass

    def get(self, key):
        return self.known.get(key)

    def set(self, key, value):
        with self.lock:
            self.known[key] = value
            write(self.path, json.dumps(self.known))


TIMES = Times(f"{BUILD}/exercise/times.json")
Unwritten = namedtuple("Unwritten", "step function task")


class Test:
    def __init__(self, chapter, suite, program, fields):
        tag, invariant, self.place, self.name, *kind = fields
        self.random = kind == ["random"]
        self.chapter, self.suite, self.program = chapter, suite, program
        self.step, _, needed = tag.partition(".")  # outside the graded suites, it is the number of a group of tests
        self.needed = int(needed or 0)  # "reads.3": the first three functions of that step; 0 if the tag does not say
        self.invariant = int(invariant)
        self.passed, self.output = False, ""
        self.skipped = False  # because others hung
        self.late = False  # it failed near its time limit, perhaps because it had waited for too long
        self.keeps_files = False  # of a failure, for the learner to look at
        self.environment = {}
        self.seeds, self.seed = [1], 1  # those to run it with, and that of its last run

    @property
    def sentence(self):
        return self.name.replace("_", " ")

    @property
    def title(self):
        """What a learner reads: in standard terms, also if the name in the source uses a private word."""
        return descriptions.of_test(self.chapter.name, self.name)

    @property
    def label(self):
        """The title as TEST= takes it."""
        return self.name if self.title == self.sentence else "_".join(re.findall(r"[a-z0-9]+", self.title.lower().replace("'", "")))

    # ---- running ---------------------------------------------------------------------------------

    def run_once(self, program, limit_ms, options="", **more):
        env = plain_environment(CAIRN_TEST_LIMIT=str(limit_ms), CAIRN_TEST_LIMIT_MAX=str(limit_ms),
                                CAIRN_TEST_MEMORY_MB=str(MEMORY_MB), CAIRN_TEST_FILES_MB=str(FILES_MB),
                                CAIRN_TEST_DISCARD="0" if self.keeps_files else "1",
                                ASAN_OPTIONS="handle_abort=1:quarantine_size_mb=128" + options,
                                NO_COLOR="1", **self.environment, **more)
        env.pop("CAIRN_RESULT", None)
        env["CAIRN_SEED_OFFSET"] = str(self.seed - 1)
        try:
            done = subprocess.run([program, "-v", self.name], text=True, errors="replace", env=env,
                                  stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                  timeout=limit_ms / 1000 + 15, check=False)
        except subprocess.TimeoutExpired:
            return False, f"\n{self.place}: did not end, and the suite did not stop it"
        output = done.stdout if len(done.stdout) <= 2 * OUTPUT_MAX else f"{done.stdout[:OUTPUT_MAX]}\n{done.stdout[-OUTPUT_MAX:]}"
        return done.returncode == 0 and output.endswith("\n1 passed, 0 failed\n"), output

    def run(self, keep=False):
        """Runs it with each seed, up to the first failure."""
        self.keeps_files = keep
        for self.seed in self.seeds:
            self.run_seed()
            if not self.passed:
                break
        self.keeps_files = False

    def run_seed(self):
        limit = self.limit_ms(self.known_ms())
        began = time.monotonic()
        self.passed, self.output = self.run_once(self.program, limit)
        # A test that waits for an answer gives up before its limit, and says what has not come.
        self.late = not self.passed and time.monotonic() - began > limit / 1000 * PATIENCE
        if self.late and (longer := self.limit_under_load_ms()) > limit:
            limit, began = int(longer), time.monotonic()
            self.passed, self.output = self.run_once(self.program, limit)
            self.late = not self.passed and time.monotonic() - began > limit / 1000 * PATIENCE
        if "allocated" in self.output and "Sanitizer" in self.output:
            # Stacks of allocations are taken in a hurry, and miss callers; now they are worth their time.
            again = self.run_once(self.program, max(limit, LIMIT_MS * 5), ":fast_unwind_on_malloc=0")
            self.output = self.output if again[0] or "Sanitizer" not in again[1] else again[1]

    def run_patiently(self):
        """A second opinion on a red test: on a busy machine the first may have run out of time."""
        limit = max(PATIENT_MS, self.limit_ms(self.known_ms()))
        self.passed, self.output = self.run_once(self.program, limit)

    @staticmethod
    def limit_ms(reference_ms):
        return max(LIMIT_MS, int(LIMIT_FACTOR * CHECKED_FACTOR * reference_ms))

    def limit_under_load_ms(self):
        """The reference's time may have been measured under the same load, which must not count twice."""
        limit = self.limit_ms(self.reference_ms())
        return max(limit, min(limit * slowdown(), PATIENT_MS))

    def known_ms(self):
        """How long the reference takes here, if it has been measured; else 0."""
        known = TIMES.get(f"{self.suite} {self.name}")
        return known[1] if known and known[0] == os.stat(f"{BUILD}/tests/{self.suite}").st_mtime else 0

    def reference_ms(self):
        """Measured when a test does not end, since few are slow."""
        if self.known_ms() == 0:
            program = f"{BUILD}/tests/{self.suite}"
            _, output = self.run_once(program, 600000)
            seconds = re.search(r"\((\d+\.\d+) s\)", output)
            TIMES.set(f"{self.suite} {self.name}", (os.stat(program).st_mtime, float(seconds[1]) * 1000 if seconds else LIMIT_MS))
        return self.known_ms()

    @property
    def hung(self):
        return not self.passed and "did not end" in self.verdict

    @property
    def loops(self):
        """It hung inside the learner's code, and not while it waited for something."""
        return self.hung and any(is_learners(frame) for frame in map(FRAME.match, self.printed) if frame)

    # ---- what it said ----------------------------------------------------------------------------

    @property
    def verdict(self):
        """The harness's word for how it ended: the second line of what it prints."""
        lines = self.output.splitlines()
        return lines[1].split(": ", 1)[-1].strip() if len(lines) > 1 else \
            "the program ended before the test began"

    @property
    def todo(self):
        """The function that is not written yet, if that is why."""
        match = re.match(r"TODO step ([\w-]+), (\w+): (.*)", self.verdict)
        return match and Unwritten(old_numbers.name_of(self.chapter.number, match[1]), match[2], match[3])

    @property
    def printed(self):
        lines = [line[6:] if line.startswith(" " * 6) else line for line in STACK_WARNING.sub("", self.output).splitlines()[2:]]
        lines = [re.sub(r"^(\[ *(ERROR|LINE) *\] -+ ?)*(ERROR: (?!\w+Sanitizer))?", "", line).replace(ROOT + "/", "") for line in lines]
        drop = ("again: ", "0 passed", "Test failed", "TODO ", "[       OK ]", "input: ", "invariant: ")
        return [line for line in lines if line.strip() and not line.startswith(drop)]

    @property
    def input(self):
        """The calls that a property test noted for its failing case."""
        lines = re.findall(r"^ {6}input: (.*)", self.output, re.M)
        return lines if len(lines) <= LINES_MAX else [*lines[:FIRST_LINES], "...", *lines[-LAST_LINES:]]

    @property
    def violated(self):
        """The number of the invariant that the failed assertion checks, or 0. The test's own number counts only
        for an assertion in the body of a directed test, and not for a call that merely had to succeed."""
        if self.verdict != "an assertion failed":
            return 0
        if named := re.search(r"^ {6}invariant: (\d+)$", self.output, re.M):
            return int(named[1])
        path, first_line = self.place.split(":")
        failed = re.search(rf"{re.escape(path)}:(\d+): error: Failure!", self.output)
        if self.random or not failed or int(failed[1]) < int(first_line):
            return 0
        assertion = read(path).splitlines()[int(failed[1]) - 1]
        return 0 if re.search(r"assert_ok\(|assert_status\(STATUS_OK", assertion) else self.invariant

    @property
    def is_bare(self):
        """The failed assertion is one of cmocka's that print only an expression or two numbers."""
        failed = re.search(r"(tests/\S+):(\d+): error: Failure!", self.output)
        if not failed or not os.path.exists(failed[1]):
            return False
        return bool(BARE_ASSERTION.search("".join(read(failed[1]).splitlines()[int(failed[2]) - 1:][:1])))

    def briefly(self, lines):
        """The first ones, and the last before the assertion: what follows it had waited in a buffer."""
        if len(lines) <= LINES_MAX:
            return lines
        end = next((number for number, line in enumerate(lines, 1) if line.endswith(": error: Failure!")), len(lines))
        return [*lines[:FIRST_LINES], f"... (all that it prints: {self.program} --no-fork {self.name})", *lines[max(end - LAST_LINES, FIRST_LINES):end]]

    def advice_on_prints(self):
        """If it may have run out of time or space because the learner's code prints."""
        runs_exercise = f"/learner/{self.chapter.name}/" in self.program  # and not a lab, an exam or a mutant
        places = added_prints(self.chapter, self.step) if runs_exercise and (self.hung or self.late) else []
        if not places:
            return []
        return [f"your code prints, at {places[0]}" + (f" and {len(places) - 1} more" if places[1:] else "") + ".",
                "That alone can use up the time or space of a test that calls it very often.",
                "Remove the prints, and grade again."]

    def what_happened(self):
        """Lines for a person: what went wrong, with expected and actual, and where."""
        if self.todo:
            return [f"{self.todo.function} is not written yet: {self.todo.task}"]
        if self.skipped:
            return [self.verdict]
        if self.hung:
            return [f"{self.verdict} (the reference takes {self.reference_ms() / 1000:.3f} s)",
                    *stacks(self.printed, "it was in:"), *self.advice_on_prints()]
        found = sanitizer_report(self.printed)
        if found:
            return found
        printed = self.briefly(self.printed)
        lines = [self.verdict, *printed]
        if self.verdict == "an assertion failed":
            lines = [re.sub(r": error: Failure!$", "", line) for line in printed] or lines
        return [*(re.sub("^kept: ", "its files: ", line) for line in lines), *self.advice_on_prints()]


def added_prints(chapter, step):
    """The places at which the learner's files print and the reference's do not, those of the step's own files first."""
    own, hidden, places = chapter.files_of([step]), chapter.hidden_files(step), []
    for file in sorted(chapter.files, key=lambda file: file not in own):
        path = f"{chapter.learner}/{file}"
        if file in hidden or not os.path.exists(path):
            continue
        given = {line.strip() for line in chapter.reference(file).split("\n")}
        lines = read(path).split("\n")
        places += [f"{file}:{number}" for number, line in enumerate(lines, 1)
                   if PRINT.match(line) and line.strip() not in given]
    return places


# ---- a sanitizer's report, as short as it helps --------------------------------------------------

FRAME = re.compile(r"^\s*#\d+ 0x[0-9a-f]+ in (\S+) (?:\S*?/)??"
                   rf"((?:lib|chapters|exercises|tests|final|build/exercise|{re.escape(LEARNERS)})/\S+?:\d+)")
KNOWN = {
    "heap-use-after-free": "memory is used after it was freed",
    "heap-buffer-overflow": "memory is used beyond the end of a block",
    "use-after-poison": "memory is used outside an allocation of an arena, or after the arena was reset",
    "stack-buffer-overflow": "memory is used beyond the end of a local array",
    "global-buffer-overflow": "memory is used beyond the end of a global array",
    "attempting double-free": "a block is freed twice",
    "attempting free on address which was not malloc()-ed": "what is freed was never allocated",
    "stack-overflow": "the stack is full: a recursion without an end, or a huge local array",
    "SEGV on unknown address": "the program reads or writes where there is no memory",
    "ABRT on unknown address": "the program calls abort",
    "allocation-size-too-big": "an absurd amount of memory is asked for",
}


def is_learners(frame):
    return frame[2].startswith(("exercises/", "build/exercise/", f"{LEARNERS}/"))


def frames(lines, most=5):
    """The innermost frames, and below them each further place in the learner's files: the first may be a given helper."""
    found = [match for match in map(FRAME.match, lines) if match and "tests/support/harness/" not in match[2]]
    found = [match for match in found if not match[1].startswith("cases_of_")]  # PROPERTY_TEST's wrapper
    kept = found[:most]
    for frame in filter(is_learners, found[most:]):
        if all(frame[2] != other[2] for other in kept):
            kept.append(frame)
    return [f"  {'the test' if match[1].startswith('test_') else match[1]:<28} {match[2]}" for match in kept]


def sections(lines):
    """(headline, frames) of every stack in a report."""
    found, headline = [], ""
    for line in lines:
        if not re.match(r"^\s*#\d+ ", line):
            headline = line.strip()
            found.append((headline, []))
        elif found:
            found[-1][1].append(line)
    return [(headline, frames(stack)) for headline, stack in found if stack]


def stacks(lines, headline):
    kept = [stack for _, stack in sections(lines) if stack]
    return [headline, *kept[0]] if kept else []


def spoken(total):
    """`57 byte(s) leaked in 1 allocation(s).` for people."""
    size, blocks = re.findall(r"\d+", total)[:2]
    return f"{size} bytes in {blocks} " + ("block" if blocks == "1" else "blocks")


def sanitizer_report(lines):
    text = "\n".join(lines)
    wrong = re.search(r"ERROR: AddressSanitizer: (.*)", text)
    odd = re.search(r"^(\S+?:\d+)(?::\d+)?: runtime error: (.*)", text, re.M)
    failed = re.search(r"(\S+:\d+): (\w+): Assertion `(.*)' failed", text)
    if odd and not wrong:
        return [f"undefined behaviour: {odd[2]}", f"  at {odd[1]}", *stacks(lines, "called from:")]
    if failed:
        return [f"the code's own assertion failed: {failed[3]}", f"  in {failed[2]}, {failed[1]}",
                *stacks(lines, "called from:")]
    if wrong:
        words = next((words for known, words in KNOWN.items() if known in wrong[1]), wrong[1].split(" on ")[0])
        said = [words]
        for headline, stack in sections(lines):
            if stack and not headline.startswith("SUMMARY"):
                kind = re.match(r"(READ|WRITE) of size (\d+)", headline)
                head = f"a {kind[1].lower()} of {kind[2]} bytes in:" if kind else \
                    re.sub(r" by thread T\d+.*", " in:", headline) if " by thread " in headline else "in:"
                said += [head, *stack]
        return said
    if "LeakSanitizer" in text:
        total = re.search(r"SUMMARY: \w+Sanitizer: (.*)", text)
        said = ["memory is never freed" + (f": {spoken(total[1])}" if total else "")]
        direct = [(headline, stack) for headline, stack in sections(lines) if headline.startswith("Direct leak")]
        for headline, stack in direct[:2]:
            size = re.search(r"of (\d+) byte\(s\) in (\d+) object", headline)
            said += [f"{size[1]} bytes, allocated in:" if size else "allocated in:", *stack]
        return said
    return []


# ---- many tests ----------------------------------------------------------------------------------

@functools.lru_cache(maxsize=None)
def listed(program, _linked_at):
    return subprocess.run([program, "--list", "-v"], text=True, check=True, stdout=subprocess.PIPE).stdout.splitlines()


def tests_in(chapter, suite, program):
    """The tests that a program says it has."""
    return [Test(chapter, suite, program, line.split("\t")) for line in listed(program, os.stat(program).st_mtime_ns)]


def tests_of(chapter, programs=None, suites=None):
    """The tests of the chapter's suites, or of these, in the order of the functions that they are about. Which there
    are, the reference's suites say: a learner's code may have ended before it could list them."""
    tests = []
    for number, suite in enumerate(suites or chapter.suites):
        found = tests_in(chapter, suite, f"{BUILD}/tests/{suite}")
        for test in found if programs else []:
            test.program = programs[number]
        tests += found
    return sorted(tests, key=lambda test: (chapter.position(test.step), test.step, test.random, test.needed))


def run_all(tests, stop_at_red=False, workers=None, done=None, keep=False, on_hang=None):
    """Runs them and calls done(test) in their order; with stop_at_red no other is started after one
    has failed. on_hang(test) is for somebody who waits: it is called at once for the first test that hangs, and an
    endless loop then skips the rest of its step."""
    state = {"red": False}
    hung = []

    def one(test):
        if stop_at_red and state["red"]:
            return
        step_loops = on_hang and any(other.step == test.step and other.loops for other in hung)
        if step_loops or len(hung) >= HUNG_MAX:
            test.skipped = True
            test.output = f"\n{test.place}: not run, since other tests did not end"
            return
        test.run(keep)
        state["red"] |= not test.passed
        if test.hung:
            hung.append(test)
            if on_hang and hung[0] is test:
                on_hang(test)

    with ThreadPoolExecutor(max_workers=workers or CORES) as pool:
        for test, _ in zip(tests, pool.map(one, tests)):
            if done:
                done(test)
    return tests


# ---- why a test is red ---------------------------------------------------------------------------

def header_of(test):
    """The header that numbers the test's invariants: the first that its file includes."""
    match = re.search(r'^#include "(\w+\.h)"', read(test.place.split(":")[0]), re.M)
    found = [path for path in layout.find(match[1]) if path.startswith("chapters/")] if match else []
    return found[0] if found else None


def invariant_of(test, number):
    """The text of an invariant: from the module's header, where it has that number, or else from the
    lesson's list. A lesson may be about several modules, a suite is about one."""
    if not number:
        return None
    header = header_of(test)
    match = header and re.search(rf"^ \*  {number}\. (.*?)(?=^ \*  \d+\. |^ \*\n|\*/)", read(header), re.M | re.S)
    if match:
        described = descriptions.of(test.chapter.name).get(f"{os.path.basename(header)}:{number}")
        return described or " ".join(re.sub(r"^ \* *", "", match[1], flags=re.M).split())
    return test.chapter.invariants(test.step).get(number)


def labelled(label, lines):
    return [f"  {label if number == 0 else '':<{LABEL - 2}}{line}" for number, line in enumerate(lines)]


def unwritten_before(chapter, step, red):
    """The lower steps that must still be written for this one: those whose TODO a red test has met, and those that
    the step is known to need. A test stops at its first TODO, so it names only one of them."""
    met = {test.todo.step for test in red if test.todo and test.todo.step in chapter.steps_before(step)}
    paths = [f"{chapter.learner}/{file}" for file in chapter.files]
    text = "".join(read(path) for path in paths if os.path.exists(path))
    return chapter.in_order(met | cut.steps_with_todo(chapter, text).intersection(chapter.needs(step))) if met else []


def explain(test):
    """The lines that tell a learner why a test is red, and the way on."""
    chapter = test.chapter
    lines = [f"{chapter.in_words(test.step)}, red: {test.title}"]
    if not test.todo:
        lines += labelled("smallest input", test.input)
    lines += labelled("what happened", test.what_happened())
    lower = unwritten_before(chapter, test.step, [test])
    if lower:
        lines += labelled("to go on", [*(f"write {chapter.in_words(step)} ({chapter.lesson(step)})," for step in lower),
                                       f"or take the reference's: {chapter.skip_command(lower)}"])
    promise = invariant_of(test, test.violated)
    if promise:
        lines += labelled(f"invariant {test.violated}", textwrap.wrap(promise, COLUMNS - LABEL))
    names_topic = test.invariant and not promise and test.verdict == "an assertion failed"
    lines += labelled("the test", [f"{test.place}, written for invariant {test.invariant}" if names_topic else test.place])
    seed = f" SEED={test.seed}" if test.seed != 1 else ""
    lines += labelled("only this", [f"make grade CH={chapter.number} TEST={test.label}{seed}"])
    lines += labelled(f"under {DEBUGGER}", [f"make debug CH={chapter.number} TEST={test.label}{seed}"])
    holes = header_choice.suspects(chapter, test.step, test.needed, test.todo and test.todo.function)
    header = header_choice.to_read(chapter, test.place.split(":")[0], holes)
    lines += labelled("your code", [f"{chapter.learner}/{file}" for file in dict.fromkeys(hole.file for hole in holes)])
    lines += labelled("read", [chapter.lesson(test.step)])
    lines += labelled("the contract", [f"{header} (only the header: its folder has the solutions)"] if header else [])
    lines += labelled("stuck", [f"make hint {chapter.option(test.step)}"])
    return lines
