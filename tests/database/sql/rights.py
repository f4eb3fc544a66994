#!/usr/bin/env tests/support/python
"""Guards a secret, which is in a private table and behind two private functions.

A guest runs random DDL, also from its own functions, triggers, defaults and checks, while a superuser does maintenance
on both nodes. The guest also shadows the names in the superuser's triggers, by temporary objects and search paths, and
keeps a transaction open while the superuser masks an object and grants it.

The secret must never reach the guest. The guest's code must never run as the superuser or create
anything that the superuser owns, and `cairn check` must find no damage. A fault is printed with as few steps as still
show it."""
import argparse
import collections
import random
import sys

from answers import ask
from cairntest.processes import Cluster
from generators.random_rights import EMPTY, SECRET, SETUP, STAYS_OPEN, steps_of
from seeded import compare, shorten

OWNED = """SELECT relname, relowner FROM pg_class WHERE relnamespace = 'own'::regnamespace AND relkind <> 'i'
    UNION ALL SELECT proname, proowner FROM pg_proc WHERE pronamespace = 'own'::regnamespace
    UNION ALL SELECT typname, typowner FROM pg_type WHERE typnamespace = 'own'::regnamespace
        AND typtype IN ('e', 'd')"""
TABLES = "SELECT oid::regclass FROM pg_class WHERE relnamespace = 'own'::regnamespace AND relkind IN ('r', 'm')"


class Rights:
    def __init__(self, cluster, shortens):
        self.cluster, self.shortens, self.counts = cluster, shortens, collections.Counter()
        with cluster[1].connect() as admin:
            admin.run("CREATE ROLE guest LOGIN; CREATE ROLE staff")
        self.sessions = {role: [node.connect(user=role, timeout_s=120) for node in cluster.nodes]
                         for role in ("cairn", "guest")}

    def step(self, role, node, statement):
        session = self.sessions[role][node]
        answer = ask(session, statement)
        if session.status != "I" and not statement.endswith(STAYS_OPEN):
            session.run("ROLLBACK")
        self.counts["refused" if answer.sqlstate else "executed"] += 1
        if answer.sqlstate.startswith("XX") or "ALARM" in answer.message:
            return f"{answer.sqlstate} {answer.message}"
        return "the guest was told the secret" if role == "guest" and SECRET in f"{answer}{answer.message}" else None

    def inspect(self):
        admin = self.sessions["cairn"][0]
        for table, in admin.query(TABLES).rows:
            if fault := self.step("guest", 0, f"SELECT * FROM {table}"):
                return fault
        status, report = self.cluster.cairn("check", deadline_s=120)
        foreign = admin.query(f"SELECT name FROM ({OWNED}) o (name, role) WHERE pg_get_userbyid(role) <> 'guest'").rows
        faults = {"the guest's code got the secret": admin.query("SELECT nextval('leak')").value != "1",
                  "the guest's code ran as the superuser": admin.query("SELECT nextval('alarm')").value != "1",
                  f"the superuser owns {foreign}": foreign, f"cairn check: {report}": status != 0}
        return next((fault for fault, found in faults.items() if found), None)

    def play(self, steps):
        self.sessions["cairn"][0].run(EMPTY)
        self.sessions["cairn"][0].run(SETUP)
        fault = next(filter(None, (self.step(*step) for step in steps)), None)
        for guest in self.sessions["guest"]:
            guest.run("ROLLBACK; RESET search_path")
            guest.run("DISCARD TEMP")
        return fault or self.inspect()

    def difference(self, seed):
        steps = steps_of(seed)
        fault = self.play(steps)
        if fault and self.shortens:
            steps = shorten(steps, lambda fewer: self.play(fewer) == fault)
        return fault and "\n".join([fault, *(f"    {role} on node {node + 1}: {text}" for role, node, text in steps)])


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, help="the first seed (default: 0, or a random one with --seeds)")
    parser.add_argument("--seeds", type=int, help="how many seeds to play (default: 3, or 1 with --seed)")
    parser.add_argument("--differences", type=int, default=5, help="stop after so many faults (default: 5)")
    parser.add_argument("--whole", action="store_true", help="print all steps of a fault, which is faster")
    options = parser.parse_args()
    first = options.seed if options.seed is not None else random.randrange(10 ** 9) if options.seeds else 0
    seeds = range(first, first + (options.seeds or (3 if options.seed is None else 1)))
    with Cluster(nodes=2) as cluster:
        passed = compare(Rights(cluster, not options.whole), seeds, options.differences)
    sys.exit(0 if passed else 1)


main()
