#!/usr/bin/env tests/support/python
"""Runs PostgreSQL 15's regression scripts on Cairn beside PostgreSQL. side_by_side.py has the verdict.

    BUILD=build/asan tests/database/sql/regress.py            all scripts, in the order of their schedule
    tests/database/sql/regress.py --refusals plpgsql triggers only these, after test_setup

The scripts come from the system's source package, and are kept in build/postgresql-regress. REGRESS_DIR names another
copy of src/test/regress instead."""
import argparse
import collections
import os
import re
import subprocess
import sys

from answers import contrast
from cairntest import check
from cairntest.postgres import Postgres
from cairntest.processes import ROOT
from script_reader import COPY_FILE, RECONNECT, Statement, read, statements
from side_by_side import Differences, Fault, Pair


def find_scripts() -> str:
    directory = os.environ.get("REGRESS_DIR") or os.path.join(ROOT, "build", "postgresql-regress")
    if not os.environ.get("REGRESS_DIR") and not os.path.exists(directory):
        subprocess.run([os.path.join(ROOT, "tests", "database", "sql", "fetch_source"), "postgresql-15", directory,
                        "src/test/regress"])
    if not os.path.exists(os.path.join(directory, "parallel_schedule")):
        sys.exit(f"no regression scripts in {directory}: set REGRESS_DIR to src/test/regress of PostgreSQL 15's source")
    return os.path.abspath(directory)


class Run:
    def __init__(self, pair: Pair, directory: str, options: argparse.Namespace) -> None:
        self.pair, self.directory, self.options = pair, directory, options
        self.differences = Differences()
        self.written: dict[str, str] = {}  # what COPY TO would have put in files

    def execute(self, script: str, statement: Statement, variables: dict[str, str]) -> tuple[str, str]:
        """The outcome, and what to print about it. COPY with a file goes through the client."""
        text, data = statement.text, statement.data
        if copy := COPY_FILE.match(text):
            text = copy[1] + ("STDIN" if copy[2].lower() == "from" else "STDOUT") + copy[4]
            is_data = os.path.dirname(copy[3]) == os.path.join(self.directory, "data")
            data = read(copy[3]) if is_data else self.written.get(copy[3], "")
        try:
            ours, theirs = self.pair.run(text, data, always=self.options.refusals)
        except Fault as fault:
            return "failed", str(fault)
        if ours.sqlstate:
            show = self.options.refusals and theirs is not None and not theirs.sqlstate
            return "refused", f"refused: {ours.sqlstate} {ours.message}" if show else ""
        if copy and copy[2].lower() == "to":
            self.written[copy[3]] = "".join(row[0] or "" for row in ours.rows)
        if statement.prefix is not None and len(ours.rows) == 1:
            variables.update((statement.prefix + name, value or "")
                             for name, value in zip(ours[0].columns, ours.rows[0]))
        assert theirs is not None
        difference = contrast(ours, theirs, text)
        if difference and self.differences.allow(script, text, difference):
            return "differ as documented", f"documented: {difference}" if self.options.documented else ""
        return ("failed" if difference else "agree"), difference

    def play(self, script: str) -> collections.Counter[str]:
        counts: collections.Counter[str] = collections.Counter()
        variables = {"abs_srcdir": self.directory, "abs_builddir": "/nonexistent", "libdir": "/nonexistent",
                     "dlsuffix": ".so"}
        self.pair.reconnect()
        for statement in statements(read(os.path.join(self.directory, "sql", script + ".sql")), variables):
            if statement.text == RECONNECT:
                self.pair.reconnect()
                continue
            outcome, report = self.execute(script, statement, variables)
            counts[outcome] += 1
            if report:
                shown = ascii(" ".join(statement.text.split()))[1:-1]
                print(f"{script}.sql:{statement.line}: {shown[:600]}\n  {report}", flush=True)
        return counts


def summary(counts: collections.Counter[str]) -> str:
    return ", ".join(f"{count} {outcome}" for outcome, count in sorted(counts.items()))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("scripts", nargs="*", help="names without .sql (default: all)")
    parser.add_argument("--refusals", action="store_true", help="also print what only PostgreSQL accepts")
    parser.add_argument("--documented", action="store_true", help="also print the documented differences")
    parser.add_argument("--nodes", type=int, default=1, help="the size of Cairn's cluster (default: 1)")
    options = parser.parse_args()
    directory = find_scripts()
    schedule = " ".join(re.findall(r"(?m)^test:(.*)", read(os.path.join(directory, "parallel_schedule")))).split()
    scripts = list(dict.fromkeys(["test_setup", *options.scripts])) if options.scripts else schedule
    total: collections.Counter[str] = collections.Counter()
    passed = failed = 0
    with Postgres("jit=off", "max_parallel_workers=0") as postgres, Pair(postgres, options.nodes) as pair:
        run = Run(pair, directory, options)
        for script in scripts:
            counts = run.play(script)
            print(f"{'FAIL' if counts['failed'] else 'ok  '} {script}: {summary(counts)}", flush=True)
            total += counts
            passed, failed = passed + (not counts["failed"]), failed + bool(counts["failed"])
            if check.is_late():
                break
    print(f"{total.total()} statements: {summary(total)}")
    left_out = check.say_left_out(len(scripts) - passed - failed)
    if not options.scripts and not left_out:
        for pattern in run.differences.unused():
            print(f"FAIL tests/database/sql/differences: this rule matches nothing; remove it: {pattern}")
            failed += 1
    sys.exit(check.report(passed, failed, left_out) or not total["agree"])


if __name__ == "__main__":
    main()
