#!/usr/bin/env tests/support/python
"""Compares this build with a release, by answers and by work.

Runs generated and saved statements on both, as the administrator and as an ordinary role. Fails on a changed answer,
a new error, or three times the rows, bytes, requests or transactions, unless comparison/accepted.txt lists it.
Statements also run with parameters in place of their literals, and are then compared with the literal form too.
Without files or seeds, it runs comparison/*.sql and the seeds 1 to 10. See comparison/README.md."""
import argparse
import collections
import contextlib
import itertools
import os
import random
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from answers import Answer, contrast, describe
from cairntest.processes import CAIRND
from comparison import accepted, workloads
from comparison.server import ROLES, Server
from comparison.work import FLOOR, growth, least
from generators.random_parameters import Parameterized, with_literals
from generators.random_switches import SWITCHES

FOLDER = Path(__file__).resolve().parent / "comparison"
BUILD_RELEASE = FOLDER.parents[1] / "releases/build-release"
LAST_RELEASE = "c56f1564"
LITERALS = "literals"  # as a baseline: this build, with the values written into the statement
CONFIRMATIONS = 3
CHANGED_ANSWERS_MAX = 10  # for one rule about the last release, which leaves those answers unchecked


def without_names(answer):
    """A column's name may depend on how a value is written."""
    if answer.sqlstate:
        return answer
    return Answer(result._replace(columns=["?"] * len(result.columns)) for result in answer)


