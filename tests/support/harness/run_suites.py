#!/usr/bin/env python3
"""Runs suites and scripts side by side; the last line is "N passed, N failed[, N skipped]".

Suites keep the cores busy. Beside them run the scripts that start clusters and mostly wait, each with ports of its
own (more of them while the cores are idle), and one of the other scripts at a time. Those marked @alone wait until all
others have ended. So do those of a soak, except for the ones with ports of their own when there is a time budget.
The longest jobs start first.

A verdict comes from exit statuses and from the counts that a suite writes into $CAIRN_RESULT, never
from reading output. A suite that writes no counts, that ran fewer tests than it registered, that
ran none, or that outlives its limit has failed. So has a script if a sanitizer reports on any program that it starts.
A script may write the counts as well
("total passed failed [skipped]"); one that does not counts as one test. A script may have arguments.
Of one that passes, only the lines that begin with "skipped: " or "retried: " are shown. A line "left: N ..." counts
tests that belong to a longer run.
$CAIRN_UNDER is a command that suites are started under: valgrind. A summary of each failure is appended to the file $CAIRN_FAILURES.
"""
import argparse
import collections
import contextlib
import errno
import glob
import os
import re
import resource
import shlex
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import FIRST_COMPLETED, ThreadPoolExecutor, wait

sys.dont_write_bytecode = True
import soak  # noqa: E402
from jobs import Job, declared  # noqa: E402

SUITE_LIMIT_S = float(os.environ.get("CAIRN_SUITE_LIMIT", "3600"))
UNDER = shlex.split(os.environ.get("CAIRN_UNDER", ""))
SCRIPT_LIMIT_S = float(os.environ.get("CAIRN_SCRIPT_LIMIT", "1800"))
PROGRESS_S = float(os.environ.get("CAIRN_PROGRESS", "20"))
SCREEN_LINES, RECALLED_LINES = 40, 12
TOTALS = re.compile(r"\d+ passed, \d+ failed(, \d+ skipped)?")  # of a job, whose first line has them already
OPEN_FILES = 1024
LONG_RUN_S = 90
CPUS = os.sched_getaffinity(0) if hasattr(os, "sched_getaffinity") else range(os.cpu_count() or 1)
CORES = len(CPUS)
PORTS_EACH, INDEPENDENT_AT_ONCE, INDEPENDENT_IF_IDLE = 600, min(2 * CORES, 10), min(4 * CORES, 10)
PORT_BLOCKS = [*range(26000, 32000, PORTS_EACH), *range(10000, 19000, PORTS_EACH)]


def kill_session(leader):
    """Whatever a suite or a script left behind, also in process groups of its own."""
    if os.path.isdir("/proc/self"):
        words = [name for name in os.listdir("/proc") if name.isdigit()]
    else:
        words = subprocess.run(["ps", "-A", "-o", "pid="], text=True, stdout=subprocess.PIPE).stdout.split()
    for word in words:
        try:
            if os.getsid(int(word)) == leader:
                os.kill(int(word), signal.SIGKILL)
        except (ProcessLookupError, PermissionError):
            pass


def run(command, limit_s, result_path, env):
    """Returns (exit status or None at the limit, output, seconds)."""
    start = time.monotonic()
    with tempfile.TemporaryFile() as output:
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output,
                                   stderr=subprocess.STDOUT, start_new_session=True,
                                   env=dict(env, CAIRN_RESULT=result_path))
        RUNNING[process.pid] = (next(word for word in command if word not in UNDER), output)
        try:
            status = process.wait(timeout=limit_s)
        except subprocess.TimeoutExpired:
            status = None
            os.killpg(process.pid, signal.SIGTERM)  # the harness kills its child then
            try:
                process.wait(timeout=2)
            except subprocess.TimeoutExpired:
                pass
        finally:
            with PRINTING:
                del RUNNING[process.pid]
            kill_session(process.pid)
            process.wait()
        output.seek(0)
        text = output.read().decode(errors="replace")
    return status, text, time.monotonic() - start


def counts_of(path):
    try:
        with open(path) as file:
            total, passed, failed, *skipped = (int(word) for word in file.read().split())
        return total, passed, failed, sum(skipped)
    except (OSError, ValueError):
        return None


