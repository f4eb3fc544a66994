#!/usr/bin/env tests/python
"""Random interleavings of two READ COMMITTED transactions that change keys and foreign keys, on Cairn and PostgreSQL.

The next step starts when each running statement has ended or, by pg_blocking_pids, waits for the other session. The
answers and the final rows must be PostgreSQL's, with two freedoms that READ COMMITTED gives Cairn:

- A statement that waited may be restarted, so it may answer as if it had been sent when its wait ended.
- A transaction may fail with 40001 or 40P01. The rest must then be as if it had never run.

A seed whose answers differ counts as not comparable if only PostgreSQL deadlocks, or if only PostgreSQL waits before it
reports a key that is in the way (see "Locking differences" in final/docs/transactions.md).

Each seed also plays a migration beside a writer, at any isolation level, and accounts for every acknowledged row
(migration_writers.py)."""
import collections
import concurrent.futures
import itertools
import random
import time

from answers import ask, contrast, describe
from cairntest import pgwire
from generators import migration_writers
from seeded import EMPTY, main, shorten

CONTENTS = "SELECT * FROM parent; SELECT * FROM child"
RETRY = ("40001", "40P01")
FIRST_TRIGGER_SEED = 100001  # from here on, odd seeds have triggers


def schema(pick):
    actions = ["NO ACTION", "RESTRICT", "CASCADE", "CASCADE", "CASCADE", "SET NULL"]
    key = pick(["PRIMARY KEY (id)", "PRIMARY KEY (id)", "PRIMARY KEY (parent, id)", "UNIQUE (id)"])
    return (f"CREATE TABLE parent (id int {pick(['PRIMARY KEY'] * 3 + ['UNIQUE'])}, "
            f"tag int{pick(['', ' UNIQUE'])}, n int); "
            f"CREATE TABLE child (id int, parent int REFERENCES parent (id) ON UPDATE {pick(actions)} "
            f"ON DELETE {pick(actions)}{pick([''] * 4 + [' DEFERRABLE INITIALLY DEFERRED'])}, tag int, n int, {key}); "
            f"{pick(['', 'CREATE INDEX ON child (parent); ', 'CREATE INDEX ON child (tag); '])}"
            "INSERT INTO parent VALUES (1, 1, 0), (2, 2, 0), (3, 3, 0); "
            "INSERT INTO child VALUES (1, 1, 1, 0), (2, 1, 2, 0), (3, 2, 3, 0)")


def triggers(pick):
    """One changes its own row. The other reads and writes a parent, within an exception block."""
    return ("; CREATE OR REPLACE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS "
            "'BEGIN new.n := new.n + 1000; RETURN new; END'; "
            "CREATE OR REPLACE FUNCTION tally() RETURNS trigger LANGUAGE plpgsql AS "
            "'DECLARE seen int := (SELECT n FROM parent WHERE id = 3); BEGIN "
            "UPDATE parent SET n = seen + 100000 WHERE id = 3; RETURN NULL; EXCEPTION WHEN data_exception THEN "
            "RETURN NULL; END'; "
            f"CREATE TRIGGER stamp BEFORE UPDATE ON {pick(['parent', 'child'])} FOR EACH ROW EXECUTE FUNCTION stamp(); "
            f"CREATE TRIGGER tally AFTER {pick(['INSERT', 'DELETE', 'UPDATE'])} ON child FOR EACH ROW "
            "EXECUTE FUNCTION tally()")


