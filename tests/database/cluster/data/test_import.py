"""`cairn import`, from a temporary PostgreSQL server and with its real client programs."""
import contextlib
import functools
import os
import random
import signal
import subprocess
from pathlib import Path
from urllib.parse import quote

from cairntest import secure
from cairntest.check import equal, fails, needs, needs_linux, not_within, slow, test, within
from cairntest.ports import free_ports
from cairntest.postgres import Postgres, program
from cairntest.processes import CAIRN, Cluster, process_field, run_program, spawn, temporary_directory, until
from cairntest.typist import CTRL_C, Typist

SHOP = """
    CREATE ROLE readers;
    CREATE ROLE app LOGIN CREATEDB PASSWORD 'secret' VALID UNTIL '2099-02-01 00:00+00';
    CREATE ROLE anna LOGIN NOINHERIT;
    GRANT readers TO anna WITH ADMIN OPTION;
    GRANT pg_monitor TO readers;
    ALTER ROLE anna SET lock_timeout = '3s';
    ALTER ROLE anna IN DATABASE shop SET search_path = "Odd, one", public;
    ALTER DATABASE shop OWNER TO app;
    ALTER DATABASE shop SET app.motto = 'a=b, ''c'' \\';
    REVOKE CONNECT ON DATABASE shop FROM PUBLIC;
    GRANT CONNECT ON DATABASE shop TO readers, anna;
    CREATE EXTENSION "uuid-ossp";
    CREATE TABLE customers (id serial PRIMARY KEY, name text UNIQUE, token uuid DEFAULT uuid_generate_v4());
    CREATE TABLE orders (id int PRIMARY KEY, customer int REFERENCES customers, paid timestamptz, total numeric(8, 2));
    CREATE TABLE nothing ();
    INSERT INTO customers (name) VALUES ('Åberg'), (E'two\\nlines'), ('\\.'), ('COPY x'), ('');
    INSERT INTO orders SELECT i, 1 + i % 5, '2024-03-01 00:30+01'::timestamptz + i * interval '1 h', i
        FROM generate_series(0, 99) i;
    INSERT INTO nothing DEFAULT VALUES;
    CREATE MATERIALIZED VIEW days AS SELECT paid::date AS day, sum(total) FROM orders GROUP BY 1;
    ALTER TABLE orders OWNER TO app;
    GRANT SELECT ON orders TO readers;
"""
# Its rows pass PostgreSQL's check, and make Cairn do {0}.
TRAP = """
    CREATE ROLE app LOGIN;
    CREATE TABLE a_first AS SELECT 1 AS n;
    CREATE TABLE trap (n int CHECK (CASE WHEN version() LIKE '%Cairn%' THEN {0} ELSE true END));
    INSERT INTO trap VALUES (1);
"""
STALL = TRAP.format("pg_sleep(1000) IS NULL")
servers = contextlib.ExitStack()


def finish():
    servers.close()
    server.cache_clear()


@functools.cache
def server():
    """Its defaults differ from Cairn's. The role `guarded` needs a password."""
    needs(program("initdb"))
    directory = temporary_directory()
    with Postgres(directory=directory, superuser="postgres"):
        Path(directory, "pg_hba.conf").write_text("host all guarded 127.0.0.1/32 scram-sha-256\n"
                                                  "host all all 127.0.0.1/32 trust\n")
    return servers.enter_context(Postgres(
        "timezone=Europe/Berlin", "datestyle=SQL,DMY", "intervalstyle=iso_8601", "search_path=public,Extra",
        "default_text_search_config=pg_catalog.simple", directory=directory, superuser="postgres"))


def identifier(name):
    return '"' + name.replace('"', '""') + '"'


def url(database="shop", login="postgres"):
    return f"postgresql://{login}@127.0.0.1:{server().port}/{quote(database, safe='')}"


@contextlib.contextmanager
def source(script, database="shop", options=""):
    """A session in a new database. Afterwards, that database and all new roles are dropped."""
    with server().connect() as admin:
        admin.query(f"CREATE DATABASE {identifier(database)} TEMPLATE template0 {options}")
        try:
            with server().connect(database=database) as session:
                session.run("SET client_encoding = UTF8")
                session.run(script)
                yield session
        finally:
            admin.query(f"DROP DATABASE {identifier(database)} WITH (FORCE)")
            for role, in admin.query("SELECT oid::regrole FROM pg_roles WHERE oid >= 16384").rows:
                admin.query(f"DROP ROLE {role}")


