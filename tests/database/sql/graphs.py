#!/usr/bin/env tests/support/python
r"""Random graphs of dependent objects, with renames, moves and drops, played on Cairn and on PostgreSQL.

A step (see random_graphs.py) is SQL or one of these:

    \objects    Lists what exists.
    \answers    Inserts into every table, reads every relation and calls every function, and rolls back.
    \restore    Dumps Cairn's database with pg_dump, empties it and restores it.

Where Cairn only warns that a DROP breaks a function or trigger, the statement is rolled back and counts as refused."""
from answers import Failure, ask, contrast, restore
from cairntest import pgwire
from generators.random_graphs import OBJECTS, Graphs, named, parts, result_table
from seeded import EMPTY, main, shorten

DEPENDENTS_EXIST = "2BP01"


class Player:
    """One session on an emptied database. `log` has its steps with their answers."""

    def __init__(self, port, restores):
        self.port, self.restores, self.log = port, restores, []
        self.connection = pgwire.Connection(port, timeout_s=120)
        self.connection.run("PREPARE objects AS " + OBJECTS)
        self.empty()

    def objects(self):
        return sorted(self.connection.query("EXECUTE objects").rows)

    def empty(self):
        self.connection.run("".join(f"DROP SCHEMA {name} CASCADE;" for name in named(self.objects(), "s")) + EMPTY)

    def answers(self):
        objects = self.objects()
        calls = [f"SELECT {name}()" for name in named(objects, "fh")]
        # Cairn refuses the rows of a table that has lost all its columns.
        calls += [f"SELECT * FROM {name}()" for name in named(objects, "w")
                  if parts(objects, result_table(objects, name), "ckenu")]
        calls += [f"CALL {name}(NULL)" for name in named(objects, "o")]
        for name in named(objects, "tvm"):
            columns = ", ".join(["0", *parts(objects, name, "ckeu")])
            calls += [f"REFRESH MATERIALIZED VIEW {name}"] * (".m" in name)
            calls += [f"INSERT INTO {name} DEFAULT VALUES RETURNING {columns}"] * (".t" in name)
            calls += [f"SELECT {columns} FROM {name}"]
        answers = []
        for call in calls:
            answers.append((call, ask(self.connection, f"BEGIN; {call}")))
            self.connection.run("ROLLBACK")
        return [(answers,)]

    def change(self, statement):
        if "DROP" not in statement:
            return ask(self.connection, statement)
        self.connection.notices.clear()
        answer = ask(self.connection, f"BEGIN; {statement}")
        warnings = [notice["M"] for notice in self.connection.notices if notice["C"] == DEPENDENTS_EXIST]
        self.connection.run("ROLLBACK" if warnings else "COMMIT")
        return Failure(DEPENDENTS_EXIST, warnings[0]) if warnings else answer

    def play(self, step):
        commands = {"\\objects": lambda: [(self.objects(),)], "\\answers": self.answers,
                    "\\restore": lambda: restore(self.port, self.empty)[1] if self.restores else ""}
        self.log.append((step, commands[step]() if step in commands else self.change(step)))
        return self.log[-1][1]


class Campaign:
    def __init__(self, ports, postgres, counts):
        self.ports, self.postgres, self.counts = ports, postgres, counts

    def log_of(self, port, script):
        player = Player(port, port != self.postgres)
        script(player.play)
        player.connection.close()
        return player.log

    def answers(self, seed):
        return self.log_of(self.ports[seed % len(self.ports)], lambda play: Graphs(seed, play).history())

    def replay(self, port, steps):
        return [answer for _, answer in self.log_of(port, lambda play: [play(step) for step in steps])]

    def difference(self, seed):
        steps, ours = map(list, zip(*self.answers(seed)))
        theirs = self.replay(self.postgres, steps)
        self.counts["statements"] += sum(step[0] != "\\" for step in steps)
        self.counts["failed"] += sum(isinstance(answer, Failure) for answer in ours)
        at = next((at for at in range(len(steps)) if ours[at] != theirs[at]), None)
        if at is None:
            return None

        def last_answers(before):
            return [self.replay(port, before + [steps[at]])[-1] for port in (self.ports[0], self.postgres)]

        def still_differs(before):
            pair = last_answers(before)
            return pair[0] != pair[1] and list(map(type, pair)) == [type(ours[at]), type(theirs[at])]

        before = shorten([step for step in steps[:at] if step not in ("\\objects", "\\answers")], still_differs)
        return "".join(f"  {step};\n" for step in before + [steps[at]]) + contrast(*last_answers(before))


main(Campaign, sample=range(1, 4))