def statement(pick, number):
    """Keys are shifted by an amount of the statement's own, so that no row takes a key that another one releases."""
    def key():
        return pick([1, 1, 2, 2, 3, 4])

    table = pick(["parent", "child"])
    where = pick([f"id = {key()}", f"id = {key()}", f"tag = {key()}", f"tag <= {key()}", f"id >= {key()}",
                  "n = 0", "true", f"id IN ({key()}, {key()})", *[f"parent = {key()}"] * (table == "child")])
    lock = pick(["UPDATE", "NO KEY UPDATE", "SHARE", "KEY SHARE"])
    values = f"({pick([key(), 4, 5])}, {f'{key()}, ' * (table == 'child')}{pick([key(), 5, 6])}, 0)"
    return pick([
        *[f"UPDATE {table} SET n = n + {2 ** number} WHERE {where} RETURNING *"] * 3,
        f"UPDATE {table} SET id = id + {10 * 2 ** number} WHERE {where} RETURNING *",
        f"UPDATE {table} SET id = {pick([key(), 4, 5])} WHERE {pick(['id', 'tag'])} = {key()} RETURNING *",
        f"UPDATE {table} SET tag = {pick([key(), 5])} WHERE id = {key()} RETURNING *",
        f"UPDATE child SET parent = {key()} WHERE {pick(['id', 'tag', 'parent'])} = {key()} RETURNING *",
        f"UPDATE child SET n = child.n + parent.n + 1 FROM parent WHERE parent.id = parent AND parent.tag = {key()}",
        f"DELETE FROM {table} WHERE {where} RETURNING *",
        f"DELETE FROM child USING parent WHERE parent.id = parent AND parent.tag = {key()} RETURNING child.*",
        f"UPDATE {table} SET n = (SELECT sum(n) + 1 FROM {table}) WHERE {where} RETURNING *",
        f"UPDATE child SET tag = 4 WHERE parent IN (SELECT id FROM parent WHERE {pick(['n = 0', 'tag = 1'])})",
        f"UPDATE {table} SET n = n + 1 WHERE id = (SELECT id FROM {table} WHERE n = 0 ORDER BY id LIMIT 1 "
        f"FOR {lock}) RETURNING *",
        "DELETE FROM parent WHERE NOT EXISTS (SELECT FROM child WHERE parent = parent.id) RETURNING *",
        f"WITH gone AS (DELETE FROM child WHERE tag = {key()} RETURNING *) "
        f"INSERT INTO child SELECT id + {10 * 2 ** number}, parent, tag, n FROM gone RETURNING *",
        f"INSERT INTO {table} VALUES {values}",
        f"INSERT INTO {table} VALUES {values} ON CONFLICT " +
        pick(["DO NOTHING", f"(id) DO UPDATE SET n = {table}.n + {2 ** number}"]) + " RETURNING *",
        f"SELECT * FROM {table} WHERE {where}{pick(['', f' FOR {lock}', f' FOR {lock}'])}",
        f"SELECT * FROM child {pick(['', 'LEFT '])}JOIN parent ON parent.id = parent AND child.n = 0 "
        f"FOR {lock} OF child",
        f"SELECT * FROM {table}, LATERAL (SELECT n + tag AS sum) l WHERE {where} FOR {lock} OF {table}",
    ])


def generate(seed):
    """(the schema, [(number, session, statement)]). Both transactions begin before the first step."""
    rng = random.Random(seed)
    numbers, scripts = itertools.count(), []
    for _ in "ab":
        script = [statement(rng.choice, next(numbers)) for _ in range(rng.randint(1, 4))]
        if rng.random() < 0.2:
            start = rng.randrange(len(script))
            script.insert(rng.randint(start + 1, len(script)), "ROLLBACK TO p")
            script.insert(start, "SAVEPOINT p")
        scripts.append(script + [rng.choice(["COMMIT"] * 7 + ["ROLLBACK"])])
    turns = [session for session in (0, 1) for _ in scripts[session]]
    rng.shuffle(turns)
    has_triggers = seed >= FIRST_TRIGGER_SEED and seed % 2
    tables = schema(rng.choice) + (triggers(rng.choice) if has_triggers else "")
    return tables, [(number, session, scripts[session].pop(0)) for number, session in enumerate(turns)]


