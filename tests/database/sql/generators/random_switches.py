"""Random settings of the planner's switches. None of them may change an answer."""
import contextlib
import re
from pathlib import Path

from answers import ask

HEADER = Path(__file__).resolve().parents[4] / "chapters/13-queries/src/planner/sql_switches.h"
SWITCHES = re.findall(r'"(enable_\w+)"', HEADER.read_text())


def some_switches(rng, but=()):
    share = rng.choice([0.1, 0.25, 0.5])
    return [name for name in SWITCHES if rng.random() < share and name not in but]


def turning_off(names):
    return "".join(f"SET {name} = off; " for name in names)


@contextlib.contextmanager
def switched_off(connection, names, counts):
    """Settings that are refused, as by an earlier release or in a failed transaction, are not counted."""
    if connection.status != "I" and not counts["under switches"]:
        names = []  # a refusal would end the transaction
    refusal = names and ask(connection, turning_off(names)).sqlstate
    assert not refusal or refusal in ("0A000", "42704", "25P02"), refusal
    yield
    if names and not refusal:
        counts["under switches"] += 1
        ask(connection, "".join(f"RESET {name}; " for name in names))
