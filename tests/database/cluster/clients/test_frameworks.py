"""Frameworks with their default settings, and PostgreSQL 18's tools. Only with CLUSTER_PROGRAMS=1.

The tools come from PG18_BIN, or else are installed from conda-forge if micromamba is there.
"""
import difflib
import os
import re
import shutil
import socket
import subprocess
import urllib.parse
import urllib.request

from cairntest.check import equal, skip, soak, within
from cairntest.ports import free_ports
from cairntest.postgres import Postgres
from cairntest.processes import ROOT, Cluster, run_program, spawn, temporary_directory, until
from helpers.clients import CLUSTER_TESTS, NODE_POSTGRES, install, npm_install

# The packages of each program in programs/orms. final/docs/clients.md states their versions.
# Prisma's command line refuses any release of @prisma/orm-postgres but the one that it depends on.
NPM_PACKAGES = {
    "sequelize": ["sequelize@6.37.8", NODE_POSTGRES],
    "typeorm": ["typeorm@1.1.4", NODE_POSTGRES],
    "drizzle": ["drizzle-orm@0.45.4", "drizzle-kit@0.31.11", NODE_POSTGRES],
    "mikro_orm": ["@mikro-orm/postgresql@7.2.16"],
    "postgres_js": ["postgres@4.4.0"],
    "prisma": ["prisma@8.0.2", "@prisma/orm-postgres@8.0.1", NODE_POSTGRES],
}


def client(port, *command, cwd=None):
    env = {**os.environ, "PGHOST": "127.0.0.1", "PGPORT": str(port), "PGUSER": "cairn", "PGDATABASE": "cairn",
           "DBPORT": str(port), "DBUSER": "cairn", "DBNAME": "cairn"}
    code, text = run_program(command, 900, env=env, cwd=cwd)
    assert code == 0, f"{command}: {text}"
    return text


def copy_project(name):
    return shutil.copytree(f"{CLUSTER_TESTS}/programs/{name}", f"{temporary_directory()}/{name}")


def same_lines(expected, actual):
    assert expected.strip(), "there is nothing to compare"
    assert expected == actual, "\n".join(difflib.unified_diff(expected.splitlines(), actual.splitlines(), n=1))


def life_cycle(command, modules, ports, restart):
    project = copy_project("orms")
    if modules:
        os.symlink(modules, f"{project}/node_modules")
    text = client(ports[0], *command, "create", cwd=project) + client(ports[1], *command, "migrate", cwd=project)
    restart()
    return text + client(ports[2], *command, "query", cwd=project)


def compare_life_cycles(*command, modules=None):
    """Each phase uses another node, and all nodes are killed before the last."""
    with Postgres() as postgres:
        expected = life_cycle(command, modules, [postgres.port] * 3, lambda: None)
    with Cluster() as cluster:
        ports = [node.port for node in cluster.nodes]
        same_lines(expected, life_cycle(command, modules, ports, lambda: (cluster.kill_all(), cluster.start())))


def compare_npm_client(name):
    compare_life_cycles("node", f"use_{name}.js", modules=npm_install(f"orms/{name}", *NPM_PACKAGES[name]))


@soak("CLUSTER_PROGRAMS")
def sequelize_gets_what_postgresql_answers():
    compare_npm_client("sequelize")


@soak("CLUSTER_PROGRAMS")
def typeorm_gets_what_postgresql_answers():
    compare_npm_client("typeorm")


@soak("CLUSTER_PROGRAMS")
def drizzle_gets_what_postgresql_answers():
    compare_npm_client("drizzle")


@soak("CLUSTER_PROGRAMS")
def mikro_orm_finds_the_schema_that_it_wrote():
    compare_npm_client("mikro_orm")


@soak("CLUSTER_PROGRAMS")
def postgres_js_prepares_again_after_a_migration():
    compare_npm_client("postgres_js")


@soak("CLUSTER_PROGRAMS")
def prisma_migrates_twice_and_gets_what_postgresql_answers():
    compare_npm_client("prisma")