class Server:
    def __init__(self, ports):
        self.observer, *self.sessions = [pgwire.Connection(ports[k % len(ports)], timeout_s=120) for k in (0, 0, 1)]
        self.threads = concurrent.futures.ThreadPoolExecutor(2)

    def waits(self, session):
        """Cairn may still list the locks of a transaction that has just ended."""
        return self.sessions[1 - session].status != "I" and \
            self.observer.query(f"SELECT cardinality(pg_blocking_pids({self.sessions[session].pid}))").value != "0"

    def settle(self, running):
        """Returns the sessions whose statements have ended, or none if the only running statement waits.
        Of two running statements one must end, if only as the victim of a deadlock."""
        deadline = time.monotonic() + 120
        while time.monotonic() < deadline:
            concurrent.futures.wait([future for _, future in running.values()], 0.005, "FIRST_COMPLETED")
            ended = [session for session, (_, future) in running.items() if future.done()]
            if ended or (len(running) == 1 and self.waits(*running)):
                return ended
        raise AssertionError(f"neither an answer nor a lock wait: {running}")

    def play(self, tables, steps):
        """({step: answer}, the final rows, the steps in the order in which they were sent, and ended)."""
        self.observer.run(f"{EMPTY}; {tables}")
        for session in self.sessions:
            for query in CONTENTS.split(";"):  # its node learns of the new tables
                session.run(query)
            session.run("BEGIN ISOLATION LEVEL READ COMMITTED")
        answers, events = self.interleave(steps)
        return answers, ask(self.observer, CONTENTS), events

    def interleave(self, steps):
        pending, running, answers, events = list(steps), {}, {}, []
        while pending or running:
            step = next((step for step in pending if step[1] not in running), None)
            if step:
                pending.remove(step)
                events.append(step)
                running[step[1]] = step, self.threads.submit(ask, self.sessions[step[1]], step[2])
            while running and (ended := self.settle(running)):
                for session in ended:
                    done, future = running.pop(session)
                    answer = future.result()
                    # Of several violated constraints, either may be found first.
                    answers[done] = "23" if isinstance(answer, str) and answer.startswith("23") else answer
                    events.append(done)
        return answers, events

    def migrate(self, seed, counts):
        """Text if a migration loses a write, or fails without a reason."""
        steps, effects = migration_writers.generate(seed)
        self.observer.run(f"{EMPTY}; {migration_writers.TABLES}")
        has_locks = ask(self.observer, "LOCK ledger; SELECT") != "0A000"
        for session in self.sessions:
            session.run(migration_writers.CONTENTS)
        answers, events = self.interleave(steps)
        rows = self.observer.query(migration_writers.CONTENTS).rows
        faults = migration_writers.audit(steps, effects, answers, rows, events, has_locks)
        counts["acknowledged writes"] += len(migration_writers.acknowledged(steps, answers, effects))
        counts["migrations with a wait"] += any(len(places) > 1 for places in places_of(events).values())
        lines = [f"  {'ab'[step[1]]}: {step[2]}; -- {describe(migration_writers.tag_of(answers[step]))}"
                 for step in dict.fromkeys(events)]
        return "\n".join([f"  {migration_writers.TABLES};", *lines, *faults]) if faults else None


def places_of(events):
    """{step: [where it was sent]}. One that was running when another was sent also has the place where it ended."""
    places = {}
    for place, step in enumerate(events):
        if step not in places or step != next(reversed(places)):
            places.setdefault(step, []).append(place)
    return places


def met_a_key(answer):
    return answer == "23" or answer[0][0] == "INSERT 0 0"


class Interleavings:
    def __init__(self, ports, postgres, counts):
        self.cairn, self.postgres, self.counts = Server(ports), postgres and Server([postgres]), counts

    def answers(self, seed):
        fault = self.cairn.migrate(seed, self.counts)
        assert not fault, f"seed {seed}:\n{fault}"
        answers, rows, _ = self.cairn.play(*generate(seed))
        return sorted(answers.items()), rows

    def explain(self, tables, steps, counts):
        """Text if no permitted schedule makes PostgreSQL answer as Cairn did."""
        ours, our_rows, events = self.cairn.play(tables, steps)
        victims = {step[1] for step, answer in ours.items() if answer in RETRY}
        places, text, comparable = places_of(events), None, True
        orders = [[events[place] for place in sorted(choice)] for choice in itertools.product(*places.values())]
        counts["with a wait"] += len(orders) > 1
        for code in RETRY:
            counts[f"with {code}"] += code in ours.values()
        for order in orders:
            kept = [step for step in order if step[1] not in victims]
            rollbacks = [(-1, victim, "ROLLBACK") for victim in victims]
            theirs, their_rows, their_events = self.postgres.play(tables, rollbacks + kept)
            if their_rows == our_rows and all(ours[step] == theirs[step] for step in kept):
                return None
            only_they_wait = [step for step, at in places_of(their_events).items()
                              if step in ours and len(at) > len(places[step])]
            comparable &= "40P01" not in theirs.values() and not any(met_a_key(ours[step]) for step in only_they_wait)
            lines = [f"  {tables};"]
            for step in order:
                lines.append(f"  {'ab'[step[1]]}: {step[2]};{' -- waits in Cairn' * (len(places[step]) - 1)}")
                if ours[step] != theirs.get(step, ours[step]) or ours[step] in RETRY:
                    lines.append(contrast(ours[step], theirs.get(step, "not run")))
            if our_rows != their_rows:
                lines += [f"  {CONTENTS};", contrast(our_rows, their_rows)]
            text = text or "\n".join(lines)
        counts["not comparable"] += not comparable
        return text if comparable else None

    def difference(self, seed):
        tables, steps = generate(seed)
        text = self.explain(tables, steps, self.counts)
        ends = [step for step in steps if step[2] in ("COMMIT", "ROLLBACK")]

        def still_differs(fewer):
            nonlocal text
            again = self.explain(tables, sorted(fewer + ends), collections.Counter())
            text = again or text
            return again

        if text:
            shorten([step for step in steps if step not in ends], still_differs)
        return text or self.cairn.migrate(seed, self.counts)


main(Interleavings, sample=range(21, 61))
