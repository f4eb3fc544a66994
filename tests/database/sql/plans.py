#!/usr/bin/env tests/support/python
"""Random statements on analyzed tables, which get the plans that small tables never do: the same rows, in the same
order, as on PostgreSQL. The data has ties, NULLs, few distinct values, and columns that mislead the estimates.
Every third seed has skewed tables and more kinds of query. Some statements run with some of the planner's
switches off."""
import random
import re

from answers import Failure, ask, contrast
from cairntest import pgwire
from generators.random_plans import Generator
from generators.random_skew import Skewed
from generators.random_switches import some_switches, switched_off, turning_off
from seeded import EMPTY, main

PLANS = {"incremental sorts": "Incremental Sort",
         "pages within their budget": r"\AFallback.*\n  ->  Limit \(never",
         "abandoned pages": r"\AFallback(?!.*\n  ->  Limit \(never)",
         "anti-joins by index": "Nested Loop Anti",
         "limits below a union": "Append.*Limit",
         "limits below a window": "WindowAgg.*Limit",
         "writes by arms": r"\A(Update|Delete).*Append"}


class Plans:
    def __init__(self, ports, postgres, counts):
        self.ports, self.postgres, self.counts = ports, postgres, counts

    def count_plan(self, cairn, statement):
        plan = "\n".join(line for line, in cairn.query(f"EXPLAIN (COSTS off) {statement}").rows)
        if plan.startswith("Fallback"):
            plan = "\n".join(line for line, in cairn.query(f"EXPLAIN (ANALYZE, COSTS off) {statement}").rows)
        self.counts.update(["statements", *(name for name in PLANS if re.search(PLANS[name], plan, re.DOTALL))])

    def play(self, seed):
        with pgwire.Connection(self.ports[seed % len(self.ports)], timeout_s=120) as cairn:
            cairn.run(EMPTY)
            rng = random.Random(f"switches {seed}")
            generator = Skewed(seed) if seed % 3 == 0 else Generator(seed)
            for statement in generator.steps():
                # Without enable_material some statements would take seconds.
                off = some_switches(rng, but=["enable_material"]) if "WHERE" in statement and rng.random() < 0.4 else []
                with switched_off(cairn, off, self.counts):
                    answer = ask(cairn, statement, ordered=True)
                yield (off, statement), answer
                if "WHERE" in statement and not statement.startswith("CREATE"):
                    self.count_plan(cairn, statement)

    def answers(self, seed):
        answers = [answer if isinstance(answer, Failure) else [(result.tag, result.rows) for result in answer]
                   for _, answer in self.play(seed)]
        assert seed != SAMPLE[-1] or all(self.counts[name] for name in [*PLANS, "under switches"]), \
            f"a plan is missing: {self.counts}"
        return answers

    def difference(self, seed):
        with pgwire.Connection(self.postgres, timeout_s=120) as postgres:
            postgres.run(EMPTY)
            for (off, statement), ours in self.play(seed):
                portable = re.sub(r"/\*|\*/", "", statement).replace("statement_memory", "work_mem")
                theirs = ask(postgres, portable, ordered=True)
                if difference := contrast(ours, theirs):
                    return f"  {turning_off(off)}{statement}\n  {difference}"
        return None


SAMPLE = range(1, 4)
main(Plans, sample=SAMPLE)
