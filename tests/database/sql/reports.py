#!/usr/bin/env tests/support/python
"""Random reports and unindexed writes on a table that is cut into many ranges on three nodes, and joined with small
ones: the same rows as on PostgreSQL. Most of their work is pushed down. Each statement runs a second time with
pushdown, or some other switches of the planner, off."""
import random
import re

from answers import Failure, ask, contrast
from cairntest import pgwire
from cairntest.processes import CAIRN, run_program
from generators.random_reports import Generator
from generators.random_switches import some_switches, switched_off, turning_off
from seeded import EMPTY, main

PLANS = {"broadcast joins": r"Broadcast \(at the ranges",
         "stars": r"Broadcast \(at the ranges.*Broadcast \(at the ranges",
         "left joins at the ranges": r"Left Join \(at the ranges",
         "semi-joins at the ranges": r"Semi Join \(at the ranges",
         "anti-joins at the ranges": r"Anti Join \(at the ranges",
         "top-n above a broadcast": r"Sort \(at the ranges.*Broadcast \(at the ranges",
         "broadcasts that fell back": r"Broadcast \(actual",
         "bounded scans at the ranges": r"sales_pkey on sales \w+ \(at the ranges"}


def try_out(connection, statement):
    answer = ask(connection, statement)
    connection.query("ROLLBACK")
    return answer


class Reports:
    def __init__(self, ports, postgres, counts):
        self.ports, self.postgres, self.counts = ports, postgres, counts

    def set_up(self, cairn, generator):
        cairn.run(EMPTY)
        for statement in generator.tables():
            cairn.query(statement)
        table = (int(cairn.query("SELECT 'sales'::regclass::oid").value) - 16384) // 256  # sql_table_id
        for number in generator.boundaries():
            key = f"{number % 4}/{number}" if generator.shards else number
            status, text = run_program([CAIRN, "range", "split", f"/{table}/1/{key}", f"--port={cairn.port}"])
            assert status == 0, text
            leader = str(1 + number % len(self.ports))  # if the transfer fails, any other leader will do
            run_program([CAIRN, "range", "transfer", text.split()[1], leader, f"--port={cairn.port}"])

    def count_plan(self, cairn, statement):
        before, _, query = statement.rpartition("; ")
        answer = ask(cairn, f"{before}; EXPLAIN (ANALYZE, COSTS off) {query}; ROLLBACK", ordered=True)
        assert not answer.sqlstate, f"{statement}\n{answer.message}"
        plan = "\n".join(line for line, in answer[-2].rows)
        self.counts.update(["statements", *(name for name in PLANS if re.search(PLANS[name], plan, re.DOTALL))])

    def play(self, seed):
        """Yields the switches that were off, a statement and its answer."""
        generator, rng = Generator(seed), random.Random(f"switches {seed}")
        with pgwire.Connection(self.ports[seed % len(self.ports)], timeout_s=120) as cairn:
            self.set_up(cairn, generator)
            for statement in generator.statements():
                # Without these some statements would take minutes.
                others = some_switches(rng, but=["enable_material", "enable_hashjoin", "enable_semijoin"])
                for off in ([], rng.choice([["enable_range_pushdown"], ["enable_broadcast_join"], others])):
                    with switched_off(cairn, off, self.counts):
                        answer = try_out(cairn, statement)
                    yield off, statement, answer
                self.count_plan(cairn, statement)

    def answers(self, seed):
        answers = [answer if isinstance(answer, Failure) else [(result.tag, result.rows) for result in answer]
                   for _, _, answer in self.play(seed)]
        assert all(self.counts[name] for name in [*PLANS, "under switches"]), f"a plan is missing: {self.counts}"
        return answers

    def difference(self, seed):
        with pgwire.Connection(self.postgres, timeout_s=120) as postgres:
            generator = Generator(seed)
            generator.shards = ""
            postgres.run(f"{EMPTY}; SET enable_nestloop = off")  # some would take minutes
            for statement in generator.tables():
                postgres.query(statement)
            for off, statement, ours in self.play(seed):
                if difference := contrast(ours, try_out(postgres, statement)):
                    return f"  {turning_off(off)}{statement}\n  {difference}"
        return None


main(Reports, sample=[1], nodes=3)
