"""Databases and privileges across nodes, and through pg_dump and pg_dumpall."""
import contextlib
import re
import subprocess

from cairntest import pgwire
from cairntest.check import equal, test, within
from cairntest.postgres import program
from cairntest.processes import Cluster, until
from helpers.statements import error_of


def state_of(action, *args, **options):
    error = error_of(action, *args, **options)
    return error and error.sqlstate


def client(name, node, *words, script=None):
    done = subprocess.run([program(name), "-h", "127.0.0.1", "-p", str(node.port), "-U", "cairn", *words],
                          input=script, capture_output=True, text=True, timeout=120)
    equal(0, done.returncode, done.stderr)
    return done


def check_revoke(admin, app):
    past = admin.query("SELECT cluster_logical_timestamp()").value
    statements = {"read": "SELECT v FROM s.t WHERE id = 1", "write": "UPDATE s.t SET v = 2", "view": "TABLE s.v"}
    later = [f"SELECT * FROM s.t AS OF SYSTEM TIME {past}", "READ FEED f", "SELECT nextval('s.t_id_seq')"]
    for name, text in statements.items():
        app.prepare(name, text)
        app.execute(name)
    for text in later:
        app.query(text)
    admin.query("REVOKE ALL ON s.t, s.v, s.t_id_seq FROM staff")
    for name in statements:
        equal("42501", state_of(app.execute, name), name)
    for text in later:
        equal("42501", state_of(app.query, text), text)

    admin.query("GRANT UPDATE ON s.t TO staff")
    error = error_of(app.query, "UPDATE s.t SET v = 200")
    equal(("23514", None), (error.sqlstate, error.fields.get("D")))
    app.run("BEGIN; UPDATE s.t SET v = 3")
    admin.query("REVOKE UPDATE ON s.t FROM staff")
    equal("40001", state_of(app.query, "COMMIT"))

    admin.query("GRANT SELECT ON s.t TO staff")
    equal("2", app.execute("read").value)
    admin.query("REVOKE staff FROM app")
    equal("42501", state_of(app.execute, "read"))
    admin.query("GRANT staff TO app")
    equal("2", app.execute("read").value)


def check_connecting_without_a_quorum(cluster):
    with cluster[1].connect() as sql:
        sql.query("CREATE DATABASE late")
    with cluster[1].connect(database="late") as sql:
        sql.query("CREATE TABLE t AS SELECT 7")
    cluster.kill_all()
    cluster[3].start()

    def connect():
        with contextlib.suppress(OSError, pgwire.Lost, pgwire.PgError):
            return cluster[3].connect(database="late", options="-c cairn.direct=on")

    with until("the node accepts clients", connect) as sql:
        equal("1", sql.query("SELECT 1").value)
        cluster[1].start()
        equal("7", sql.query("TABLE t").value)


def check_administration(admin, app):
    pid = admin.query("SELECT pg_backend_pid()").value
    look = f"SELECT query FROM pg_stat_activity WHERE pid = {pid}"
    equal("<insufficient privilege>", app.query(look).value)
    for text in (f"SELECT pg_cancel_backend({pid})", f"SELECT pg_terminate_backend({pid})", "DROP FEED f",
                 "SHOW HOLDS", "DROP HOLD 'x'"):
        equal("42501", state_of(app.query, text), text)
    key = "A" * 43 + "="
    equal("54000", state_of(app.query, f"ALTER ROLE app PASSWORD 'SCRAM-SHA-256$1000001:c2FsdA==${key}:{key}'"))
    admin.run("GRANT pg_monitor TO app; ALTER ROLE app PASSWORD 'open sesame'")
    equal("ALTER ROLE app PASSWORD <redacted>", app.query(look).value)


def check_sessions_follow_their_role(cluster, admin):
    admin.query("CREATE USER first")
    with cluster[3].connect(database="shop", user="first") as old:
        pid = old.query("SELECT pg_backend_pid()").value
        admin.run("ALTER ROLE first RENAME TO second; CREATE USER first")
        with cluster[2].connect(database="shop", user="first") as new:
            equal("second <insufficient privilege>",
                  new.query(f"SELECT usename || ' ' || query FROM pg_stat_activity WHERE pid = {pid}").value)
            equal("42501", state_of(new.query, f"SELECT pg_terminate_backend({pid})"))
            admin.run("CREATE SCHEMA AUTHORIZATION first; CREATE TABLE first.t (a int)")
            until("Parse finds the user's schema", lambda: not error_of(new.prepare, "own", "TABLE t"))


def check_jobs_follow_their_role(admin, app):
    jobs = app.query("SHOW JOBS").rows
    assert jobs
    admin.query("ALTER ROLE app RENAME TO renamed")
    app.query("ALTER TABLE own ADD d serial")
    equal(len(jobs) + 1, len(app.query("SHOW JOBS").rows))
    equal("42501", state_of(app.query, "ALTER TABLE own ADD e int8 DEFAULT nextval('s.t_id_seq')"))
    admin.query("ALTER ROLE renamed RENAME TO app")


def check_default_privileges(cluster, admin, app):
    with cluster[3].connect(database="shop") as other:
        other.query("ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO app")
        admin.query("CREATE TABLE later AS SELECT 5")
        equal("5", app.query("TABLE later").value)


