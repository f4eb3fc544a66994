"""Once a statement that takes rights away has returned, no node grants them any more."""
import contextlib
import itertools
import json
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from cairntest.check import equal, test, within
from cairntest.processes import Cluster, until
from cairntest.secure import secure_cluster
from helpers.statements import sqlstate_of

SETUP = """CREATE ROLE staff; CREATE USER anna; CREATE SCHEMA s; GRANT USAGE ON SCHEMA s TO anna;
    CREATE TABLE s.memo (body text); CREATE SEQUENCE s.counter; CREATE TABLE note (body text);
    GRANT SELECT ON s.memo TO staff; GRANT SELECT ON note TO anna;
    CREATE FUNCTION s.f() RETURNS int RETURN 1; REVOKE ALL ON FUNCTION s.f FROM PUBLIC"""
MEMBER = "GRANT staff TO anna"
# What gives a right, what takes it away, and what uses it.
CASES = [
    (MEMBER, "REVOKE staff FROM anna", "TABLE s.memo"),
    (MEMBER, "BEGIN; REVOKE staff FROM anna; CREATE ROLE later; COMMIT", "TABLE s.memo"),
    (MEMBER, "DO 'BEGIN REVOKE staff FROM anna; END'", "TABLE s.memo"),
    ("ALTER ROLE anna SUPERUSER", "ALTER ROLE anna NOSUPERUSER", "TABLE s.memo"),
    ("CREATE ROLE brief IN ROLE staff ROLE anna", "DROP ROLE brief", "TABLE s.memo"),
    ("GRANT pg_read_all_data TO anna", "ALTER ROLE anna NOINHERIT", "TABLE s.memo"),
    ("GRANT USAGE ON s.counter TO anna", "REVOKE ALL ON s.counter FROM anna", "SELECT nextval('s.counter')"),
    ("ALTER SEQUENCE s.counter OWNER TO anna", "REASSIGN OWNED BY anna TO staff", "SELECT nextval('s.counter')"),
    ("ALTER SEQUENCE s.counter OWNER TO anna", "ALTER SEQUENCE s.counter OWNER TO cairn",
     "SELECT nextval('s.counter')"),
    ("GRANT EXECUTE ON FUNCTION s.f TO anna", "REVOKE ALL ON FUNCTION s.f FROM anna", "SELECT s.f()"),
    ("SELECT", "REVOKE USAGE ON SCHEMA public FROM PUBLIC", "TABLE public.note"),
    ("GRANT SELECT ON s.memo TO anna", "REVOKE USAGE ON SCHEMA s FROM anna", "TABLE s.memo"),
]


@test
def a_right_ends_on_another_node_before_its_removal_returns():
    with Cluster() as cluster, cluster[1].connect() as admin:
        admin.run(SETUP)
        with cluster[2].connect(user="anna") as anna:
            for grant, revoke, use in CASES:
                admin.run(grant)
                anna.query(use)
                admin.run(revoke)
                equal("42501", sqlstate_of(anna.query, use), revoke)


@test
def a_locked_row_gives_no_right_to_later_statements():
    uses = ("UPDATE account SET n = 1 WHERE id = 1", "DELETE FROM account WHERE id = 1",
            "INSERT INTO account VALUES (1) ON CONFLICT (id) DO UPDATE SET n = 1",
            "SELECT n FROM account WHERE id = 1 FOR UPDATE", "SELECT touch()")
    with Cluster(nodes=2) as cluster, cluster[1].connect() as admin:
        admin.run("""CREATE USER anna; CREATE TABLE account (id int PRIMARY KEY, n int); INSERT INTO account VALUES (1);
            CREATE FUNCTION touch() RETURNS void LANGUAGE sql AS 'UPDATE account SET n = 1 WHERE id = 1'""")
        with cluster[2].connect(user="anna") as anna:
            for use in uses:
                admin.run("GRANT ALL ON account TO anna")
                anna.run(f"BEGIN ISOLATION LEVEL READ COMMITTED; {use}; ROLLBACK")
                anna.run("BEGIN ISOLATION LEVEL READ COMMITTED; SELECT FROM account WHERE id = 1 FOR UPDATE")
                admin.run("REVOKE ALL ON account FROM anna")
                equal("42501", sqlstate_of(anna.query, use), use)
                anna.run("ROLLBACK")