class Comparison:
    def __init__(self, servers, rules, options):
        self.servers, self.rules, self.options = servers, rules, options
        self.build, *self.releases = servers
        self.pool = ThreadPoolExecutor(len(servers))
        self.counts = collections.defaultdict(collections.Counter)  # for each release or switch
        self.uses = collections.Counter()  # of each rule, by its line
        self.failures = 0

    def on_all(self, method, *arguments):
        return list(self.pool.map(lambda server: method(server, *arguments), self.servers))

    def report(self, baseline, factors, title, details):
        """`factors` has the kinds of difference. Each needs a rule that accepts it."""
        rules = [next((rule for rule in self.rules if rule.accepts(baseline, kind, factor, title)), None)
                 for kind, factor in factors.items()]
        if all(rules):
            self.uses.update({rule.line for rule in rules})
        else:
            self.failures += 1
        if not all(rules) or self.options.verbose:
            print(f"{'accepted' if all(rules) else 'DIFFERENT'} {title}\n  {details}\n", flush=True)

    def check_answers(self, baseline, title, role, ours, theirs, order):
        """`order` is the statement whose ORDER BY counts, or empty if the whole order does."""
        counts = self.counts[baseline]
        if theirs.sqlstate and not ours.sqlstate:
            counts["no longer fail"] += 1
        elif difference := contrast(ours, theirs, order, (self.build.name, baseline)):
            kind = "error" if ours.sqlstate else "answer"
            counts["new errors" if ours.sqlstate else "changed answers"] += 1
            self.report(baseline, {kind: 1}, title, f"{kind}, as {role}: {difference}")
        elif ours.sqlstate:
            counts["fail on both"] += 1
            if self.options.verbose:
                print(f"fails on both {title}\n  {describe(ours)}\n")

    def check_work(self, baseline, title, role, ours, theirs):
        if not ours or not theirs:
            return
        counts = self.counts[baseline]
        counts["measured"] += 1
        if factors := growth(ours, theirs):
            counts["with 3 times the work"] += 1
            if max(factors.values()) >= 10:
                counts["with 10 times the work"] += 1
            grown = ", ".join(f"{factor:.1f} times the {name}" for name, factor in factors.items())
            sides = f"    {self.build.name}: {ours}\n    {baseline}: {theirs}"
            self.report(baseline, factors, title, f"{grown}, as {role}\n{sides}")

    def compare(self, title, role, step, order):
        answers, works = zip(*self.on_all(Server.measure, role, step))
        for _ in range(CONFIRMATIONS):  # background tasks only add to the counters, so the least count is the best
            if not works[0] or not any(growth(works[0], work) for work in works[1:] if work):
                break
            _, again = zip(*self.on_all(Server.measure, role, step))
            works = [least(pair) if all(pair) else pair[0] for pair in zip(works, again)]
        for release, answer, work in zip(self.releases, answers[1:], works[1:]):
            self.counts[release.name]["statements"] += 1
            self.check_answers(release.name, title, role, answers[0], answer, order)
            self.check_work(release.name, title, role, works[0], work)
            if work and not works[0] and not answers[0].sqlstate:
                self.report(release.name, {"error": 1}, title, f"error, as {role}: EXPLAIN ANALYZE fails")
        if self.options.switches and works[0] and growth(works[0], FLOOR._replace(rows=0)):
            self.compare_switches(title, role, step, works[0])
        return answers[0], works[0]

    def compare_with_literals(self, title, role, step, order, answer, work):
        """`answer` and `work` are this build's for the step, which has parameters."""
        literal_answer, literal_work = self.build.measure(role, with_literals(step))
        for _ in range(CONFIRMATIONS):
            if work and literal_work and growth(work, literal_work):
                work = least([work, self.build.measure(role, step)[1] or work])
        self.counts[LITERALS]["statements"] += 1
        self.check_answers(LITERALS, title, role, *map(without_names, (answer, literal_answer)), order)
        self.check_work(LITERALS, title, role, work, literal_work)

    def compare_with_parameters(self, title, role, step, order, rng):
        """Executes the step with its own values, and then with others."""
        step = Parameterized(step, rng)
        if not step.templates:
            return
        title = f"{title.partition(': ')[0]}: {' '.join('; '.join(step.prepare()).split())}"
        ours, *others = self.on_all(Server.ask, role, step.prepare())
        for release, theirs in zip(self.releases, others):
            self.check_answers(release.name, title, role, ours, theirs, "")
        for values in [] if ours.sqlstate else [step.execute(), step.execute(rng)]:
            executed = f"{title}; {'; '.join(values)}"
            self.compare_with_literals(executed, role, values, order, *self.compare(executed, role, values, order))
            if self.options.step:
                self.print_plans(role, values)
        self.on_all(Server.ask, role, ["DEALLOCATE ALL"])

    def compare_switches(self, title, role, step, ours):
        """A statement can take minutes without a rewrite, so these runs are cut short, and then not measured."""
        plan = self.build.explain(role, step, "COSTS off")
        begin, *rest = step if len(step) > 1 else ["BEGIN", *step, "ROLLBACK"]
        for switch in SWITCHES:
            without = [begin, f"SET LOCAL {switch} = off", "SET LOCAL statement_timeout = '2s'", *rest]
            if self.build.explain(role, without, "COSTS off") != plan:
                self.counts[switch]["statements"] += 1
                _, work = self.build.measure(role, without)
                self.check_work(switch, title, role, ours, work)

    def set_up(self, title, step):
        ours, *others = self.on_all(Server.set_up, step)
        if ours.sqlstate:
            self.report("setup", {"error": 1}, title, f"the setup failed: {describe(ours)}")
            return
        for release, theirs in zip(self.releases, others):
            self.check_answers(release.name, title, ROLES[0], ours, theirs, "; ".join(step))

    def play(self, workload):
        self.on_all(Server.open_empty_database)
        for number, step in enumerate(workload.steps, 1):
            text = "; ".join(step)
            title = f"{workload.name}, step {number}: {' '.join(text.split())}"
            try:
                if not workloads.is_repeatable(step):
                    self.set_up(title, step)
                elif not self.options.step or number in self.options.step:
                    order, rng = "" if workload.ordered else text, random.Random(f"{workload.name} {number}")
                    for role in ROLES if workload.saved else [ROLES[number % 2]]:
                        self.compare(title, role, step, order)
                        if self.options.step:
                            self.print_plans(role, step)
                    if workload.saved or rng.random() < self.options.parameters:
                        self.compare_with_parameters(title, role, step, order, rng)
            except Exception:
                print(f"while running {title}")
                raise

    def print_plans(self, role, step):
        for server, plan in zip(self.servers, self.on_all(Server.explain, role, step, "ANALYZE, TIMING off")):
            _, work = server.measure(role, step)
            print(f"{server.name}, as {role}: {work}", *(plan or ["failed"]), "", sep="\n    ")

    def faulty_rules(self):
        """After a run of all default statements, yields the rules that are unused or too broad."""
        compared_elsewhere = {LAST_RELEASE, *SWITCHES} - set(self.counts)
        for rule in self.rules:
            uses = self.uses[rule.line]
            if not uses and rule.baseline not in compared_elsewhere:
                yield f"this rule matches nothing; remove it: {rule.line}"
            elif rule.baseline == LAST_RELEASE and "answer" in rule.limits and uses > CHANGED_ANSWERS_MAX:
                yield f"this rule accepts any answer of {uses} statements; narrow it: {rule.line}"

    def summarize(self):
        for rule in self.rules:
            if self.uses[rule.line]:
                print(f"{self.uses[rule.line]} accepted: {rule.reason}")
        for baseline, counts in self.counts.items():
            print(f"against {baseline}: " + ", ".join(f"{count} {what}" for what, count in counts.items()))
        print(f"{self.failures} differences are not accepted")


