#!/usr/bin/env tests/support/python
r"""Random overloads and calls, with renames, changes of type and a dump, played on Cairn and on PostgreSQL.

A step (see random_calls.py) is SQL or one of these:

    \key SQL    The key that the statement's unique violation reports.
    \restore    Dumps the database with pg_dump, empties it and restores it. That fails on both servers if a later
                overload with a default has made a stored call ambiguous.

Where Cairn only warns that a DROP breaks a function, the statement is rolled back and counts as refused."""
from answers import Failure, ask, contrast, restore
from cairntest import pgwire
from generators.random_calls import Calls
from seeded import EMPTY, main, shorten

DEPENDENTS_EXIST = "2BP01"


class Player:
    """One session on an emptied database. `log` has its steps with their answers."""

    def __init__(self, port):
        self.port, self.log = port, []
        self.connection = pgwire.Connection(port, timeout_s=120)
        self.empty()

    def empty(self):
        self.connection.run("DROP SCHEMA IF EXISTS s1, s2 CASCADE; " + EMPTY)

    def answer(self, step):
        if step == "\\restore":
            status, messages = restore(self.port, self.empty)
            return Failure("ambiguous" if "is not unique" in messages else "failed", messages) if status else ""
        if step.startswith("\\key "):
            try:
                return self.connection.query(step.removeprefix("\\key ")).tag
            except pgwire.PgError as error:
                return error.sqlstate + error.fields.get("D", "").rpartition(")=")[2]
        if not step.startswith("DROP"):
            return ask(self.connection, step)
        self.connection.notices.clear()
        answer = ask(self.connection, f"BEGIN; {step}")
        warned = any(notice["C"] == DEPENDENTS_EXIST for notice in self.connection.notices)
        self.connection.run("ROLLBACK" if warned else "COMMIT")
        return Failure(DEPENDENTS_EXIST, "a warning") if warned else answer

    def play(self, step):
        answer = self.answer(step)
        self.log.append((step, answer))
        return not isinstance(answer, Failure)


class Campaign:
    def __init__(self, ports, postgres, counts):
        self.ports, self.postgres, self.counts = ports, postgres, counts

    def answers(self, seed):
        player = Player(self.ports[seed % len(self.ports)])
        with player.connection:
            Calls(seed, player.play).history()
        return player.log

    def replay(self, port, steps):
        player = Player(port)
        with player.connection:
            return [player.answer(step) for step in steps]

    def difference(self, seed):
        steps, ours = map(list, zip(*self.answers(seed)))
        theirs = self.replay(self.postgres, steps)
        self.counts["statements"] += len(steps)
        self.counts["failed"] += sum(isinstance(answer, Failure) for answer in ours)
        self.counts["restored"] += ours[steps.index("\\restore")] == ""
        at = next((at for at in range(len(steps)) if ours[at] != theirs[at]), None)
        if at is None:
            return None

        def still_differs(before):
            return all(self.replay(port, before + [steps[at]])[-1] == answers[at]
                       for port, answers in [(self.postgres, theirs), (self.ports[0], ours)])

        changes = [step for step, answer in zip(steps[:at], ours)
                   if ("CREATE" in step or not step.startswith("SELECT")) and not isinstance(answer, Failure)]
        shown = shorten(changes, still_differs) + [steps[at]]
        return "".join(f"  {step};\n" for step in shown) + contrast(ours[at], theirs[at])


main(Campaign, sample=range(1, 9))
