#!/usr/bin/env tests/support/python
"""Runs every statement that names an object on every kind of object, and compares the SQLSTATEs with PostgreSQL's.

wrong_kinds.txt has a line for each statement: PostgreSQL 15's SQLSTATE for each kind, and the statement, in which @
stands for the name. To add a statement, add a line with only its text, and run this script with --record."""
import argparse
import re
import sys
from pathlib import Path

from answers import ask
from cairntest.postgres import Postgres
from cairntest.processes import Cluster

RECORDED = Path(__file__).with_suffix(".txt")
# As far as its kind allows, each object has a column "value", a constraint "positive" and a trigger "audit".
SETUP = """
CREATE ROLE guest; CREATE SCHEMA elsewhere; CREATE SEQUENCE numbers; CREATE TABLE other (id int NOT NULL);
CREATE FUNCTION fire() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
CREATE TABLE tab (id int CONSTRAINT pkey PRIMARY KEY, value int CONSTRAINT positive CHECK (value > 0));
CREATE TRIGGER audit AFTER INSERT ON tab EXECUTE FUNCTION fire();
CREATE UNIQUE INDEX idx ON tab (value);
CREATE VIEW vw AS SELECT 1 AS id, 1 AS value;
CREATE MATERIALIZED VIEW mview AS SELECT 1 AS id, 1 AS value;
CREATE SEQUENCE seq;
CREATE TYPE enm AS ENUM ('a');
CREATE DOMAIN dom AS int CONSTRAINT positive CHECK (VALUE > 0);
CREATE SCHEMA sch;
CREATE FUNCTION func(int) RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE PROCEDURE proc(int) LANGUAGE sql AS 'SELECT 1';
CREATE FUNCTION step(int, int) RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE AGGREGATE agg(int) (SFUNC = step, STYPE = int)"""
NAMES = ["tab", "vw", "mview", "seq", "idx", "pkey", "enm", "dom", "sch", "func", "proc", "agg", "nil", "nil.x"]
SUCCESS = "ok"
# The differences that the manual states: a pattern for the statement, the names, and Cairn's SQLSTATE.
DIFFERENCES = [
    # Views cannot be written, locked by row or given triggers and defaults.
    (r"^(INSERT|UPDATE|DELETE)|FOR UPDATE", "vw", "0A000"),
    (r"^(CREATE|ALTER) TRIGGER|^ALTER TABLE @ (ALTER .*(DEFAULT|IDENTITY)|SET \()", "vw", "42809"),
    # A relation's row type is not a type of its own.
    (r"^SELECT NULL::|made \(a @\)|^CREATE DOMAIN made", "tab vw mview", "42704"),
    (r"^(COMMENT ON|DROP) TYPE", "tab vw mview", "42809"),
    # A domain uses no other, and a cast to it is not written as a call.
    (r"^CREATE DOMAIN made", "dom", "0A000"),
    (r"@\(1\)", "dom", "42883"),
    # Types share their namespace with indexes and sequences.
    (r"^CREATE INDEX @", "enm dom", "42P07"),
    (r"^CREATE (TYPE|DOMAIN) @|^ALTER TYPE enm RENAME", "seq idx pkey", "42710"),
    # An index has no columns of its own, and is not altered as a table.
    (r"^ALTER .* RENAME COLUMN|^ALTER TABLE @ (OWNER|SET \(|.*STATISTICS)|made\(@.value", "idx pkey", "42809"),
    (r"^COMMENT ON COLUMN", "pkey", "42809"),
    (r"'value'", "pkey", SUCCESS),
    # The kind is checked before a column or constraint is looked up.
    (r"^(INSERT|UPDATE)", "seq", "42809"),
    (r"RENAME CONSTRAINT", "vw mview idx pkey", "42809"),
    # Some statements report a missing schema as a missing object.
    (r"^COPY|REFERENCES|^CREATE INDEX ON|ROWTYPE", "nil.x", "42P01"),
    (r"^CALL|^GRANT EXECUTE|has_function_privilege", "nil.x", "42883"),
    (r"made\(@.value", "nil.x", "42601"),
]


def outcome(connection, statement):
    """The SQLSTATE and the message. Statements that cannot be rolled back change nothing."""
    in_block = not statement.startswith("VACUUM") and "CONCURRENTLY" not in statement
    if in_block:
        connection.run("BEGIN")
    answer = ask(connection, statement)
    if in_block:
        connection.run("ROLLBACK")
    return answer.sqlstate or SUCCESS, answer.message


def read_recorded():
    """Maps each statement to its SQLSTATEs, in the order of NAMES."""
    lines = [line.rpartition(" | ") for line in RECORDED.read_text().splitlines()[1:]]
    return {statement: states.split() for states, _, statement in lines}


def record():
    def line(cells, text):
        return " ".join(f"{cell:5}" for cell in cells) + f" | {text}\n"

    with Postgres() as postgres, postgres.connect() as connection:
        connection.run(SETUP)
        lines = [line([outcome(connection, statement.replace("@", name))[0] for name in NAMES], statement)
                 for statement in read_recorded()]
    RECORDED.write_text(line(NAMES, "statement") + "".join(lines))


def compare():
    faults, count, used = [], 0, set()
    with Cluster(nodes=1) as cluster, cluster[1].connect() as connection:
        connection.run(SETUP)
        for template, states in read_recorded().items():
            assert len(states) == len(NAMES), f"not recorded: {template}"
            for name, theirs in zip(NAMES, states):
                statement = template.replace("@", name)
                ours, message = outcome(connection, statement)
                count += 1
                if ours == theirs:
                    continue
                allowed = {(pattern, name) for pattern, names, state in DIFFERENCES
                           if re.search(pattern, template) and name in names.split() and ours == state}
                used |= allowed
                if not allowed:
                    faults.append(f"{statement}: {theirs} on PostgreSQL, but {ours} {message}")
    faults += [f"no longer differs: {pattern} on {name}" for pattern, names, _ in DIFFERENCES
               for name in names.split() if (pattern, name) not in used]
    print(*faults, f"{len(faults)} faults in {count} statements", sep="\n")
    return not faults


parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument("--record", action="store_true", help="first record the SQLSTATEs of an installed PostgreSQL")
if parser.parse_args().record:
    record()
sys.exit(0 if compare() else 1)