def environment(**variables):
    directory = os.path.dirname(program("pg_dump"))
    return {**secure.ENV, "PATH": f"{directory}:{os.environ['PATH']}", **variables}


def wrapped(**scripts):
    """A PATH in which these shell commands run before psql, pg_dump or pg_restore. $real is that program."""
    directory = temporary_directory()
    for name, script in scripts.items():
        Path(directory, name).write_text(f'#!/bin/sh\nreal={program(name)}\n{script}\nexec "$real" "$@"\n')
        Path(directory, name).chmod(0o755)
    return f"{directory}:{environment()['PATH']}"


def command(cluster, *words):
    return [CAIRN, "import", f"--port={cluster.port}", f"--nodes={len(cluster.nodes)}", *words]


def run_import(cluster, *words, status=0, **variables):
    code, text = run_program(command(cluster, *words), 180, env=environment(**variables))
    equal(status, code, text)
    return text


def rows(cluster, sql, **settings):
    with cluster[1].connect(**settings) as session:
        return session.query(sql).rows


def contents(cluster):
    return rows(cluster, "SELECT datname FROM pg_database UNION ALL SELECT rolname FROM pg_roles ORDER BY 1")


def await_stall(cluster):
    until("the restore has reached the trap", lambda: rows(
        cluster, "SELECT 1 FROM pg_stat_activity WHERE query LIKE 'COPY public.trap%'"), 120)


def dump_of_source():
    _, text = run_program([program("pg_dumpall"), "-d", url()])
    return [line for line in text.splitlines() if "restrict " not in line]


@slow
def import_copies_roles_schema_data_and_defaults_and_leaves_the_source():
    with source(SHOP + "ALTER DATABASE shop SET default_transaction_read_only = on"), Cluster() as cluster:
        before = dump_of_source()
        # None of these variables may reach the cluster, or hide a default of the source.
        text = run_import(cluster, url(), PGTZ="Asia/Tokyo", PGDATESTYLE="German", PGSSLMODE="prefer", PGUSER="nobody",
                          PGOPTIONS="-c intervalstyle=sql_standard", PGHOSTADDR="127.0.0.1", PGDATABASE="none")
        within(text, "checking", "dumping", "restoring", "106 rows in 3 tables", 'imported the database "shop"')
        equal(before, dump_of_source())
        with server().connect(database="shop") as old, cluster[2].connect(database="shop", user="postgres") as new:
            for sql in (
                    "SELECT * FROM customers ORDER BY id", "SELECT * FROM orders ORDER BY id",
                    "SELECT * FROM days ORDER BY 1", "SELECT last_value FROM customers_id_seq",
                    "SELECT '01/02/2024'::date, interval '1 day', to_tsvector('cats'), current_setting('app.motto')",
                    "SHOW transaction_isolation", "SHOW transaction_read_only", "SELECT upper('å')",
                    "SELECT tablename, tableowner FROM pg_tables WHERE schemaname = 'public' ORDER BY 1",
                    "SELECT indexdef FROM pg_indexes WHERE schemaname = 'public' ORDER BY 1",
                    "SELECT relacl[2] FROM pg_class WHERE relname = 'orders'",
                    "SELECT datdba::regrole, ARRAY(SELECT unnest(datacl::text[]) ORDER BY 1) FROM pg_database "
                    "WHERE datname = 'shop'",
                    "SELECT rolname, rolsuper, rolinherit, rolcreatedb, rolcreaterole, rolcanlogin, rolpassword, "
                    "rolvaliduntil FROM pg_authid WHERE rolname !~ '^(pg_|cairn)' ORDER BY 1",
                    "SELECT roleid::regrole::text, member::regrole, admin_option FROM pg_auth_members "
                    "WHERE member >= 16384 ORDER BY 1"):
                equal(old.query(sql).rows, new.query(sql).rows, sql)
            equal("public, extra", new.query("SHOW search_path").value)
            equal("100", new.query("SELECT reltuples FROM pg_class WHERE relname = 'orders'").value)
        equal([('"Odd, one", public', "3s")], rows(
            cluster, "SELECT current_setting('search_path'), current_setting('lock_timeout')", user="anna",
            database="shop"))
        equal([("serializable",)], rows(cluster, "SHOW transaction_isolation"))
        equal([], rows(cluster, "SELECT 1 FROM pg_database WHERE datname LIKE '%incomplete%'"))


