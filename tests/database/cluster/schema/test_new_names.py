"""A new object that hides another one is used on every node as soon as its creation has returned."""
from cairntest.check import equal, test
from cairntest.processes import Cluster

SETUP = """CREATE USER anna; CREATE TABLE note AS SELECT 'old' AS body; GRANT SELECT ON note TO anna;
    CREATE FUNCTION f(numeric) RETURNS text RETURN 'old'; CREATE FUNCTION g() RETURNS text RETURN 'old';
    CREATE SCHEMA spare AUTHORIZATION anna; CREATE TABLE spare.note AS SELECT 'new' AS body;
    CREATE TABLE draft AS SELECT 'new' AS body; CREATE FUNCTION h(int) RETURNS text RETURN 'new';
    GRANT SELECT ON spare.note, draft TO anna"""
VIEW = "CREATE VIEW anna.note AS SELECT 'new' AS body; GRANT SELECT ON anna.note TO anna"
# A change, the query that it takes over, that query's answer before, and what undoes the change.
CASES = [
    (f"CREATE SCHEMA AUTHORIZATION anna; {VIEW}", "TABLE note", "old", "DROP SCHEMA anna CASCADE"),
    ("ALTER SCHEMA spare RENAME TO anna", "TABLE note", "old", "DROP TABLE anna.note"),
    (VIEW, "TABLE note", "old", "DROP VIEW anna.note; ALTER TABLE draft SET SCHEMA anna"),
    ("ALTER TABLE anna.draft RENAME TO note", "TABLE note", "old", "DROP TABLE anna.note"),
    ("CREATE FUNCTION f(int) RETURNS text RETURN 'new'", "SELECT f(1)", "old", "DROP FUNCTION f(int)"),
    ("ALTER FUNCTION h RENAME TO f", "SELECT f(1)", "old", "DROP FUNCTION f(int)"),
    ("CREATE FUNCTION anna.g() RETURNS text RETURN 'new'", "SELECT g()", "old", "DROP FUNCTION anna.g"),
    ("CREATE FUNCTION sqrt(int) RETURNS text RETURN 'new'", "SELECT sqrt(4)", "2", "DROP FUNCTION sqrt(int)"),
]


@test
def the_next_statement_on_another_node_uses_the_new_object():
    with Cluster(nodes=2) as cluster, cluster[1].connect() as admin:
        admin.run(SETUP)
        with cluster[2].connect(user="anna") as anna:
            for change, query, before, undo in CASES:
                anna.query(f"PREPARE use AS {query}")
                equal(before, anna.query("EXECUTE use").value, change)
                anna.query(query)
                admin.run(change)
                equal("new", anna.query(query).value, change)
                if before == "old":  # else the type of its result has changed
                    equal("new", anna.query("EXECUTE use").value, change)
                anna.query("DEALLOCATE use")
                admin.run(undo)