def judge(status, counts, limit_s, needs_counts):
    """Returns (passed, failed, skipped, complaint or None)."""
    if counts is None:
        counts = (0, 0, 0, 0) if needs_counts else (1, int(status == 0), int(status != 0), 0)
        complaint = "wrote no counts: it did not come to its end" if needs_counts else None
    else:
        total, passed, failed, skipped = counts
        complaint = None
        if passed + failed + skipped != total:
            complaint = f"ran {passed + failed} of {total} tests"
        elif total == 0:
            complaint = "ran no test"
    _, passed, failed, skipped = counts
    if status is None:
        complaint = f"did not end within {limit_s:.0f} s"
    elif status < 0:
        complaint = f"was killed by signal {-status}"
    elif status != 0 and failed == 0 and complaint is None:
        complaint = f"ended with status {status} though no test failed"
    if complaint:
        failed = max(failed, 1)
    return passed, failed, skipped, complaint


class Tally:
    def __init__(self, brief):
        self.brief = brief
        self.passed = self.failed = self.skipped = self.left = 0
        self.failures = []
        self.seconds = collections.Counter()  # by tier

    def count_left(self, output):
        self.left += sum(map(int, re.findall(r"(?m)^left: (\d+) ", output)))

    def add(self, name, verdict, output, seconds):
        passed, failed, skipped, complaint = verdict
        with PRINTING:
            self.count_left(output)
            self.passed += passed
            self.failed += failed
            self.skipped += skipped
            mark = "FAIL" if failed else "ok  " if passed else "skip"
            if failed or skipped or not self.brief:
                print(f"{mark} {name:<44} {passed:>4} passed{f', {failed} failed' if failed else ''}"
                      f"{f', {skipped} skipped' if skipped else ''}  ({seconds:.1f} s)", flush=True)
            if failed:
                lines = [line for line in output.splitlines() if not TOTALS.fullmatch(line)] + ([f"     {name} {complaint}"] if complaint else [])
                self.failures.append((name, lines))
                print("\n".join(lines), flush=True)
            else:
                for line in output.splitlines():
                    if line.startswith(("skipped: ", "retried: ")):
                        print(f"     {line}", flush=True)

    def show_progress(self, share_done, done):
        start = time.monotonic()
        while not done.wait(PROGRESS_S * (3 if self.brief else 1)):
            with PRINTING:
                minutes, seconds = divmod(int(time.monotonic() - start), 60)
                print(f"...  {minutes}:{seconds:02}  about {share_done():.0%} done, {self.failed} tests failed")
                for program, output in [] if self.brief else list(RUNNING.values()):
                    tail = os.pread(output.fileno(), 400, max(0, os.fstat(output.fileno()).st_size - 400))
                    last = tail.decode(errors="replace").strip().rpartition("\n")[2]
                    print(f"...  {os.path.normpath(program)}: {last[:100] or 'running'}")
                sys.stdout.flush()

    def list_failures(self, is_long):
        """The commands that repeat the failed tests. Where a job names none, a long run repeats some of its output."""
        for name, lines in self.failures:
            commands = re.findall(r"(?m)^ +again: (.*)", "\n".join(lines))
            print(f"failed above: {name}")
            for line in commands or [f"| {line}" for line in excerpt(lines) if is_long]:
                print(f"    {line}")

    def recall_failures(self, file):
        """For a build server, which may keep only the end of the output."""
        for name, lines in self.failures:
            print(f"failed above: {name}", *(f"    | {line}" for line in excerpt(lines)), sep="\n", file=file)


def excerpt(lines):
    first = next((number for number, line in enumerate(lines) if line.startswith("FAIL")), None)
    return lines[-RECALLED_LINES:] if first is None else lines[first:first + RECALLED_LINES]


def sanitizer_logs(build, prefix):
    """The environment that sends the reports of instrumented programs to files. A node's exit status would not show
    them: tests kill nodes, and ThreadSanitizer goes on after a report."""
    # Without io_sync=0, TSan takes a write to any file and a later read of any other for synchronization.
    tsan = f"io_sync=0:suppressions='{os.path.dirname(os.path.abspath(__file__))}/tsan.supp'"
    options = {"asan": {"ASAN_OPTIONS": "", "UBSAN_OPTIONS": ""}, "tsan": {"TSAN_OPTIONS": tsan}}
    return {name: f"{own}:{os.environ.get(name, '')}:log_path={prefix}"
            for name, own in options.get(os.path.basename(build), {}).items()}


def take_sanitizer_reports(prefix):
    reports = []
    for path in glob.glob(f"{prefix}.*"):
        with open(path, errors="replace") as file:
            reports.append(file.read())
        os.remove(path)
    return [report for report in reports if "SUMMARY: " in report or "runtime error: " in report]


