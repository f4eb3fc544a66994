"""Clients that other people wrote: psql, pgbench, psycopg2, node-postgres."""
import os

from cairntest import processes
from cairntest.check import equal, python_with, say, skip, test, within
from cairntest.processes import Cluster, run_program
from helpers.clients import CLUSTER_TESTS, node_modules

_cluster = None


def shared():
    global _cluster
    if _cluster is None:
        _cluster = Cluster()
        _cluster.start()
    return _cluster


def finish():
    if _cluster is not None:
        _cluster.kill_all()


def environment(node, **more):
    return {**os.environ, "PGHOST": "127.0.0.1", "PGPORT": str(node.port), "PGUSER": "postgres", "PGDATABASE": "cairn",
            "PGCONNECT_TIMEOUT": "10", "PGOPTIONS": "", **more}


def psql(node, *words, deadline_s=60):
    return run_program(["psql", "-X", "-v", "ON_ERROR_STOP=1", *words], deadline_s, env=environment(node))


@test
def psql_runs_statements_scripts_and_errors():
    cluster = shared()
    code, text = psql(cluster[1], "-c", "CREATE TABLE people (id int4 PRIMARY KEY, name text, born int4)")
    equal((0, "CREATE TABLE\n"), (code, text))
    code, text = psql(cluster[2], "-c", "INSERT INTO people VALUES (1, 'Ada', 1815), (2, 'Émilie', 1706), (3, NULL, 1903)")
    equal((0, "INSERT 0 3\n"), (code, text))
    code, text = psql(cluster[3], "-At", "-c", "SELECT id, name, born > 1800 FROM people ORDER BY id")
    equal((0, "1|Ada|t\n2|Émilie|f\n3||t\n"), (code, text))
    code, text = psql(cluster[1], "-c", "SELECT current_user, current_database()")
    equal(0, code, text)
    within(text, "postgres", "cairn", "(1 row)")
    code, text = psql(cluster[2], "-c", "SELECT nme FROM people")
    equal(1, code, text)
    within(text, 'ERROR:  column "nme" does not exist', "LINE 1: SELECT nme FROM people", "               ^")
    script = os.path.join(processes.temporary_directory(), "ada.sql")
    with open(script, "w") as file:
        file.write("\\set who Ada\nSELECT born FROM people WHERE name = :'who';\n")
    code, text = psql(cluster[3], "-At", "-f", script)
    equal((0, "1815\n"), (code, text))
    code, text = psql(cluster[1], "-q", "-At", "-1", "-c", "DELETE FROM people", "-c", "SELECT 1 / 0")
    assert code != 0, text
    code, text = psql(cluster[2], "-At", "-c", "SELECT count(*) FROM people")
    equal((0, "3\n"), (code, text), "a script in one transaction that failed")
    psql(cluster[1], "-c", "DROP TABLE people")


@test
def psql_loads_ten_thousand_rows_in_batches():
    cluster = shared()
    script = os.path.join(processes.temporary_directory(), "load.sql")
    with open(script, "w") as file:
        file.write("CREATE TABLE stones (id int4 PRIMARY KEY, weight int4, kind text);\n")
        for batch in range(100):
            rows = ", ".join(f"({k}, {k * 7 % 1000}, 'kind {k % 10}')" for k in range(batch * 100, batch * 100 + 100))
            file.write(f"INSERT INTO stones VALUES {rows};\n")
    code, text = psql(cluster[2], "-q", "-f", script)
    equal((0, ""), (code, text))
    code, text = psql(cluster[3], "-At", "-c", "SELECT count(*), sum(weight), min(id), max(id) FROM stones")
    equal((0, f"10000|{sum(k * 7 % 1000 for k in range(10000))}|0|9999\n"), (code, text))
    code, text = psql(cluster[1], "-At", "-c",
                      "SELECT kind, count(*), sum(weight) FROM stones WHERE id < 5000 GROUP BY kind ORDER BY kind LIMIT 2")
    expected = [(k, sum(n * 7 % 1000 for n in range(5000) if n % 10 == k)) for k in (0, 1)]
    equal((0, "".join(f"kind {k}|500|{s}\n" for k, s in expected)), (code, text))
    code, text = psql(cluster[1], "-At", "-v", "FETCH_COUNT=0", "-c", "SELECT id FROM stones ORDER BY id")
    equal(10000, len(text.splitlines()))
    psql(cluster[1], "-c", "DROP TABLE stones")


