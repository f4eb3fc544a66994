"""Tests as functions that read as sentences; the verdicts, and assertions that say what they saw."""
import os
import sys
import time
import traceback
from unittest import SkipTest

import pgwire
import processes

_tests = []


def test(function):
    """Registers a test of the module in which it stands."""
    _tests.append((function.__module__.replace("test_", ""), function.__name__, function))
    return function


def say(text):
    print(f"  {text}", flush=True)


def skip(reason):
    """Ends a test that cannot run here; it counts as skipped."""
    raise SkipTest(reason)


def equal(expected, seen, what=""):
    if expected != seen:
        raise AssertionError(f"{what + ': ' if what else ''}expected {expected!r}, saw {seen!r}")


def within(text, *parts):
    for part in parts:
        if str(part) not in text:
            raise AssertionError(f"{part!r} is not in:\n{text}")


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


def main(words):
    """`words` pick parts ("basic") or tests (any piece of a name); none: all. Returns the exit status."""
    picked = [t for t in _tests if not words or any(word == t[0] or word in t[1] for word in words)]
    passed = failed = skipped = 0
    for k, (part, name, function) in enumerate(picked):
        print(f"{part}: {name}", flush=True)
        start, cause = time.monotonic(), []
        try:
            function()
            verdict, passed = "ok", passed + 1
        except SkipTest as reason:
            print(f"skipped: {name} ({reason})")
            verdict, skipped = "skip", skipped + 1
        except Exception as problem:  # whatever it is, it is this test's verdict, and the others follow
            traceback.print_exc(file=sys.stdout)
            verdict, failed, cause = "FAIL", failed + 1, summarize(problem)
            processes.keep_directories = os.environ.get("CLUSTER_KEEP", "") != ""
        print(f"{verdict:<4} {part}: {name} ({time.monotonic() - start:.1f} s)", *cause, sep="\n     ", flush=True)
        if k + 1 == len(picked) or picked[k + 1][0] != part:
            getattr(sys.modules[function.__module__], "finish", lambda: None)()
    if not picked:
        print(f"no test is called {' or '.join(words)}")
        failed = 1
    result = os.environ.get("CAIRN_RESULT")
    if result:
        with open(result, "w") as file:
            file.write(f"{passed + failed + skipped} {passed} {failed} {skipped}\n")
    print(f"{passed} passed, {failed} failed" + (f", {skipped} skipped" if skipped else ""), flush=True)
    return 1 if failed else 0
