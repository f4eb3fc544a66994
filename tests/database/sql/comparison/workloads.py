"""The statements to compare, from the generators or from a file."""
import random
import re
from pathlib import Path
from typing import NamedTuple

import script_reader
from generators import random_plans, random_reports, random_skew, random_sql

QUERY = re.compile(r"[\s(]*(SELECT|WITH|VALUES|TABLE)\b", re.IGNORECASE)
WRITE = re.compile(r"\s*(INSERT|UPDATE|DELETE)\b", re.IGNORECASE)


class Workload(NamedTuple):
    name: str
    steps: list[list[str]]  # each is a statement, or the statements of a transaction block
    ordered: bool = False  # every query determines the order of all its rows
    saved: bool = False


def is_repeatable(step):
    return bool(QUERY.match(step[0])) or step[-1].upper() == "ROLLBACK"


def steps_of(script):
    steps, in_block = [], False
    for statement in script_reader.statements(script, {}):
        text = statement.text.strip().removesuffix(";")
        if not in_block:
            steps.append([])
        steps[-1].append(text)
        if re.match(r"BEGIN|START TRANSACTION", text, re.IGNORECASE):
            in_block = True
        elif text.upper() in ("COMMIT", "END", "ROLLBACK"):
            in_block = False
    if in_block:
        raise ValueError("a transaction block has no COMMIT or ROLLBACK")
    return steps


def saved(path):
    steps = steps_of(script_reader.read(path))
    if not any(is_repeatable(step) for step in steps):
        raise ValueError(f"{path} has no query, and no transaction block that ends with ROLLBACK")
    return Workload(Path(path).name, steps, saved=True)


def reports(seed):
    generator = random_reports.Generator(seed)
    generator.rows = random_skew.ROWS
    yield from generator.tables()
    yield from (f"{statement}; ROLLBACK" for statement in generator.statements(random_plans.STEPS))


def small_tables(seed):
    rng = random.Random(seed)
    yield from random_sql.tables(indexed=True)
    yield from random_sql.contents(rng)
    for _ in range(random_plans.STEPS):
        statement = random_sql.statements(rng, may_write=True)
        yield f"{statement}; ROLLBACK" if statement.startswith("BEGIN") else statement


def generated(seed):
    """Tables, and 100 statements on them. Five consecutive seeds use all generators."""
    skewed = (random_skew.Skewed(seed).steps(), True)
    plans = (random_plans.Generator(seed).steps(), True)
    statements, ordered = [(small_tables(seed), False), skewed, plans, (reports(seed), False), skewed][seed % 5]
    return Workload(f"seed {seed}", steps_of(";\n".join(statements) + ";"), ordered)