class Runner:
    def __init__(self, build, env, tally, budget, jobs):
        self.build, self.env, self.tally, self.budget = build, env, tally, budget
        self.jobs, self.remaining, self.started = jobs, list(jobs), {}

    def share_done(self):
        """A running job counts by the time that it has had, up to nine tenths of its usual duration."""
        now = time.monotonic()
        rest = [job._replace(seconds=max(job.seconds / 10, job.seconds - (now - self.started.get(job, now))))
                for job in self.remaining]
        return 1 - expected_s(rest) / expected_s(self.jobs)

    def name_of(self, job):
        path = os.path.relpath(job.program, os.path.join(self.build, "tests") if job.is_suite else ".")
        words = job.command.split()[1:] + job.settings.split()
        return " ".join([path, *(word for word in words if self.budget or word.startswith("--part="))])

    def attempt(self, job, limit_s, more):
        command = [*UNDER, *job.command.split()] if job.is_suite else os.path.join(".", job.command).split()
        with tempfile.TemporaryDirectory(prefix="cairn-results-") as folder:
            result, logs = f"{folder}/counts", f"{folder}/sanitizer"
            env = {**dict(word.split("=", 1) for word in job.settings.split()), **more, **self.env,
                   **({} if job.is_suite else sanitizer_logs(self.build, logs))}
            try:
                status, output, seconds = run(command, limit_s, result, env)
            except OSError as problem:
                status, output, seconds = 127, str(problem), 0.0
            if reports := take_sanitizer_reports(logs):
                status, output = status or 1, f"{output}FAIL {len(reports)} processes have sanitizer reports, such as:\n{reports[0]}"
            return soak.Outcome(job, status, output, seconds, counts_of(result))

    def skip(self, job, reason, seconds):
        self.tally.add(self.name_of(job), (0, 0, 1, None), f"skipped: {reason}", seconds)

    def one(self, job, more):
        start = self.started[job] = time.monotonic()
        self.run_and_judge(job, more)
        with PRINTING:
            self.remaining.remove(job)
            self.tally.seconds[job.tier] += time.monotonic() - start

    def run_and_judge(self, job, more):
        limit_s = SUITE_LIMIT_S if job.is_suite else SCRIPT_LIMIT_S
        if not self.budget:
            done = self.attempt(job.sized(1), limit_s, more)
        elif share_s := self.budget.take_share_s(job):
            done = soak.run_within(share_s, job, lambda job, seconds, own: self.attempt(job, seconds, {**more, **own}))
            if done.status is None:
                return self.skip(done.job, "it was ended long after its share of MINUTES; run it alone to see if it hangs", done.seconds)
        else:
            return self.skip(job, f"it takes at least {job.seconds:.0f} s, which MINUTES does not leave", 0)
        self.tally.add(self.name_of(done.job), judge(done.status, done.counts, limit_s, job.is_suite), done.output, done.seconds)


def parts_of(job, env, tally):
    """The jobs that together do the work of this one."""
    if "parts" not in job.flags:
        return [job]
    listed = subprocess.run([*job.command.split(), "--parts"], env=env, text=True, stdout=subprocess.PIPE, check=False)
    parts = listed.stdout.partition("\n")[0].split() if listed.returncode == 0 else []
    tally.count_left(listed.stdout if parts else "")
    return [job._replace(command=f"{job.command} --part={part}", seconds=job.seconds / len(parts))
            for part in parts] or [job]


def select(options, env, tally):
    """The suites of the command line, and the jobs of the chosen tiers in its files, longest first."""
    suites = {path: Job("test", path, True) for path in options.paths if os.path.basename(path) != "jobs"}
    tiers, chosen = options.tiers.split(), []
    for path in [path for path in options.paths if path not in suites]:
        has_scripts = os.path.basename(os.path.dirname(path)) not in options.skip.split()
        jobs = [job for job in declared(path, options.build) if job.is_suite or has_scripts]
        runs = [job for job in jobs if job.program.endswith("/run") and job.tier != "soak" and options.whole]
        chosen += [job._replace(command=job.program, settings="") for job in runs[:1]]
        for job in jobs:
            if job.is_suite and job.tier in ("test", "breadth"):
                programs, pattern = os.path.split(job.program)
                folder = os.path.dirname(path)
                below = job.program.removeprefix(f"{options.build}/tests/{os.path.basename(folder)}/")
                sources = glob.glob(f"{folder}/{below}.c")
                sources += glob.glob(f"{folder}/*/{pattern}.c") if folder == "tests/database/sim" else []  # by subject
                for suite in (f"{programs}/{os.path.basename(source)[:-2]}" for source in sources):
                    suites[suite] = job._replace(command=suite, seconds=job.seconds / len(sources))
            elif job.tier in tiers and job not in runs:
                chosen.append(job)
    jobs = [*(job for job in suites.values() if job.tier in tiers), *(part for job in chosen for part in parts_of(job, env, tally))]
    return sorted((job for job in jobs if re.search(options.only, job.command)), key=lambda job: -job.seconds)


