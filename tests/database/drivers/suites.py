#!/usr/bin/env tests/support/python
"""Runs the test suite of psycopg 3 or Django on PostgreSQL and on Cairn. A test that passes only on PostgreSQL is a
failure, unless the file `refusals` lists its error under a passage of the manual.

    tests/database/drivers/suites.py psycopg                        the whole suite
    tests/database/drivers/suites.py psycopg tests/test_copy.py     one file
    tests/database/drivers/suites.py django lookup schema           these test apps, instead of those in `django_apps`

The suites come from the system's source packages. They are kept in build/drivers, with the logs of the last run.
PSYCOPG_DIR and DJANGO_DIR name other copies of the sources; `refusals` is for psycopg 3.1.7 and Django 3.2."""
import argparse
import collections
import json
import os
import re
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree

from cairntest import check, pgwire
from cairntest.postgres import Postgres
from cairntest.processes import ROOT, Cluster, spawn

HERE = Path(ROOT, "tests", "database", "drivers")
WORK = Path(ROOT, "build", "drivers")
PYTHON = "/usr/bin/python3"
HANG_S = 3600

Outcomes = dict[str, list[str]]  # by test: why it failed or was skipped; empty if it passed


def lines_of(name: str) -> list[str]:
    return [line for line in (HERE / name).read_text().splitlines() if line and not line.startswith("#")]


def fetch(package: str, variable: str) -> Path:
    if os.environ.get(variable):
        return Path(os.environ[variable]).resolve()
    if not (WORK / package).exists():
        subprocess.run([Path(ROOT, "tests", "database", "sql", "fetch_source"), package, WORK / package], check=True)
    return WORK / package


def run(arguments: list[str], directory: Path, port: int, report: Path, **variables: str) -> str:
    """Returns the report that the suite writes. Connections without an address also go to the server under test."""
    WORK.mkdir(parents=True, exist_ok=True)
    report.unlink(missing_ok=True)
    variables.update(PATH=os.environ["PATH"], LANG="C.UTF-8", PGHOST="127.0.0.1", PGPORT=str(port), PGUSER="cairn")
    with open(f"{report}.log", "w") as log:
        spawn([PYTHON, *arguments], cwd=directory, env=variables, stdin=subprocess.DEVNULL, stdout=log,
              stderr=log).wait(HANG_S)
    if not report.exists():
        sys.exit(f"the suite did not finish; see {report}.log")
    return report.read_text()


def psycopg(port: int, labels: list[str], report: Path) -> Outcomes:
    source = fetch("psycopg3", "PSYCOPG_DIR")
    with pgwire.Connection(port) as sql:
        sql.run("CREATE DATABASE psycopg")
        sql.run("ALTER DATABASE psycopg SET default_transaction_isolation = 'read committed'")
    text = run(["-m", "pytest", "--tb=native", "--timeout=120", f"--junitxml={report}", *lines_of("psycopg_options"),
                *labels], source, port, report, PYTHONPATH=f"{source}/psycopg:{source}/psycopg_pool",
               PSYCOPG_TEST_DSN=f"host=127.0.0.1 port={port} user=cairn dbname=psycopg")
    outcomes: Outcomes = {}
    for case in ElementTree.fromstring(text).iter("testcase"):
        outcomes.setdefault(f"{case.get('classname')}.{case.get('name')}", []).extend(
            f"{part.text}\n{part.get('message')}" for part in case if part.tag in ("failure", "error", "skipped"))
    return outcomes


def django(port: int, labels: list[str], report: Path) -> Outcomes:
    source = fetch("python-django", "DJANGO_DIR")
    return json.loads(run(["runtests.py", "--settings=django_settings", "--parallel=1", "--noinput", "-v2", *labels],
                          source / "tests", port, report, PYTHONPATH=f"{source}:{HERE}", OUTCOMES=str(report),
                          PYTHONPYCACHEPREFIX=str(WORK / "bytecode")))


class Refusals:
    def __init__(self) -> None:
        manual = " ".join(" ".join(page.read_text() for page in Path(ROOT, "final", "docs").glob("*.md")).split())
        self.rules: list[list[str]] = []
        for line in lines_of("refusals"):
            if line.startswith("> "):
                assert line[2:] in manual, f"tests/database/drivers/refusals: the manual does not say: {line[2:]}"
            else:
                self.rules.append(line.split(None, 1))

    def allow(self, test: str, message: str) -> bool:
        return any(re.search(tests, test) and re.search(error, message) for tests, error in self.rules)


def compare(theirs: Outcomes, ours: Outcomes, refusals: Refusals) -> collections.Counter[str]:
    counts: collections.Counter[str] = collections.Counter()
    for test in (test for test, messages in theirs.items() if not messages):
        messages = ours.get(test, ours.get(f"setUpClass ({test.rpartition('.')[0]})", ["it did not run"]))
        unlisted = [message for message in messages if not refusals.allow(test, message)]
        counts["failed" if unlisted else "refused" if messages else "passed"] += 1
        if unlisted:
            print(f"FAIL {test}", *(line[:200] for line in unlisted[0].strip().splitlines()[-4:]),
                  sep="\n    ", flush=True)
    return counts


def main() -> None:
    suites = {"psycopg": psycopg, "django": django}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("suite", choices=suites)
    parser.add_argument("labels", nargs="*", help="the tests to run, as the suite's own runner names them")
    options = parser.parse_args()
    suite, refusals = suites[options.suite], Refusals()
    batches = [options.labels] if options.labels or suite is psycopg else [
        line.split() for line in lines_of("django_apps")]
    counts: collections.Counter[str] = collections.Counter()
    for number, labels in enumerate(batches, 1):
        with Postgres("jit=off") as postgres:
            theirs = suite(postgres.port, labels, WORK / f"{options.suite}-{number}-postgres")
        with Cluster(nodes=1) as cluster:
            ours = suite(cluster[1].port, labels, WORK / f"{options.suite}-{number}-cairn")
        counts += compare(theirs, ours, refusals)
    print(f"{options.suite}: {counts.total()} tests pass on PostgreSQL; "
          f"Cairn refuses {counts['refused']} as documented")
    sys.exit(check.report(counts["passed"], counts["failed"], counts["refused"]) or not counts["passed"])


if __name__ == "__main__":
    main()
