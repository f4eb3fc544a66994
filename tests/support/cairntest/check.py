"""The runner of the Python tests, and assertions that say what they saw. A test is a function named as a sentence."""
import os
import random
import re
import shutil
import subprocess
import sys
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import SkipTest

from cairntest import pgwire

# Where run_suites.py expects the counts. Programs that a test starts must not write there.
_result_path = os.environ.pop("CAIRN_RESULT", None)
# When the script's share of `make soak MINUTES=` ends (tests/support/harness/soak.py).
_deadline = float(os.environ.pop("CAIRN_DEADLINE", 0))
_tests = []
_verdicts = []  # "ok", "FAIL" or "skip", for each test so far
after_each = []  # functions that run when a test has ended
failures = []  # the names of the tests that have failed so far


def test(function):
    """Registers a test. Those of a module test_PART.py form a part; its finish(), if any, runs after the last of them."""
    _tests.append(function)
    return function


def slow(function):
    """Registers a test that `make test` leaves to `make check`."""
    function.is_slow = True
    return test(function)


def soak(variable):
    """Registers a test that runs only if this environment variable is set, as a line of a file `jobs` does."""
    def register(function):
        function.needs = variable
        return test(function)
    return register


def say(text):
    print(f"  {text}", flush=True)


def skip(reason):
    """Ends a test that cannot run here; it counts as skipped."""
    raise SkipTest(reason)


def needs_linux(what):
    """Skips a test on other systems."""
    if sys.platform != "linux":
        skip(f"it needs Linux's {what}")


def not_installed(tool):
    """Ends a test whose client or tool is not installed. It is skipped, except under .ci/run."""
    assert not os.environ.get("CAIRN_REQUIRE_TOOLS"), f"{tool} is not installed"
    skip(f"{tool} is not installed")


def needs(program, path=None):
    if program in ("node", "npm"):
        node = shutil.which("node", path=path)
        version = subprocess.check_output([node, "--version"], text=True) if node else "v0"
        if int(version[1:].split(".")[0]) < 26:
            not_installed("Node.js 26 or newer")
    if not shutil.which(program, path=path):
        not_installed(program)


def python_with(*modules):
    """A Python that can import the modules: the system's, the user's, or that of lib/make/deps_cache.sh."""
    for python in filter(shutil.which, ("/usr/bin/python3", "python3", "cairn-python3")):
        if subprocess.run([python, "-c", f"import {', '.join(modules)}"], capture_output=True).returncode == 0:
            return python
    return not_installed(f"the Python module {' or '.join(modules)}")


def equal(expected, seen, what=""):
    if expected != seen:
        raise AssertionError(f"{what + ': ' if what else ''}expected {expected!r}, saw {seen!r}")


def within(text, *parts):
    for part in parts:
        if str(part) not in text:
            raise AssertionError(f"{part!r} is not in:\n{text}")


def not_within(text, *parts):
    for part in parts:
        if str(part) in text:
            raise AssertionError(f"{part!r} should not be in:\n{text}")


def fails(sqlstate, action, message=None, position=None):
    """The action ends with this SQLSTATE (one of several, if a tuple); the connection lives on."""
    allowed = (sqlstate,) if isinstance(sqlstate, str) else sqlstate
    try:
        action()
    except pgwire.PgError as error:
        if error.sqlstate not in allowed:
            raise AssertionError(f"expected {' or '.join(allowed)}, saw {error}") from None
        if message is not None:
            within(error.message.lower(), message.lower())
        if position is not None:
            equal(position, error.position, "position of the error")
        return error
    raise AssertionError(f"expected {' or '.join(allowed)}, but it succeeded")


def summarize(problem):
    """The location and message of a failure, short enough to be repeated at the end of a long run."""
    frames = [frame for frame in traceback.extract_tb(problem.__traceback__) if frame.filename != __file__]
    lines = f"{type(problem).__name__}: {problem}".splitlines()
    return [" > ".join(f"{os.path.basename(frame.filename)}:{frame.lineno}" for frame in frames),
            *(line[:300] for line in lines[:4] + lines[4:][-5:])]


def is_late():
    """Whether the deadline has passed, so that no further test should start."""
    return 0 < _deadline < time.time()


def rotated(tests):
    """With a deadline, the list starts at a random position, so that repeated runs reach all of it."""
    first = random.SystemRandom().randrange(len(tests)) if _deadline and tests else 0
    return [*tests[first:], *tests[:first]]


def say_left_out(count):
    if count:
        print(f"skipped: {count} tests (its share of MINUTES has ended)")
    return count


def report(passed, failed, skipped=0):
    """Prints a script's last line, writes its counts for run_suites.py, and returns its exit status."""
    print(f"{passed} passed, {failed} failed" + (f", {skipped} skipped" if skipped else ""), flush=True)
    if _result_path:
        with open(_result_path, "w") as file:
            file.write(f"{passed + failed + skipped} {passed} {failed} {skipped}\n")
    return 1 if failed or not passed + skipped else 0