def program_of(build):
    """The cairnd of a directory, or of a commit, which is built once."""
    if not os.path.isdir(build):
        done = subprocess.run([BUILD_RELEASE, build], stdout=subprocess.PIPE, text=True)
        if done.returncode != 0:
            raise ValueError(f"{build} is neither a directory nor a commit that can be built")
        build = done.stdout.strip()
    if not os.access(f"{build}/cairnd", os.X_OK):
        raise ValueError(f"there is no {build}/cairnd")
    return f"{build}/cairnd"


def workloads_of(options):
    files, seeds = options.files, []
    if options.seeds is not None and options.seeds < 1:
        raise ValueError("--seeds must be at least 1")
    if options.seed is not None or options.seeds:
        first = 1 if options.seed is None else options.seed
        seeds = range(first, first + (options.seeds or 1))
    elif not files:
        files, seeds = sorted(FOLDER.glob("*.sql")), range(1, 11)
    return itertools.chain([workloads.saved(path) for path in files], map(workloads.generated, seeds))


def argument_parser():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("files", nargs="*", help="SQL scripts; their queries and rolled-back transactions are measured")
    parser.add_argument("--release", action="append",
                        help=f"a commit, or a directory with cairnd; may be repeated (default: {LAST_RELEASE})")
    parser.add_argument("--build", help="a commit or directory to use instead of this build")
    parser.add_argument("--seed", type=int, help="the first seed (default: 1)")
    parser.add_argument("--seeds", type=int, help="how many seeds to run, of 100 statements each (default: 1)")
    parser.add_argument("--step", type=int, action="append", help="measure only this step, and print its plans")
    parser.add_argument("--switches", action="store_true", help="also compare with each planner switch turned off")
    parser.add_argument("--parameters", type=float, default=0.1, metavar="SHARE",
                        help="the share of the generated statements that also run with parameters (default: 0.1)")
    parser.add_argument("--accepted", type=Path, default=FOLDER / "accepted.txt", help="the accepted differences")
    parser.add_argument("--verbose", action="store_true", help="also print accepted differences and shared errors")
    parser.add_argument("--print", action="store_true", help="print the statements as a script, and run nothing")
    return parser


def main():
    parser = argument_parser()
    options = parser.parse_args()
    try:
        rules = accepted.parse(options.accepted.read_text())
        chosen = workloads_of(options)
        if options.print:
            print("\n".join("; ".join(step) + ";" for workload in chosen for step in workload.steps))
            return
        program = program_of(options.build or os.path.dirname(CAIRND))
        servers = [Server(options.build or "this build", program, may_crash=False)]
        servers += [Server(name, program_of(name), may_crash=True) for name in options.release or [LAST_RELEASE]]
    except (OSError, ValueError) as problem:
        parser.error(str(problem))
    with contextlib.ExitStack() as stack:
        for server in servers:
            stack.enter_context(server)
        comparison = Comparison(servers, rules, options)
        for workload in chosen:
            comparison.play(workload)
    comparison.summarize()
    if not any(counts["measured"] for counts in comparison.counts.values()):
        sys.exit("no statement could be measured")
    is_whole = not (options.files or options.seeds or options.step or options.build) and options.seed is None
    if is_whole and (faults := list(comparison.faulty_rules())):
        sys.exit("\n".join(faults))
    sys.exit(1 if comparison.failures else 0)


if __name__ == "__main__":
    main()
