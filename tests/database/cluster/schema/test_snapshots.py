"""Plays snapshots.txt, with each session on another node."""
from cairntest import pgwire
from cairntest.check import equal, test
from cairntest.processes import Cluster
from helpers.lock_scenarios import SCHEMA, Sessions, read_scenarios

LEVELS = ("read committed", "repeatable read", "serializable")
TABLES = SCHEMA + """;
CREATE TABLE accounts (id int PRIMARY KEY, balance int);
INSERT INTO accounts SELECT g, 100 FROM generate_series(1, 100) g;
CREATE TABLE archive (id int, balance int);
CREATE TABLE log (n int);
CREATE FUNCTION bonus() RETURNS int LANGUAGE sql STABLE AS 'SELECT 0';
CREATE FUNCTION extra(id int) RETURNS int LANGUAGE plpgsql STABLE AS $$ BEGIN
    IF id <> 2 THEN RETURN 0; END IF;
    PERFORM pg_advisory_lock_shared(1), pg_advisory_unlock_shared(1);
    RETURN bonus();
END $$;
CREATE FUNCTION transfer() RETURNS void LANGUAGE sql AS
    'UPDATE accounts SET balance = balance + CASE id WHEN 1 THEN -50 ELSE 50 END WHERE id IN (1, 100)';
CREATE VIEW balances AS SELECT id, balance + extra(id) AS balance FROM accounts WHERE id <= 2
    UNION ALL SELECT id, balance FROM accounts WHERE id > 2;
CREATE MATERIALIZED VIEW report AS SELECT * FROM balances WHERE (SELECT count(*) FROM job) > 0;
CREATE UNIQUE INDEX ON report (id)"""


@test
def a_statement_reads_one_snapshot():
    failures = []
    with Cluster() as cluster:
        sessions = Sessions(cluster.nodes)
        for title, lines in read_scenarios("snapshots.txt"):
            for level in LEVELS if any("LEVEL" in line for line in lines) else LEVELS[:1]:
                sessions.observer.query("DROP SCHEMA public CASCADE; CREATE SCHEMA public;" + TABLES)
                sessions.connections["b"].query("SELECT bonus() FROM log UNION SELECT bonus()")  # caches them
                try:
                    sessions.play(f"{title} ({level})", [line.replace("LEVEL", level) for line in lines])
                except AssertionError as failure:
                    assert not sessions.running, failure
                    failures.append(str(failure))
    equal("", "\n".join(failures))


@test
def a_query_of_the_catalog_is_repeatable_or_fails():
    count = "SELECT count(*) FROM pg_tables WHERE schemaname = 'public'"
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql, cluster[1].connect() as other:
        other.run("CREATE TABLE kept (id int PRIMARY KEY, n int); INSERT INTO kept VALUES (1, 0)")
        for level in "repeatable read", "serializable":
            for change, move in [("CREATE TABLE newer ()", "TABLE newer"),
                                 ("CREATE TABLE newer (); UPDATE kept SET n = n + 1", "TABLE kept FOR UPDATE")]:
                sql.run(f"BEGIN ISOLATION LEVEL {level}")
                equal("1", sql.query(count).value)
                other.run(change)
                try:
                    sql.run(move)
                    equal("1", sql.query(count).value, f"{level}: {move}")
                except pgwire.PgError as error:
                    equal("40001", error.sqlstate)
                sql.run("ROLLBACK; DROP TABLE newer")

        # Changes that the query does not see, and the transaction's own, cause no failure.
        columns = "SELECT count(*) FROM pg_attribute WHERE attrelid = 'kept'::regclass AND attnum > 0"
        sql.run(f"BEGIN; {columns}")
        other.run("CREATE TABLE newer ()")
        sql.run("TABLE newer; ALTER TABLE kept ADD more int")
        equal("3", sql.query(columns).value)
        sql.run("COMMIT")
