"""The record of a play. In round i the i-th call is sent, and the round lasts until every call has ended or waits."""
from __future__ import annotations

import re
from dataclasses import dataclass, field

from answers import Answer, Failure, describe
from interleaving.schedules import NEW_NAME, Schedule, Step

WAITS = "waits"
NAMES = "ABCD"


@dataclass(eq=False)
class Transaction:
    """A transaction block, or a single statement. An action has one that never commits."""
    session: int
    calls: list[Call] = field(default_factory=list)
    has_committed: bool = False

    @property
    def is_block(self):
        return self.calls[0].step.has("^BEGIN")

    @property
    def is_strict(self):
        return self.calls[0].step.has("REPEATABLE READ|SERIALIZABLE")

    def steps_until(self, number):
        return [call.step for call in self.calls if call.sent <= number]

    def has_failed_with(self, sqlstate):
        return any(call.answer == sqlstate for call in self.calls)

    def overlaps(self, other):
        return self is not other and self.calls[0].sent <= other.calls[-1].last_round and \
            other.calls[0].sent <= self.calls[-1].last_round


@dataclass(eq=False)
class Call:
    step: Step
    transaction: Transaction
    sent: int  # the round
    ended: int | None = None
    answer: Answer | Failure | None = None
    blockers: dict[int, set[Transaction]] = field(default_factory=dict)  # by round, as last seen in it

    @property
    def last_round(self):
        return float("inf") if self.ended is None else self.ended

    @property
    def sqlstate(self):
        return self.answer.sqlstate if self.answer is not None else ""

    @property
    def has_waited(self):
        return self.ended != self.sent

    def state(self, number):
        """Its answer as of that round."""
        return self.answer if self.last_round <= number else WAITS


@dataclass
class History:
    schedule: Schedule
    calls: list[Call] = field(default_factory=list)
    endings: list[Call] = field(default_factory=list)  # in the order in which the answers arrived
    contents: dict[str, Answer | Failure] = field(default_factory=dict)  # by table, at the end
    hung: Call | None = None

    def running_in(self, number):
        return [call for call in self.calls if call.sent <= number <= call.last_round]

    def source_of_violation(self, call):
        """The other call that adds the constraint by which this one has failed, if any."""
        name = call.sqlstate.startswith("23") and re.search(NEW_NAME, call.answer.message)
        sources = [other for other in self.calls if name and other.step.has(rf"\b{name[0]}\b") and other is not call]
        return sources[0] if sources else None

    def beside(self, transaction):
        """The calls of the transactions that overlap this one, and the actions during it."""
        return [call for call in self.calls if call.transaction.overlaps(transaction)]


def show_answer(answer):
    if isinstance(answer, Answer):
        return " ".join(str(result.rows) if result.columns else result.tag for result in answer).replace("'", "")
    return describe(answer)


def show_call(call):
    """The step as a line of a script, with what became of it."""
    notes = []
    if blockers := {NAMES[blocker.session] for seen in call.blockers.values() for blocker in seen}:
        notes.append(f"waits for {', '.join(sorted(blockers))}")
    if call.answer and not call.step.text.startswith(show_answer(call.answer)):
        notes.append(show_answer(call.answer) + (f" in step {call.ended}" if call.has_waited else ""))
    who = "  " if call.step.is_action and call.step.text != "cancel" else f"{NAMES[call.step.session]}:"
    return f"{call.sent:3} {who} {call.step.text}" + (f"  -- {'; '.join(notes)}" if notes else "")