def with_only_test(jobs, name):
    """The suites that have a test of this name, each to run it alone."""
    def has_test(job):
        listed = subprocess.run([job.program, "--list"], text=True, stdout=subprocess.PIPE, check=False)
        return name in listed.stdout.split()

    found = [job._replace(command=f"{job.program} {name}", seconds=1) for job in jobs if job.is_suite and has_test(job)]
    if not found:
        sys.exit(f"no test is named {name!r} in these suites. A script takes the name as an argument: tests/database/cluster/run NAME")
    return found


def at_once(job):
    return CORES if job.is_suite else INDEPENDENT_AT_ONCE if job.has_ports else 1


def expected_s(jobs, combine=max):
    """How long these jobs take: the longest of the three queues, and then those that run alone. The queues compete for
    the cores, so it may be as much as their sum."""
    queues = collections.Counter()
    for job in jobs:
        queues["alone" if "alone" in job.flags else (job.is_suite, job.has_ports)] += job.seconds / at_once(job)
    return queues.pop("alone", 0) + combine([0, *queues.values()])


def announce_duration(jobs):
    least, most = (round(expected_s(jobs, combine) / 60) for combine in (max, sum))
    minutes = f"{least} to {most}" if most > least else f"about {least}"
    print(f"The build is done. These tests usually take {minutes} minutes more on {CORES} cores.", flush=True)


@contextlib.contextmanager
def port_block():
    """A range of ports that no other job uses, of any run on this machine. Holding its first port reserves it."""
    while True:
        for first in PORT_BLOCKS:
            with socket.socket() as reservation:
                try:
                    reservation.bind(("127.0.0.1", first))
                except OSError as problem:
                    if problem.errno != errno.EADDRINUSE:
                        raise
                    continue
                yield f"{first + 1}-{first + PORTS_EACH - 1}"
                return
        time.sleep(1)


def idle_s():
    """How long our cores have been idle or waiting for a disk, in total. Only Linux reports it; elsewhere it stays 0."""
    if not os.path.exists("/proc/stat"):
        return 0
    with open("/proc/stat", encoding="ascii") as file:
        rows = re.findall(r"(?m)^cpu(\d+) \d+ \d+ \d+ (\d+) (\d+)", file.read())
    return sum(int(idle) + int(iowait) for cpu, idle, iowait in rows if int(cpu) in CPUS) / os.sysconf("SC_CLK_TCK")


def wait_for_room(started):
    """Returns when another job with ports may start. Nodes that are starved of CPU miss their deadlines, so each job
    beyond the usual number needs a second in which the cores were a quarter idle."""
    while len(running := [future for future in started if not future.done()]) >= INDEPENDENT_AT_ONCE:
        idle_before_s = idle_s()
        wait(running, timeout=1, return_when=FIRST_COMPLETED)
        if len(running) < INDEPENDENT_IF_IDLE and idle_s() - idle_before_s > CORES / 4:
            return


def run_side_by_side(jobs, one):
    """Calls one(job, more environment) for each job, in the order that the top of this file describes."""
    alone = [job for job in jobs if "alone" in job.flags]
    together = [job for job in jobs if job not in alone]

    def with_ports(job):
        with port_block() as ports:
            one(job, {"CLUSTER_PORTS": ports})

    with ThreadPoolExecutor(CORES) as suites, ThreadPoolExecutor(INDEPENDENT_IF_IDLE) as independent, \
            ThreadPoolExecutor(1) as serial:
        queued = [(suites if job.is_suite else serial).submit(one, job, {}) for job in together if not job.has_ports]
        started = []
        for job in (job for job in together if job.has_ports):
            wait_for_room(started)
            started.append(independent.submit(with_ports, job))
    for future in queued + started:
        future.result()
    for job in alone:
        one(job, {})


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("paths", nargs="*", help="suites, and files named jobs (see jobs.py)")
    parser.add_argument("--build", default="build")
    parser.add_argument("--tiers", default="test", help="the tiers whose jobs run, separated by spaces")
    parser.add_argument("--skip", default="", help="the folders whose scripts are left out, separated by spaces")
    parser.add_argument("--whole", action="store_true", help="run each folder's script `run` once, without arguments")
    parser.add_argument("--only", default="", help="a pattern that the commands of the jobs must match")
    parser.add_argument("--test", help="run only the C test of this name")
    parser.add_argument("--minutes", type=float, help="the time budget of a soak (see soak.py)")
    parser.add_argument("--progress", action="store_true", help="report the progress, and what is running")
    parser.add_argument("--brief", action="store_true", help="print no line for what passes")
    parser.add_argument("--list", action="store_true", help="only print the jobs")
    return parser.parse_args()