@slow
def import_keeps_the_order_of_a_locale_or_refuses_it():
    script = "CREATE TABLE t AS SELECT unnest('{Zorn,Åberg,anna,Bob,Émile}'::text[]) AS name"
    with Cluster(nodes=1) as cluster:
        with source(script + "; CREATE TABLE prices (m money)", options="LOCALE_PROVIDER icu ICU_LOCALE 'sv-u-kn'"):
            within(run_import(cluster, url(), status=1), "the locale: ", "sv-u-kn", 'TABLE "public.prices"')
        with source(script, options="LOCALE_PROVIDER icu ICU_LOCALE 'sv-SE' ENCODING LATIN1"):
            run_import(cluster, url())
        equal([("anna Bob Émile Zorn Åberg",)],
              rows(cluster, "SELECT string_agg(name, ' ' ORDER BY name) FROM t", database="shop"))


@slow
def import_suggests_only_the_remedies_that_apply():
    remedies = {"--exclude-table", "create it in the cluster", "?options="}
    with Cluster(nodes=1) as cluster:
        for script, options, expected in (
                ("SELECT 1", "LOCALE_PROVIDER icu ICU_LOCALE 'sv-u-kn'", set()),
                ("CREATE TABLE prices (m money)", "", {"--exclude-table"}),
                ("CREATE ROLE limited CONNECTION LIMIT 2", "", {"create it in the cluster"}),
                ("ALTER DATABASE shop SET default_text_search_config = finnish", "", {"?options="})):
            with source(script, options=options):
                text = run_import(cluster, url(), status=1)
            equal(expected, {remedy for remedy in remedies if remedy in text}, text)


@slow
def import_reaches_a_secure_cluster_and_passes_no_password_as_an_argument():
    password, log = "p@ss/w0rd?&% ü", Path(temporary_directory(), "log")
    record = f'echo "$0 $* | $(ps -ww -o args= -p $PPID)" >>{log}'
    path = wrapped(psql=record, pg_dump=record, pg_restore=record)
    script = SHOP + f"CREATE ROLE guarded LOGIN SUPERUSER PASSWORD '{password}'"
    with source(script), secure.secure_cluster(1) as cluster:
        def run(*words, **options):
            return cluster.cairn("import", *words, PATH=path, **options)

        within(run(url(login="guarded"), status=1), "no password supplied")
        within(run(url(login="guarded:wrong-w0rd"), status=1), "password authentication failed")
        run(url(login=f"guarded:{quote(password, safe='')}"))
        equal("100\n", secure.run("psql", "-XAtc", "SELECT count(*) FROM orders",
                                  cluster.libpq("app", "secret") + " dbname=shop"))
        run(url(login="guarded") + f"?application_name=x&password={quote(password, safe='')}&connect_timeout=60",
            "--database=second", "--user=guarded", CAIRN_PASSWORD=password)
        cluster.sql("CREATE ROLE boss LOGIN SUPERUSER PASSWORD 'other-w0rd'")
        run(url(login="guarded"), "--database=third", "--user=boss", PGPASSWORD=password, CAIRN_PASSWORD="other-w0rd")
        within(run(url(), "--database=fourth", "--user=app", status=1, CAIRN_PASSWORD="secret"), "must be a superuser")
        within(log.read_text(), "psql", "pg_dump", "pg_restore")
        not_within(log.read_text() + cluster.logs(), "w0rd")


@slow
def import_refuses_an_existing_database_and_renames_the_source_postgres():
    with server().connect(database="postgres") as old, Cluster(nodes=1) as cluster:
        old.run("CREATE TABLE t AS SELECT 7 AS n")
        rows(cluster, "CREATE TABLE mine AS SELECT 1", database="postgres")
        before = contents(cluster)
        within(run_import(cluster, url("postgres"), status=1), '"postgres" exists already', "--database")
        equal(before, contents(cluster))
        within(run_import(cluster, url("postgres"), "--database=moved"), "those on the database and on roles are not")
        old.run("DROP TABLE t")
        within(run_import(cluster, url("postgres"), "--database=moved", status=1), '"moved" exists already')
        equal([("7",)], rows(cluster, "TABLE t", database="moved"))
        equal([("1",)], rows(cluster, "TABLE mine", database="postgres"))