@soak("CLUSTER_PROGRAMS")
def arrow_reads_every_type():
    home = f"{ROOT}/build/adbc"
    if not os.path.isdir(home):
        if not shutil.which("micromamba"):
            skip("Arrow's ADBC driver needs micromamba")
        client(0, "micromamba", "create", "-y", "-p", home, "-c", "conda-forge", "adbc-driver-postgresql",
               "pyarrow-core", "importlib_resources")
    compare_life_cycles(f"{home}/bin/python", "use_adbc.py")


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@soak("CLUSTER_PROGRAMS")
def adminer_shows_every_page_without_an_error():
    install("file:/usr/share/adminer", "adminer")
    install("file:/usr/share/doc/php-pgsql", "php-pgsql")
    install("tool:php", "php-cli")
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.query("""CREATE TYPE size AS ENUM ('small'); CREATE TABLE shelf (id serial PRIMARY KEY, s size, at point);
            CREATE TABLE book (shelf int REFERENCES shelf, title text CHECK (title <> ''));
            CREATE INDEX ON book (title);
            CREATE VIEW titles AS SELECT title FROM book; INSERT INTO shelf VALUES (1, 'small', '(3,4)');
            CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
            CREATE TRIGGER renamed BEFORE UPDATE OF title ON book FOR EACH ROW EXECUTE FUNCTION keep()""")
        pages = {"": "keep", "table=book": "renamed", "select=shelf": "(3,4)", "create=book": "title",
                 "indexes=book": "book_title_idx", "view=titles": "public.book", "trigger=book&name=renamed": "keep",
                 "schema=": "shelf", "edit=shelf&where[id]=1": "small", "processlist=": "client backend",
                 "variables=": "work_mem"}
        home, port = temporary_directory(), free_ports(1)
        with open(f"{home}/index.php", "w") as index:
            index.write("""<?php function adminer_object() { return new class extends Adminer {
                function login($user, $password) { return true; } }; }
                chdir("/usr/share/adminer/adminer"); include "index.php";""")
        spawn(["php", "-d", f"session.save_path={home}", "-S", f"127.0.0.1:{port}", "-t", home],
              stderr=subprocess.DEVNULL)
        browser = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor())
        login = {"driver": "pgsql", "server": f"127.0.0.1:{cluster[1].port}", "username": "cairn", "password": "",
                 "db": "cairn"}
        form = urllib.parse.urlencode({f"auth[{name}]": value for name, value in login.items()}).encode()
        until("PHP listens", lambda: is_listening(port))
        address = browser.open(f"http://127.0.0.1:{port}/", form).url
        for page, expected in pages.items():
            text = browser.open(f"{address}&{page}").read().decode()
            equal([], re.findall(r"class=.error.>.*|ERROR: .*", text), page)
            within(text, expected)


@soak("CLUSTER_PROGRAMS")
def active_record_gets_what_postgresql_answers():
    install("file:/usr/share/doc/ruby-activerecord", "ruby-activerecord")
    install("file:/usr/share/doc/ruby-pg", "ruby-pg")
    compare_life_cycles("ruby", "use_active_record.rb")


@soak("CLUSTER_PROGRAMS")
def an_asyncpg_pool_gets_what_postgresql_answers():
    compare_life_cycles("/usr/bin/python3", "use_asyncpg.py")


@soak("CLUSTER_PROGRAMS")
def django_runs_its_tests_in_a_database_of_their_own():
    install("python:django", "python3-django")
    manage = ["/usr/bin/python3", f"{copy_project('django')}/manage.py"]
    with Cluster() as cluster, cluster[2].connect() as connection:
        port = cluster[1].port
        client(port, *manage, "makemigrations", "shop")
        client(port, *manage, "migrate")
        connection.query("INSERT INTO shop_tag (name) VALUES ('production')")
        text = client(port, *manage, "test", "--noinput", "shop")
        assert "Ran 3 tests" in text and "Destroying test database" in text, text
        equal("production", connection.query("SELECT string_agg(name, ',') FROM shop_tag").value)
        equal([], connection.query("SELECT 1 FROM pg_database WHERE datname = 'test_cairn'").rows)


def find_version_18():
    home = f"{ROOT}/build/postgresql-18"
    path = os.environ.get("PG18_BIN", f"{home}/bin")
    if not os.path.isdir(path) and shutil.which("micromamba"):
        client(0, "micromamba", "create", "-y", "-p", home, "-c", "conda-forge", "postgresql=18")
    return path if os.path.isdir(path) else skip("PostgreSQL 18 is not installed; set PG18_BIN")


@soak("CLUSTER_PROGRAMS")
def version_18_tools_load_dump_and_restore():
    tools, archive = find_version_18(), f"{temporary_directory()}/dump"
    with Cluster(nodes=1) as cluster:
        def run(name, *arguments):
            return client(cluster[1].port, f"{tools}/{name}", *arguments)

        run("pgbench", "-i", "--foreign-keys")
        assert "processed: 20/20" in run("pgbench", "-t", "20")
        run("psql", "-Xc", """CREATE TYPE size AS ENUM ('small', 'large');
            CREATE TABLE shirt (id serial PRIMARY KEY, s size DEFAULT 'small' CHECK (s < 'large'), others size[]);
            INSERT INTO shirt (others) VALUES ('{large}')""")
        run("pg_dump", "-Fc", "-f", archive)
        run("createdb", "restored")
        run("pg_restore", "--exit-on-error", "-d", "restored", archive)
        equal("100000\n", run("psql", "-XAtc", "SELECT count(*) FROM pgbench_accounts", "restored"))
        same_lines(*(run("pg_dump", "--restrict-key=same", name) for name in ("cairn", "restored")))
