"""`make grade` and `make debug`: the chapter's tests on the learner's files, a line a step, and why."""
import os
import re
import shutil
import subprocess
import sys

from common.chapter import DEBUGGER, WORK, Trouble, write
from films import film
from grading import grading, mine
from grading.overlay import Overlay, build_reference, plain_environment
from updating import cut, learner, update

ALSO_MAX = 5  # other red tests that are named
SEEDS_MAX = 100


def seeds_of(given):
    """The seeds of SEED=4100,5200. Seed 1 gives the tests their default inputs."""
    words = (given.get("SEED") or "1").split(",")
    if len(words) > SEEDS_MAX or not all(re.fullmatch(r"[1-9][0-9]{0,8}", word) for word in words):
        raise Trouble(f"SEED is a comma-separated list of up to {SEEDS_MAX} numbers from 1 to 999999999")
    return [int(word) for word in words]


def stand_ins(chapter):
    """What takes the place of the files that the exercise has gained, by name. A new step gets its skeleton, or else the
    reference would pass for the learner. A released step gets the reference's file, as its learners had."""
    new = {file: f"{WORK}/new/{chapter.name}/{file}" for file in learner.new_files(chapter)}
    for file in chapter.files:
        if file in new:
            write(new[file], cut.first_skeleton(chapter, file, chapter.steps))
        elif not os.path.exists(f"{chapter.learner}/{file}"):
            raise Trouble(f"there is no {chapter.learner}/{file}: make start CH={chapter.number} creates it again")
    if new:
        print(f"You do not have {', '.join(new)} yet: make update CH={chapter.number} creates what is missing.",
              *substitutions(chapter, chapter.steps), sep="\n", file=sys.stderr, flush=True)
    return new


def substitutions(chapter, steps):
    """A sentence for each missing file in whose place these steps are graded with the reference's."""
    return [f"{file} is missing, so {chapter.in_words(step)} is graded with the reference's."
            for file in learner.new_files(chapter) for step in steps if cut.may_stand_in(chapter, step, file)]


def linked(chapter, name, steps, sources=None, how="checked", tag="learner", seeds=(1,)):
    """The tests that were asked for, in suites in which the learner's files stand."""
    chapter.started()
    chapter.check()
    sources = sources or {chapter.name: learner.sources_of(chapter)}
    own = {**sources[chapter.name], **update.migrated_copies(chapter, sources[chapter.name])}
    sources = {**sources, chapter.name: {**stand_ins(chapter), **own}}
    build_reference(chapter)
    overlay = Overlay(f"{tag}/{chapter.name}", sources, how)
    tests = pick(grading.tests_of(chapter), name, steps)
    try:
        overlay.adopt(tests)
    except Trouble as trouble:
        if os.path.isdir(f"{chapter.marks}/base") and learner.awaits_update(chapter):
            raise Trouble(f"{trouble}\nIf a new release is the cause, make update CH={chapter.number} "
                          "repairs your files.") from trouble
        raise
    for test in tests:
        test.seeds = seeds
    if overlay.warnings():
        print(overlay.warnings(), file=sys.stderr)
    return tests


def pick(tests, name, steps):
    """No `steps` means all of them."""
    found = [test for test in tests if (not name or name in (test.name, test.label)) and (not steps or test.step in steps)]
    if not found:
        where = f" in {tests[0].chapter.in_words(*steps)}" if steps else ""
        raise Trouble(f"no test is named {name!r}{where}" if name else f"there is no test to run{where}")
    return found


def missing(step, red):
    """What of the step is not written yet, or which lower one it waits for."""
    if skipped := sum(test.skipped for test in red):
        return f"{skipped} not run after a hang"
    lower = red and grading.unwritten_before(red[0].chapter, step, red)
    if lower:
        them = "it" if len(lower) == 1 else "them"
        return f"waits for {red[0].chapter.in_words(*lower)}; to skip {them}: {red[0].chapter.skip_command(lower)}"
    # Only a bug leads a test into the TODO of a later step.
    todos = [test.todo for test in sorted(red, key=place) if test.todo and test.todo.step not in test.chapter.steps_after(step)]
    functions = list(dict.fromkeys(todo.function for todo in todos))
    return "not written yet: " + ", ".join(functions[:3] + ["..."] * (len(functions) > 3)) if functions else ""


