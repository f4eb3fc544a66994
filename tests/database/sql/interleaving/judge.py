"""Gives a schedule its verdict, and shrinks one that shows a fault."""
from __future__ import annotations

import re
from typing import NamedTuple

from answers import Answer
from cairntest.processes import SLOW
from interleaving import allowed, comparison, invariants, migrations
from interleaving.history import History, show_answer, show_call
from interleaving.invariants import Finding
from interleaving.player import Pace, Player
from seeded import shorten

USUAL = Pace(gap_s=0.015, hang_s=30 * SLOW)
CAREFUL = Pace(gap_s=0.2, hang_s=30 * SLOW)
SHRINKING = Pace(gap_s=0.015, hang_s=4 * SLOW)
CONFIRMATIONS = 2


class Verdict(NamedTuple):
    finding: Finding | None
    reasons: list[str]  # of the allowed differences
    history: History
    their_history: History | None = None

    @property
    def kind(self):
        return self.finding and self.finding.kind

    def describe(self):
        lines = [self.finding.kind, f"  {self.finding.detail}"] if self.finding else ["no fault"]
        lines += [f"  allowed: {reason}" for reason in self.reasons]
        lines += [f"    {statement};" for statement in self.history.schedule.setup]
        for name, history in ("Cairn", self.history), ("PostgreSQL", self.their_history):
            if history:
                lines += [f"  {name}:", *(f"  {show_call(call)}" for call in history.calls)]
        return "\n".join(lines)


def finding_of(difference):
    ours, theirs = ("answers" if isinstance(state, Answer) else state for state in (difference.ours, difference.theirs))
    verb = re.match(r"\w+", difference.step.text)[0]
    order = ", in Cairn's order" if difference.is_replay else ""
    detail = f"step {difference.call.sent}: Cairn {show_answer(difference.ours)}; " \
             f"PostgreSQL {show_answer(difference.theirs)}"
    return Finding(f"{verb}: Cairn {ours}, PostgreSQL {theirs}{order}", detail, is_certain=False)


class Judge:
    def __init__(self, cluster, database):
        self.cairn = Player([node.port for node in cluster.nodes], database, cluster)

    def judge(self, schedule, pace):
        history = self.cairn.play(schedule, pace)
        if not history.hung:
            return self.examine(history, pace)
        return Verdict(Finding("a statement hangs", f"step {history.hung.sent}"), [], history)

    def recurs(self, verdict):
        return all(self.judge(verdict.history.schedule, CAREFUL).kind == verdict.kind for _ in range(CONFIRMATIONS))


class MigrationJudge(Judge):
    def examine(self, history, pace):
        faults = "; ".join(migrations.audit(history, self.cairn.observer.query(migrations.CONTENTS).rows))
        return Verdict(Finding("a migration loses a write, or fails", faults) if faults else None, [], history)

    def shrink(self, verdict):
        """A part of a migration may well lose rows."""
        return verdict


class ComparingJudge(Judge):
    def __init__(self, cluster, database, postgres):
        super().__init__(cluster, database)
        self.postgres = Player([postgres.port], database)

    def examine(self, history, pace):
        violation = invariants.first_violation(self.cairn)
        return Verdict(violation, [], history) if violation else self.compare(history, pace)

    def compare(self, history, pace):
        is_early = any(allowed.obeys_running_change(history, call) for call in history.calls)
        reasons = [allowed.EARLY_CONSTRAINT] if is_early else []
        self.postgres.begin(history.schedule, pace)
        first = comparison.follow(self.postgres, history)
        reason = first and allowed.reason_for(first)
        if first and reason in (None, allowed.NEWER_SNAPSHOT) and self.is_due_to_queue(first, pace):
            reason = allowed.OVERTAKES
        if not reason and (first or not any(call.step.is_slow for call in history.calls)):
            return self.conclude(history, first, reasons)
        reasons += [reason] if reason else []

        self.postgres.begin(history.schedule, pace)
        second = comparison.replay(self.postgres, history)
        must_agree = second and reason == allowed.NEWER_SNAPSHOT and second.call is first.call
        if second and not must_agree and (reason := allowed.reason_for(second)):
            return Verdict(None, [*reasons, reason], history, self.postgres.history)
        return self.conclude(history, second, reasons, comparison.FIRST_COLUMNS)

    def is_due_to_queue(self, difference, pace):
        """Whether the servers agree on this round if PostgreSQL does not get the request that the step overtook."""
        request = allowed.overtaken_request(difference)
        if not request:
            return False
        their_history = self.postgres.history
        self.postgres.begin(difference.history.schedule, pace)
        remaining = comparison.follow(self.postgres, difference.history, request)
        self.postgres.history = their_history  # for the report
        return not remaining or remaining.round > difference.round

    def is_due_to_race(self, difference):
        """Whether the servers agree on every answer and row if steps that one release woke take turns."""
        history, their_history = difference.history, self.postgres.history
        for order in comparison.orders_of_waiters(difference):
            self.postgres.begin(history.schedule, USUAL)
            if not comparison.replay(self.postgres, history, order) and \
                    not comparison.differing_tables(self.postgres, history, comparison.FIRST_COLUMNS):
                return True
        self.postgres.history = their_history  # for the report
        return False

    def conclude(self, history, difference, reasons, columns=None):
        if difference and not difference.only_cairn_waits and not difference.call.sqlstate and \
                self.is_due_to_race(difference):
            return Verdict(None, [*reasons, "several waiters race"], history, self.postgres.history)
        finding = finding_of(difference) if difference else None
        if not difference and (tables := comparison.differing_tables(self.postgres, history, columns)):
            ours, theirs = (show_answer(each.contents[tables[0]]) for each in (history, self.postgres.history))
            finding = Finding("the final rows differ", f"{tables[0]}: Cairn {ours}; PostgreSQL {theirs}", False)
        return Verdict(finding, reasons, history, self.postgres.history)

    def shrink(self, verdict):
        """The verdict on as few steps as still show the fault."""
        schedule = verdict.history.schedule

        def still_fails(steps):
            return self.judge(schedule._replace(steps=steps), SHRINKING).kind == verdict.kind

        shorter = schedule._replace(steps=shorten(schedule.steps, still_fails))
        again = self.judge(shorter, CAREFUL)
        return again if again.kind == verdict.kind else verdict