def rerun_command(name):
    """It rebuilds the programs first, unless the script's job is marked as needing none."""
    script = os.path.relpath(sys.argv[0])
    jobs = Path(script).with_name("jobs")
    is_bare = jobs.exists() and re.search(rf"(?m)^\S+ +{re.escape(Path(script).name)} .*@bare", jobs.read_text())
    return f"{'' if is_bare else 'make programs && '}{script} {name.split()[0]}"


def print_whole(text):
    """Prints with one write, so that the output of concurrent tests does not mix."""
    print(f"{text}\n", end="", flush=True)


def attempt(name, function, is_quiet=False, spent_s=0):
    """Runs one test, and counts and prints its verdict, with the text that it returns, if any.

    A quiet test prints nothing if it passes. spent_s is the time of work that was done for it beforehand."""
    if not is_quiet:
        print_whole(f"run  {name}")
    start, verdict, notes = time.monotonic() - spent_s, "ok", []
    try:
        said = function()
        notes = [said] if said and isinstance(said, str) else []
    except SkipTest as reason:
        print_whole(f"skipped: {name} ({reason})")
        verdict = "skip"
    except Exception as problem:  # whatever it is, it is this test's verdict, and the others follow
        is_summarized = not problem.__context__ and "\n".join(summarize(problem)[1:]).endswith(str(problem))
        details = "".join(traceback.format_tb(problem.__traceback__)) if is_summarized else traceback.format_exc()
        print_whole(details.removesuffix("\n"))
        verdict, notes = "FAIL", [*summarize(problem), f"again: {rerun_command(name)}"]
        failures.append(name)
    for clean_up in after_each:
        clean_up()
    _verdicts.append(verdict)
    if verdict == "FAIL" or not is_quiet:
        print_whole("\n     ".join([f"{verdict:<4} {name} ({time.monotonic() - start:.1f} s)", *notes]))


def attempt_each(tests, workers=1, is_quiet=False):
    """Runs (name, function) pairs, so many at a time. None starts after the deadline."""
    def attempt_in_time(pair):
        if is_late():
            return False
        attempt(*pair, is_quiet)
        return True

    with ThreadPoolExecutor(workers) as pool:
        each = pool.map if workers > 1 else map  # only the main thread is interrupted by Ctrl-C
        leave_out(len(tests) - sum(each(attempt_in_time, tests)))


def leave_out(count):
    """Counts tests that the deadline kept from starting."""
    _verdicts.extend(["skip"] * say_left_out(count))


def exit_with_totals():
    """Ends the program with the totals of all attempts."""
    sys.exit(report(_verdicts.count("ok"), _verdicts.count("FAIL"), _verdicts.count("skip")))


def run(tests, after=lambda index, is_last: None):
    """Runs (name, function) pairs in turn and ends the program. With --list on the command line it only prints the names."""
    if not tests:
        sys.exit(f"no test is called {' or '.join(arguments())}")
    if "--list" in sys.argv:
        print(*(name for name, _ in tests), sep="\n")
        sys.exit(0)
    for index, (name, function) in enumerate(tests):
        attempt(name, function)
        is_last = index + 1 == len(tests) or is_late()
        after(index, is_last)
        if is_last:
            leave_out(len(tests) - index - 1)
            exit_with_totals()


def arguments():
    """The words of the command line that are neither options nor settings."""
    return [word for word in sys.argv[1:] if not word.startswith("-") and "=" not in word]


def values_of(option):
    return [word.removeprefix(option) for word in sys.argv if word.startswith(option)]


def part_of(function):
    return function.__module__.removeprefix("test_")


def is_asked_for(function):
    part, words = part_of(function), arguments()
    if part in values_of("--skip=") or part not in (values_of("--part=") or [part]):
        return False
    if "--slow" in sys.argv and not hasattr(function, "is_slow"):
        return False
    return not words or any(word == part or word in function.__name__ for word in words)


def what_it_needs(function):
    """What the test lacks to be part of this run, or None."""
    if hasattr(function, "needs") and not os.environ.get(function.needs):
        return function.needs
    return "make check" if hasattr(function, "is_slow") and "--quick" in sys.argv else None


def main():
    """Runs the registered tests: all, or those that the command line picks by a part or by any piece of a name.

    --quick leaves out the slow tests, and --slow the others. --part=NAME picks only from that part, and --skip=NAME
    from the others; both may be repeated. For run_suites.py, --parts prints the parts that have picked tests."""
    asked = list(filter(is_asked_for, _tests))
    picked = rotated([function for function in asked if not what_it_needs(function)])
    unmet = list(filter(None, map(what_it_needs, asked)))
    if "--parts" in sys.argv:
        print(*dict.fromkeys(map(part_of, picked)))
    if unmet and not (picked and values_of("--part=")):  # the run that listed the parts has counted them
        print(f"left: {len(unmet)} tests need {', '.join(sorted(set(unmet)))}")
    if "--parts" in sys.argv:
        sys.exit(0)

    def finish_part(index, is_last):
        module = picked[index].__module__
        if is_last or picked[index + 1].__module__ != module:
            getattr(sys.modules.get(module), "finish", lambda: None)()

    run([(function.__name__, function) for function in picked], finish_part)