def report_step(step, tests):
    red = [test for test in tests if not test.passed]
    count = f"{len(tests) - len(red)} of {len(tests)}"
    print(f"  {tests[0].chapter.in_words(step)}  {'red  ' if red else 'green'}  {count:>8} tests   {missing(step, red)}".rstrip(),
          flush=True)


def report_hang(test):
    lines = [f"{test.chapter.in_words(test.step)}  hangs: {test.title}", *grading.stacks(test.printed, "it was in:")]
    print("  " + "\n    ".join(lines), flush=True)


def run_by_step(tests):
    """Says how a step went as soon as its last test has ended."""
    left = {step: [test for test in tests if test.step == step] for step in {test.step for test in tests}}
    pending = {step: len(group) for step, group in left.items()}

    def done(test):
        pending[test.step] -= 1
        if pending[test.step] == 0:
            report_step(test.step, left[test.step])

    grading.run_all(tests, done=done, keep=len(tests) == 1, on_hang=report_hang if len(tests) > 1 else None)
    return [test for test in tests if not test.passed]


def place(test):
    """Of the function that it waits for, in the order in which they are written; -1: it met none that is not written."""
    names = [hole.function for hole in test.chapter.holes]
    if not test.todo:
        return -1
    return names.index(test.todo.function) if test.todo.function in names else len(names)  # a retired hole


def breadth(test):
    """How far a test looks from the learner's functions: least, if it needs few of them ("reads.2" before "reads"), and if its
    suite is about one file of the step, and of these the file that is written first, since the others rest on it; most,
    if its inputs are random, it did not end, it reports a bare expression, or it waits for a function."""
    narrow = ["test_" + hole.file.removesuffix(".c") for hole in test.chapter.holes if hole.step == test.step]
    suite = os.path.basename(test.suite)
    needed = test.needed or len(test.chapter.holes)
    file_order = narrow.index(suite) if suite in narrow else len(narrow)
    return test.skipped, place(test), test.is_bare, test.hung, test.random, test.random and not test.input, needed, file_order


def plainest(red):
    """Of the lowest red step the test that says most plainly what is wrong, or what to write next."""
    return min((test for test in red if test.step == red[0].step), key=breadth)


def show_red(red):
    """One of them in full, the others by name."""
    red = [test for test in red if not test.skipped]
    first, chapter = plainest(red), red[0].chapter
    print("\n" + "\n".join(grading.explain(first)))
    others = [test for test in red if test.step == first.step and test is not first]
    if others:
        print(f"\nalso red in {chapter.in_words(first.step)}:")
        for test in others[:ALSO_MAX]:
            print(f"  {test.title}")
        if len(others) > ALSO_MAX:
            print(f"  and {len(others) - ALSO_MAX} more")
    begun = [test.step for test in red if test.step in chapter.steps_after(first.step) and not test.todo]
    if first.todo and begun:
        print(f"\nIf you have skipped {chapter.in_words(first.step)}, see why {chapter.in_words(begun[0])} is red: "
              f"make grade {chapter.option(begun[0])}")


def steps_to_grade(chapter):
    """Without LESSON= or TEST=. A lesson that will be excused if the written ones pass is not run."""
    excused = learner.excused_steps(chapter, set(chapter.steps) - learner.unwritten_steps(chapter))
    return [step for step in learner.steps_to_solve(chapter) if step not in excused]


def report_untouched(chapter, graded):
    required = learner.steps_to_solve(chapter)
    for step in chapter.steps:
        if step not in graded:
            print(f"  {chapter.in_words(step)}  {'' if step in required else 'optional, '}not begun")