@test
def a_script_without_begin_cannot_read_its_own_write_after_a_revoke():
    script = "UPDATE account SET n = 1 WHERE id = 1; SELECT pg_advisory_lock(1); SELECT n FROM account WHERE id = 1"
    with Cluster(nodes=2) as cluster, cluster[1].connect() as admin, ThreadPoolExecutor() as pool:
        admin.run("""CREATE USER anna; CREATE TABLE account (id int PRIMARY KEY, n int); INSERT INTO account VALUES (1);
            GRANT ALL ON account TO anna; SELECT pg_advisory_lock(1)""")
        with cluster[2].connect(user="anna") as anna:
            anna.run("SET default_transaction_isolation = 'read committed'")
            outcome = pool.submit(sqlstate_of, anna.run, script)
            until("the script waits", lambda: admin.query("SELECT FROM pg_locks WHERE NOT granted").rows)
            admin.run("REVOKE SELECT ON account FROM anna")
            admin.run("SELECT pg_advisory_unlock(1)")
            equal("42501", outcome.result())


@test
def a_node_that_missed_the_announcement_grants_nothing_afterwards():
    with Cluster() as cluster:
        leader = cluster.leader()
        paused = next(node for node in cluster.nodes if node is not leader)
        with leader.connect() as admin:
            admin.run(f"{SETUP}; {MEMBER}")
            with paused.connect(user="anna") as anna:
                anna.query("TABLE s.memo")
                paused.process.send_signal(signal.SIGSTOP)
                admin.run("REVOKE staff FROM anna")
                paused.process.send_signal(signal.SIGCONT)
                equal("42501", sqlstate_of(anna.query, "TABLE s.memo"))


@test
def creating_and_granting_does_not_wait_for_a_node_that_is_down():
    """The wait lasts over a second every time, so a single quicker commit proves that there is none."""
    numbers = itertools.count()

    def commits_without_wait():
        n = next(numbers)
        start = time.monotonic()
        admin.run(f"""BEGIN; CREATE TABLE s.t{n} (i int); CREATE INDEX ON s.t{n} (i);
            CREATE VIEW s.v{n} AS TABLE s.t{n}; CREATE SEQUENCE s.n{n}; CREATE TYPE s.e{n} AS ENUM ();
            CREATE DOMAIN s.d{n} int; CREATE TEMP TABLE t{n} (i int); GRANT SELECT ON s.t{n} TO anna;
            COMMIT; BEGIN; CREATE FUNCTION s.f{n}() RETURNS int RETURN 1""")
        admin.run("COMMIT")
        return time.monotonic() - start < 1

    with Cluster() as cluster:
        leader = cluster.leader()
        with leader.connect() as admin:
            admin.run("CREATE USER anna; CREATE SCHEMA s")
            next(node for node in cluster.nodes if node is not leader).kill()
            until("a commit without the wait", commits_without_wait)


@contextlib.contextmanager
def watch_as(cluster, user, key):
    certificate, private_key = cluster.files(user)
    with subprocess.Popen(["curl", "-qsSN", "--max-time", "60", "--cacert", cluster.ca, "--cert", certificate,
                           "--key", private_key, "-d", json.dumps({"create_request": {"key": key}}),
                           f"https://127.0.0.1:{cluster.port}/v3/watch"],
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as curl:
        try:
            within(curl.stdout.readline(), "created")
            yield curl.stdout
        finally:
            curl.kill()


@test
def a_revoked_reader_of_keys_sees_no_later_value():
    def put(value):
        cluster.curl("/kv/key", "-X", "PUT", "-d", value, certificate="cairn")

    def on_other_node(text):
        cluster.cairn("sql", f"--port={cluster.port + 1}", f"--certs={cluster.certs}", "--nodes=1", "-c", text)

    with secure_cluster(2) as cluster:
        cluster.sql("CREATE USER anna IN ROLE pg_read_all_keys; CREATE USER bob IN ROLE pg_read_all_keys")
        with watch_as(cluster, "anna", "a2V5") as anna, watch_as(cluster, "bob", "a2V5") as bob:
            put("old")
            equal("old200", cluster.curl("/kv/key", certificate="anna"))
            within(anna.readline(), "b2xk")
            within(bob.readline(), "b2xk")
            on_other_node("REVOKE pg_read_all_keys FROM anna")
            put("new")
            equal("403", cluster.curl("/kv/key", certificate="anna")[-3:])
            within(anna.readline(), "permission denied")
            within(bob.readline(), "bmV3")