@slow
def import_leaves_existing_roles_unchanged():
    described = ("SELECT a.*, rolconfig, ARRAY(SELECT roleid FROM pg_auth_members WHERE member = a.oid) FROM "
                 "pg_authid a JOIN pg_roles USING (oid) WHERE a.rolname IN ('anna', 'app', 'cairn') ORDER BY 1")
    with source(SHOP + "CREATE ROLE cairn; ALTER ROLE app CONNECTION LIMIT 3"), Cluster(nodes=1) as cluster:
        with cluster[1].connect() as session:
            session.run("CREATE ROLE app PASSWORD 'mine'; CREATE ROLE anna CREATEROLE; ALTER ROLE anna SET jit = on")
        before = rows(cluster, described)
        within(run_import(cluster, url()), 'role "app": exists', "not run: GRANT readers TO anna", "created 2 roles")
        equal(before, rows(cluster, described))


@slow
def import_lists_everything_unsupported_at_once_and_obeys_exclusions():
    script = """
        CREATE EXTENSION hstore; CREATE EXTENSION "intarray"; CREATE EXTENSION pgcrypto;
        CREATE TABLE attrs (a hstore); CREATE TABLE "Prices" (m money); CREATE TABLE fine AS SELECT 1 AS n;
        CREATE TABLE log_1 (x xml); CREATE TABLE log_2 (x xml); SELECT lo_create(0);
        CREATE TABLE of_extension AS SELECT 1 AS n; ALTER EXTENSION intarray ADD TABLE of_extension;
        UPDATE pg_extension SET extconfig = ARRAY['of_extension'::regclass], extcondition = '{""}'
            WHERE extname = 'intarray';
        SET password_encryption = md5; CREATE ROLE legacy LOGIN PASSWORD 'x'; CREATE ROLE limited CONNECTION LIMIT 2;
        CREATE ROLE fine; ALTER TABLE fine OWNER TO legacy;
        ALTER DATABASE shop SET default_text_search_config = 'pg_catalog.finnish';
        ALTER DATABASE shop SET log_statement = 'all'"""
    with source(script) as old, Cluster(nodes=1) as cluster:
        before = contents(cluster)
        text = run_import(cluster, url(), status=1)
        within(text, 'EXTENSION "hstore"', 'EXTENSION "intarray"', 'TABLE "public.attrs"', 'TABLE "public.Prices"',
               "log_1", "log_2", "large objects: the source has 1", 'role "legacy"', 'role "limited"',
               'setting "default_text_search_config"', 'setting "log_statement"', "--exclude-table",
               "--exclude-extension", "--no-large-objects", "nothing was imported")
        not_within(text, "fine", "pgcrypto", "COMMENT", "dumping")
        equal(before, contents(cluster))

        old.run("ALTER DATABASE shop RESET log_statement")
        rows(cluster, "CREATE ROLE legacy")
        rows(cluster, "CREATE ROLE limited")
        words = [url() + "?options=-cdefault_text_search_config%3Dsimple", "--exclude-table=attrs",
                 '--exclude-table="Prices"', "--exclude-table=public.log_*", "--exclude-extension=hstore",
                 "--exclude-extension=intarray"]
        within(run_import(cluster, *words, status=1), "large objects")
        words.append("--no-large-objects")
        within(run_import(cluster, *words, "--exclude-table=fien", status=1), "no matching tables", "fien")
        within(run_import(cluster, *words, "--exclude-extension=hstor", status=1), "hstor: the source has no such")
        run_import(cluster, *words)
        equal([("fine",)], rows(cluster, "SELECT tablename FROM pg_tables WHERE schemaname = 'public'",
                                database="shop"))


