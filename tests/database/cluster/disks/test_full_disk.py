"""A disk that refuses writes still accepts whatever frees space or brings more."""
from concurrent.futures import ThreadPoolExecutor

from cairntest import pgwire
from cairntest.check import equal, fails, slow, test, within
from cairntest.processes import SLOW, until
from helpers.full_disk import RANDOM_KB, accepts_writes, disk_full, fill_disks, ledger_is_intact, run, running_jobs

WIDE_COLUMNS = ", ".join(f"column_with_a_name_of_some_length_{k} int DEFAULT {k}" for k in range(1598))
SLOW_ROWS = """
    CREATE TABLE slow AS SELECT generate_series(1, 20000) AS id;
    CREATE FUNCTION slowly() RETURNS int LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(0.002); RETURN 1; END'"""
SLOW_JOB = "ALTER TABLE slow ADD more int DEFAULT slowly()"


@test
def whatever_frees_space_is_accepted():
    disk_full([256], free_space)


def free_space(cluster, disks):
    node = cluster[1]
    run(node, "CREATE DATABASE staging")
    run(node, "CREATE TABLE t AS SELECT 1 AS id", database="staging")
    run(node, f"CREATE TABLE wide (id serial PRIMARY KEY, {WIDE_COLUMNS}); INSERT INTO wide DEFAULT VALUES;"
              "CREATE INDEX wide_a ON wide (id); CREATE INDEX wide_b ON wide (id);"
              "CREATE TABLE child (id int REFERENCES wide, u int CONSTRAINT once UNIQUE); CREATE TABLE empty (id int);"
              "CREATE TABLE events AS SELECT 1 AS id; CREATE TABLE old AS SELECT 1 AS id;"
              "CREATE MATERIALIZED VIEW summary AS SELECT 1 AS id; CREATE SCHEMA many;" +
              "".join(f"CREATE TABLE many.t{k} (id int);" for k in range(200)))
    ballast, = fill_disks(cluster, disks)
    try:
        run(node, "INSERT INTO events VALUES (2)")
        raise AssertionError("the disk is not full")
    except pgwire.PgError as error:
        within(error.fields["H"], "DELETE", "TRUNCATE", "DROP INDEX", "DROP DATABASE", "CANCEL JOB")
    # Rows get no share of what a schema change may write.
    fails("53100", lambda: run(node, "TRUNCATE events; INSERT INTO events VALUES (2)"))
    fails("53100", lambda: run(node, "DROP INDEX wide_a; INSERT INTO big VALUES (1, repeat('x', 5000))"))
    for statement in ("CREATE TABLE more (id int)", "ALTER TABLE wide ADD more int", "SELECT pg_advisory_lock(1)"):
        fails("53100", lambda: run(node, statement))
    for script in ("DROP INDEX wide_a", "BEGIN; DROP INDEX wide_b; COMMIT", "ALTER TABLE child DROP CONSTRAINT once",
                   "TRUNCATE wide, empty RESTART IDENTITY CASCADE", "DROP TABLE child",
                   "BEGIN; TRUNCATE events; DROP TABLE old; COMMIT", "REFRESH MATERIALIZED VIEW summary WITH NO DATA",
                   "DROP SCHEMA many CASCADE", "DROP DATABASE staging"):
        run(node, script)
    storage = "SELECT relfilenode FROM pg_class WHERE relname = 'wide'"
    before = run(node, storage).value
    equal(before, run(node, f"TRUNCATE wide; {storage}").value, "truncating an empty table spends no reserve")
    equal("0", run(node, "SELECT (SELECT count(*) FROM wide) + (SELECT count(*) FROM events)").value)
    ballast.drop()
    until("writes resume", lambda: accepts_writes(node))
    equal("1", run(node, "INSERT INTO wide DEFAULT VALUES RETURNING id").value)
    ledger_is_intact(node)


def start_job(pool, node, statement):
    session = pool.submit(run, node, statement)
    return session, until("the job runs", lambda: running_jobs(node))[0]


def await_undone(node, job):
    until("the job has ended", lambda: not running_jobs(node), 90 * SLOW, 0.2)
    fails("42703", lambda: run(node, "SELECT more FROM slow"))
    return " ".join(str(cell) for row in run(node, "SHOW JOBS").rows if row[0] == job for cell in row)


@slow
def a_job_that_runs_out_of_space_is_undone():
    disk_full([256], undo_jobs)


def undo_jobs(cluster, disks):
    node = cluster[1]
    run(node, SLOW_ROWS)
    run(node, "ALTER TABLE slow " + ", ".join(f"ADD column_with_a_name_of_some_length_{k} int" for k in range(100)))
    with ThreadPoolExecutor(1) as pool:
        session, job = start_job(pool, node, SLOW_JOB)
        ballast, = fill_disks(cluster, disks)
        run(node, f"CANCEL JOB {job}")
        fails("57014", session.result)
        await_undone(node, job)
        ballast.drop()
        until("writes resume", lambda: accepts_writes(node))

        session, job = start_job(pool, node, SLOW_JOB)
        ballast, = fill_disks(cluster, disks)
        fails("53100", session.result)
        within(session.exception().fields["H"], "TRUNCATE")
        await_undone(node, job)
        ballast.drop()
        until("writes resume", lambda: accepts_writes(node))

        _, job = start_job(pool, node, SLOW_JOB)
        fill_disks(cluster, disks)
        node.kill()
    within(await_undone(node.start().await_serving(), job), "the disk is full")


@slow
def another_node_undoes_a_job_that_has_run_out_of_space():
    disk_full([256] * 3, undo_adopted_job)


def undo_adopted_job(cluster, disks):
    run(cluster[1], SLOW_ROWS)
    with ThreadPoolExecutor(1) as pool:
        _, job = start_job(pool, cluster[3], SLOW_JOB)
        fill_disks(cluster, disks)
        cluster[3].kill()
    within(await_undone(cluster[1], job), "the disk is full")
    run(cluster[1], "BEGIN; DROP TABLE slow; COMMIT")  # its lock cannot be announced to node 3


@slow
def new_nodes_take_the_replicas_of_full_ones():
    disk_full([256] * 3, replace_full_nodes)


def succeed(cluster, *words):
    code, text = cluster.cairn(*words, deadline_s=120 * SLOW)
    equal(0, code, text)


def replace_full_nodes(cluster, disks):
    run(cluster[1], f"CREATE EXTENSION pgcrypto; INSERT INTO big SELECT g, {RANDOM_KB} FROM generate_series(1, 5000) g")
    fill_disks(cluster, disks)
    cluster[3].kill()
    replacement = cluster.add()
    succeed(cluster, "node", "remove", "3")
    until("writes resume", lambda: accepts_writes(replacement), 60 * SLOW, 0.5)

    cluster.add()
    until("a replica leaves a full node", lambda: any("5" in row["nodes"] for row in cluster.ranges()), 90 * SLOW, 0.5)
    ledger_is_intact(cluster[5])
    equal("5000", run(cluster[5], "SELECT count(*) FROM big WHERE id > 0").value)
    succeed(cluster, "check")