def grade(chapter, steps, given):
    """A folder that has the old numbers is graded as it is, and the result is not recorded."""
    name, is_numbered = given.get("TEST"), learner.is_numbered(chapter)
    if given.get("TRACE"):
        return debug(chapter, steps, given)
    files = learner.fingerprint(chapter)
    seeds = seeds_of(given)
    is_whole_chapter = not name and not steps
    if is_whole_chapter:
        steps = steps_to_grade(chapter)
    tests = linked(chapter, name, steps, seeds=seeds)
    red = run_by_step(tests)
    if files != learner.fingerprint(chapter) and not red:
        raise Trouble(f"\nyour files were edited while the tests ran, so this result is not recorded: make grade CH={chapter.number}")
    if not name and not is_numbered and files == learner.fingerprint(chapter):
        run = {test.step for test in tests}
        learner.mark_passed(chapter, run - {test.step for test in red}, run)
    if is_whole_chapter:
        report_untouched(chapter, steps)
    if is_numbered and not name:
        print(f"\nThis result is not recorded. {learner.update_advice(chapter)}")
    if red:
        show_red(red)
        sys.stdout.flush()  # the search for a film takes a while
        for line in film.of_failure(plainest(red), red, learner.sources_of(chapter)):
            print(line)
    elif given.get("STACK"):
        return stacked(chapter, name, steps, seeds)
    elif not name and not is_numbered:
        print("\n" + learner.what_next(chapter))
    return 1 if red else 0


def stacked(chapter, name, steps, seeds):
    """The same tests with the learner's own chapters below. Red only there: which of them is it?"""
    below = [share for share in mine.shares(chapter.name) if share.chapter.name < chapter.name]
    own = {share.chapter.name: share.files for share in below if share.files}
    for share in below:
        print("\n".join(mine.described(share)))
    if not own:
        print(f"\nno chapter of yours below {chapter.number} has passed, so STACK=1 has nothing to use")
        return 1
    print(f"\non your own {', '.join(own)}:")

    def red_on(some):
        sources = {chapter.name: learner.sources_of(chapter), **{below: own[below] for below in some}}
        return linked(chapter, name, steps, sources, tag="stack", seeds=seeds)

    red = run_by_step(red_on(own))
    if not red:
        return 0
    show_red(red)
    names = {test.name for test in red if not test.skipped}
    suspects = []
    for lower in own:
        alone = [test for test in red_on([lower]) if test.name in names]
        if any(not test.passed for test in grading.run_all(alone)):
            suspects.append(lower)
    print("\ngreen on the reference, red on your own chapters: suspect " +
          (", ".join(f"your {lower} (make grade CH={lower[:2]})" for lower in suspects) or "the interaction between them"))
    return 1


def debug(chapter, steps, given):
    name = given.get("TEST")
    if not name:
        raise Trouble(f"name a test: make debug CH={chapter.number} TEST=name")
    os.environ["CAIRN_SEED_OFFSET"] = str(seeds_of(given)[0] - 1)
    test = linked(chapter, name, steps, how="debug", tag="debug")[0]
    os.environ["CAIRN_TRACE"] = " ".join(f"{hole.file}:{hole.function}" for hole in chapter.holes)
    os.environ.pop("CAIRN_RESULT", None)
    gdb = ["gdb", "-q", "-ex", "set confirm off", "-ex", "set debuginfod enabled off"]
    run = ["--args", test.program, "--no-fork", test.name]
    if not shutil.which(DEBUGGER):
        raise Trouble(f"{DEBUGGER} is not installed")
    if DEBUGGER == "lldb":
        if given.get("TRACE"):
            raise Trouble("TRACE=1 needs gdb, which macOS lacks. Without it, make debug starts lldb.")
        sys.stdout.flush()
        return os.execvp("lldb", ["lldb", "-o", f"breakpoint set --name test_{test.name}", "-o", "run", "--", *run[1:]])
    if given.get("TRACE"):
        return trace([*gdb, "-nx", "-batch", "-x", f"{os.path.dirname(os.path.abspath(__file__))}/gdb_trace.py", *run])
    sys.stdout.flush()
    return os.execvp("gdb", [*gdb, "-ex", f"break test_{test.name}", "-ex", "run", *run])


NOISE = re.compile(r"\[(Thread debugging|New Thread|Thread 0x|Inferior|Detaching|=====|  (FAILED|PASSED)| RUN )|Using host lib"
                   r"|\s*\d+ FAILED TEST|Reading symbols|Function \S+ not defined|No source file named|\d+ passed, |$")


def trace(command):
    with subprocess.Popen(command, text=True, errors="replace", stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, env=plain_environment()) as gdb:
        for line in gdb.stdout:
            if not NOISE.match(line):
                print(re.sub(r"^(\[ *(ERROR|LINE) *\] -+ ?)*", "", line), end="", flush=True)
    return 0