@slow
def import_names_what_a_role_without_privileges_hides():
    script = ("CREATE ROLE app LOGIN PASSWORD 'x'; ALTER ROLE app SET timezone = 'Asia/Tokyo';"
              "CREATE TABLE t AS SELECT 1 AS n; ALTER TABLE t OWNER TO app")
    with source(script), Cluster(nodes=1) as cluster:
        within(run_import(cluster, url(login="app"), status=1), 'role "app": only a superuser can read its password',
               'setting "TimeZone": role "app" overrides it')
        rows(cluster, "CREATE USER app")
        rows(cluster, "CREATE USER postgres")
        run_import(cluster, url(login="app") + "?options=-ctimezone%3DEurope/Oslo")
        equal([("1", "Europe/Oslo")], rows(cluster, "SELECT n, current_setting('timezone') FROM t", database="shop"))


@slow
def import_copies_names_with_quotes_spaces_and_other_letters():
    name, copy = 'Läden "x" \'y\' a=b\\ :z', "host=nowhere 日本\"'"
    table, role = identifier('t "1" (x)\nCOPY ü'), identifier("o'Neil \"é\" \\")
    script = f"""
        CREATE ROLE {role} LOGIN; CREATE SCHEMA "my schema" AUTHORIZATION {role};
        ALTER DATABASE {identifier(name)} OWNER TO {role}; ALTER ROLE {role} SET search_path = '';
        CREATE TABLE "my schema".{table} AS SELECT 1 AS "a ""b""\nc" FROM generate_series(1, 3);
        CREATE TABLE "größe €" (m money)"""
    with source(script, name), Cluster(nodes=1) as cluster:
        for database, words in ((name, []), (copy, [f"--database={copy}"])):
            within(run_import(cluster, url(name), '--exclude-table="größe €"', *words), "3 rows in 1 table")
            equal([("3", role)], rows(
                cluster, f'SELECT count(*), (SELECT datdba::regrole FROM pg_database WHERE datname = '
                         f'current_database()) FROM "my schema".{table}', database=database))


@slow
def import_compares_row_counts_with_the_snapshot_of_its_dump():
    psql = f"{program('psql')} -Xq"
    write = f'{psql} {url()} -c "INSERT INTO t SELECT * FROM t" >&2'
    with source("CREATE TABLE t AS SELECT 1 AS n") as old, Cluster(nodes=1) as cluster:
        # The rows double before and after each of the two dumps.
        text = run_import(cluster, url(), PATH=wrapped(
            pg_dump=f'case "$*" in *-Fc*) {write}; "$real" "$@" || exit; {write}; exit;; esac'))
        within(text, "8 rows in 1 table", "later writes are not copied")
        equal(("16", [("8",)]), (old.query("SELECT count(*) FROM t").value,
                                 rows(cluster, "SELECT count(*) FROM t", database="shop")))
        before = contents(cluster)
        lose_rows = f'case "$*" in *--exit-on-error*) "$real" "$@"; exec {psql} "$6" -c "DELETE FROM t";; esac'
        within(run_import(cluster, url(), "--database=lossy", status=1, PATH=wrapped(pg_restore=lose_rows)),
               "TABLE public.t: the source has 16 rows, but the copy has 0")
        equal(before, contents(cluster))


@slow
def import_leaves_nothing_after_a_failure():
    with source(TRAP.format("false")), Cluster(nodes=1) as cluster:
        before = contents(cluster)
        within(run_import(cluster, url(), status=1), "public.trap", "violates check constraint", "nothing was imported")
        equal(before, contents(cluster))
        within(run_import(cluster, url("missing"), status=1), '"missing" does not exist')
        within(run_import(cluster, url(), status=1, TMPDIR=f"{cluster.directory}/none"), "cannot create a file in")
        killed = wrapped(pg_dump='case "$*" in *--version*|*--schema-only*) ;; *) kill -9 $$;; esac')
        within(run_import(cluster, url(), status=1, PATH=killed), "pg_dump: Killed", "nothing was imported")
        equal(before, contents(cluster))


@slow
def import_shows_progress_and_leaves_nothing_after_ctrl_c():
    with source(STALL), Cluster(nodes=1) as cluster:
        before = contents(cluster)
        with Typist(command(cluster, url()), cluster.directory, PATH=environment()["PATH"]) as typist:
            await_stall(cluster)
            typist.expect(r'\d+ s: restoring data for table "public.trap"')
            typist.type(CTRL_C)
            typist.expect("nothing was imported")
            equal(1, typist.wait())
        equal(before, contents(cluster))