@test
def pgbench_runs_a_script_in_each_protocol():
    cluster = shared()
    with cluster[1].connect(user="postgres", database="cairn") as connection:
        connection.query("CREATE TABLE accounts (id int4 PRIMARY KEY, balance int8 NOT NULL)")
        connection.query("CREATE TABLE history (id int4, delta int4)")
        connection.query("INSERT INTO accounts VALUES " + ", ".join(f"({k}, 0)" for k in range(1, 51)))
    script = os.path.join(processes.temporary_directory(), "transfer.sql")
    with open(script, "w") as file:
        file.write("\\set from random(1, 50)\n\\set delta random(1, 100)\n"
                   "BEGIN;\n"
                   "UPDATE accounts SET balance = balance + :delta WHERE id = :from;\n"
                   "SELECT balance FROM accounts WHERE id = :from;\n"
                   "INSERT INTO history VALUES (:from, :delta);\n"
                   "END;\n")
    done = 0
    for number, mode in enumerate(("simple", "extended", "prepared"), start=1):
        code, text = run_program(["pgbench", "-n", "-f", script, "-M", mode, "-c", "4", "-j", "2", "-t", "25",
                                  "--max-tries=100"], env=environment(cluster[number]))
        equal(0, code, text)
        within(text, "number of transactions actually processed: 100/100", f"query mode: {mode}")
        done += 100
        with cluster[number % 3 + 1].connect(user="postgres", database="cairn") as connection:
            equal(str(done), connection.query("SELECT count(*) FROM history").value)
            total = connection.query("SELECT sum(delta) FROM history").value
            equal(total, connection.query("SELECT sum(balance) FROM accounts").value, mode)
    say(f"{done} transfers, every one accounted for")


@test
def psycopg2_binds_commits_fails_and_cancels():
    cluster = shared()
    python = python_with("psycopg2")
    code, text = run_program([python, os.path.join(CLUSTER_TESTS, "client_psycopg2.py"), *(node.port for node in cluster.nodes)])
    equal(0, code, text)
    say(text.strip().splitlines()[-1])


@test
def asyncpg_connects_binds_and_copies():
    python = python_with("asyncpg")
    equal((0, ""), run_program([python, os.path.join(CLUSTER_TESTS, "client_asyncpg.py"), shared()[1].port]))


@test
def a_statement_that_is_retried_takes_its_advisory_lock_once():
    cluster = shared()
    with cluster[1].connect() as one, cluster[2].connect() as other:
        one.query("CREATE TABLE claims (taken bool)")
        one.query("INSERT INTO claims VALUES (pg_try_advisory_lock(7))")
        other.query("ALTER TABLE claims RENAME taken TO held")  # the first node's descriptor is now stale
        one.query("INSERT INTO claims VALUES (pg_try_advisory_lock(7))")
        equal(["t", "t", "f"], [one.query("SELECT pg_advisory_unlock(7)").value for _ in range(3)])
        one.query("DROP TABLE claims")


@test
def psql_connects_in_the_c_locale():
    # On a terminal psql chooses "auto" by itself.
    env = environment(shared()[1], PGCLIENTENCODING="auto", LC_ALL="C")
    equal((0, "SQL_ASCII|é|1\n"), run_program(
        ["psql", "-XAtc", "SELECT current_setting('client_encoding'), 'é', length('é')"], env=env))


@test
def node_postgres_binds_commits_fails_and_cancels():
    if os.environ.get("CLUSTER_NO_NODE") == "1":
        skip("CLUSTER_NO_NODE=1")
    modules = node_modules()
    cluster = shared()
    code, text = run_program(["node", os.path.join(CLUSTER_TESTS, "client_pg.js"), *(node.port for node in cluster.nodes)],
                             env={**os.environ, "NODE_PATH": modules})
    equal(0, code, text)
    say(text.strip().splitlines()[-1])


def compare_program(name, *command, env=None):
    """Runs programs/NAME, whose output against PostgreSQL 15 stands beside it."""
    path = os.path.join(CLUSTER_TESTS, "programs", name)
    with open(os.path.splitext(path)[0] + ".out") as file:
        expected = file.read()
    code, text = run_program([*command, path, shared()[1].port, "postgres"], env=env)
    equal((0, expected), (code, text), name)


@test
def a_program_in_python_gets_what_postgresql_answers():
    compare_program("python.py", python_with("psycopg2"))


@test
def a_program_in_javascript_gets_what_postgresql_answers():
    if os.environ.get("CLUSTER_NO_NODE") == "1":
        skip("CLUSTER_NO_NODE=1")
    compare_program("javascript.js", "node", env={**os.environ, "NODE_PATH": node_modules()})