def main():
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if 0 <= soft < OPEN_FILES:  # macOS starts with 256
        resource.setrlimit(resource.RLIMIT_NOFILE, (min(OPEN_FILES, hard % 2 ** 64), hard))
    options = parse_arguments()
    env = dict(os.environ, BUILD=os.path.abspath(options.build))
    env.pop("MAKEFLAGS", None)  # a script that calls make starts afresh
    env.pop("MFLAGS", None)
    env.pop("MAKELEVEL", None)
    for name in ("PART", "PROOFS", "MUTANTS", "SAMPLE", "SINCE", "MINUTES"):  # the same names mean other things to other targets
        env.pop(name, None)
    failures_path = env.pop("CAIRN_FAILURES", None)  # nested runs may fail on purpose
    tally = Tally(options.brief)
    jobs = select(options, env, tally)
    if options.test:
        jobs = with_only_test(jobs, options.test)
    if options.list:
        print(*(f"{job.tier} {job.command} {job.settings}".strip() for job in jobs), sep="\n")
        return 0
    jobs = [job._replace(flags=("alone",)) if job.tier == "soak" and not job.is_suite and not (options.minutes and job.has_ports)
            else job for job in jobs]
    runner = Runner(options.build, env, tally, options.minutes and soak.Budget(options.minutes, jobs, at_once), jobs)
    done = threading.Event()
    progress = threading.Thread(target=tally.show_progress, args=(runner.share_done, done), daemon=True)
    if options.progress:
        if options.tiers != "soak" and expected_s(jobs) > LONG_RUN_S:
            announce_duration(jobs)
        progress.start()
    if expected_s(jobs) > LONG_RUN_S and any(job.has_ports for job in jobs):
        os.sync()  # while the kernel writes out a fresh build, a node's fsync can take more than a second
    run_side_by_side(jobs, runner.one)
    done.set()
    if progress.is_alive():
        progress.join()
    if len(jobs) > 1 or tally.failed > 1:
        tally.list_failures(is_long=len(jobs) + tally.skipped > SCREEN_LINES)
    if failures_path:
        with open(failures_path, "a", encoding="utf-8") as file:
            tally.recall_failures(file)
    if os.environ.get("CAIRN_RESULT"):  # a script of another run has started this one
        with open(os.environ["CAIRN_RESULT"], "w", encoding="utf-8") as file:
            print(tally.passed + tally.failed + tally.skipped, tally.passed, tally.failed, tally.skipped, file=file)
    if len(options.tiers.split()) > 1 and "test" not in options.tiers.split():
        print("seconds by part:", ", ".join(f"{tier} {seconds:.0f}" for tier, seconds in tally.seconds.most_common()))
    if options.tiers.split() == ["test"]:
        print("`make check PART=breadth` runs more simulations, clusters and clients, and checks the pages.")
    if tally.left and "test" in options.tiers.split():
        print(f"{tally.left} more tests of real nodes belong to longer runs: `make check` and `make soak`.")
    if tally.passed + tally.failed + tally.skipped == 0:
        print("no test was found")
    print(f"{tally.passed} passed, {tally.failed} failed" + (f", {tally.skipped} skipped" if tally.skipped else ""))
    return 0 if tally.failed == 0 and tally.passed + tally.skipped > 0 else 1


RUNNING = {}  # by process id: the program, and the file with its output
PRINTING = threading.Lock()


def stop(number, _frame):
    for pid in list(RUNNING):
        try:
            os.killpg(pid, signal.SIGTERM)
        except ProcessLookupError:
            pass
    os._exit(128 + number)


if __name__ == "__main__":
    signal.signal(signal.SIGINT, stop)
    signal.signal(signal.SIGTERM, stop)
    sys.exit(main())