@slow
def import_that_is_killed_leaves_no_file_and_no_database_of_that_name():
    needs_linux("/proc, and signal at a parent's death")
    with source(STALL), Cluster(nodes=1) as cluster:
        scratch = temporary_directory()
        first = spawn(command(cluster, url()), env=environment(TMPDIR=scratch), stdout=subprocess.DEVNULL)
        await_stall(cluster)
        files = [path for path in Path(f"/proc/{first.pid}/fd").iterdir() if scratch in os.readlink(path)]
        equal({0o600}, {path.stat().st_mode & 0o777 for path in files})
        (staging,), = rows(cluster, "SELECT datname FROM pg_database WHERE datname LIKE 'cairn_incomplete_import_%'")
        fails("42501", lambda: cluster[1].connect(user="app", database=staging))
        second = spawn(command(cluster, url(), "--exclude-table=trap"), env=environment(), text=True,
                       stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        within(second.stdout.readline(), "waiting for another import")
        second.send_signal(signal.SIGTERM)
        equal(1, second.wait(60))
        await_stall(cluster)

        child = run_program(["ps", "-o", "pid=", "--ppid", first.pid])[1].strip()
        first.kill()
        until("pg_restore has ended", lambda: process_field(child, "state") in ("", "Z"))
        equal([], os.listdir(scratch))
        fails("3D000", lambda: cluster[1].connect(database="shop"))
        within(run_import(cluster, url(), "--exclude-table=trap"), f"dropping {staging}")
        equal([("shop",)], rows(cluster, "SELECT datname FROM pg_database WHERE datname ~ 'shop|incomplete'"))


@slow
def import_cleans_up_through_another_node_if_its_own_dies():
    with source(STALL), Cluster() as cluster:
        before = contents(cluster)
        running = spawn(command(cluster, url()), env=environment(), stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
                        text=True)
        await_stall(cluster)
        cluster[1].kill()
        within(running.communicate(timeout=180)[1], "nothing was imported")
        equal(1, running.returncode)
        cluster.start()
        equal(before, contents(cluster))


@slow
def import_names_a_missing_or_old_pg_dump():
    with source("SELECT 1"), Cluster(nodes=1) as cluster:
        before = contents(cluster)
        within(run_import(cluster, url(), status=1, PATH=temporary_directory()), "pg_dump is not in PATH",
               "postgresql-client")
        within(run_import(cluster, url(), status=1, PATH=wrapped(pg_dump="echo 'pg_dump (PostgreSQL) 9.6.24'; exit")),
               "pg_dump 9 is too old for PostgreSQL 1")
        equal(before, contents(cluster))


@test
def import_takes_every_password_out_of_its_url():
    """The stand-in for pg_dump prints the password that it gets, and the command line of its parent."""
    seed = int(os.environ.get("CAIRN_SEED", random.randrange(2 ** 32)))
    choose, port = random.Random(seed), free_ports(1)
    path = wrapped(pg_dump='printf "<%s> %s\\n" "$PGPASSWORD" "$(ps -ww -o args= -p $PPID)" >&2; exit 1')

    def run(*words):
        return run_program([CAIRN, "import", f"--port={port}", *words], env=environment(PATH=path))

    for _ in range(20):
        password = "".join(choose.choices("@:/?&=%# ü\\'a", k=choose.randrange(6))) + "w0rd"
        form = choose.choice(["postgres://u:{}@h/d", "postgresql://:{}@[::1]:5/d?a=b", "postgres:///d?password={}",
                              "postgres://u@h?a=b&pass%77ord={}&c=d"])
        passed, _, arguments = run(form.format(quote(password, safe="")))[1].rpartition("> ")
        equal((f"<{password}", False), (passed, "w0rd" in arguments), f"CAIRN_SEED={seed}")
    for words in ([], ["host=h password=w0rd"], ["postgres://u:a/w0rd@h/d"], ["postgres://u:a@w0rd@h/d"],
                  ["postgres://u:%00w0rd@h"], ["postgres://h?password=%w0rd"], ["postgres://h?sslpassword=w0rd"],
                  ["postgres://h?password=w0rd@x"], ["postgres://h", "w0rd"], ["postgres://h", "--database="],
                  ["postgres://h", "--database=" + "x" * 64]):
        code, text = run(*words)
        equal((2, False), (code, "w0rd" in text), f"{words}: {text}")
