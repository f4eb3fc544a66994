#!/usr/bin/env tests/support/python
"""Random statements that order text, arrays and jsonb, in a database with a linguistic locale: the same rows, in the
same order, as on PostgreSQL. The table has several ranges. Each statement runs a second time with pushdown, or some
other switches of the planner, off."""
import random

from answers import ask, contrast
from cairntest import locales, pgwire
from cairntest.processes import CAIRN, run_program
from generators.random_collations import ROWS, Generator
from generators.random_switches import some_switches, switched_off, turning_off
from seeded import EMPTY, main

STATEMENTS_A_SEED = 100
CONFLICTS = ("42P21", "42P22")


class Collations:
    def __init__(self, ports, postgres, counts):
        self.ports, self.postgres, self.counts = ports, postgres, counts

    def play(self, seed):
        """Yields the switches that were off, a statement and its answer."""
        generator, rng = Generator(seed), random.Random(f"switches {seed}")
        with pgwire.Connection(self.ports[seed % len(self.ports)], timeout_s=120) as cairn:
            cairn.run(EMPTY)
            for statement in generator.tables():
                cairn.query(statement)
            table = (int(cairn.query("SELECT 't'::regclass::oid").value) - 16384) // 256  # sql_table_id
            for key in range(ROWS // 4, ROWS, ROWS // 4):
                status, text = run_program([CAIRN, "range", "split", f"/{table}/1/{key}", f"--port={cairn.port}"])
                assert status == 0, text
            for _ in range(STATEMENTS_A_SEED):
                statement = generator.query()
                others = some_switches(rng, but=["enable_material", "enable_memoize"])
                for off in ([], rng.choice([["enable_range_pushdown"], others])):
                    with switched_off(cairn, off, self.counts):
                        answer = ask(cairn, statement, ordered=True)
                    yield off, statement, answer
                if not answer.sqlstate:
                    self.counts["pushed down"] += "Gather from Ranges" in str(ask(cairn, f"EXPLAIN {statement}").rows)

    def answers(self, seed):
        answers = [answer.sqlstate or answer.rows for _, _, answer in self.play(seed)]
        assert self.counts["pushed down"], self.counts
        return answers

    def difference(self, seed):
        with pgwire.Connection(self.postgres, timeout_s=120) as postgres:
            postgres.run(EMPTY)
            for statement in Generator(seed).tables():
                postgres.query(statement)
            for off, statement, ours in self.play(seed):
                if not off:
                    theirs = ask(postgres, statement, ordered=True)
                # Cairn allows a conflict that cannot change the answer, and PostgreSQL one that no row reaches.
                if theirs.sqlstate or ours.sqlstate in CONFLICTS and ours.message.startswith("could not determine"):
                    self.counts["refused by PostgreSQL" if theirs.sqlstate else "conflicts in Cairn alone"] += 1
                elif difference := contrast(ours, theirs):
                    return f"  {turning_off(off)}{statement}\n  {difference}"
                else:
                    self.counts["equal"] += 1
        return None


main(Collations, sample=[1], nodes=3, ctype="C.UTF-8", locale=locales.ENGLISH)