def check_schema_changes_have_no_extra_privileges(admin, app):
    admin.run("GRANT CREATE ON SCHEMA public TO app; CREATE TABLE private AS SELECT 1 AS a")
    app.query("CREATE TABLE own AS SELECT a FROM generate_series(1, 3000) a")
    equal("42501", state_of(app.query, "ALTER TABLE own ADD b int8 DEFAULT nextval('s.t_id_seq')"))
    assert state_of(app.query, "ALTER TABLE own ALTER a TYPE int8 USING (TABLE private)") in ("42501", "0A000")
    app.query("ALTER TABLE own ADD c serial")
    app.query("CREATE INDEX ON own (a)")


@test
def privileges_hold_on_every_node():
    with Cluster() as cluster, cluster[1].connect() as default:
        default.query("CREATE DATABASE shop")
        with cluster[1].connect(database="shop", user="postgres") as admin:
            admin.run("""SET log_min_duration_statement = 0; CREATE ROLE staff; CREATE USER app IN ROLE staff;
                CREATE SCHEMA s; CREATE TABLE s.t (id serial PRIMARY KEY, v int CHECK (v < 100));
                CREATE VIEW s.v AS SELECT * FROM s.t; INSERT INTO s.t (v) VALUES (1);
                GRANT USAGE ON SCHEMA s TO staff; GRANT ALL ON s.t, s.v, s.t_id_seq TO staff""")
            admin.query("CREATE FEED f FOR s.t")
            with cluster[2].connect(database="shop", user="app") as app:
                check_revoke(admin, app)
                check_administration(admin, app)
                check_schema_changes_have_no_extra_privileges(admin, app)
                check_jobs_follow_their_role(admin, app)
                check_default_privileges(cluster, admin, app)
            check_sessions_follow_their_role(cluster, admin)
            admin.query("REVOKE CONNECT ON DATABASE shop FROM PUBLIC")
        within(cluster[1].log_text(), "PASSWORD <redacted>")
        assert "sesame" not in cluster[1].log_text()
        equal("28000", state_of(cluster[3].connect, user="staff"))
        equal("42501", state_of(cluster[3].connect, user="app", database="shop"))
        with cluster[3].connect(database="shop"):
            equal("55006", state_of(default.query, "DROP DATABASE shop"))
            default.query("DROP DATABASE shop WITH (FORCE)")
        equal("3D000", state_of(cluster[2].connect, database="shop"))
        equal([], default.query("SHOW HOLDS").rows)
        check_connecting_without_a_quorum(cluster)


SETUP = r"""
CREATE ROLE staff;
CREATE USER "Odd ""one" PASSWORD 'secret' VALID UNTIL '2100-01-01' CREATEDB NOINHERIT;
GRANT staff, pg_read_all_keys TO "Odd ""one" WITH ADMIN OPTION;
CREATE DATABASE shop OWNER staff LOCALE 'C';
ALTER DATABASE shop SET default_transaction_isolation = 'read committed';
ALTER ROLE staff SET search_path = s, "A b";
ALTER ROLE staff IN DATABASE shop SET timezone = 'Europe/Berlin';
REVOKE TEMP ON DATABASE shop FROM PUBLIC;
CREATE TABLE t AS SELECT 'default' AS v;
\c shop
CREATE SCHEMA s AUTHORIZATION staff;
GRANT ALL ON SCHEMA s, public TO "Odd ""one";
ALTER DEFAULT PRIVILEGES GRANT USAGE ON SCHEMAS TO staff;
ALTER DEFAULT PRIVILEGES FOR ROLE staff REVOKE TRUNCATE ON TABLES FROM staff;
ALTER DEFAULT PRIVILEGES FOR ROLE staff IN SCHEMA s, public GRANT USAGE ON SEQUENCES TO PUBLIC;
SET ROLE staff;
CREATE TYPE s.mood AS ENUM ('good');
CREATE TABLE s.t (id serial PRIMARY KEY, m s.mood);
INSERT INTO s.t (m) VALUES ('good');
GRANT SELECT ON s.t, s.t_id_seq TO "Odd ""one" WITH GRANT OPTION;
SET ROLE "Odd ""one";
GRANT SELECT ON s.t TO PUBLIC;
"""
LOOK = r"""
\du
\l
\drds
SELECT rolpassword FROM pg_authid ORDER BY rolname;
TABLE t;
\c shop
\dn+
\ddp
\dp s.*
\dts s.*
TABLE s.t;
"""


@test
def pg_dumpall_carries_databases_roles_and_grants():
    with Cluster(nodes=1) as source, Cluster(nodes=1) as target:
        strict = ("-XAq", "-v", "ON_ERROR_STOP=1")
        client("psql", source[1], *strict, script=SETUP)
        dump = client("pg_dumpall", source[1]).stdout
        client("psql", target[1], *strict, script=re.sub(r"CREATE (ROLE|DATABASE) cairn\b.*;", "", dump))
        restored = client("psql", target[1], *strict, script=LOOK).stdout
        original = client("psql", source[1], *strict, script=LOOK).stdout
        # pg_dump reorders grants, and \du does not sort memberships.
        equal(*(sorted(re.split(r"[|\n{},]", text)) for text in (original, restored)))
        within(restored, '=r/"Odd ""one"', "SCRAM-SHA-256$", "read committed", "1|good")
        equal("3D000", state_of(target[1].connect, database="unknown"))
